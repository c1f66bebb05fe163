package rpc

import (
	"context"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc/limits/idle"
)

// PoolOptions configure a Pool. The zero value works.
type PoolOptions struct {
	// Client configures the connections.
	Client ClientOptions
	// Expire is how long an idle connection is kept. A value below half a second means one second. The pool looks for
	// expired connections once per second. If Expire is less than one second, it also checks a connection before each
	// call. That check measures from the start of the previous call, so that the outcome does not depend on the
	// network's latency.
	Expire time.Duration
	// Size limits the number of servers to which there are connections; calls
	// to others fail with ErrTooManySessions. 0 means no limit.
	Size int
	// Conns is the number of connections to each server; 0 means 1. A server
	// executes the calls of one connection one after another.
	Conns int
}

// Pool keeps connections to servers. It is safe for concurrent use.
type Pool struct {
	opt  PoolOptions
	stop chan struct{}

	// connAdded wakes expireIdleConns when there is a new connection.
	connAdded chan struct{}

	// wg counts the goroutine that runs expireIdleConns, and every client that has not ended.
	wg sync.WaitGroup

	mu sync.Mutex

	// hosts has the connections to each address. An element is nil where a connection is missing.
	hosts map[string][]*Client

	// all has every client that has not ended, even if it was dropped from hosts.
	all    map[*Client]struct{}
	closed bool
}

// NewPool returns an empty Pool, which must be closed.
func NewPool(opt PoolOptions) *Pool {
	opt.Conns = max(opt.Conns, 1)
	if opt.Expire < idle.Plain {
		opt.Expire = time.Second
	}
	p := &Pool{
		opt:       opt,
		stop:      make(chan struct{}),
		connAdded: make(chan struct{}, 1),
		hosts:     make(map[string][]*Client),
		all:       make(map[*Client]struct{}),
	}
	p.wg.Go(p.expireIdleConns)
	return p
}

// Client returns a connection to addr, if necessary a new one, without waiting for it to be established. The parameter
// conn, which may be any number, selects one of the connections to the server. Calls with the same number therefore
// reach the server in the order in which they are made.
func (p *Pool) Client(addr string, conn uint64) (*Client, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return nil, &CallError{Kind: ErrClosed, Addr: addr, notSent: true}
	}
	conns := p.hosts[addr]
	i := int(conn % uint64(p.opt.Conns))
	if conns != nil && conns[i] != nil && conns[i].tryMarkInUse(p.opt.Expire) {
		return conns[i], nil
	}
	if conns == nil {
		if p.opt.Size > 0 && len(p.hosts) >= p.opt.Size {
			return nil, &CallError{Kind: ErrTooManySessions, Addr: addr, notSent: true}
		}
		conns = make([]*Client, p.opt.Conns)
		p.hosts[addr] = conns
	}
	if expired := conns[i]; expired != nil {
		// Retire the client in a goroutine, because closing can block and p.mu is held.
		p.wg.Go(expired.closeWhenIdle)
	}

	p.wg.Add(1)
	c := newClient(addr, p.opt.Client, p)
	conns[i] = c
	p.all[c] = struct{}{}
	wait.Wake(p.connAdded)
	return c, nil
}

// Call calls a server through the pool.
func (p *Pool) Call(ctx context.Context, addr string, conn uint64, method string, params []byte) ([]byte, error) {
	call, err := p.Send(addr, conn, method, params)
	if err != nil {
		return nil, err
	}
	return call.Wait(ctx)
}

// CallBody calls a server through the pool with the arguments params followed by body. body is sent without being
// copied, and must never be modified.
func (p *Pool) CallBody(ctx context.Context, addr string, conn uint64, method string, params, body []byte) ([]byte, error) {
	c, err := p.Client(addr, conn)
	if err != nil {
		return nil, err
	}
	return c.CallBody(ctx, method, params, body)
}

// Send sends a call through the pool, as Client.Send does.
func (p *Pool) Send(addr string, conn uint64, method string, params []byte) (*Pending, error) {
	c, err := p.Client(addr, conn)
	if err != nil {
		return nil, err
	}
	return c.Send(method, params)
}

// Len returns the number of servers to which there are connections.
func (p *Pool) Len() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.hosts)
}

// Close closes all connections and waits until that is done.
func (p *Pool) Close() {
	p.mu.Lock()
	if !p.closed {
		p.closed = true
		close(p.stop)
	}
	p.mu.Unlock()
	for _, c := range p.clients() {
		c.shutdown(ErrClosed, nil)
	}
	p.wg.Wait()
}

// dropAndCloseWhenIdle removes a connection from the pool. The connection is closed once its last call has ended.
func (p *Pool) dropAndCloseWhenIdle(c *Client) {
	p.mu.Lock()
	p.excludeFromNewCalls(c)
	p.mu.Unlock()
	c.closeWhenIdle()
}

// removeEndedClient removes a connection that has ended.
func (p *Pool) removeEndedClient(c *Client) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.excludeFromNewCalls(c)
	delete(p.all, c)
	p.wg.Done()
}

// excludeFromNewCalls makes sure that c is not used for new calls. The caller holds p.mu.
func (p *Pool) excludeFromNewCalls(c *Client) {
	conns := p.hosts[c.addr]
	others := false
	for i := range conns {
		if conns[i] == c {
			conns[i] = nil
		}
		others = others || conns[i] != nil
	}
	if !others {
		delete(p.hosts, c.addr)
	}
}

// expireIdleConns drops, once per second, the connections that were idle too long. It sleeps while the pool is empty.
func (p *Pool) expireIdleConns() {
	for {
		if p.Len() == 0 {
			select {
			case <-p.stop:
				return
			case <-p.connAdded:
			}
		}
		select {
		case <-p.stop:
			return
		case <-time.After(time.Second):
		}

		var idle []*Client
		p.mu.Lock()
		for _, conns := range p.hosts {
			for _, c := range conns {
				if c == nil {
					continue
				}
				if since, ok := c.idleSince(); ok && time.Since(since) >= p.opt.Expire {
					idle = append(idle, c)
				}
			}
		}
		for _, c := range idle {
			p.excludeFromNewCalls(c)
		}
		p.mu.Unlock()
		for _, c := range idle {
			c.closeWhenIdle()
		}
	}
}
