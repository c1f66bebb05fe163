package copies

import (
	"errors"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
)

const (
	// Patience is how long a call waits for its copy before it fails. It is shorter than the timeout of proxies and clients, so
	// that these get the reason.
	Patience = 8 * time.Second

	// RetryPause is the time between two attempts while no holder works.
	RetryPause = 200 * time.Millisecond

	// grace is how long attempts may fail before updates are refused. It bridges a holder's leaving, or a change of the epoch.
	grace = time.Second

	// trustTime is how long after a successful attempt updates are executed without asking a holder first.
	trustTime = 2 * time.Second
)

var (
	errSilent  = errors.New("no server on another machine has stored the update in time")
	errStopped = errors.New("the server has stopped sending copies")
)

// Progress lets calls wait for a sender, which brings numbered changes to a holder. No timeout turns into success. Its methods
// may be called concurrently.
type Progress struct {
	log  *slog.Logger
	what string // the changes, for log lines
	due  chan struct{}

	mu    sync.Mutex
	held  uint64        // the number of the last change that a holder has
	ended chan struct{} // closed when the next attempt ends

	// trustedUntil is zero after a failed attempt. failingSince is zero after a successful one.
	trustedUntil, failingSince time.Time

	failure error // why attempts have failed for longer than grace, or nil
	stopped bool
}

// NewProgress returns the progress of a sender that has sent nothing. what names its changes in the plural.
func NewProgress(what string, log *slog.Logger) *Progress {
	return &Progress{log: log, what: what, due: make(chan struct{}, 1), ended: make(chan struct{})}
}

// Due returns a channel that receives when the sender should make an attempt, even if it has nothing to send.
func (p *Progress) Due() <-chan struct{} { return p.due }

// Wake asks the sender for an attempt.
func (p *Progress) Wake() { wait.Wake(p.due) }

// Record notes the end of an attempt, which began at the given time, to send the changes up to last. After an error, the sender
// must try again within RetryPause.
func (p *Progress) Record(last uint64, began time.Time, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	defer p.announce()

	if err == nil {
		if p.failure != nil {
			p.log.Info(p.what + " get their second copy again")
		}
		p.held, p.failure = last, nil
		p.trustedUntil, p.failingSince = time.Now().Add(trustTime), time.Time{}
		return
	}

	p.trustedUntil = time.Time{}
	if p.failingSince.IsZero() {
		p.failingSince = began
	}
	if time.Since(p.failingSince) < grace {
		return
	}
	causes := strings.ReplaceAll(err.Error(), "\n", "; ")
	if p.failure == nil {
		p.log.Warn(p.what + " get no second copy: " + causes)
	}
	p.failure = errors.New("no other machine stores a second copy: " + causes)
}

// Stop notes that the sender has ended, so that no call waits for it.
func (p *Progress) Stop() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stopped, p.failure, p.trustedUntil = true, errStopped, time.Time{}
	p.announce()
}

// announce wakes the calls that wait. The caller holds the lock.
func (p *Progress) announce() {
	close(p.ended)
	p.ended = make(chan struct{})
}

// Has reports whether a holder has the changes up to last.
func (p *Progress) Has(last uint64) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.held >= last
}

// Trusted reports whether the latest attempt has succeeded, and only a moment ago.
func (p *Progress) Trusted() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return time.Now().Before(p.trustedUntil)
}

// Failure returns why no holder works, or nil.
func (p *Progress) Failure() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.failure
}

// Pauser lets a call give up its thread while it blocks in wait. *rpc.Request implements it.
type Pauser interface {
	Pause(wait func()) error
}

// Check returns an error if a call should be refused, because its change would get no copy. Unless a holder has just answered, it
// waits for an attempt: a refused call can go to another server, but one that was executed cannot.
func (p *Progress) Check(call Pauser) (refusal error) {
	known := func() bool {
		refusal = p.failure
		return refusal != nil || time.Now().Before(p.trustedUntil)
	}
	p.mu.Lock()
	decided := known()
	p.mu.Unlock()
	if decided {
		return refusal
	}

	err := call.Pause(func() {
		p.Wake()
		if !p.waitUntil(known, Patience) {
			refusal = errSilent
		}
	})
	return errors.Join(err, refusal)
}

// Await returns nil when a holder has the changes up to last. After an error, they must not be acknowledged.
func (p *Progress) Await(last uint64, limit time.Duration) error {
	p.waitUntil(func() bool { return p.held >= last || p.stopped }, limit)
	if !p.Has(last) {
		return errSilent // without the holders' errors, which may say that a call had no effect
	}
	return nil
}

// AwaitAttempts waits until a holder has the changes up to last, or until it is known that none works.
func (p *Progress) AwaitAttempts(last uint64) {
	p.waitUntil(func() bool { return p.held >= last || p.failure != nil }, Patience)
}

// waitUntil reports whether done has returned true within the limit. It calls done with the lock held.
func (p *Progress) waitUntil(done func() bool, limit time.Duration) bool {
	var expired <-chan time.Time
	for {
		p.mu.Lock()
		isDone, ended := done(), p.ended
		p.mu.Unlock()
		if isDone {
			return true
		}

		if expired == nil {
			expired = time.After(limit)
		}
		select {
		case <-ended:
		case <-expired:
			return false
		}
	}
}
