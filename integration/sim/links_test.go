package sim

import (
	"context"
	"syscall"
)

// route is the direction in which connections are opened from one host to another.
type route struct{ from, to string }

// filter is what happens to the packets of a route's connections. The coordination service is not affected.
type filter string

const (
	dropping  filter = "drop"
	rejecting filter = "reject"
	// droppingLarge lets connections open and small messages pass, like a link with a wrong MTU.
	droppingLarge filter = "drop large"
)

// smallMessage is the largest size that droppingLarge passes.
const smallMessage = 64

// setFilter applies a filter to new and existing connections.
func (n *network) setFilter(r route, f filter) { n.change(func() { n.filters[r] = f }) }

func (n *network) clearFilters() { n.change(func() { clear(n.filters) }) }

// filterBetween returns the filter for connections from one process to another. The caller holds the lock.
func (n *network) filterBetween(from, to *process) filter {
	if from == nil || to == nil {
		return ""
	}
	return n.filters[route{from.host, to.host}]
}

// awaitRoute returns when the process can open a connection to an address, or why it cannot.
func (p *process) awaitRoute(ctx context.Context, addr string) error {
	n := p.network
	defer context.AfterFunc(ctx, func() { n.change(func() {}) })()
	n.changed.L.Lock()
	defer n.changed.L.Unlock()

	for {
		switch f := n.filterBetween(p, n.owners[addr]); {
		case p.dead:
			return syscall.ENETUNREACH
		case f == rejecting:
			return syscall.ECONNREFUSED
		case f != dropping:
			return nil
		case ctx.Err() != nil:
			return ctx.Err()
		}
		n.changed.Wait()
	}
}

// filter returns the filter of the connection. The caller holds the lock.
func (l *link) filter(peer *process) filter {
	if l.accepted {
		return l.owner.network.filterBetween(peer, l.owner)
	}
	return l.owner.network.filterBetween(l.owner, peer)
}
