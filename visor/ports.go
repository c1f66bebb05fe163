package visor

import (
	"cmp"
	"slices"
)

const maxPort = 65535

// portPool manages the ports for children, which are the port numbers after the agent's own port. A port that is
// released goes to the end of the queue, so that another cluster does not get it soon.
type portPool struct {
	// capacity is the maximum number of children.
	capacity int

	// lastRegularPort is the highest port of the regular range. The ports above it are spare, and are used only if no
	// regular one is usable.
	lastRegularPort int

	// free and spare are the queues of unassigned ports. Spare ports replace regular ones that other programs occupy.
	free  []int
	spare []int

	// formerPorts records which cluster has last used an unassigned port. It has at most one entry for each port.
	formerPorts []lastPortAssignment
}

func newPortPool(agent, capacity int) portPool {
	p := portPool{capacity: capacity, lastRegularPort: agent + capacity}
	for port := agent + 1; port <= min(p.lastRegularPort+sparePorts, maxPort); port++ {
		p.returnPort(port)
	}
	return p
}

func (p *portPool) clone() portPool {
	return portPool{p.capacity, p.lastRegularPort, slices.Clone(p.free), slices.Clone(p.spare), slices.Clone(p.formerPorts)}
}

// takeNext removes and returns the first port that usable accepts. Rejected ports move to the end of their queue.
func (p *portPool) takeNext(usable func(port int) bool) (int, bool) {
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

// returnPort returns port to the pool.
func (p *portPool) returnPort(port int) {
	if port <= p.lastRegularPort {
		p.free = append(p.free, port)
	} else {
		p.spare = append(p.spare, port)
	}
}

// markUsed records that a child has a port.
func (p *portPool) markUsed(port int) {
	p.removeFromQueues(port)
	p.formerPorts = slices.DeleteFunc(p.formerPorts, func(f lastPortAssignment) bool { return f.Port == port })
}

// removeFromQueues removes a port from the free ones.
func (p *portPool) removeFromQueues(port int) {
	is := func(other int) bool { return other == port }
	p.free = slices.DeleteFunc(p.free, is)
	p.spare = slices.DeleteFunc(p.spare, is)
}

// lastPortAssignment records which cluster's server last used a port that is now unassigned.
type lastPortAssignment struct {
	Program string `json:"program"`
	Name    string `json:"name"`
	Port    int    `json:"port"`
	Left    bool   `json:"left,omitempty"` // the server has left its cluster
}

// recordLastAssignment records which cluster has last used f.Port. It does nothing if that port is not in the pool.
func (p *portPool) recordLastAssignment(f lastPortAssignment) {
	if p.isFree(f.Port) {
		p.formerPorts = append(slices.DeleteFunc(p.formerPorts, func(old lastPortAssignment) bool { return old.Port == f.Port }), f)
	}
}

func (p *portPool) isFree(port int) bool {
	return slices.Contains(p.free, port) || slices.Contains(p.spare, port)
}

// takeForCluster removes and returns a port for a server with program and name. It prefers ports that the cluster has
// used before, because clients know them and state directories are named after them. Among those, lower ports come
// first, and ports of servers that have left the cluster come last. Next come regular ports that no cluster has had,
// and then any port.
func (p *portPool) takeForCluster(program, name string, usable func(port int) bool) (int, bool) {
	byPort := slices.SortedFunc(slices.Values(p.formerPorts), func(a, b lastPortAssignment) int { return cmp.Compare(a.Port, b.Port) })
	for _, left := range []bool{false, true} {
		for _, f := range byPort {
			if f == (lastPortAssignment{program, name, f.Port, left}) && p.isFree(f.Port) && usable(f.Port) {
				p.removeFromQueues(f.Port)
				return f.Port, true
			}
		}
	}
	port, ok := p.takeNext(func(port int) bool {
		return port <= p.lastRegularPort && !slices.ContainsFunc(p.formerPorts, func(f lastPortAssignment) bool { return f.Port == port }) && usable(port)
	})
	if ok {
		return port, true
	}
	return p.takeNext(usable)
}
