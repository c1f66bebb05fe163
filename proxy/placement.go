package proxy

import (
	"context"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// A cluster's manifest lists its members, and has the hash ring that assigns keys to them. A proxy gets the manifest
// from the servers, which refuse calls that were routed by an older one. So the proxy learns of changes to the ring
// even while it cannot reach the coordination service.

// placementFor returns the cached manifest that routes calls of m. It returns nil if they are instead routed by the
// list of servers in the coordination service.
func (c *cluster) placementFor(m *service.Method) *manifest.Placement {
	if !m.Commits && m.Routing != service.Hashed {
		return nil
	}
	if p := c.placement.Load(); p != nil && !p.Legacy && (m.Commits || p.Ring.Copies > 0) {
		return p
	}
	return nil
}

// manifestFetchPause is the minimum time between two requests for the manifest, unless a server has refused a call.
const manifestFetchPause = 100 * time.Millisecond

// refreshPlacement fetches a newer manifest than routedBy, the placement by which a call was routed. It asks refuser,
// the server that has refused the call because routedBy is outdated, or any active server if refuser is nil. It does
// nothing if another call has replaced routedBy meanwhile.
func (c *cluster) refreshPlacement(ctx context.Context, routedBy *manifest.Placement, refuser *backend) {
	if c.manifestLock.LockContext(ctx) != nil {
		return
	}
	defer c.manifestLock.Unlock()
	known, from := c.placement.Load(), refuser
	replaced := known != routedBy && known != nil && !known.Legacy
	if replaced && (routedBy != nil || known.Ring.Copies > 0) {
		return
	}
	if from == nil {
		actives := c.activeBackends(ctx, nil)
		if time.Since(c.manifestPolledAt) < manifestFetchPause || len(actives) == 0 {
			return
		}
		if from = chooseRandom(actives, nil); from.healthForRouting() != healthy {
			return
		}
		c.manifestPolledAt = time.Now()
	}
	next, err := c.p.fetchPlacement(ctx, from)
	switch {
	case err != nil:
		c.p.log.Debug("the manifest is not known", "server", from.addr, "error", err)
	case refuser != nil || known == nil || isNewerPlacement(next, known):
		c.adoptPlacement(known, next)
	case known.Stamp == next.Stamp:
		c.manifestAheadSince = time.Time{}
	case c.manifestAheadSince.IsZero():
		c.manifestAheadSince = time.Now()
	case time.Since(c.manifestAheadSince) > manifestAheadTimeout:
		c.p.log.Warn("the servers have an earlier manifest than this proxy, as after a restore; it follows them", "server", from.addr)
		c.adoptPlacement(known, next)
	}
}

// isNewerPlacement reports whether next comes from a later manifest than known. It compares their Stamp fields, and
// their Revision fields if those are equal, because a change of a server's address changes only Revision.
func isNewerPlacement(next, known *manifest.Placement) bool {
	return known.Stamp.Before(next.Stamp) || known.Stamp == next.Stamp && known.Revision < next.Revision
}

// manifestAheadTimeout is how long the proxy keeps its manifest while servers report an earlier one. It is longer than
// an active server takes to read a new manifest.
const manifestAheadTimeout = 10 * time.Second

func (p *Proxy) fetchPlacement(ctx context.Context, server *backend) (*manifest.Placement, error) {
	result, err := p.probePool.Call(ctx, server.addr, 0, manifest.GetMethod, nil)
	if err != nil {
		return nil, err
	}
	r := mpack.NewReader(result)
	text, err := r.Raw()
	if err != nil {
		return nil, err
	}
	m, err := manifest.Parse(text)
	return m.Placement(), err
}

// adoptPlacement routes all further calls by next instead of previous, which may be nil.
//
// Servers that have rejoined the ring since previous are marked as healthy at once. Such a server catches up only on
// the updates that it missed before it rejoined, so no later update may skip it.
func (c *cluster) adoptPlacement(previous, next *manifest.Placement) {
	for id, progress := range next.Ring.Progress {
		if previous == nil || previous.Cluster != next.Cluster || progress.Rejoined > previous.Ring.Version {
			b := c.p.backends.get(next.Identity(id))
			b.reportedMisses.Store(b.missedUpdates.Load())
			c.p.backends.markServerHealthy(b, true)
		}
	}
	c.manifestAheadSince = time.Time{}
	c.placement.Store(next)
}

// appendKeyOwners appends the first n owners of key in placement to dst.
func (p *Proxy) appendKeyOwners(dst []*backend, placement *manifest.Placement, key []byte, n int) []*backend {
	var memory [4]string
	for _, id := range placement.Successors(memory[:0], key, n) {
		// Skip duplicates, which occur if a new server has taken the address of a member that is down.
		dst = appendUnique(dst, p.backends.get(placement.Identity(id)))
	}
	return dst
}
