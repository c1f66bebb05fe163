package proxy

import (
	"context"
	"time"

	"github.com/jubatus/jubatus-go/internal/cluster/manifest"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/service"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// A proxy gets the manifest from servers, which refuse calls that were routed by an earlier one. So
// it follows the ring even while it cannot reach the coordination service.

// placementFor returns the placement by which calls of a method are routed, or nil.
func (c *cluster) placementFor(m *service.Method) *manifest.Placement {
	if !m.Commits && m.Routing != service.Hashed {
		return nil
	}
	if p := c.placement.Load(); p != nil && !p.Legacy && (m.Commits || p.Ring.Copies > 0) {
		return p
	}
	return nil
}

// askPause is the least time between questions for the manifest that no refusal has caused.
const askPause = 100 * time.Millisecond

// refresh gets the manifest from a server that has refused a call routed by used, unless another
// call has done that. Without such a server, it asks an active one whether there is a later manifest.
func (c *cluster) refresh(ctx context.Context, used *manifest.Placement, refuser *backend) {
	if c.asking.LockContext(ctx) != nil {
		return
	}
	defer c.asking.Unlock()
	known, from := c.placement.Load(), refuser
	if known != used && known != nil && !known.Legacy && (used != nil || known.Ring.Copies > 0) {
		return
	}
	if from == nil {
		actives := c.actives(ctx, nil)
		if time.Since(c.asked) < askPause || len(actives) == 0 {
			return
		}
		if from = chooseRandom(actives, nil); from.state() != healthy {
			return
		}
		c.asked = time.Now()
	}
	next, err := c.p.askManifest(ctx, from)
	switch {
	case err != nil:
		c.p.log.Debug("the manifest is not known", "server", from.addr, "error", err)
	case refuser != nil || known == nil || supersedes(next, known):
		c.adopt(known, next)
	case known.Stamp == next.Stamp:
		c.ahead = time.Time{}
	case c.ahead.IsZero():
		c.ahead = time.Now()
	case time.Since(c.ahead) > aheadLimit:
		c.p.log.Warn("the servers have an earlier manifest than this proxy, as after a restore; it follows them", "server", from.addr)
		c.adopt(known, next)
	}
}

// supersedes reports whether a placement is later than another. A new address of an owner changes only the revision.
func supersedes(next, known *manifest.Placement) bool {
	return known.Stamp.Before(next.Stamp) || known.Stamp == next.Stamp && known.Revision < next.Revision
}

// aheadLimit is longer than an active server takes to read a new manifest.
const aheadLimit = 10 * time.Second

func (p *Proxy) askManifest(ctx context.Context, server *backend) (*manifest.Placement, error) {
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

// adopt routes calls by the next placement. Owners that have returned since the one before get all
// updates from now on: they collect only those from before their return.
func (c *cluster) adopt(before, next *manifest.Placement) {
	for id, progress := range next.Ring.Progress {
		if before == nil || before.Cluster != next.Cluster || progress.Returned > before.Ring.Version {
			b := c.p.backends.get(next.Identity(id))
			b.reported.Store(b.missed.Load())
			c.p.backends.recovered(b, true)
		}
	}
	c.ahead = time.Time{}
	c.placement.Store(next)
}

// owners appends the servers of the first n owners for a key.
func (p *Proxy) owners(dst []*backend, placement *manifest.Placement, key []byte, n int) []*backend {
	var memory [4]string
	for _, id := range placement.Successors(memory[:0], key, n) {
		dst = appendNew(dst, p.backends.get(placement.Identity(id))) // a new server can have the address of one that is away
	}
	return dst
}

// reportMissed reports to a server that it has missed updates, if it has.
func (p *Proxy) reportMissed(ctx context.Context, b *backend) error {
	missed := b.missed.Load()
	if !b.behind() {
		return nil
	}

	// If a server of another type has the address now, the owner has ended, and catches up when it starts.
	_, err := p.probes.Call(ctx, b.addr, 0, manifest.MissedMethod, nil)
	if err != nil && !misrouted(err) {
		p.backends.failed(b, err)
		return err
	}
	b.reported.Store(missed) // only now, so that no other call reads from it before it knows
	return nil
}

// passBy records that an update has gone past an owner, which must learn that, because other proxies read from it.
func (c *call) passBy(b *backend) {
	c.p.reportLater(b)

	if b.state() != healthy && c.placement.Ring.Located() && c.p.opt.Coordinator != nil {
		c.cluster.recordBypass(c.placement, b)
	}
}

// recordBypass writes to the manifest that an owner has missed an update. The owner finds that out before
// it answers its next read, even if this proxy cannot reach it by then.
func (c *cluster) recordBypass(routed *manifest.Placement, b *backend) {
	if b.recorded.Swap(routed) == routed {
		return
	}

	store := manifest.Store{Coordinator: c.p.opt.Coordinator, Type: c.typ, Name: c.name}
	change := func(m manifest.Manifest, _ manifest.Servers) (manifest.Manifest, error) {
		return m.Bypass(routed.MemberAt(b.addr), routed.Stamp), nil
	}
	c.p.spawn(func() {
		ctx, cancel := context.WithTimeout(c.p.ctx, reportLimit)
		defer cancel()

		// The owner's machine may have had the leader of the coordination service.
		_, err := store.Update(ctx, change)
		for err != nil && wait.Sleep(ctx, reportPause) {
			_, err = store.Update(ctx, change)
		}
		if err != nil {
			b.recorded.CompareAndSwap(routed, nil) // the next update tries again
		}
	})
}

// reportLater reports to an owner that it has missed an update, as soon as it answers.
func (p *Proxy) reportLater(b *backend) {
	if b.missed.Add(1); b.reporting.Swap(true) {
		return
	}
	p.spawn(func() {
		defer b.reporting.Store(false)
		for began := time.Now(); b.behind() && time.Since(began) < reportLimit && wait.Sleep(p.ctx, reportPause); {
			if b.state() == healthy {
				p.reportMissed(p.ctx, b) //nolint:errcheck // the next attempt repeats it
			}
		}
	})
}

const (
	// reportPause is the time between attempts to report missed updates to an owner.
	reportPause = 250 * time.Millisecond
	// reportLimit ends them. A server that is silent for so long has usually lost its session, and
	// otherwise it receives the report before the next call.
	reportLimit = time.Minute
)
