package proxy

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/internal/wire/workload"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file asks the servers of a cluster for their load, while the cluster gets calls.

const (
	// surveyInterval is the minimum time between two surveys, in which the proxy asks a cluster's servers for their
	// load.
	surveyInterval = 250 * time.Millisecond
	// alwaysSpreadSurveyInterval replaces surveyInterval for a cluster that cannot use a learning server, so that its
	// calls always go to all servers. It is long, because only a restart of servers can change that.
	alwaysSpreadSurveyInterval = 5 * time.Second
	// firstSurveyWait is how long the first calls of a cluster wait for the first survey of its servers' load.
	firstSurveyWait = 100 * time.Millisecond
	// workloadReportTimeout is how long a server may take to report its load.
	workloadReportTimeout = time.Second
)

// survey is the state with which the proxy periodically asks one cluster's servers for their load.
type survey struct {
	// result is the latest estimate of the cluster's load. It is nil until the first survey has ended, or a call has
	// given up waiting for that.
	result atomic.Pointer[demand]

	// first is closed when the first survey has ended.
	first   chan struct{}
	running atomic.Bool

	// reports has each server's load report from the previous survey. Only the goroutine of the running survey uses it.
	reports map[*backend]workload.Report
}

// currentDemand returns the latest estimate of the cluster's load, and starts the next survey of its servers if that is
// due. The cluster must have active servers.
func (c *cluster) currentDemand(ctx context.Context, b *rpc.Batch) *demand {
	s := &c.survey
	d := s.result.Load()
	if d.isOutdated() && !s.running.Load() && !s.running.Swap(true) {
		c.p.spawn(c.surveyServers)
	}
	if d != nil {
		return d
	}

	if b != nil {
		b.Flush()
	}
	wait.Within(ctx, s.first, firstSurveyWait)
	// If the survey has not ended yet, assume an idle cluster, whose calls go to the learning server. A wrong guess
	// does no harm, because the survey soon corrects it.
	s.result.CompareAndSwap(nil, new(demand))
	return s.result.Load()
}

// isOutdated reports whether d is so old that the servers should be asked for their load again. d may be nil.
func (d *demand) isOutdated() bool {
	switch {
	case d == nil:
		return true
	case d.alwaysSpread:
		return time.Since(d.at) >= alwaysSpreadSurveyInterval
	}
	return time.Since(d.at) >= surveyInterval
}

// surveyServers asks the cluster's active servers for their load, and estimates how often one server alone would be
// overloaded. It stores that estimate in c.survey.result.
func (c *cluster) surveyServers() {
	s := &c.survey
	defer s.running.Store(false)
	reports := c.p.askWorkloads(c.lastActives.Load().backends)

	var previous demand
	if d := s.result.Load(); d != nil {
		previous = *d
	}
	now := time.Now()
	elapsed := now.Sub(previous.at)

	var learning, querying concurrency
	alwaysSpread := false
	for server, report := range reports {
		alwaysSpread = alwaysSpread || report.AlwaysSpread
		server.crowded.Store(report.Crowded)

		backlogs := &server.flight.backlogs
		for _, class := range []workload.Class{workload.Prediction, workload.Choice, workload.Update} {
			learning.unanswered += meanCalls(backlogs[class].takeTotalWait(), elapsed)
		}
		querying.unanswered += meanCalls(backlogs[workload.Query].takeTotalWait(), elapsed)
		if before, ok := s.reports[server]; ok {
			learning.executing += meanCalls(report.Learning-before.Learning, elapsed)
			querying.executing += meanCalls(report.Querying-before.Querying, elapsed)
		}
	}

	next := previous.afterSurvey(now, learning, querying)
	next.alwaysSpread = alwaysSpread
	s.result.Store(&next)
	if s.reports == nil {
		close(s.first)
	}
	s.reports = reports
}

// meanCalls returns how many calls ran concurrently, on average, in a period of length elapsed, if their durations add
// up to total. A negative total means that the server has restarted.
func meanCalls(total, elapsed time.Duration) float64 {
	return float64(max(total, 0)) / float64(elapsed)
}

// askWorkloads returns the load reports of those servers that are healthy and answer.
func (p *Proxy) askWorkloads(servers []*backend) map[*backend]workload.Report {
	var mu sync.Mutex
	var asking sync.WaitGroup
	reports := map[*backend]workload.Report{}
	for _, server := range servers {
		if server.state() != healthy {
			continue
		}
		asking.Go(func() {
			if report, ok := p.askWorkload(server); ok {
				mu.Lock()
				defer mu.Unlock()
				reports[server] = report
			}
		})
	}
	asking.Wait()
	return reports
}

// askWorkload asks a server for its load report. The flag in the result is false if the server has not answered.
func (p *Proxy) askWorkload(server *backend) (workload.Report, bool) {
	ctx, cancel := context.WithTimeout(p.ctx, workloadReportTimeout)
	defer cancel()
	result, err := p.probes.Call(ctx, server.addr, 0, workload.Method, nil)
	switch {
	case isRemote(err):
		// The server does not know the method, so it runs the original or an earlier release.
		return workload.Report{AlwaysSpread: true}, true
	case err != nil:
		// Probe the server, because it may get no calls that would reveal its failure. Otherwise, it would still seem
		// healthy when it has to replace the learning server.
		p.backends.probeSoon(server)
		return workload.Report{}, false
	}

	r := mpack.NewReader(result)
	encoded, err := r.Uint64()
	return workload.Decode(encoded), err == nil
}
