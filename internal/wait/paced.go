package wait

import (
	"sync"
	"sync/atomic"
	"time"
)

const (
	// concurrentCalls is how many calls begin together. Each needs a TLS handshake, and hundreds of these at once would
	// take so long that healthy servers exceed their timeouts.
	concurrentCalls = 16
	// silence is the time without any answer after which a call no longer delays the next one. Its server may be frozen.
	// While other calls are answered, the machine is merely busy, and more calls would only slow them all.
	silence = 250 * time.Millisecond
	// shortestTimeout is the duration after which a call that ends is assumed to have timed out.
	shortestTimeout = time.Second
)

// PacedCalls makes calls to many processes concurrently, but begins them only as fast as they are answered.
type PacedCalls struct {
	slots   chan struct{}
	answers atomic.Int64
	running sync.WaitGroup
}

// NewPacedCalls returns a group without calls.
func NewPacedCalls() *PacedCalls { return &PacedCalls{slots: make(chan struct{}, concurrentCalls)} }

// Go runs call in a goroutine once it has a slot, and does not wait for that. The call must set its own timeout.
func (p *PacedCalls) Go(call func()) {
	p.running.Go(func() {
		p.slots <- struct{}{}
		ended := make(chan struct{})
		p.running.Go(func() { p.release(ended) })

		began := time.Now()
		call()
		if time.Since(began) < shortestTimeout {
			p.answers.Add(1)
		}
		close(ended)
	})
}

// release frees a call's slot when the call has ended, or when no call has been answered for a while.
func (p *PacedCalls) release(ended <-chan struct{}) {
	defer func() { <-p.slots }()
	for {
		before := p.answers.Load()
		select {
		case <-ended:
			return
		case <-time.After(silence):
		}
		if p.answers.Load() == before {
			return
		}
	}
}

// Wait returns when all calls have ended.
func (p *PacedCalls) Wait() { p.running.Wait() }
