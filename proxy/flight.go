package proxy

import (
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/internal/wire/workload"
)

// inFlight describes the calls that a server has to answer. Every call changes it twice, which
// must cost next to nothing. Times are those of the proxy's clock.
type inFlight struct {
	load        atomic.Int32   // number of calls that have not ended
	lastAnswer  atomic.Int64   // when the server last answered, or had no calls
	probeSentAt atomic.Int64   // when the present probe was sent; 0 if there is none
	latencies   []atomic.Int64 // latencyEstimate of each method

	backlogs [workload.Classes]backlog // that of the class Other stays empty
}

// begin counts a call of a class.
func (f *inFlight) begin(class workload.Class, now time.Duration) {
	if class != workload.Other {
		f.backlogs[class].begin(now)
	}
	if f.load.Add(1) == 1 {
		f.lastAnswer.Store(int64(now))
	}
}

// end counts the end of a call of a class.
func (f *inFlight) end(class workload.Class, now time.Duration) {
	if class != workload.Other {
		f.backlogs[class].end(now)
	}
	f.load.Add(-1)
}

// oldestBacklog returns the greatest age of the backlogs.
func (f *inFlight) oldestBacklog(now time.Duration) (age time.Duration) {
	for i := range f.backlogs {
		age = max(age, f.backlogs[i].age(now))
	}
	return age
}

// recordAnswer records that the server answered.
func (f *inFlight) recordAnswer(now time.Duration) {
	if f.lastAnswer.Load() != int64(now) {
		f.lastAnswer.Store(int64(now))
	}
}

// recordLatency records how long a call of a method took. Most take less than the precision of the
// clock, which changes nothing. If two goroutines learn at the same time, the estimate misses a
// call.
func (f *inFlight) recordLatency(method int, took time.Duration) {
	u := latencyEstimate(f.latencies[method].Load())
	if u == 0 || took > 0 || u > latencyEstimate(clockTick) {
		f.latencies[method].Store(int64(u.after(took)))
	}
}

// beginProbe records that a probe is sent.
func (f *inFlight) beginProbe(now time.Duration) { f.probeSentAt.Store(int64(now)) }

// endProbe records the end of the probe. It reports whether the server has answered it, or
// a call since then.
func (f *inFlight) endProbe(now time.Duration, answered bool) bool {
	if answered {
		f.recordAnswer(now)
	}
	return f.lastAnswer.Load() > f.probeSentAt.Swap(0) || answered
}

// silence returns for how long a server has answered no call, and for how long neither that
// nor the present probe.
func (f *inFlight) silence(now time.Duration) (calls, probe time.Duration) {
	heard := time.Duration(f.lastAnswer.Load())
	if f.load.Load() > 0 {
		calls = now - heard
	}
	if asked := time.Duration(f.probeSentAt.Load()); asked > 0 {
		probe = now - max(asked, heard)
	}
	return calls, probe
}

// lowestLatency returns the time that the server's fastest method usually takes.
func (f *inFlight) lowestLatency() (usual time.Duration) {
	for i := range f.latencies {
		if t := time.Duration(f.latencies[i].Load()); t > 0 && (usual == 0 || t < usual) {
			usual = t
		}
	}
	return usual
}
