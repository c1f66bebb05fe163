package proxy

import (
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/rpc/wire/workload"
)

// inFlightCalls tracks the calls that one server has yet to answer. Every call updates it twice, so it uses only
// atomics. Its times come from backendSet.clock.
type inFlightCalls struct {
	// load counts the calls that have not ended.
	load atomic.Int32

	// lastAnswer is when the server last answered, or when it got a call while it was idle. Its silence is measured
	// from then.
	lastAnswer atomic.Int64

	// probeSentAt is when the present probe was sent, or 0 if there is none.
	probeSentAt atomic.Int64

	// latencies has a latencyEstimate for each forwarded method.
	latencies []atomic.Int64

	// backlogs tracks the unanswered calls of each workload.Class, except for workload.Other.
	backlogs [workload.Classes]callBacklog
}

// begin counts a call of class that is sent at the time now.
func (f *inFlightCalls) begin(class workload.Class, now time.Duration) {
	if class != workload.Other {
		f.backlogs[class].begin(now)
	}
	if f.load.Add(1) == 1 {
		f.lastAnswer.Store(int64(now))
	}
}

// end counts the end of a call of class at the time now.
func (f *inFlightCalls) end(class workload.Class, now time.Duration) {
	if class != workload.Other {
		f.backlogs[class].recordCallEnd(now)
	}
	f.load.Add(-1)
}

// longestTimesWithoutProgress returns the longest time for which the server has had calls of one class without finishing
// any of them: among the classes that only read, and among those that write.
func (f *inFlightCalls) longestTimesWithoutProgress(now time.Duration) (reads, updates time.Duration) {
	for class := range workload.Classes {
		age := f.backlogs[class].timeWithoutProgress(now)
		if class.Writes() {
			updates = max(updates, age)
		} else {
			reads = max(reads, age)
		}
	}
	return reads, updates
}

// recordAnswer notes that the server has answered at the time now.
func (f *inFlightCalls) recordAnswer(now time.Duration) {
	if f.lastAnswer.Load() != int64(now) {
		f.lastAnswer.Store(int64(now))
	}
}

// recordLatency updates the latency estimate of method after a call that lasted took. Most calls take less than one
// tick of the clock, and change nothing. Of two concurrent updates, one may be lost, which is harmless.
func (f *inFlightCalls) recordLatency(method int, took time.Duration) {
	u := latencyEstimate(f.latencies[method].Load())
	if u == 0 || took > 0 || u > latencyEstimate(clockTick) {
		f.latencies[method].Store(int64(u.withSample(took)))
	}
}

// beginProbe records that a probe is sent.
func (f *inFlightCalls) beginProbe(now time.Duration) { f.probeSentAt.Store(int64(now)) }

// endProbe records the end of the present probe. It reports whether the server is responsive: it has answered the
// probe, or any call since the probe was sent.
func (f *inFlightCalls) endProbe(now time.Duration, answered bool) bool {
	if answered {
		f.recordAnswer(now)
	}
	return f.lastAnswer.Load() > f.probeSentAt.Swap(0) || answered
}

// timeWithoutAnswer returns two durations: how long the server has had calls in flight without answering any, and how
// long the present probe has been unanswered. An answer to a call or a probe restarts both.
func (f *inFlightCalls) timeWithoutAnswer(now time.Duration) (calls, probe time.Duration) {
	heard := time.Duration(f.lastAnswer.Load())
	if f.load.Load() > 0 {
		calls = now - heard
	}
	if asked := time.Duration(f.probeSentAt.Load()); asked > 0 {
		probe = now - max(asked, heard)
	}
	return calls, probe
}

// fastestMethodLatency returns the smallest latency estimate among the server's methods.
func (f *inFlightCalls) fastestMethodLatency() (lowest time.Duration) {
	for i := range f.latencies {
		if t := time.Duration(f.latencies[i].Load()); t > 0 && (lowest == 0 || t < lowest) {
			lowest = t
		}
	}
	return lowest
}
