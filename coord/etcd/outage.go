package etcd

import (
	"context"
	"math/rand/v2"
	"sync"
	"time"

	"google.golang.org/grpc/backoff"

	"github.com/jubatus/jubatus-go/internal/wait"
)

// outage slows down a client while no endpoint answers. Its calls and watches mostly leave the retries to its session.
// A machine can have a hundred clients, each with several calls and watches, whose retries would take the processors
// that the ensemble needs to recover.
type outage struct {
	sessionTimeout time.Duration
	probe          chan struct{} // makes the session try at once

	mu          sync.Mutex
	first, last time.Time     // times of the first and last failed attempts
	cause       error         // error of the last failed attempt
	ended       chan struct{} // closed by the next answer; nil unless an attempt has failed since the last one
}

// failed records that an attempt has failed.
func (o *outage) failed(cause error) {
	o.mu.Lock()
	defer o.mu.Unlock()

	o.last = time.Now()
	o.cause = cause
	if o.ended == nil {
		o.first = o.last
		o.ended = make(chan struct{})
	}
}

// end records that an endpoint has answered, and wakes all calls and watches.
func (o *outage) end() {
	o.mu.Lock()
	defer o.mu.Unlock()

	if o.ended != nil {
		close(o.ended)
		o.ended = nil
	}
}

// state returns the channel that is closed at the end of the outage, and the longest pause between two attempts of the
// session. The pause is 0 unless an outage has lasted longer than shortOutage.
func (o *outage) state() (ended <-chan struct{}, pause time.Duration) {
	o.mu.Lock()
	defer o.mu.Unlock()

	if o.ended == nil {
		return nil, 0
	}
	return o.ended, outagePause(o.last.Sub(o.first), o.sessionTimeout)
}

// delay waits before a retry of the session, unless the outage is short or ends meanwhile.
func (o *outage) delay(ctx context.Context) {
	if ended, longest := o.state(); longest > 0 {
		wait.Within(ctx, ended, longest-rand.N(longest/2+1)) // so that the clients of a machine do not retry together
	}
}

// callPauses is how many of the session's pauses other calls wait at most, since they may succeed while the session's calls fail.
const callPauses = 5

// await waits before an attempt of a call, unless the outage is short or ends meanwhile. If ctx ends first, it returns
// the cause of the outage.
func (o *outage) await(ctx context.Context) (cause error) {
	ended, pause := o.state()
	if pause == 0 {
		return nil
	}

	wait.Wake(o.probe)
	wait.Within(ctx, ended, callPauses*pause)
	if ctx.Err() == nil {
		return nil
	}

	o.mu.Lock()
	defer o.mu.Unlock()
	return o.cause
}

// reconnects returns gRPC's pauses between attempts to connect to a member, which grow like outagePause.
func (o *outage) reconnects() backoff.Config {
	return backoff.Config{
		BaseDelay:  2 * firstPause,
		Multiplier: 1 + 1.0/outageShare,
		Jitter:     0.2,
		MaxDelay:   max(lastPause, longestOutagePause(o.sessionTimeout)),
	}
}

const (
	// shortOutage is long enough for an election, whose end the client should notice at once.
	shortOutage = 2 * time.Second
	// outageShare is the ratio of an outage's duration to the retry pause. It limits how much pauses prolong the outage.
	outageShare = 8
)

// outagePause returns the maximum delay before the session's next retry, given how long the outage has lasted.
func outagePause(lasted, sessionTimeout time.Duration) time.Duration {
	return min(max(lasted-shortOutage, 0)/outageShare, longestOutagePause(sessionTimeout))
}

// longestOutagePause returns the upper limit of outagePause. It leaves most of the session timeout for renewing the lease.
func longestOutagePause(sessionTimeout time.Duration) time.Duration {
	return min(sessionTimeout/5, 2*time.Second)
}
