package sim

import (
	"fmt"
	"slices"
	"sync"
	"time"
)

// oracle is the list of all calls. It knows nothing of the protocol, except for its documented
// limits: a server without a session does not notice a new epoch, unshared updates are lost with
// their disk, and shared ones of that disk can end in a model that is set aside.
type oracle struct {
	mu      sync.Mutex
	updates []*update
	resets  []*reset
	cuts    []*interval
	lost    bool // whether a disk was ever lost
	faults  int  // since the last comparison; a server that is leaving counts until it has left
	engine  *engine
}

// interval is the time of a call or a fault. It has not ended while end is zero.
type interval struct {
	begin, end time.Time
	addr       string // of the server or proxy
}

func (a *interval) before(b *interval) bool { return !a.end.IsZero() && a.end.Before(b.begin) }

type update struct {
	interval
	id string
	kind
	faulty   bool    // whether there had been a fault when it was acknowledged
	deletion *update // nil if none was tried
	acked    bool
	refused  bool      // with an error that says that it was not executed
	shared   bool      // several disks had it when the cluster was last compared
	retired  *interval // since the server that has acknowledged it has left; nil if it has not
	mayBeOff bool      // a disk was lost that may have been the only one with it
	orphaned bool      // a disk was lost that may have had the only journal with it
}

// reset is a call of clear or load, or a configuration that does not keep the model. If it has
// failed, it may still take effect at any time until the next comparison.
type reset struct {
	interval
	acked bool
	seed  string // the only update in the loaded model; empty if none was loaded
}

func (o *oracle) locked(f func()) {
	o.mu.Lock()
	defer o.mu.Unlock()
	f()
}

func (o *oracle) fault(n int) { o.locked(func() { o.faults = max(o.faults+n, 0) }) }

// ids returns those of all updates that a model may have.
func (o *oracle) ids() (ids []string) {
	o.locked(func() {
		for _, u := range o.updates {
			ids = append(ids, u.id)
		}
		for _, r := range o.resets {
			if r.seed != "" {
				ids = append(ids, r.seed)
			}
		}
	})
	return append(ids, foreign)
}

// beginDeletion chooses an acknowledged update. d is nil if there is none.
func (o *oracle) beginDeletion(addr string, choice int) (d *update) {
	o.locked(func() {
		if len(o.updates) == 0 {
			return
		}
		if u := o.updates[choice%len(o.updates)]; u.acked && u.deletion == nil && time.Since(u.end) > 0 {
			d = &update{interval: interval{begin: time.Now(), addr: addr}, id: u.id, kind: o.engine.deletion, shared: u.shared}
			u.deletion = d
		}
	})
	return d
}

// end records the outcome of an update or a deletion.
func (o *oracle) end(u *update, err error) {
	o.locked(func() {
		u.acked, u.refused, u.faulty = err == nil, u.addr != proxyAddr && refusal(err), o.faults > 0
		if u.acked { // otherwise it may still be on its way
			u.end = time.Now()
		}
	})
}

// visible reports whether every answer must reflect an acknowledged call, even before the cluster has settled.
func (o *oracle) visible(u *update, at *interval) bool {
	switch {
	case !u.before(at):
		return false
	case u.reach == committed: // but a server notices only after a moment that it has been cut off
		return true
	case u.reach == owned: // a returning owner answers even if those that have stood in for it are away
		return !o.lost && (!u.faulty || o.faults <= 1)
	}
	return u.retired != nil && u.retired.before(at) && !o.lost
}

func (o *oracle) beginUpdate(addr string, k kind) (u *update) {
	o.locked(func() {
		u = &update{interval: interval{begin: time.Now(), addr: addr}, id: fmt.Sprint("u", len(o.updates)), kind: k}
		o.updates = append(o.updates, u)
	})
	return u
}

func (o *oracle) beginReset(seed string) *reset {
	r := &reset{interval: interval{begin: time.Now()}, seed: seed}
	o.locked(func() { o.resets = append(o.resets, r) })
	return r
}

func (o *oracle) endReset(r *reset, acked bool) {
	if acked {
		o.locked(func() { r.acked, r.end = true, time.Now() })
	}
}

func (o *oracle) beginCut(s *server, addr string) {
	if s.cut == nil {
		s.cut = &interval{begin: time.Now(), addr: addr}
		o.locked(func() { o.cuts, o.faults = append(o.cuts, s.cut), o.faults+1 })
	}
}

// noticing is how long a server may take to notice what has happened while it was cut off.
const noticing = 100 * time.Millisecond

