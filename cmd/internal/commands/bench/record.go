package bench

import (
	"errors"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/rpc"
)

const (
	// maxLatency is the longest latency that a histogram has; longer ones count
	// as this one.
	maxLatency = time.Hour
	// maxKinds is how many different errors are reported.
	maxKinds = 20
)

// recorder collects the results of calls. It is safe for concurrent use.
//
// Latencies and errors count for the calls that begin in the measured time, even if
// they end later: the slowest would be missing otherwise. The rate is that of answers
// in this time, because a server that is too slow answers earlier calls in it.
type recorder struct {
	from time.Time

	mu       sync.Mutex
	until    time.Time
	methods  []*hdrhistogram.Histogram // latencies in nanoseconds, by the method's index
	answered []int                     // successful calls that ended in time, in the same order
	errors   map[string]int            // failed calls by kind
	failed   int
	recent   *hdrhistogram.Histogram // since the last call of progress
	faults   int                     // since then
}

func newHistogram() *hdrhistogram.Histogram {
	return hdrhistogram.New(1, int64(maxLatency), 3)
}

func newRecorder(methods int, from time.Time, duration time.Duration) *recorder {
	r := &recorder{
		from: from, until: from.Add(duration),
		answered: make([]int, methods), errors: make(map[string]int), recent: newHistogram(),
	}
	for range methods {
		r.methods = append(r.methods, newHistogram())
	}
	return r
}

// add records a call that began, or should have begun, at a time.
func (r *recorder) add(method int, began, ended time.Time, err error) {
	latency := min(max(int64(ended.Sub(began)), 1), int64(maxLatency))
	r.mu.Lock()
	defer r.mu.Unlock()
	if err != nil {
		r.faults++
	} else {
		_ = r.recent.RecordValue(latency) // is in range
		if r.measures(ended) {
			r.answered[method]++
		}
	}
	if !r.measures(began) {
		return
	}
	if err == nil {
		_ = r.methods[method].RecordValue(latency)
		return
	}
	r.failed++
	kind := describe(err)
	if _, known := r.errors[kind]; !known && len(r.errors) >= maxKinds {
		kind = "other errors"
	}
	r.errors[kind]++
}

// measures reports whether a time is in the measured time.
func (r *recorder) measures(t time.Time) bool { return !t.Before(r.from) && t.Before(r.until) }

// end ends the measured time early.
func (r *recorder) end(now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if now.Before(r.until) {
		r.until = now
	}
}

// describe returns the kind of an error.
func describe(err error) string {
	if lost, ok := errors.AsType[*rpc.CallError](err); ok && lost.Cause != nil && errors.Is(err, rpc.ErrConnect) {
		return lost.Error() + ": " + lost.Cause.Error()
	}
	return activity.Visible(err.Error(), 200)
}

// progress returns the latencies and the number of errors since its last call.
func (r *recorder) progress() (recent *hdrhistogram.Histogram, faults int) {
	next := newHistogram()
	r.mu.Lock()
	defer r.mu.Unlock()
	recent, faults = r.recent, r.faults
	r.recent, r.faults = next, 0
	return recent, faults
}
