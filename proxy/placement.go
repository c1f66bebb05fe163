package proxy

import (
	"context"
	"time"

	"github.com/jubatus/jubatus-go/internal/cluster/manifest"
	"github.com/jubatus/jubatus-go/learner/service"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// A proxy gets the manifest from servers, which refuse calls that were routed by an earlier one. So
// it follows the ring even while it cannot reach the coordination service.

// placementFor returns the placement that routes calls of m, or nil if these are routed by the view.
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

// refreshPlacement fetches the manifest from refuser, a server that has refused a call which was routed by the
// placement used. It does nothing if another call has fetched a new one meanwhile. If refuser is nil, it asks any
// active server whether there is a later manifest.
func (c *cluster) refreshPlacement(ctx context.Context, used *manifest.Placement, refuser *backend) {
	if c.manifestLock.LockContext(ctx) != nil {
		return
	}
	defer c.manifestLock.Unlock()
	known, from := c.placement.Load(), refuser
	if known != used && known != nil && !known.Legacy && (used != nil || known.Ring.Copies > 0) {
		return
	}
	if from == nil {
		actives := c.actives(ctx, nil)
		if time.Since(c.manifestAskedAt) < manifestFetchPause || len(actives) == 0 {
			return
		}
		if from = chooseRandom(actives, nil); from.state() != healthy {
			return
		}
		c.manifestAskedAt = time.Now()
	}
	next, err := c.p.fetchPlacement(ctx, from)
	switch {
	case err != nil:
		c.p.log.Debug("the manifest is not known", "server", from.addr, "error", err)
	case refuser != nil || known == nil || supersedes(next, known):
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

// supersedes reports whether next is a later placement than known. An owner's new address changes only the revision.
func supersedes(next, known *manifest.Placement) bool {
	return known.Stamp.Before(next.Stamp) || known.Stamp == next.Stamp && known.Revision < next.Revision
}

// manifestAheadTimeout is how long the proxy keeps its manifest while servers report an earlier one. It is longer than
// an active server takes to read a new manifest.
const manifestAheadTimeout = 10 * time.Second

func (p *Proxy) fetchPlacement(ctx context.Context, server *backend) (*manifest.Placement, error) {
	result, err := p.probes.Call(ctx, server.addr, 0, manifest.GetMethod, nil)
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

// adoptPlacement routes all further calls by next instead of before, which may be nil.
//
// Owners that have rejoined since before are marked as healthy at once. They catch up only on the updates from before
// their return, so they must get all later ones.
func (c *cluster) adoptPlacement(before, next *manifest.Placement) {
	for id, progress := range next.Ring.Progress {
		if before == nil || before.Cluster != next.Cluster || progress.Returned > before.Ring.Version {
			b := c.p.backends.get(next.Identity(id))
			b.reported.Store(b.missed.Load())
			c.p.backends.markHealthy(b, true)
		}
	}
	c.manifestAheadSince = time.Time{}
	c.placement.Store(next)
}

// owners appends the first n owners of key in placement to dst.
func (p *Proxy) owners(dst []*backend, placement *manifest.Placement, key []byte, n int) []*backend {
	var memory [4]string
	for _, id := range placement.Successors(memory[:0], key, n) {
		// Skip duplicates, which occur if a new server has the address of one that is away.
		dst = appendUnique(dst, p.backends.get(placement.Identity(id)))
	}
	return dst
}
