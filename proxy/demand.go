package proxy

import (
	"math"
	"time"

	"github.com/jubatus/jubatus-go/rpc/wire/workload"
)

// This file decides whether the calls of a model are too many for one server.

// busyProcessors is the load above which one server would keep calls waiting. The load of a set of calls is the mean
// number of processors that they need, on all servers of the model together.
const busyProcessors = 0.75

const (
	// learningTimeConstant and queryTimeConstant are the time constants of the moving averages that decide when calls
	// are spread over all servers instead of going to one. Examples and predictions are spread only after two seconds of
	// overload, so that all examples of a small import are still learned by one server. Queries are spread sooner,
	// because the only drawback is that their answers are less current.
	learningTimeConstant = 3 * time.Second
	queryTimeConstant    = 500 * time.Millisecond
	// loadEstimateLifetime is how long a measured overload stays in effect without a new survey of the servers' load.
	// It must expire, because an idle cluster is not surveyed.
	loadEstimateLifetime = 3 * time.Second
)

// loadSample describes the calls of a model between two surveys.
type loadSample struct {
	// learning is the load of the updates, and querying that of predictions and queries.
	learning, querying float64

	// severalSources is set if the updates came from several sources at the same time. Only then can they be divided.
	severalSources bool

	// divisible is like severalSources for the calls of all classes together. It is false if most are one source's updates.
	divisible bool
}

// updatesOverload reports whether the updates were too many for one server, and more servers would help.
func (s loadSample) updatesOverload() bool { return s.severalSources && s.learning > busyProcessors }

// callsOverload reports whether all calls together were too many for one server, and more servers would help.
func (s loadSample) callsOverload() bool {
	return s.updatesOverload() || s.divisible && s.learning+s.querying > busyProcessors
}

// loadEstimate estimates how often a cluster's calls would overload a single server, which decides whether they all go
// to one server or are spread over all. The zero value stands for an idle cluster, whose calls go to one server.
type loadEstimate struct {
	// surveyedAt is when the servers were last asked for their load.
	surveyedAt time.Time

	// alwaysSpread is set if calls must always be spread over all servers, because a server runs an algorithm of the
	// original C++ Jubatus, or cannot report its load.
	alwaysSpread bool

	// updates is the overload by updates alone. predictions and queries are both the overload by all calls, with
	// different time constants.
	updates, predictions, queries overload
}

// overload tracks how often a class of calls would have overloaded one server.
type overload struct {
	// share is the recent fraction of the time in which one server would have been overloaded.
	share float64

	// calmAt is the time of the last survey before the present overload began to build up.
	calmAt time.Time

	// spreading is set while the calls are spread.
	spreading bool
}

// after returns o after a survey at the time now. overloaded is the finding for the time elapsed since the previous one,
// and memory is the time constant of the moving average.
func (o overload) after(now time.Time, elapsed, memory time.Duration, overloaded bool) overload {
	// Spreading ends at a lower share than it begins, so that a load near the limit does not switch it on and off.
	const calmShare, endShare, beginShare = 0.1, 0.4, 0.5

	// Nothing is known about a long time without surveys, except that the proxy has had no calls.
	if elapsed >= loadEstimateLifetime {
		return overload{calmAt: now}
	}

	kept := math.Exp(-float64(elapsed) / float64(memory))
	o.share *= kept
	if overloaded {
		o.share += 1 - kept
	} else if o.share < calmShare {
		o.calmAt = now
	}
	o.spreading = o.share > beginShare || o.spreading && o.share > endShare
	return o
}

// withLoadSample returns d with its moving averages advanced to the time now. s describes the calls since d.surveyedAt.
func (d loadEstimate) withLoadSample(now time.Time, s loadSample) loadEstimate {
	elapsed := now.Sub(d.surveyedAt)
	return loadEstimate{
		surveyedAt:  now,
		updates:     d.updates.after(now, elapsed, learningTimeConstant, s.updatesOverload()),
		predictions: d.predictions.after(now, elapsed, learningTimeConstant, s.callsOverload()),
		queries:     d.queries.after(now, elapsed, queryTimeConstant, s.callsOverload()),
	}
}

// overloadOf returns the overload that decides whether calls of class are spread.
func (d *loadEstimate) overloadOf(class workload.Class) *overload {
	switch class {
	case workload.Query:
		return &d.queries
	case workload.Prediction:
		return &d.predictions
	}
	return &d.updates
}

// shouldSpreadCalls reports whether calls of class are currently spread over all servers, instead of going to a
// single one.
func (d *loadEstimate) shouldSpreadCalls(class workload.Class) bool {
	overloaded := d.overloadOf(class).spreading && time.Since(d.surveyedAt) < loadEstimateLifetime
	return d.alwaysSpread || overloaded
}
