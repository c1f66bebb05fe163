// Package stamps corrects the timestamps by which the owners of rows and graph nodes order their changes.
//
// The later change wins, so a stamp from a clock that was ahead would overrule all changes until its time has come. A
// server that holds such stamps therefore moves them into the past. It must first confirm its own clock with those of
// other servers: if its clock is behind, correct stamps look wrong.
//
// Stamps are in nanoseconds since 1970.
package stamps

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/internal/clock"
	"github.com/jubatus/jubatus-go/learner/engine"
)

// Tolerance is how far a stamp may be ahead without being corrected. It is more than synchronized clocks differ.
const Tolerance = clock.Tolerance

// Data is an engine's access to its stamps. The model is locked during each call.
type Data struct {
	// All yields all stamps.
	All func(yield func(stamp uint64) bool)
	// Change replaces each stamp by the result of correct.
	Change func(correct func(stamp uint64) uint64)
	// Record declares the method under which a correction is journaled. The arguments must make it change nothing, and
	// its handler must call Corrector.Replay.
	Record func(c *engine.Call)
}

// Corrector watches the stamps of an engine.
type Corrector struct {
	now     func() time.Time
	data    Data
	started time.Time

	scanned atomic.Bool   // whether latest includes the stamps of the restored model
	latest  atomic.Uint64 // no stamp is later; it changes only while the model is locked

	arrival arrival // guarded by the model's lock

	mu     sync.Mutex
	raised map[uint64]time.Time // the real time of each raised stamp; see Raised
}

// arrival is the latest stamp that this process has made or received.
type arrival struct {
	stamp uint64
	at    time.Time // with a monotonic reading
}

// NewCorrector returns the Corrector of an engine in a cluster.
func NewCorrector(now func() time.Time, data Data) *Corrector {
	if now == nil { // programs that only build an engine need not give it a clock
		now = time.Now
	}
	return &Corrector{now: now, data: data, started: now()}
}

// Note records that the call c stores a stamp at the time now. The model is locked for writing. cor may be nil.
func (cor *Corrector) Note(c *engine.Call, stamp uint64, now time.Time) {
	if cor == nil {
		return
	}
	before := cor.latest.Load()
	if stamp <= before {
		return
	}
	cor.latest.Store(stamp)
	if c.Replaying() {
		return
	}

	// A raised stamp says nothing about the age of earlier stamps.
	switch {
	case stamp == stampOf(now) || !cor.isRaised(stamp):
		cor.arrival = arrival{stamp, now}
	case cor.arrival.stamp == before && cor.scanned.Load():
		cor.arrival.stamp = stamp
	}
}

// maxRaised limits the memory of Raised while a clock stays behind.
const maxRaised = 1 << 16

// Raised records that a change which is made at the time now gets a later stamp, so that it follows an earlier change. A
// correction then gives it its real time. The model need not be locked. cor may be nil.
func (cor *Corrector) Raised(stamp uint64, now time.Time) {
	if cor == nil || !isAhead(stamp, now) {
		return
	}
	cor.mu.Lock()
	defer cor.mu.Unlock()
	if cor.raised == nil || len(cor.raised) == maxRaised {
		cor.raised = map[uint64]time.Time{}
	}
	cor.raised[stamp] = now
}

func (cor *Corrector) isRaised(stamp uint64) bool {
	cor.mu.Lock()
	defer cor.mu.Unlock()
	_, raised := cor.raised[stamp]
	return raised
}

// takeRaised returns the real times of the raised stamps, and empties the set of raised stamps.
func (cor *Corrector) takeRaised(now time.Time) map[uint64]uint64 {
	cor.mu.Lock()
	defer cor.mu.Unlock()
	known := make(map[uint64]uint64, len(cor.raised))
	for stamp, at := range cor.raised {
		known[stamp] = stampAt(at, now)
	}
	cor.raised = nil
	return known
}

// Loaded records that a loaded model has brought stamps of unknown age. cor may be nil.
func (cor *Corrector) Loaded() {
	if cor != nil {
		cor.scanned.Store(false)
	}
}

// MayBeAhead is a cheap test that holds whenever Ahead does. It needs no lock.
func (cor *Corrector) MayBeAhead() bool {
	return !cor.scanned.Load() || isAhead(cor.latest.Load(), cor.now())
}

// Ahead reports whether any stamp is in the future by this server's clock. The model is locked for reading.
func (cor *Corrector) Ahead() bool {
	if !cor.scanned.Load() {
		cor.scan()
	}
	return isAhead(cor.latest.Load(), cor.now())
}

func isAhead(stamp uint64, now time.Time) bool { return stamp > stampOf(now.Add(Tolerance)) }

func stampOf(t time.Time) uint64 { return uint64(max(t.UnixNano(), 0)) }

// stampAt returns the stamp of an earlier clock reading, adjusted for any steps of the wall clock between then and now.
func stampAt(earlier, now time.Time) uint64 { return stampOf(now.Add(earlier.Sub(now))) }

func (cor *Corrector) scan() {
	var latest uint64
	for stamp := range cor.data.All {
		latest = max(latest, stamp)
	}
	cor.latest.Store(latest)
	cor.scanned.Store(true)
}

// Correct moves all stamps from the future into the past, and returns how far the latest was ahead, or 0. It locks the model.
func (cor *Corrector) Correct(c *engine.Call) time.Duration {
	c.Lock()
	defer c.Unlock()
	now := cor.now()
	x := cor.plan(now)
	x.known = cor.takeRaised(now)

	cor.data.Record(c)
	c.Bytes(func() ([]byte, error) { return x.append(nil), nil }) //nolint:errcheck // the function cannot fail
	ahead := time.Duration(cor.latest.Load() - stampOf(now))
	cor.apply(x)
	return max(ahead, 0)
}

// Replay applies the correction that c has recorded, if c replays one from the journal. It locks the model. cor may be nil.
func (cor *Corrector) Replay(c *engine.Call) {
	if cor == nil || !c.Replaying() {
		return
	}
	recorded, err := c.Bytes(nil)
	if err != nil { // the call is not a recorded correction
		return
	}

	if x, err := readCorrection(recorded); err == nil {
		c.Lock()
		defer c.Unlock()
		cor.apply(x)
	}
}

func (cor *Corrector) apply(x correction) {
	cor.data.Change(x.of)
	cor.arrival = arrival{}
	cor.scan()
}

// plan returns the correction for the present stamps.
func (cor *Corrector) plan(now time.Time) correction {
	latest := cor.latest.Load()
	x := correction{after: stampOf(now), floor: earliest}

	// If this process has seen the latest stamp arrive, the monotonic clock says when that really was. The floor keeps
	// the order among this server's stamps.
	if cor.arrival.stamp >= latest {
		arrived := stampAt(cor.arrival.at, now)
		x.shift = latest - min(arrived, latest)
		x.floor = cor.latestUntil(arrived)
		return x
	}

	// Otherwise it is unknown for how long the server was down. The stamps must lose against all changes that others
	// have made meanwhile, so they are moved back to end at the last plausible stamp from before the start.
	started := stampAt(cor.started, now)
	x.shift = latest - min(cor.latestUntil(started), latest)
	return x
}

// latestUntil returns the latest stamp that is not after limit, or earliest.
func (cor *Corrector) latestUntil(limit uint64) uint64 {
	latest := uint64(earliest)
	for stamp := range cor.data.All {
		if stamp <= limit {
			latest = max(latest, stamp)
		}
	}
	return latest
}
