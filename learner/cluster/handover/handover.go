// Package handover keeps the data that MIX does not carry on the owners that the manifest's ring names. It makes its server an
// owner, runs the engine's anti-entropy whenever the ring has a new version, and refuses calls that the server cannot answer
// correctly.
//
// The package moves no data itself: the engines compare their data with each other, as after a restart.
package handover

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/cluster/member"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
)

// Server is what a Handover needs of its server. The functions are only called once the server has begun to serve.
type Server struct {
	Member *member.Member
	Life   *lifecycle.Lifecycle
	Copies int // as in manifest.Ring, for a new ring
	// Doubles reports whether the engine can keep a second copy of each key. It is nil if the number of copies is the same
	// for all engines of the service.
	Doubles func() bool
	// Releases is set if the engine drops data of keys that it no longer owns; see Releasing.
	Releases bool
	// Conditional reports whether a method has a different effect on outdated data than on complete data, such as the removal of
	// a graph node that seems to have edges. Only an owner with complete data executes such a method.
	Conditional func(method string) bool

	// Reconcile runs the engine's anti-entropy with the Owners, and writes the result to disk.
	Reconcile func(ctx context.Context) error
	// Empty reports whether the engine has no data. It is only called if there is one copy.
	Empty func() bool
	// Epoch returns the number of the model's epoch.
	Epoch func() uint64
	// Call calls a method of another server, with the stamp that Stamp returns for ctx.
	Call func(ctx context.Context, addr, method string, args ...[]byte) ([]byte, error)
	// Probe is like Call, on a connection where it does not wait for the calls that move data.
	Probe func(ctx context.Context, addr, method string, args ...[]byte) ([]byte, error)
	// Ready is called when the server has collected its data from all servers that it could reach.
	Ready func()

	Log *slog.Logger
}

// Handover is one server's part in moving data. Its methods may be called concurrently.
type Handover struct {
	Server
	fence   fence
	running running
	lease   *lease
	wake    chan struct{}

	missed   atomic.Uint64 // counts the reports that updates have bypassed this server
	caughtUp atomic.Uint64 // the value of absences when the server last caught up
	doubt    atomic.Bool   // another owner may have missed an update of this server
	leaving  atomic.Bool

	// covered is the latest ring version under which the server has collected all its data, although some members were offline.
	// That is enough to answer reads, but does not allow other members to drop data.
	covered atomic.Uint64

	collecting atomic.Bool
	received   atomic.Uint64 // the bytes received during anti-entropy
}

// New returns a handover, which does nothing until Start.
func New(s Server) *Handover {
	return &Handover{Server: s, lease: newLease(), wake: make(chan struct{}, 1), fence: fence{inside: map[uint64]int{}}}
}

// Placement returns the present placement, or nil if the cluster's ring is not recorded. h may be nil.
func (h *Handover) Placement() *manifest.Placement {
	if h != nil {
		if p := h.Member.Placement(); p.Ring.Copies > 0 {
			return p
		}
	}
	return nil
}

// absences counts the occasions on which the server may have missed updates, including its start.
func (h *Handover) absences(s *lifecycle.State) uint64 { return s.Term + h.missed.Load() }

// Missed records that updates have bypassed this server. It answers no reads until it has run anti-entropy.
func (h *Handover) Missed() {
	h.missed.Add(1)
	h.signal()
}

func (h *Handover) signal() { wait.Wake(h.wake) }

// Start follows the ring until stop is called.
func (h *Handover) Start() (stop func()) {
	d := &driver{Handover: h, id: h.Member.Server().ID, away: map[string]time.Time{}}
	d.outsider = !h.Member.Placement().Has(d.id)

	return wait.Go(context.Background(), func(ctx context.Context) {
		var renewals sync.WaitGroup
		defer renewals.Wait()
		renewals.Go(func() { wait.Each(ctx, h.lease.wanted, func() { h.renewLease(ctx) }) })

		d.run(ctx)
	})
}

// driver is the state of the goroutine that follows the ring.
type driver struct {
	*Handover
	id       string
	outsider bool // whether the server has started outside the roster, and not been an owner since

	announced uint64               // the value of absences that the manifest last recorded
	madeUp    uint64               // the value of missed when the server has last caught up
	attempted uint64               // the version of the last pass that reached all running members
	released  uint64               // the version of the last pass that was allowed to drop data
	repeats   []time.Time          // when to run anti-entropy again
	renewed   time.Time            // when renew last changed the ring's version
	idleIn    manifest.Stamp       // the epoch for which it was logged that the server owns nothing
	away      map[string]time.Time // since when members have had no session
}

