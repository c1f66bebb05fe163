package gateways

import (
	"errors"
	"time"

	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/wire"
)

const (
	// freshFor is how long after an answer a gateway gets updates without a ping.
	freshFor = 100 * time.Millisecond
	// pingInterval is the time between two pings, and how long one may take before other gateways are preferred.
	pingInterval = 250 * time.Millisecond
	// reportLifetime is how long the answer to a ping counts. It must be less than the second for which a machine
	// that is cut off holds reads, minus the 550 ms in which its gateway notices that.
	reportLifetime = 400 * time.Millisecond
	// hedgeAfter is how long a query waits before a second gateway gets it.
	hedgeAfter = 750 * time.Millisecond
	// hedgeRecheck is how often a postponed hedge is reconsidered.
	hedgeRecheck = 50 * time.Millisecond
	// silenceLimit is how long a gateway may ignore pings before its calls are abandoned.
	silenceLimit = 3 * time.Second
)

// A gateway that fails calls may still answer pings, so only a call shows whether it works again. After a failure, the gateway is
// avoided for a multiple of the time that the failure has cost.
const (
	penaltyFactor = 10
	minPenalty    = time.Second
	maxPenalty    = 30 * time.Second
)

// state says how promising a gateway is. Lower is better.
type state int

const (
	healthy   state = iota
	penalized       // the gateway answers, but has recently failed a call
	down            // the gateway does not answer
)

// health is what a client has observed of a gateway.
type health struct {
	heard        time.Time // when the gateway last answered
	silentSince  time.Time // since when a ping has been unanswered after heard, or zero
	lost         bool      // whether a call or ping has ended without an answer since heard
	penaltyUntil time.Time

	report   wire.Readiness // the gateway's last answer to a ping
	reported time.Time

	pinging bool
	pings   int   // the number of pings that have ended
	pingErr error // why the last ping got no answer, or nil
}

func (h *health) state(now time.Time) state {
	switch {
	case h.lost || h.silence(now) >= pingInterval:
		return down
	case now.Before(h.penaltyUntil):
		return penalized
	}
	return healthy
}

func (h *health) hasReport(now time.Time) bool {
	return now.Sub(h.reported) < reportLifetime
}

// level returns the gateway's readiness. Without a recent report, it is wire.Ready, so that the gateway is tried.
func (h *health) level(now time.Time) wire.Readiness {
	if !h.hasReport(now) {
		return wire.Ready
	}
	return h.report
}

// unreachable reports whether pings show that the gateway is down. A lost call may just have had a short timeout.
func (h *health) unreachable(now time.Time) bool {
	return h.pingErr != nil || h.silence(now) >= pingInterval
}

// sound reports whether the gateway answers its pings, and reports that it is ready.
func (h *health) sound(now time.Time) bool {
	return h.report == wire.Ready && !h.unreachable(now)
}

func (h *health) silence(now time.Time) time.Duration {
	if h.silentSince.IsZero() {
		return 0
	}
	return now.Sub(h.silentSince)
}

// answered records an answer, which may be an error.
func (h *health) answered(now time.Time) {
	if h.silence(now) >= pingInterval {
		h.penaltyUntil = time.Time{} // the outage explains the failures, and is over
	}
	h.heard = now
	h.silentSince = time.Time{}
	if h.pinging {
		h.silentSince = now
	}
	h.lost = false
}

// penalize records a failure that has cost a caller some time.
func (h *health) penalize(now time.Time, cost time.Duration) {
	until := now.Add(min(max(penaltyFactor*cost, minPenalty), maxPenalty))
	if until.After(h.penaltyUntil) {
		h.penaltyUntil = until
	}
}

// isAnswer reports whether a call that ended with err, which may be nil, shows that its gateway runs.
func isAnswer(err error) bool {
	return err == nil || errors.As(err, new(*rpc.RemoteError))
}

// mayDifferElsewhere reports whether a call has failed for a reason that another gateway may not have.
func mayDifferElsewhere(err error) bool {
	if err == nil {
		return false
	}
	// Moved tells a consumer to read the model's positions again, which are the same through all gateways.
	kind := outcome.Of(err)
	return kind == outcome.Untrusted || kind.Transient() && kind != outcome.Moved
}

// Retryable reports whether a call has failed in such a way that another gateway may execute it without harm.
// A call is idempotent if it may be executed twice, like a query.
func Retryable(err error, idempotent bool) bool {
	return mayDifferElsewhere(err) && (idempotent || outcome.Of(err).Effect == outcome.NoEffect)
}
