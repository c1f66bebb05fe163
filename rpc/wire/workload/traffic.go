package workload

import (
	"math"
	"sync"
	"time"
)

// trafficMemory is the time constant with which Traffic forgets calls.
const trafficMemory = 2 * time.Second

// NoSource stands for a call whose order does not matter, so that it is a source of its own. The serial numbers of
// connections start at 1.
const NoSource = 0

// Traffic sums up recent calls by the size of their arguments, which stands for their share of the work. Its state has
// a fixed size, however many sources there are. The zero value has no calls. It may be used concurrently.
type Traffic struct {
	mu         sync.Mutex
	sums       Sums
	sampledAt  time.Time
	unanswered int // bytes of the calls in progress

	// leader is the source that has sent most bytes, if any has sent more than half. lead is the part of its bytes that
	// those of the other sources have not canceled out. This is the majority vote of Boyer and Moore.
	leader uint64
	lead   float64
}

// Sums describe recent calls, in bytes.
type Sums struct {
	// Total is the size of all recent calls, and at least that of the unanswered ones.
	Total float64

	// overlapping counts the bytes that have arrived while at least as many others were unanswered.
	overlapping float64

	// matched counts the bytes that can be paired with bytes of another source.
	matched float64
}

// Begin records a call whose arguments have size bytes. End must be called before the caller gets the answer.
func (t *Traffic) Begin(source uint64, size int) {
	t.mu.Lock()
	defer t.mu.Unlock()

	bytes := float64(size)
	t.sums.Total += bytes
	t.sums.overlapping += float64(min(size, t.unanswered))
	t.unanswered += size
	if source == t.leader && source != NoSource {
		t.lead += bytes
		return
	}

	t.sums.matched += 2 * min(bytes, t.lead)
	if bytes > t.lead {
		t.leader = source
	}
	t.lead = math.Abs(t.lead - bytes)
}

// End records the end of a call that Begin has recorded with the same size.
func (t *Traffic) End(size int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.unanswered -= size
}

// Sample returns the sums at the time now, and then lets them fade by the time since the previous sample.
func (t *Traffic) Sample(now time.Time) Sums {
	t.mu.Lock()
	defer t.mu.Unlock()

	sums := t.sums
	sums.Total = max(sums.Total, float64(t.unanswered))

	kept := math.Exp(-float64(now.Sub(t.sampledAt)) / float64(trafficMemory))
	t.sums = Sums{Total: t.sums.Total * kept, overlapping: t.sums.overlapping * kept, matched: t.sums.matched * kept}
	t.lead *= kept
	t.sampledAt = now
	return sums
}

// substantialShare is the minimum share of the bytes that makes it worthwhile to move work to other servers.
const substantialShare = 1.0 / 3

// FromSeveralSources reports whether the calls were concurrent, and no source has sent nearly all of them. A client that
// waits for each answer is never concurrent, even if it changes its connection.
func (s Sums) FromSeveralSources() bool {
	concurrent := s.overlapping > substantialShare*s.Total
	divisible := s.matched > substantialShare*s.Total
	return concurrent && divisible
}
