package rpc

// InFlight calls f for each call that Client.Start has sent over a connection of the pool and that has no response yet,
// in any order. f gets the handler and index that were passed to Start. The call does not end before f returns. f must
// neither block nor use the pool.
func (p *Pool) InFlight(f func(h ResponseHandler, index int)) {
	for _, c := range p.clients() {
		c.mu.Lock()
		for _, ca := range c.pending {
			f(ca.handler, ca.index)
		}
		c.mu.Unlock()
	}
}

// clients returns all connections that have not ended.
func (p *Pool) clients() []*Client {
	p.mu.Lock()
	defer p.mu.Unlock()
	clients := make([]*Client, 0, len(p.all))
	for c := range p.all {
		clients = append(clients, c)
	}
	return clients
}
