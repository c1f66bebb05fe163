// Package stamps corrects the timestamps by which the owners of rows and graph nodes order their changes.
//
// The later change wins, so a stamp from a clock that was ahead would overrule all changes until its time has come. A
// server that holds such stamps therefore moves them into the past. It must first confirm its own clock with those of
// other servers: if that is behind, right stamps look like wrong ones.
//
// Stamps are in nanoseconds since 1970.
package stamps

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/internal/wallclock"
	"github.com/jubatus/jubatus-go/learner/engine"
)

// Tolerance is how far a stamp may be ahead without being corrected. It is more than synchronized clocks differ.
const Tolerance = wallclock.Tolerance

// Holder is an engine that stores stamps.
type Holder interface {
	// Stamps returns the engine's Keeper, which is always the same.
	Stamps() *Keeper
}

// Data is an engine's access to its stamps. The model is locked during each call.
type Data struct {
	// All yields all stamps.
	All func(yield func(stamp uint64) bool)
	// Change replaces each stamp by the result of correct.
	Change func(correct func(stamp uint64) uint64)
	// Record declares the method under which a correction is journaled. The arguments must make it change nothing, and
	// its handler must call Keeper.Replay.
	Record func(c *engine.Call)
}

// Keeper watches the stamps of an engine.
type Keeper struct {
	now     func() time.Time
	data    Data
	started time.Time

	scanned atomic.Bool   // whether latest includes the stamps of the restored model
	latest  atomic.Uint64 // no stamp is later; it changes only while the model is locked

	arrival arrival // guarded by the model's lock

	mu     sync.Mutex
	raised map[uint64]time.Time // when the changes with these stamps were made; see Raised
}

// arrival is the latest stamp that this process has made or received.
type arrival struct {
	stamp uint64
	at    time.Time // with a monotonic reading
}

// NewKeeper returns the Keeper of an engine in a cluster.
func NewKeeper(now func() time.Time, data Data) *Keeper {
	if now == nil { // programs that only build an engine need not give it a clock
		now = time.Now
	}
	return &Keeper{now: now, data: data, started: now()}
}

// Note records that the call c stores a stamp at the time now. The model is locked for writing. k may be nil.
func (k *Keeper) Note(c *engine.Call, stamp uint64, now time.Time) {
	if k == nil {
		return
	}
	before := k.latest.Load()
	if stamp <= before {
		return
	}
	k.latest.Store(stamp)
	if c.Repeated() {
		return
	}

	// A raised stamp says nothing about the age of those before it.
	switch {
	case stamp == stampOf(now) || !k.isRaised(stamp):
		k.arrival = arrival{stamp, now}
	case k.arrival.stamp == before && k.scanned.Load():
		k.arrival.stamp = stamp
	}
}

// maxRaised limits the memory of Raised while a clock stays behind.
const maxRaised = 1 << 16

// Raised records that a change which is made at the time now gets a later stamp, so that it follows an earlier change. A
// correction then gives it its real time. The model need not be locked. k may be nil.
func (k *Keeper) Raised(stamp uint64, now time.Time) {
	if k == nil || !isAhead(stamp, now) {
		return
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.raised == nil || len(k.raised) == maxRaised {
		k.raised = map[uint64]time.Time{}
	}
	k.raised[stamp] = now
}

func (k *Keeper) isRaised(stamp uint64) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	_, raised := k.raised[stamp]
	return raised
}

// takeRaised returns the real times of the raised stamps, and forgets these.
func (k *Keeper) takeRaised(now time.Time) map[uint64]uint64 {
	k.mu.Lock()
	defer k.mu.Unlock()
	known := make(map[uint64]uint64, len(k.raised))
	for stamp, at := range k.raised {
		known[stamp] = stampAt(at, now)
	}
	k.raised = nil
	return known
}

// Loaded reports that a model has brought stamps of an unknown age. k may be nil.
func (k *Keeper) Loaded() {
	if k != nil {
		k.scanned.Store(false)
	}
}

// MayBeAhead is a cheap test that holds whenever Ahead does. It needs no lock.
func (k *Keeper) MayBeAhead() bool { return !k.scanned.Load() || isAhead(k.latest.Load(), k.now()) }

// Ahead reports whether there are stamps from the future, as this server's clock has it. The model is locked for reading.
func (k *Keeper) Ahead() bool {
	if !k.scanned.Load() {
		k.scan()
	}
	return isAhead(k.latest.Load(), k.now())
}

func isAhead(stamp uint64, now time.Time) bool { return stamp > stampOf(now.Add(Tolerance)) }

func stampOf(t time.Time) uint64 { return uint64(max(t.UnixNano(), 0)) }

// stampAt returns the stamp of an earlier reading of the clock, as if that had always had the offset which it has now.
func stampAt(earlier, now time.Time) uint64 { return stampOf(now.Add(earlier.Sub(now))) }

func (k *Keeper) scan() {
	var latest uint64
	for stamp := range k.data.All {
		latest = max(latest, stamp)
	}
	k.latest.Store(latest)
	k.scanned.Store(true)
}

// Correct moves all stamps from the future into the past, and returns how far the latest was ahead, or 0. It locks the model.
func (k *Keeper) Correct(c *engine.Call) time.Duration {
	c.Lock()
	defer c.Unlock()
	now := k.now()
	x := k.plan(now)
	x.known = k.takeRaised(now)

	k.data.Record(c)
	c.Bytes(func() ([]byte, error) { return x.append(nil), nil }) //nolint:errcheck // the function cannot fail
	ahead := time.Duration(k.latest.Load() - stampOf(now))
	k.apply(x)
	return max(ahead, 0)
}

// Replay repeats the correction that c has recorded, if it is such a replay. It locks the model. k may be nil.
func (k *Keeper) Replay(c *engine.Call) {
	if k == nil || !c.Repeated() {
		return
	}
	recorded, err := c.Bytes(nil)
	if err != nil { // the call has another purpose
		return
	}

	if x, err := readCorrection(recorded); err == nil {
		c.Lock()
		defer c.Unlock()
		k.apply(x)
	}
}

func (k *Keeper) apply(x correction) {
	k.data.Change(x.of)
	k.arrival = arrival{}
	k.scan()
}

// plan returns the correction for the present stamps.
func (k *Keeper) plan(now time.Time) correction {
	latest := k.latest.Load()
	x := correction{after: stampOf(now), floor: earliest}

	// If this process has seen the latest stamp arrive, the monotonic clock says when that really was. The floor keeps
	// the order among this server's stamps.
	if k.arrival.stamp >= latest {
		arrived := stampAt(k.arrival.at, now)
		x.shift = latest - min(arrived, latest)
		x.floor = k.latestUntil(arrived)
		return x
	}

	// Otherwise it is unknown for how long the server was down. The stamps must lose against all changes that others have
	// made meanwhile, so they end at the last one from before the start that could be right.
	started := stampAt(k.started, now)
	x.shift = latest - min(k.latestUntil(started), latest)
	return x
}

// latestUntil returns the latest stamp that is not after limit, or earliest.
func (k *Keeper) latestUntil(limit uint64) uint64 {
	latest := uint64(earliest)
	for stamp := range k.data.All {
		if stamp <= limit {
			latest = max(latest, stamp)
		}
	}
	return latest
}
