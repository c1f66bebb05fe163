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
	// maxLatency is the upper bound of the histograms. Longer latencies are recorded as maxLatency.
	maxLatency = time.Hour
	// maxKinds is how many different errors are reported.
	maxKinds = 20
)

// recorder collects the results of calls. It is safe for concurrent use.
//
// Latencies and errors count for the calls that begin in the measured time, even if they end later: the slowest
// would be missing otherwise. The rate counts the answers that arrive in that time, because an overloaded server
// is then still answering earlier calls.
type recorder struct {
	from time.Time

	mu       sync.Mutex
	until    time.Time
	methods  []*hdrhistogram.Histogram // latencies in nanoseconds, by the method's index
	answered []int                     // successful calls that ended during the measurement, by the method's index
	errors   map[string]int            // failed calls by kind
	failed   int
	recent   *hdrhistogram.Histogram // latencies since the last call of progress
	faults   int                     // errors since the last call of progress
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

// add records the result of a call. In an open loop, began is when the call was due.
func (r *recorder) add(method int, began, ended time.Time, err error) {
	latency := min(max(int64(ended.Sub(began)), 1), int64(maxLatency))
	r.mu.Lock()
	defer r.mu.Unlock()
	if err != nil {
		r.faults++
	} else {
		_ = r.recent.RecordValue(latency) // the latency is within the histogram's range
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

// measures reports whether t is within the measurement.
func (r *recorder) measures(t time.Time) bool { return !t.Before(r.from) && t.Before(r.until) }

// end ends the measurement early.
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
