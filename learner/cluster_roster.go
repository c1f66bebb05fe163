package learner

import (
	"cmp"
	"slices"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/learner/engine"
)

// Identify implements engine.Ring. It prefers the id that a server has stated to the member at its address, because
// a server whose disk was replaced has the address of its predecessor, but lacks that member's data.
func (c *cluster) Identify(server engine.Peer, stated string) (id string, listed bool) {
	p := c.handover.Placement()
	if p == nil {
		return stated, true
	}

	id = cmp.Or(stated, p.MemberAt(server.Addr))
	return id, p.Has(id)
}

// Members implements engine.Ring. It returns the number of servers that the manifest lists, including those that are
// down, or 0 if the manifest has no ring.
func (c *cluster) Members() int {
	if p := c.handover.Placement(); p != nil {
		return len(p.Roster)
	}
	return 0
}

// Covered implements engine.Ring. It reports whether this server and the members whose ids are in others together
// have copies of the data of all other servers in the manifest.
func (c *cluster) Covered(others []string) bool {
	p := c.handover.Placement()
	return p == nil || p.Covered(func(id string) bool { return id == c.ServerID() || slices.Contains(others, id) })
}

// Replicated implements engine.Ring.
func (c *cluster) Replicated(on ...engine.Peer) bool {
	p := c.handover.Placement()
	if p == nil {
		return true
	}

	addrs := make([]string, len(on))
	for i, peer := range on {
		addrs[i] = peer.Addr
		if peer.Self {
			addrs[i] = c.self.Addr()
		}
	}
	return p.Replicated(addrs...)
}

// Machine implements engine.Ring. It returns the name of the machine on which the given server runs, or "" if the
// ring does not record that.
func (c *cluster) Machine(of engine.Peer) string {
	p := c.handover.Placement()
	switch {
	case p == nil:
		return ""
	case of.Self:
		return p.Ring.Machines[c.ServerID()]
	default:
		return p.MachineAt(of.Addr)
	}
}

// Direct implements engine.Ring. It reports whether a call is known to come directly from a client. name is the
// cluster name in that call. Proxies append a manifest.Stamp to the name whenever they route a call by the manifest's
// ring.
func (c *cluster) Direct(name []byte) bool {
	_, stamped := manifest.ReadStamp(name)
	return c.Recorded() && !stamped
}
