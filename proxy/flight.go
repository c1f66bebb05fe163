package proxy

import (
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/internal/wire/workload"
)

// flight describes the calls that a server has to answer. Every call changes it twice, which
// must cost next to nothing. Times are those of the proxy's clock.
type flight struct {
	load  atomic.Int32   // number of calls that have not ended
	heard atomic.Int64   // when the server last answered, or had no calls
	asked atomic.Int64   // when the present probe was sent; 0 if there is none
	usual []atomic.Int64 // usualTime of each method

	backlogs [workload.Classes]backlog // that of the class Other stays empty
}

// begin counts a call of a class.
func (f *flight) begin(class workload.Class, now time.Duration) {
	if class != workload.Other {
		f.backlogs[class].begin(now)
	}
	if f.load.Add(1) == 1 {
		f.heard.Store(int64(now))
	}
}

// end counts the end of a call of a class.
func (f *flight) end(class workload.Class, now time.Duration) {
	if class != workload.Other {
		f.backlogs[class].end(now)
	}
	f.load.Add(-1)
}

// oldestBacklog returns the greatest age of the backlogs.
func (f *flight) oldestBacklog(now time.Duration) (age time.Duration) {
	for i := range f.backlogs {
		age = max(age, f.backlogs[i].age(now))
	}
	return age
}

// hear records that the server answered.
func (f *flight) hear(now time.Duration) {
	if f.heard.Load() != int64(now) {
		f.heard.Store(int64(now))
	}
}

// learn records how long a call of a method took. Most take less than the precision of the
// clock, which changes nothing. If two goroutines learn at the same time, the estimate misses a
// call.
func (f *flight) learn(method int, took time.Duration) {
	u := usualTime(f.usual[method].Load())
	if u == 0 || took > 0 || u > usualTime(interval) {
		f.usual[method].Store(int64(u.after(took)))
	}
}

// beginProbe records that a probe is sent.
func (f *flight) beginProbe(now time.Duration) { f.asked.Store(int64(now)) }

// endProbe records the end of the probe. It reports whether the server has answered it, or
// a call since then.
func (f *flight) endProbe(now time.Duration, answered bool) bool {
	if answered {
		f.hear(now)
	}
	return f.heard.Load() > f.asked.Swap(0) || answered
}

// silence returns for how long a server has answered no call, and for how long neither that
// nor the present probe.
func (f *flight) silence(now time.Duration) (calls, probe time.Duration) {
	heard := time.Duration(f.heard.Load())
	if f.load.Load() > 0 {
		calls = now - heard
	}
	if asked := time.Duration(f.asked.Load()); asked > 0 {
		probe = now - max(asked, heard)
	}
	return calls, probe
}

// fastest returns the time that the server's fastest method usually takes.
func (f *flight) fastest() (usual time.Duration) {
	for i := range f.usual {
		if t := time.Duration(f.usual[i].Load()); t > 0 && (usual == 0 || t < usual) {
			usual = t
		}
	}
	return usual
}