const (
	// requestLimit is how long to wait for the coordination service.
	requestLimit = 2 * time.Second
	// firstRetry is the delay before a failed step is retried. It doubles up to lastRetry.
	firstRetry, lastRetry = 250 * time.Millisecond, 8 * time.Second
	// doubtPause is the minimum time between two new ring versions that are caused by failed calls.
	doubtPause = 2 * time.Second
)

func (d *driver) run(ctx context.Context) {
	store := d.Member.Store
	nodes := store.Coordinator.Watch(ctx, coord.NodesPath(store.Type, store.Name))
	retries := wait.Backoff{First: firstRetry, Last: lastRetry}
	for {
		changed, state := d.Member.Changed(), d.Life.State()
		var again <-chan time.Time
		switch pause, err := d.step(ctx, state); {
		case err != nil:
			d.Log.Debug("the ring will be followed again: " + err.Error())
			again = time.After(retries.Next())
		case pause > 0:
			again = time.After(pause)
			fallthrough
		default:
			retries.Reset()
		}
		select {
		case <-ctx.Done():
			return
		case <-changed:
		case <-state.Next():
		case <-nodes:
		case <-d.wake:
		case <-again:
		}
	}
}

// step does the work that is due. It returns the time until more is due even if nothing changes, or 0.
func (d *driver) step(ctx context.Context, state *lifecycle.State) (time.Duration, error) {
	d.noteRecordedBypass()
	missed := d.missed.Load()
	absences := state.Term + missed
	p := d.Member.Placement()
	if !state.Complete() || state.Cached || !p.Legacy && !p.Has(d.id) {
		return 0, nil
	}
	caughtUp := func() {
		d.madeUp = missed
		d.caughtUp.Store(absences)
		d.Ready()
	}
	if p.Legacy {
		caughtUp()
		return 0, nil
	}
	if missed != d.madeUp && d.announced != absences {
		// Announce the rejoin only once the fault has ended, or proxies would again send updates that cannot arrive.
		if err := d.reachEnough(ctx); err != nil {
			d.Ready() // serve the calls that do not need the keys' data
			return 0, err
		}
	}
	unresized := d.resize(ctx)
	rejoining := d.caughtUp.Load() != absences
	unannounced := d.announce(ctx, absences)
	if errors.Is(unannounced, errMoved) {
		return 0, unannounced
	}
	registered, err := d.registered(ctx)
	if err != nil && !rejoining {
		return 0, err
	}
	// Record the machines before the server is ready, so that a new model has its final layout before it gets data.
	unlocated := d.locate(ctx, registered)
	d.lease.chooseWitnesses(d.Member.Placement().Manifest, registered, d.id)
	incomplete := d.collect(ctx, registered, rejoining)
	if errors.Is(incomplete, errMoved) {
		return 0, incomplete
	}
	if errors.Is(incomplete, errBehind) {
		d.Ready() // serve the calls that do not need the keys' data
		return 0, incomplete
	}
	caughtUp()
	if err != nil {
		return 0, err
	}
	pause, err := d.expire(ctx, registered)
	if len(d.repeats) > 0 && (pause == 0 || time.Until(d.repeats[0]) < pause) {
		pause = max(time.Until(d.repeats[0]), time.Millisecond)
	}
	return pause, errors.Join(unresized, unannounced, unlocated, incomplete, err, d.renew(ctx))
}

// update changes the manifest while this server is in its roster.
func (h *Handover) update(ctx context.Context, change func(manifest.Manifest, manifest.Servers) (manifest.Manifest, error)) error {
	if !h.Member.Store.Coordinator.Session().Valid {
		return coord.ErrNoSession
	}
	ctx, cancel := context.WithTimeout(ctx, requestLimit)
	defer cancel()
	_, err := h.Member.Update(ctx, func(m manifest.Manifest, registered manifest.Servers) (manifest.Manifest, error) {
		if m.Legacy || !m.Has(h.Member.Server().ID) {
			return m, errForgotten
		}
		return change(m.Found(h.Copies), registered)
	})
	return err
}

var errForgotten = errors.New("this server is not in the roster")

// registered returns the servers with a session. If that is not known, it returns all members.
func (h *Handover) registered(ctx context.Context) (list manifest.Servers, err error) {
	err = coord.ErrNoSession
	if h.Member.Store.Coordinator.Session().Valid {
		ctx, cancel := context.WithTimeout(ctx, requestLimit)
		defer cancel()
		list, err = h.Member.Store.Registered(ctx)
	}
	if p := h.Member.Placement(); err != nil {
		for id := range p.Roster {
			list = append(list, manifest.Server{ID: id, Identity: p.Identity(id)})
		}
	}
	return list, err
}

