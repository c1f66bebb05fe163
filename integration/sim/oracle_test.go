package sim

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"
)

// oracle is the list of all calls. It knows nothing of the protocol, except for its documented
// limits: a server that is cut off does not notice a new epoch. An update of a model that has only one
// machine is lost with its disk unless it was shared, and can then end in a model that is set aside.
type oracle struct {
	mu      sync.Mutex
	updates []*update
	resets  []*reset
	cuts    []*interval
	lost    bool // whether a disk was ever lost
	faults  int  // since the last comparison; a server that is leaving counts until it has left
	engine  *engine

	withdrawals []*interval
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
	copied   bool      // the model had several machines throughout its call
	shared   bool      // several disks had it when the cluster was last compared
	retired  *interval // since the server that has acknowledged it has left; nil if it has not
	mayBeOff bool      // a disk was lost that may have been the only one with it
	orphaned bool      // a disk was lost that may have had the only journal with it
}

// reset is a call of clear or load, or a configuration that does not keep the model. If it has
// failed, it may still take effect at any time until the next comparison.
type reset struct {
	interval
	acked    bool
	loaded   contents // nil if no model was loaded
	mayBeOff bool     // a disk was lost that had the only copy of a part of that model
}

// bounds are how often a model must and may have an update.
type bounds struct{ least, most int64 }

// contents are the bounds of all updates that a model may have, by their ids.
type contents map[string]bounds

func (o *oracle) locked(f func()) {
	o.mu.Lock()
	defer o.mu.Unlock()
	f()
}

func (o *oracle) fault(n int) { o.locked(func() { o.faults = max(o.faults+n, 0) }) }

// expectCopy records that the model had several machines throughout the call of an update.
func (o *oracle) expectCopy(u *update) { o.locked(func() { u.copied = true }) }

