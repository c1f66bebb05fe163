package wait

import (
	"sync"
	"time"
)

const (
	// concurrentCalls is how many calls begin together. Each needs a TLS handshake, and hundreds of these at once would
	// take so long that healthy servers exceed their timeouts.
	concurrentCalls = 16
	// slowCall is the time after which a call no longer delays the next one. Its server may be frozen.
	slowCall = 250 * time.Millisecond
)

// PacedCalls makes calls to many processes concurrently, but begins them only as fast as they are answered.
type PacedCalls struct {
	slots   chan struct{}
	running sync.WaitGroup
}

// NewPacedCalls returns a group without calls.
func NewPacedCalls() *PacedCalls { return &PacedCalls{slots: make(chan struct{}, concurrentCalls)} }

// Go runs call in a goroutine once it has a slot, and does not wait for that. The call must set its own timeout.
func (p *PacedCalls) Go(call func()) {
	p.running.Go(func() {
		p.slots <- struct{}{}
		release := func() { <-p.slots }

		late := time.AfterFunc(slowCall, release)
		call()
		if late.Stop() {
			release()
		}
	})
}

// Wait returns when all calls have ended.
func (p *PacedCalls) Wait() { p.running.Wait() }