// announce makes the server an owner, and begins a ring version from which proxies learn that it has rejoined.
func (d *driver) announce(ctx context.Context, absences uint64) error {
	p := d.Member.Placement()
	owner := p.Owner(d.id)
	announced := d.announced == absences && !d.absentSince(d.lease.bypassed.Load())
	if d.leaving.Load() || owner && announced {
		return nil
	}
	version := uint64(0) // the version that the ring must still have; 0 for any
	if d.copies() == 1 && !owner && p.Len() > 0 && !(d.outsider && !d.Empty()) {
		if may, err := d.reserve(ctx, p); !may {
			return err
		}
		version = p.Ring.Version
	}
	err := d.update(ctx, func(m manifest.Manifest, _ manifest.Servers) (manifest.Manifest, error) {
		d.noteRecordedBypass() // Own erases the record of the bypass
		switch {
		case d.leaving.Load():
			return m, nil
		case m.Owner(d.id):
		case version != 0 && m.Ring.Version != version, d.copies() == 1 && len(m.Ring.Layout().Tokens) > 0 && (owner || p.Len() == 0):
			return m, errMoved
		}
		return m.Own(d.id), nil
	})
	if err == nil {
		d.announced, d.outsider = absences, false
	}
	return err
}

// reserve reports whether this server may take keys whose data cannot move. It may if no owner has any data. The owners then
// refuse updates until the ring has another version.
func (d *driver) reserve(ctx context.Context, p *manifest.Placement) (bool, error) {
	epoch := manifest.Stamp{Cluster: p.Stamp.Cluster, Epoch: p.Stamp.Epoch}
	if d.idleIn == epoch {
		return false, nil
	}
	var owners manifest.Servers
	for id := range p.Ring.Layout().Tokens {
		owners = append(owners, manifest.Server{ID: id, Identity: p.Identity(id)})
	}
	for _, hold := range []bool{false, true} {
		answers, err := d.barrier(withPass(ctx, &pass{Placement: p}), owners, hold)
		for _, a := range answers {
			if !a.empty {
				d.idleIn = epoch
				d.Log.Warn("this server owns no keys, because their values cannot move: " +
					"run jubatus cluster backup and jubatus cluster load to divide them among all servers")
				return false, nil
			}
		}
		if d.Member.Placement().Stamp != p.Stamp {
			return false, errMoved
		}
		if err != nil {
			return false, err
		}
	}
	return true, nil
}

// renew begins a new ring version if another owner may lack an update, or if a reservation was not used.
func (d *driver) renew(ctx context.Context) error {
	version := d.Member.Placement().Ring.Version
	reserved, since := d.fence.reservation(version)
	switch {
	case !reserved && !d.doubt.Load():
		return nil
	case reserved && time.Since(since) < requestLimit, time.Since(d.renewed) < doubtPause:
		return errors.New("it is too early for another version")
	}
	d.doubt.Store(false)
	d.renewed = time.Now()
	err := d.update(ctx, func(m manifest.Manifest, _ manifest.Servers) (manifest.Manifest, error) { return m.Renew(), nil })
	if err != nil {
		d.doubt.Store(true)
	}
	return err
}

// awayLimit is how long an owner keeps its keys without a session.
const awayLimit = 10 * time.Minute

// expire reassigns the keys of members that stay offline, and drops such members if they have no disk. It returns the time until
// the next member expires, or 0.
func (d *driver) expire(ctx context.Context, registered manifest.Servers) (next time.Duration, err error) {
	p, before := d.Member.Placement(), d.away
	d.away = map[string]time.Time{}
	for id, x := range p.Roster {
		limit := awayLimit
		switch {
		case registered.Has(id) || id == d.id || x.Disk && (d.copies() == 1 || !p.Owner(id) || !p.Owner(d.id)):
			continue
		case !x.Disk: // after an outage of the coordination service, a live server registers again within this time
			limit = d.Member.Store.Coordinator.Session().Timeout
		}
		if d.away[id] = before[id]; d.away[id].IsZero() {
			d.away[id] = time.Now()
		}
		if left := limit - time.Since(d.away[id]); left > 0 {
			if next == 0 || left < next {
				next = left
			}
			continue
		}
		d.Log.Warn("other servers take over the keys of the server " + x.Address + ", which is away")
		err = errors.Join(err, d.update(ctx, func(m manifest.Manifest, registered manifest.Servers) (manifest.Manifest, error) {
			switch {
			case registered.Has(id):
				return m, nil
			case x.Disk:
				return m.Resign(id), nil
			}
			return m.Forget(id), nil
		}))
	}
	return next, err
}
