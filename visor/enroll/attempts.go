package enroll

import (
	"sync"
	"time"
)

const (
	// attemptPeriod is how long failed attempts count.
	attemptPeriod = time.Minute
	// maxAttempts is how many attempts from one address may fail within attemptPeriod.
	maxAttempts = 10
	// maxAddresses is the number of addresses that are remembered. If there are more,
	// no machine can join until the period ends.
	maxAddresses = 10000
)

// attempts limits how often callers can try invitations.
type attempts struct {
	mu    sync.Mutex
	since time.Time
	count map[string]int // failed attempts, by address
}

// allowed reports whether an address may make another attempt.
func (a *attempts) allowed(addr string, now time.Time) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.expire(now)
	return a.count[addr] < maxAttempts && len(a.count) < maxAddresses
}

// failed records a failed attempt.
func (a *attempts) failed(addr string, now time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.expire(now)
	a.count[addr]++
}

func (a *attempts) expire(now time.Time) {
	if a.count == nil || now.Sub(a.since) >= attemptPeriod {
		a.since, a.count = now, make(map[string]int)
	}
}
