package mix

import (
	"slices"
	"sync"
	"time"
)

// maxShareDelay is the time within which a server should share an update.
const maxShareDelay = 10 * time.Second

// sharingDelayTracker measures how long a server's updates wait until they are shared.
type sharingDelayTracker struct {
	mu sync.Mutex

	// oldestUnshared is the time of the oldest update that is not shared yet, or zero if there is none.
	oldestUnshared time.Time

	// oldestUnsent is the time of the oldest update since the last noteDiffSent, or zero.
	oldestUnsent time.Time

	// recentDelays has, for each of the latest rounds, how long the round's oldest update had waited to be shared. A
	// single stall can delay two rounds, so three entries are needed to tell it from a lasting delay.
	recentDelays [3]time.Duration

	// lastShared is when the latest round in recentDelays ended.
	lastShared time.Time
}

// noteUpdate records that the model has been updated. If no earlier update is still waiting to be shared, the wait
// counts from now.
func (b *sharingDelayTracker) noteUpdate() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.oldestUnsent.IsZero() {
		b.oldestUnsent = time.Now()
	}
	if b.oldestUnshared.IsZero() {
		b.oldestUnshared = b.oldestUnsent
	}
}

// noteDiffSent records that all updates so far are in a round, which may still fail.
func (b *sharingDelayTracker) noteDiffSent() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.oldestUnsent = time.Time{}
}

// noteShared records that the round has succeeded, so that the updates before the last noteDiffSent are shared.
func (b *sharingDelayTracker) noteShared() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.oldestUnshared.Equal(b.oldestUnsent) {
		b.lastShared = time.Now()
		b.recentDelays = [...]time.Duration{b.lastShared.Sub(b.oldestUnshared), b.recentDelays[0], b.recentDelays[1]}
		b.oldestUnshared = b.oldestUnsent
	}
}

func (b *sharingDelayTracker) clear() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.oldestUnshared, b.oldestUnsent = time.Time{}, time.Time{}
}

// currentAndSustainedDelay returns how long the oldest unshared update has waited so far, and the sustained delay. For
// the latter, it takes the longest wait of an update in each of the latest rounds, and returns the smallest of these,
// so that one slow round does not count. sustained is 0 once the server has had nothing to share for a while.
func (b *sharingDelayTracker) currentAndSustainedDelay() (age, sustained time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	idle := time.Since(b.lastShared)
	if !b.oldestUnshared.IsZero() {
		age, idle = time.Since(b.oldestUnshared), b.oldestUnshared.Sub(b.lastShared)
	}
	if idle > maxShareDelay {
		return age, 0
	}
	return age, slices.Min(b.recentDelays[:])
}
