package overview

import (
	"context"
	"math"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/procinfo"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
)

const (
	window      = 10  // seconds that the metrics cover
	keptSamples = 180 // one a second
)

// recorder collects what this process does. It takes a sample every second.
type recorder struct {
	Options
	server  *rpc.Server
	started time.Time

	mu      sync.Mutex
	samples []activity.Sample
	moments [window + 1]moment // a ring buffer, indexed by the field seconds
	seconds int
}

// moment is a snapshot of the process's counters.
type moment struct {
	at    time.Time
	cpu   time.Duration
	calls rpc.Histogram
}

func (r *recorder) measure() (m moment) {
	m.at, m.cpu = time.Now(), procinfo.CPU()
	r.server.Latencies(&m.calls, r.Counted)
	return m
}

// run takes samples until ctx is done.
func (r *recorder) run(ctx context.Context) {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		r.sample()
		if !wait.For(ctx, tick.C) {
			return
		}
	}
}

func (r *recorder) sample() {
	m, unshared := r.measure(), r.Unshared()
	r.mu.Lock()
	defer r.mu.Unlock()
	last := &r.moments[r.seconds%len(r.moments)]
	r.seconds++
	calls := m.calls.Count() - last.calls.Count()
	r.moments[r.seconds%len(r.moments)] = m
	if len(r.samples) == keptSamples {
		copy(r.samples, r.samples[1:])
		r.samples = r.samples[:keptSamples-1]
	}
	_, now := r.Log.Since(math.Inf(1))
	r.samples = append(r.samples, activity.Sample{now, float64(unshared), float64(calls)})
}

// report returns the state of this process, and what happened after a time.
func (r *recorder) report(ctx context.Context, since float64) *activity.Report {
	a := &activity.Report{Started: activity.Seconds(r.started), Samples: []activity.Sample{}, Rounds: []activity.Round{}}
	a.Children = []activity.Child{}
	r.Metrics(ctx, &a.Metrics)
	a.Lost = r.Lost()
	a.Vitals = activity.OwnVitals()
	a.Unshared, a.Memory = r.Unshared(), procinfo.Memory()
	for _, round := range r.Rounds() {
		// A round may be recorded some time after it happened, so reports overlap.
		if round.At > since-overlap {
			a.Rounds = append(a.Rounds, round)
		}
		a.Version, a.Mixed = round.Version, round.At
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	a.Log, a.Until = r.Log.Since(since)
	for _, s := range r.samples {
		if s[0] > since {
			a.Samples = append(a.Samples, s)
		}
	}
	now := &r.moments[r.seconds%len(r.moments)]
	before := &r.moments[max(1, r.seconds-window)%len(r.moments)]
	if took := now.at.Sub(before.at).Seconds(); took > 0 {
		calls := now.calls.Since(&before.calls)
		a.Calls = round(float64(calls.Count())/took, 1)
		a.P50, a.P99 = calls.Quantile(0.5).Seconds(), calls.Quantile(0.99).Seconds()
		a.CPU = round((now.cpu-before.cpu).Seconds()/took, 4)
	}
	return a
}

// overlap is the time for which rounds are repeated in later reports.
const overlap = 5

// round rounds a number to some decimal places.
func round(v float64, places int) float64 {
	scale := math.Pow10(places)
	return math.Round(v*scale) / scale
}
