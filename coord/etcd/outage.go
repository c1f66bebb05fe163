package etcd

import (
	"context"
	"math/rand/v2"
	"sync"
	"time"

	"google.golang.org/grpc/backoff"

	"github.com/jubatus/jubatus-go/internal/wait"
)

// outage slows down all retries of a client while no endpoint answers. A machine can have a hundred clients, each with
// several calls and watches. At their usual rate, their retries would take the processors that the ensemble needs to recover.
type outage struct {
	sessionTimeout time.Duration

	mu          sync.Mutex
	first, last time.Time     // when attempts have failed
	ended       chan struct{} // closed by the next answer; nil unless an attempt has failed since the last one
}

// failed records that an attempt has failed.
func (o *outage) failed() {
	o.mu.Lock()
	defer o.mu.Unlock()

	o.last = time.Now()
	if o.ended == nil {
		o.first = o.last
		o.ended = make(chan struct{})
	}
}

// end records that an endpoint has answered, and wakes all retries.
func (o *outage) end() {
	o.mu.Lock()
	defer o.mu.Unlock()

	if o.ended != nil {
		close(o.ended)
		o.ended = nil
	}
}

// Delays of a retry, as multiples of outagePause. A watch can wait longer, because the calls notice the end of the outage.
const callDelay, watchDelay = 1, 4

// delay waits before a retry, unless the outage is short or ends meanwhile.
func (o *outage) delay(ctx context.Context, multiple time.Duration) {
	o.mu.Lock()
	ended := o.ended
	longest := multiple * outagePause(o.last.Sub(o.first), o.sessionTimeout)
	o.mu.Unlock()

	if ended != nil && longest > 0 {
		wait.Within(ctx, ended, longest-rand.N(longest/2+1)) // so that the clients of a machine do not retry together
	}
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
	// outageShare is the ratio of an outage's duration to the pauses in it, which prolong it for the client.
	outageShare = 8
)

// outagePause returns the longest delay of a call's retry after an outage has lasted for some time.
func outagePause(lasted, sessionTimeout time.Duration) time.Duration {
	return min(max(lasted-shortOutage, 0)/outageShare, longestOutagePause(sessionTimeout))
}

// longestOutagePause leaves most of the session's timeout, within which the client must renew its lease once there is a leader again.
func longestOutagePause(sessionTimeout time.Duration) time.Duration {
	return min(sessionTimeout/5, 2*time.Second)
}