// ids returns those of all updates that a model may have.
func (o *oracle) ids() (ids []string) {
	o.locked(func() {
		for _, u := range o.updates {
			ids = append(ids, u.id)
		}
		for _, r := range o.resets {
			ids = slices.AppendSeq(ids, maps.Keys(r.loaded))
		}
	})
	slices.Sort(ids)
	return append(slices.Compact(ids), foreign)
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

func (o *oracle) beginReset(loaded contents) *reset {
	r := &reset{interval: interval{begin: time.Now()}, loaded: loaded}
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

// followWithdrawals reads a line of a server's log.
func (o *oracle) followWithdrawals(addr, line string) {
	switch {
	case strings.Contains(line, withdraws):
		o.locked(func() { o.withdrawals = append(o.withdrawals, &interval{begin: time.Now(), addr: addr}) })
	case strings.Contains(line, returns):
		o.endWithdrawal(addr)
	}
}

func (o *oracle) endWithdrawal(addr string) {
	o.locked(func() {
		for _, w := range o.withdrawals {
			if w.addr == addr && w.end.IsZero() {
				w.end = time.Now().Add(noticing)
			}
		}
	})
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

// loseDisk records that updates may be gone unless they were copied or shared. Schedules destroy no second machine
// before the next comparison.
func (o *oracle) loseDisk(addr string) {
	o.locked(func() {
		o.lost = true
		for _, r := range o.resets {
			r.mayBeOff = o.engine.oneCopy
		}
		for _, u := range o.updates {
			if d := u.deletion; d != nil && !o.hasCopy(d) {
				d.mayBeOff = true
			}
			if !o.hasCopy(u) {
				u.mayBeOff = u.mayBeOff || !u.shared || o.engine.oneCopy
				u.orphaned = u.orphaned || u.addr == addr || u.addr == proxyAddr
			}
		}
	})
}

// hasCopy reports whether two machines must have an update on their disks.
func (o *oracle) hasCopy(u *update) bool { return u.acked && u.copied && !o.engine.oneCopy }

// setAside records that a server has kept a model with changes that the cluster's lacks.
func (o *oracle) setAside() {
	o.locked(func() {
		for _, u := range o.updates {
			u.mayBeOff = u.mayBeOff || u.orphaned
		}
	})
}

// withdrawn reports whether a call may have reached a server that has withdrawn. Proxies must avoid those.
func (o *oracle) withdrawn(call *interval) bool {
	return slices.ContainsFunc(o.withdrawals, func(w *interval) bool { return call.addr == w.addr && !w.before(call) && !call.before(w) })
}

// cutOff reports whether a call may have reached a server that cannot read the manifest.
func (o *oracle) cutOff(call *interval) bool {
	return slices.ContainsFunc(o.cuts, func(c *interval) bool {
		return (call.addr == c.addr || call.addr == proxyAddr) && !c.before(call) && !call.before(c)
	})
}

// learned returns the bounds of an update, unless it is deleted or in a loaded model.
func (o *oracle) learned(u *update, at *interval) bounds {
	if u.refused {
		return bounds{}
	}
	b := bounds{1, 1}
	for _, r := range o.resets {
		switch {
		case r.acked && u.before(&r.interval) && r.before(at):
			return bounds{}
		case !r.before(&u.interval), o.cutOff(&u.interval):
			b.least = 0
		}
	}
	if !u.acked || u.mayBeOff || !u.before(at) {
		b.least = 0
	}
	return b
}

// inEffect reports whether the cluster must, and whether it may, have the model of a reset.
func (o *oracle) inEffect(load *reset, at *interval) (must, may bool) {
	must = load.acked && load.before(at)
	for _, r := range o.resets {
		switch {
		case r == load:
		case r.acked && load.before(&r.interval) && r.before(at):
			return false, false
		case !r.before(&load.interval):
			must = false
		}
	}
	return must, true
}

// deleted reports whether answers must lack an update because of its deletion. The update of a
// server that is away during a commit counts when that returns.
func (o *oracle) deleted(u *update, at *interval, settled bool) bool {
	d := u.deletion
	return d != nil && d.acked && !d.mayBeOff && (settled && d.before(at) || o.visible(d, at)) && !o.cutOff(&d.interval) &&
		!o.withdrawn(&d.interval) && (u.reach != mixed || d.shared || !d.faulty)
}

// expected returns what a call or a backup may find. Unless the cluster has settled, a model may
// still lack what other servers have learned, unless these have left.
func (o *oracle) expected(at *interval, settled bool) contents {
	o.mu.Lock()
	defer o.mu.Unlock()
	all, updates := contents{}, map[string]*update{}
	for _, u := range o.updates {
		b := o.learned(u, at)
		if !settled && !o.visible(u, at) || u.deletion != nil {
			b.least = 0
		}
		if o.deleted(u, at, settled) {
			b.most = 0
		}
		all[u.id], updates[u.id] = b, u
	}
	for _, r := range o.resets {
		must, may := o.inEffect(r, at)
		for id, b := range r.loaded {
			u := updates[id]
			if !may || u != nil && o.deleted(u, at, settled) && r.before(&u.deletion.interval) {
				continue
			}
			if !must || r.mayBeOff || u != nil && u.deletion != nil && !u.deletion.before(&r.interval) {
				b.least = 0
			}
			all[id] = bounds{max(all[id].least, b.least), max(all[id].most, b.most)}
		}
	}
	return all
}

// judge returns what is wrong with the counts that a call has returned.
func (o *oracle) judge(counts map[string]int64, at *interval, settled bool) (faults []string) {
	var cutOff bool
	o.locked(func() { cutOff = o.cutOff(at) })
	if cutOff && !settled {
		return nil
	}
	expected := o.expected(at, settled)
	for id := range counts {
		if _, known := expected[id]; !known { // for example, of another cluster
			expected[id] = bounds{}
		}
	}
	for _, id := range slices.Sorted(maps.Keys(expected)) {
		if n, b := counts[id], expected[id]; n != unanswered && (n < b.least || n > b.most) {
			faults = append(faults, fmt.Sprintf("%s counts %d times, want %d to %d", id, n, b.least, b.most))
		}
	}
	return faults
}

// settle records that no call is pending anymore. If shared is set, several disks have all updates.
func (o *oracle) settle(shared bool) {
	o.locked(func() {
		o.faults = 0
		for _, u := range o.updates {
			u.faulty = false
			if u.deletion != nil && u.deletion.end.IsZero() {
				u.deletion.end = time.Now()
			}
			u.shared = u.shared || shared
			if u.end.IsZero() {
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
