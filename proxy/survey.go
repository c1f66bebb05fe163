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
	// surveyInterval is the least time between two surveys of a cluster.
	surveyInterval = 250 * time.Millisecond
	// alwaysSpreadSurveyInterval is the least time between two surveys of a cluster whose calls always go to all servers.
	// It is long, because only a restart of servers can change that.
	alwaysSpreadSurveyInterval = 5 * time.Second
	// firstSurveyWait is how long the first calls of a cluster wait for its survey.
	firstSurveyWait = 100 * time.Millisecond
	// workloadReportTimeout is how long a server may take for its report.
	workloadReportTimeout = time.Second
)

// survey is the state of the surveys of one cluster.
type survey struct {
	// result is nil until the first survey has ended, or a call has given up waiting for it.
	result atomic.Pointer[demand]

	// first is closed when the first survey has ended.
	first   chan struct{}
	running atomic.Bool

	// reports are those of the previous survey. Only the running survey uses them.
	reports map[*backend]workload.Report
}

// currentDemand returns the result of the latest survey, and starts the next one if that is due. The cluster has active servers.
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
	// If the survey has not ended yet, assume an idle cluster, whose calls go to the learning server. For a short time,
	// that harms no method.
	s.result.CompareAndSwap(nil, new(demand))
	return s.result.Load()
}

// isOutdated reports whether the next survey is due. d may be nil.
func (d *demand) isOutdated() bool {
	switch {
	case d == nil:
		return true
	case d.alwaysSpread:
		return time.Since(d.at) >= alwaysSpreadSurveyInterval
	}
	return time.Since(d.at) >= surveyInterval
}

// surveyServers asks the cluster's active servers for their reports, and publishes the demand that follows from these.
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

// meanCalls returns the mean number of calls during the time elapsed, if their durations add up to total. A negative
// total means that the server has restarted.
func meanCalls(total, elapsed time.Duration) float64 {
	return float64(max(total, 0)) / float64(elapsed)
}

// askWorkloads returns the reports of those servers that are healthy and answer.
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

// askWorkload returns the report of a server, and whether it has answered.
func (p *Proxy) askWorkload(server *backend) (workload.Report, bool) {
	ctx, cancel := context.WithTimeout(p.ctx, workloadReportTimeout)
	defer cancel()
	result, err := p.probes.Call(ctx, server.addr, 0, workload.Method, nil)
	switch {
	case isRemote(err):
		// The server does not know the method, so it runs the original or an earlier release.
		return workload.Report{AlwaysSpread: true}, true
	case err != nil:
		// Probe the server, because only the learning server may be getting calls. Otherwise, this one would still seem
		// healthy when it has to take over.
		p.backends.probeSoon(server)
		return workload.Report{}, false
	}

	r := mpack.NewReader(result)
	encoded, err := r.Uint64()
	return workload.Decode(encoded), err == nil
}
