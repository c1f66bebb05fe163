package proxy

import "time"

// This file decides when a call is also sent to another server, and when a server has stopped answering. Times come
// from backendSet.clock.

const (
	// minHedgeDelay is the minimum time to wait for a server before another one is called, too.
	minHedgeDelay = 20 * time.Millisecond
	// hedgeShare is the share of all calls that may be hedged, and hedgeBurst is how many unused hedges can accumulate
	// for a burst.
	hedgeShare = 0.05
	hedgeBurst = 100
	// announceReplyAfter is how long a query runs on two servers before the proxy tells the client that its reply is
	// being computed. It must be shorter than the 750 ms after which clients hedge.
	announceReplyAfter = 250 * time.Millisecond
)

// shouldHedge reports whether to send a call to a second server as well. waited is how long the first server has left
// the call unanswered, usual is its latency estimate for the method, and c is its condition.
func shouldHedge(waited, usual time.Duration, c serverCondition) bool {
	return waited >= minHedgeDelay && (c != healthy || waited >= 2*usual)
}

// refillHedgeBudget returns how many hedges are allowed now. budget is how many were allowed before, and calls is the
// number of calls that the proxy has received since.
func refillHedgeBudget(budget float64, calls uint64) float64 {
	return min(budget+hedgeShare*float64(calls), hedgeBurst)
}

// silenceBeforeProbe returns how long a server with calls in flight may answer none of them before it is probed. usual
// is the latency estimate of its fastest method.
func silenceBeforeProbe(usual time.Duration) time.Duration {
	return min(max(50*time.Millisecond, 2*usual), 500*time.Millisecond)
}

// conditionAfterSilence returns the condition of a server that was in condition c, and has answered neither a probe nor
// a call for the duration silent. It becomes suspect after twice the duration patience. It becomes unreachable only
// after ten times that duration, because other servers then take over its keys.
func conditionAfterSilence(c serverCondition, silent, patience time.Duration) serverCondition {
	switch {
	case silent >= 10*patience:
		return unreachable
	case silent >= 2*patience:
		return max(c, suspect)
	default:
		return c
	}
}

// latencyEstimate estimates the 99th percentile of a method's latency. It follows changes within some hundred calls,
// and is 0 before the first call.
type latencyEstimate time.Duration

// withSample returns the estimate after one more call, which lasted took.
func (u latencyEstimate) withSample(took time.Duration) latencyEstimate {
	// A slower call raises the estimate 99 times as much as a faster call lowers it, so it settles where 1 call in 100
	// takes longer.
	step := max(u, latencyEstimate(time.Millisecond)) / 16
	switch {
	case u == 0:
		return max(latencyEstimate(took), 1)
	case took > time.Duration(u):
		return min(u+step, latencyEstimate(took))
	default:
		return max(u-step/99, 1)
	}
}
