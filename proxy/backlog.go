package proxy

import (
	"sync/atomic"
	"time"
)

// callBacklog tracks the unanswered calls of one workload.Class, such as queries or updates, on one server. Its times
// come from backendSet.clock.
type callBacklog struct {
	// sentCalls counts the calls that have been sent and have not ended.
	sentCalls atomic.Int32

	// lastProgress is when a call last ended, or was sent while none was in flight.
	lastProgress atomic.Int64
}

// begin counts a call that is sent at the time now. It updates lastProgress before sentCalls, so that
// timeWithoutProgress never sees the new count with an old time.
func (l *callBacklog) begin(now time.Duration) {
	if l.sentCalls.Load() == 0 {
		l.lastProgress.Store(int64(now))
	}
	l.sentCalls.Add(1)
}

// recordCallEnd counts a call that has been answered or has failed at the time now.
func (l *callBacklog) recordCallEnd(now time.Duration) {
	l.lastProgress.Store(int64(now))
	l.sentCalls.Add(-1)
}

// timeWithoutProgress returns for how long the server has had calls without finishing any. Unlike
// inFlightCalls.timeWithoutAnswer, it ignores probes, which a server answers even if its disk hangs.
func (l *callBacklog) timeWithoutProgress(now time.Duration) time.Duration {
	if l.sentCalls.Load() == 0 {
		return 0
	}
	return max(now-time.Duration(l.lastProgress.Load()), 0)
}
