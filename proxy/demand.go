package proxy

import (
	"math"
	"time"

	"github.com/jubatus/jubatus-go/internal/wire/workload"
)

// This file decides whether the calls of a model are too many for one server.

// callConcurrency is the mean number of concurrent calls of one kind, such as queries, between two surveys of the
// servers' load.
type callConcurrency struct {
	// executing is the mean number of calls, from all clients, that the model's servers were executing at the same
	// time.
	executing float64

	// unanswered is the mean number of calls that this proxy had received and not answered yet.
	unanswered float64
}

// overloadUnansweredCalls is the mean number of unanswered calls above which a server counts as overloaded, because
// network latency alone does not explain a higher number.
const overloadUnansweredCalls = 8

// wouldOverloadOneServer reports whether one server would keep calls waiting at the concurrency l.
//
// A client that waits for each answer never exceeds 1 in either field of l, however large its calls are. More servers
// would not make it faster.
func (l callConcurrency) wouldOverloadOneServer() bool {
	const (
		// severalCalls is the threshold above which the mean number of concurrent calls shows real concurrency: a
		// single client that waits for each answer cannot reach it.
		severalCalls = 1.2

		// busy is the mean number of executing calls above which a server counts as busy. It is well below 1, because even
		// a server at its limit spends much of its time on the network, between calls.
		busy = 0.25
	)

	// Unanswered calls only indicate a queue if the server is busy too. They may merely be in transit to a distant server
	// that is mostly idle.
	queued := l.unanswered > severalCalls && l.executing > busy
	return l.executing > severalCalls || queued || l.unanswered > overloadUnansweredCalls
}

const (
	// learningTimeConstant and queryTimeConstant are the time constants of the moving averages that decide when calls
	// are spread over all servers instead of going to one. Examples are spread only after two seconds of overload, so
	// that all examples of a small import are still learned by one server. Queries are spread sooner, because the only
	// drawback is that their answers are less current.
	learningTimeConstant = 3 * time.Second
	queryTimeConstant    = 500 * time.Millisecond
	// loadEstimateLifetime is how long a measured overload stays in effect without a new survey of the servers' load.
	// It must expire, because an idle cluster is not surveyed.
	loadEstimateLifetime = 3 * time.Second
)

// loadEstimate estimates how often a cluster's calls would overload a single server, which decides whether they all go
// to one server or are spread over all. The zero value stands for an idle cluster, whose calls go to one server.
type loadEstimate struct {
	// surveyedAt is when the servers were last asked for their load.
	surveyedAt time.Time

	// alwaysSpread is set if calls must always be spread over all servers, because a server runs an algorithm of the
	// original C++ Jubatus, or cannot report its load.
	alwaysSpread bool

	// learningOverloadShare is the recent share of the time in which updates and predictions would have overloaded one
	// server. totalOverloadShare is that share if queries are counted too.
	learningOverloadShare, totalOverloadShare float64
}

// withLoadSample returns d with its moving averages advanced to the time now. learning and querying are the mean
// numbers of concurrent calls since d.surveyedAt: of updates and predictions, and of queries.
func (d loadEstimate) withLoadSample(now time.Time, learning, querying callConcurrency) loadEstimate {
	approach := func(share float64, l callConcurrency, memory time.Duration) float64 {
		kept := math.Exp(-float64(now.Sub(d.surveyedAt)) / float64(memory))
		if l.wouldOverloadOneServer() {
			return share*kept + 1 - kept
		}
		return share * kept
	}

	all := callConcurrency{learning.executing + querying.executing, learning.unanswered + querying.unanswered}
	return loadEstimate{
		surveyedAt:            now,
		learningOverloadShare: approach(d.learningOverloadShare, learning, learningTimeConstant),
		totalOverloadShare:    approach(d.totalOverloadShare, all, queryTimeConstant),
	}
}

// shouldSpreadCalls reports whether calls of class are currently spread over all servers, instead of going to a
// single one.
func (d *loadEstimate) shouldSpreadCalls(class workload.Class) bool {
	share := d.learningOverloadShare
	if class == workload.Query {
		share = d.totalOverloadShare
	}
	overloaded := share > 0.5 && time.Since(d.surveyedAt) < loadEstimateLifetime
	return d.alwaysSpread || overloaded
}