func (o *oracle) endCut(s *server) {
	if s.cut != nil {
		o.locked(func() { s.cut.end = time.Now().Add(noticing) })
		s.cut = nil
	}
}

// retire records that a server has left with all that it has acknowledged since it started.
func (o *oracle) retire(addr string, started time.Time) {
	o.fault(-1)
	o.locked(func() {
		for _, u := range o.updates {
			if u.addr == addr && u.begin.After(started) {
				u.retired = &interval{end: time.Now()}
			}
		}
	})
}

// loseDisk records that updates may be gone unless they were shared.
func (o *oracle) loseDisk(addr string) {
	o.locked(func() {
		o.lost = true
		for _, u := range o.updates {
			u.mayBeOff = u.mayBeOff || !u.shared || o.engine.oneCopy
			if d := u.deletion; d != nil {
				d.mayBeOff = true
			}
			u.orphaned = u.orphaned || u.addr == addr || u.addr == proxyAddr
		}
	})
}

// setAside records that a server has kept a model with changes that the cluster's lacks.
func (o *oracle) setAside() {
	o.locked(func() {
		for _, u := range o.updates {
			u.mayBeOff = u.mayBeOff || u.orphaned
		}
	})
}

// cutOff reports whether a call may have reached a server without a session.
func (o *oracle) cutOff(call *interval) bool {
	return slices.ContainsFunc(o.cuts, func(c *interval) bool {
		return (call.addr == c.addr || call.addr == proxyAddr) && !c.before(call) && !call.before(c)
	})
}

// bounds returns how often a model must and may have an update at a time.
func (o *oracle) bounds(u *update, at *interval) (least, most int64) {
	if u.refused {
		return 0, 0
	}
	owed := u.acked && !u.mayBeOff
	for _, r := range o.resets {
		switch {
		case r.acked && u.before(&r.interval) && r.before(at):
			return 0, 0
		case !r.before(&u.interval), o.cutOff(&u.interval):
			owed = false
		}
	}
	if owed {
		return 1, 1
	}
	return 0, 1
}

// seedBounds is like bounds for the update in a loaded model.
func (o *oracle) seedBounds(load *reset, at *interval) (least, most int64) {
	owed := load.acked && load.before(at)
	for _, r := range o.resets {
		switch {
		case r == load:
		case r.acked && load.before(&r.interval) && r.before(at):
			return 0, 0
		case !r.before(&load.interval):
			owed = false
		}
	}
	if owed {
		return 1, 1
	}
	return 0, 1
}

// judge returns what is wrong with the counts that a call has returned. Unless the cluster has
// settled, a model may still lack what other servers have learned, unless these have left.
func (o *oracle) judge(counts map[string]int64, at *interval, settled bool) (faults []string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !settled && o.cutOff(at) {
		return nil
	}
	known := map[string]bool{}
	expect := func(id string, least, most int64) {
		if known[id] = true; counts[id] == unanswered {
			return
		}
		if counts[id] < least || counts[id] > most {
			faults = append(faults, fmt.Sprintf("%s counts %d times, want %d to %d", id, counts[id], least, most))
		}
	}
	for _, u := range o.updates {
		least, most := o.bounds(u, at)
		if !settled && !o.visible(u, at) || u.deletion != nil {
			least = 0
		}
		// The update of a server that is away during a commit counts when that returns.
		if d := u.deletion; d != nil && d.acked && !d.mayBeOff && (settled || o.visible(d, at)) && !o.cutOff(&d.interval) &&
			(u.reach != mixed || d.shared || !d.faulty) {
			most = 0
		}
		expect(u.id, least, most)
	}
	for _, r := range o.resets {
		if r.seed != "" {
			least, most := o.seedBounds(r, at)
			expect(r.seed, least, most)
		}
	}
	for id := range counts {
		if !known[id] && counts[id] > 0 {
			faults = append(faults, id+" is from another cluster")
		}
	}
	return faults
}

// settle records that no call is pending anymore. If shared is set, several disks have all updates.
func (o *oracle) settle(shared bool) {
	o.locked(func() {
		o.faults = 0
		for _, u := range o.updates {
			if u.faulty = false; u.deletion != nil && u.deletion.end.IsZero() {
				u.deletion.end = time.Now()
			}
			if u.shared = u.shared || shared; u.end.IsZero() {
				u.end = time.Now()
			}
		}
		for _, r := range o.resets {
			if r.end.IsZero() {
				r.end = time.Now()
			}
		}
	})
}
