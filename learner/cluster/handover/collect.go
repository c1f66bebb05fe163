package handover

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/internal/metrics"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// pass is one round of anti-entropy with other members, under one layout. A context carries it to the engine's calls.
type pass struct {
	*manifest.Placement
	members   manifest.Servers // the members that take part
	releasing bool
}

type passKey struct{}

func withPass(ctx context.Context, p *pass) context.Context {
	return context.WithValue(ctx, passKey{}, p)
}

// passOf returns the pass of a context, or nil.
func passOf(ctx context.Context) *pass {
	p, _ := ctx.Value(passKey{}).(*pass)
	return p
}

// Releasing reports whether the anti-entropy round in ctx may drop data of keys that this server does not own. It may once all
// owners have collected their data, and have it on disk.
func Releasing(ctx context.Context) bool {
	p := passOf(ctx)
	return p != nil && p.releasing
}

var (
	errMoved  = errors.New("the ring has changed meanwhile")
	errBehind = errors.New("this server lacks data of a member that is running")
)

// collect runs anti-entropy for this server's keys if that is due, and records its completion in the manifest if all members took
// part. A rejoining server runs it even if only some members answer.
func (d *driver) collect(ctx context.Context, registered manifest.Servers, rejoining bool) error {
	p := d.Member.Placement()
	version := p.Ring.Version
	running := slices.DeleteFunc(slices.Clone(registered), func(s manifest.Server) bool { return !p.Has(s.ID) })
	all := true
	for id := range p.Roster {
		all = all && running.Has(id)
	}
	x := &pass{Placement: p, releasing: d.Releases && all && p.Collected(version) && d.released != version}
	behind := p.Ring.Progress[d.id].Collected < version
	again := len(d.repeats) > 0 && !time.Now().Before(d.repeats[0])
	if again {
		d.repeats = d.repeats[1:]
	}
	// While members are missing, a server that is behind tries only once for each version of the ring.
	catchesUp := behind && (all || d.attempted != version)
	due := rejoining || again || x.releasing || catchesUp
	if d.copies() == 1 || !p.Owner(d.id) || !due {
		return nil
	}
	if d.Epoch() != p.Stamp.Epoch { // the other members would mistake this server's data for that of the new epoch
		return errMoved
	}
	ctx, end := d.begin(ctx, x)
	answers, err := d.barrier(ctx, running, false)
	for _, a := range answers {
		x.members = append(x.members, a.Server)
	}
	bypassed := d.missed.Load() != d.madeUp
	silent, _ := errors.AsType[silenceError](err)
	if bypassed && !suffices(p.Manifest, d.id, running, silent) {
		err = fmt.Errorf("%w: %w", errBehind, err)
	} else if err == nil || rejoining {
		x.releasing = x.releasing && err == nil
		if failed := d.reconcile(ctx, x); failed != nil && len(x.members) > 1 {
			err = fmt.Errorf("%w: %w", errBehind, failed)
		} else {
			err = errors.Join(err, failed)
		}
	}
	end()
	if moved(p, d.Member.Placement()) {
		return errMoved
	}
	if err != nil {
		return err
	}
	if d.attempted != version && len(x.members) > 1 {
		d.repeats = nil
		for _, pause := range retryPauses {
			d.repeats = append(d.repeats, time.Now().Add(pause))
		}
	}
	d.attempted = version
	if x.releasing {
		d.released = version
	}
	if !all && p.Covered(x.members.Has) {
		d.covered.Store(version)
	}
	if !all || !behind {
		return nil
	}
	return d.update(context.WithoutCancel(ctx), func(m manifest.Manifest, _ manifest.Servers) (manifest.Manifest, error) {
		return m.Collect(d.id, version), nil
	})
}

// retryPauses are the delays after which an owner runs anti-entropy again. MIX carries the index of rows, and can overrule a
// round's result with an earlier change that a server shares late. Also, a process that bypassed the owner just after it rejoined
// may have exited before it could report that.
var retryPauses = []time.Duration{2 * time.Second, 10 * time.Second, time.Minute}

// moved reports whether keys may have other owners or other data than before.
func moved(before, now *manifest.Placement) bool {
	return before.Stamp.Epoch != now.Stamp.Epoch || before.Ring.Layout().Since != now.Ring.Layout().Since
}

// begin returns the context for the pass x, which is canceled when the layout or the epoch changes.
func (d *driver) begin(ctx context.Context, x *pass) (_ context.Context, end func()) {
	ctx, cancel := context.WithCancel(withPass(ctx, x))
	d.fence.setPass(x.Ring.Version)
	stop := wait.Go(ctx, func(ctx context.Context) {
		defer cancel()
		for changed := d.Member.Changed(); !moved(x.Placement, d.Member.Placement()); changed = d.Member.Changed() {
			if !wait.For(ctx, changed) {
				return
			}
		}
	})
	if moved(x.Placement, d.Member.Placement()) { // the layout changed before the fence knew of the pass
		cancel()
	}
	return ctx, func() {
		stop()
		d.fence.setPass(0)
	}
}

// reportPeriod is the time between two log lines about the progress of anti-entropy.
const reportPeriod = 5 * time.Second

// reconcile runs the engine's anti-entropy, and logs the progress if the server has gained keys.
func (d *driver) reconcile(ctx context.Context, x *pass) error {
	d.collecting.Store(true)
	defer d.collecting.Store(false)
	if len(x.members) < 2 || x.Ring.Progress[d.id].Collected >= x.Ring.Layout().Since {
		return d.Reconcile(ctx)
	}
	began, before := time.Now(), d.received.Load()
	report := func(verb string) {
		d.Log.Info(fmt.Sprintf("%s the data of this server's keys from %d of %d members: %d kB in %.1f s",
			verb, len(x.members), len(x.Roster), (d.received.Load()-before)>>10, time.Since(began).Seconds()))
	}
	result := make(chan error, 1)
	go func() { result <- d.Reconcile(ctx) }()
	for {
		select {
		case err := <-result:
			if err == nil {
				report("collected")
			} else if ctx.Err() == nil {
				d.Log.Warn("this server lacks data of its keys, and will try again: " + err.Error())
			}
			return err
		case <-time.After(reportPeriod):
			report("collecting")
		}
	}
}

var (
	ringVersion = metrics.Gauge("jubatus_ring_version",
		"Version of the ring that assigns rows, nodes and keys to servers.")
	ringIncomplete = metrics.Gauge("jubatus_ring_incomplete",
		"1 while the server has gained keys whose data it has not collected from all members yet.")
	ringCollecting = metrics.Gauge("jubatus_ring_collecting",
		"1 while the server compares its data with those of other servers.")
	ringReceived = metrics.Counter("jubatus_ring_received_bytes_total",
		"Digests and data that the server has received while comparing its data with those of other servers.")
)

// Metrics reports the state of the ring and of anti-entropy. h may be nil.
func (h *Handover) Metrics(set metrics.Set) {
	p := h.Placement()
	if p == nil {
		return
	}
	progress, owner := p.Ring.Progress[h.Member.Server().ID]
	set(ringVersion, float64(p.Ring.Version))
	set(ringIncomplete, metrics.Flag(owner && h.copies() > 1 && progress.Collected < p.Ring.Layout().Since))
	set(ringCollecting, metrics.Flag(h.collecting.Load()))
	set(ringReceived, float64(h.received.Load()))
}
