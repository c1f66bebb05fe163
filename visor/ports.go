package visor

import (
	"cmp"
	"slices"
)

const maxPort = 65535

// ports are the ports for children, which follow the agent's own. Ports that
// were returned come last, so that other clusters do not get them soon. Spare ports replace
// those that other processes use.
type ports struct {
	capacity    int // the maximum number of children
	lastRegular int // of those that are not spare
	free        []int
	spare       []int
	former      []formerPort // at most one for each port
}

func newPorts(agent, capacity int) ports {
	p := ports{capacity: capacity, lastRegular: agent + capacity}
	for port := agent + 1; port <= min(p.lastRegular+sparePorts, maxPort); port++ {
		p.put(port)
	}
	return p
}

func (p *ports) clone() ports {
	return ports{p.capacity, p.lastRegular, slices.Clone(p.free), slices.Clone(p.spare), slices.Clone(p.former)}
}

// takeNext returns the next port that is usable.
func (p *ports) takeNext(usable func(port int) bool) (int, bool) {
	for _, list := range []*[]int{&p.free, &p.spare} {
		for range len(*list) {
			port := (*list)[0]
			*list = (*list)[1:]
			if usable(port) {
				return port, true
			}
			*list = append(*list, port)
		}
	}
	return 0, false
}

// put returns a port.
func (p *ports) put(port int) {
	if port <= p.lastRegular {
		p.free = append(p.free, port)
	} else {
		p.spare = append(p.spare, port)
	}
}

// markUsed records that a child has a port.
func (p *ports) markUsed(port int) {
	p.remove(port)
	p.former = slices.DeleteFunc(p.former, func(f formerPort) bool { return f.Port == port })
}

// remove removes a port from the free ones.
func (p *ports) remove(port int) {
	is := func(other int) bool { return other == port }
	p.free = slices.DeleteFunc(p.free, is)
	p.spare = slices.DeleteFunc(p.spare, is)
}

// formerPort is the port of a server that has ended.
type formerPort struct {
	Program string `json:"program"`
	Name    string `json:"name"`
	Port    int    `json:"port"`
	Left    bool   `json:"left,omitempty"` // the server has left its cluster
}

// rememberFormer records that a port was last used by a server of a cluster, unless it is not free.
func (p *ports) rememberFormer(f formerPort) {
	if p.isFree(f.Port) {
		p.former = append(slices.DeleteFunc(p.former, func(old formerPort) bool { return old.Port == f.Port }), f)
	}
}

func (p *ports) isFree(port int) bool {
	return slices.Contains(p.free, port) || slices.Contains(p.spare, port)
}

// takeFor returns a port for a cluster's server. It prefers those that the cluster has had, because
// clients know them and state directories are named after them: the lowest one, but those of servers
// that have left come last. It takes another cluster's only if no port but the spare ones is unused.
func (p *ports) takeFor(program, name string, usable func(port int) bool) (int, bool) {
	byPort := slices.SortedFunc(slices.Values(p.former), func(a, b formerPort) int { return cmp.Compare(a.Port, b.Port) })
	for _, left := range []bool{false, true} {
		for _, f := range byPort {
			if f == (formerPort{program, name, f.Port, left}) && p.isFree(f.Port) && usable(f.Port) {
				p.remove(f.Port)
				return f.Port, true
			}
		}
	}
	port, ok := p.takeNext(func(port int) bool {
		return port <= p.lastRegular && !slices.ContainsFunc(p.former, func(f formerPort) bool { return f.Port == port }) && usable(port)
	})
	if ok {
		return port, true
	}
	return p.takeNext(usable)
}
