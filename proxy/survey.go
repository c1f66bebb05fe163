package proxy

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/internal/clock"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/wire/workload"
)

// This file asks the servers of a cluster for their load, while the cluster gets calls.

const (
	// surveyInterval is the minimum time between two surveys, in which the proxy asks a cluster's servers for their
	// load.
	surveyInterval = 250 * time.Millisecond
	// alwaysSpreadSurveyInterval is the minimum time between two requests for the servers' load in a cluster whose
	// calls must always be spread over all servers. It is long, because only a restart of servers can change that.
	alwaysSpreadSurveyInterval = 5 * time.Second
	// firstSurveyWait is how long the first calls to a cluster wait for its servers to report their load.
	firstSurveyWait = 100 * time.Millisecond
	// workloadReportTimeout is how long a server may take to report its load.
	workloadReportTimeout = time.Second
	// workingLoad is the update load above which a server counts as working on updates. workingLifetime is how long that lasts.
	workingLoad     = 0.25
	workingLifetime = 2 * surveyInterval
)

// loadSurvey is the state with which the proxy periodically asks one cluster's servers for their load.
type loadSurvey struct {
	// latestEstimate is the latest estimate of the cluster's load. It is nil until the servers have been asked for
	// their load once, or a call has given up waiting for their answers.
	latestEstimate atomic.Pointer[loadEstimate]

	// firstDone is closed when the servers have been asked for their load for the first time.
	firstDone chan struct{}
	running   atomic.Bool

	// reports has each server's load report from the previous survey. Only the goroutine of the running survey uses it.
	reports map[*backend]workload.Report
}

// currentLoadEstimate returns the latest estimate of the cluster's load. If the estimate is outdated, it also starts to
// ask the servers for their load again, in the background. The cluster must have active servers.
func (c *cluster) currentLoadEstimate(ctx context.Context, b *rpc.Batch) *loadEstimate {
	s := &c.survey
	d := s.latestEstimate.Load()
	if d.isOutdated() && !s.running.Load() && !s.running.Swap(true) {
		c.p.spawn(c.pollServerLoad)
	}
	if d != nil {
		return d
	}

	if b != nil {
		b.Flush()
	}
	wait.Within(ctx, s.firstDone, firstSurveyWait)
	// If the servers have not reported their load yet, assume an idle cluster, whose calls all go to one server. A
	// wrong guess does no harm, because their reports soon correct it.
	s.latestEstimate.CompareAndSwap(nil, new(loadEstimate))
	return s.latestEstimate.Load()
}

// isAlwaysSpread reports whether the cluster is known to have no learning server.
func (c *cluster) isAlwaysSpread() bool {
	d := c.survey.latestEstimate.Load()
	return d != nil && d.alwaysSpread
}

// isOutdated reports whether d is so old that the servers should be asked for their load again. d may be nil.
func (d *loadEstimate) isOutdated() bool {
	switch {
	case d == nil:
		return true
	case d.alwaysSpread:
		return time.Since(d.surveyedAt) >= alwaysSpreadSurveyInterval
	}
	return time.Since(d.surveyedAt) >= surveyInterval
}

// pollServerLoad asks the cluster's active servers for their load, and estimates how often one server alone would be
// overloaded. It stores that estimate in c.survey.latestEstimate.
func (c *cluster) pollServerLoad() {
	s := &c.survey
	defer s.running.Store(false)
	reports := c.p.fetchLoadReports(c.lastActives.Load().backends)

	var previous loadEstimate
	if d := s.latestEstimate.Load(); d != nil {
		previous = *d
	}
	now := time.Now()
	elapsed := now.Sub(previous.surveyedAt)

	sample := loadSample{
		severalSources: c.sources.updates.Sample(now).FromSeveralSources(),
		divisible:      c.sources.calls.Sample(now).FromSeveralSources(),
	}
	alwaysSpread := false
	for server, report := range reports {
		alwaysSpread = alwaysSpread || report.AlwaysSpread
		server.nearPredictionLimit.Store(report.Crowded)
		sample.severalSources = sample.severalSources || report.SeveralSources

		before, ok := s.reports[server]
		if !ok {
			continue
		}
		learning := meanLoad(report.Learning-before.Learning, elapsed)
		sample.learning += learning
		sample.querying += meanLoad(report.Querying-before.Querying, elapsed)
		if learning > workingLoad {
			server.learningUntil.Store(clock.Monotonic(now.Add(workingLifetime)))
		}
	}

	next := previous.withLoadSample(now, sample)
	next.alwaysSpread = alwaysSpread
	s.latestEstimate.Store(&next)
	c.logSpreading(&previous, &next)
	if s.reports == nil {
		close(s.firstDone)
	}
	s.reports = reports
}

// logSpreading logs which calls have begun or ceased to be spread between two estimates.
func (c *cluster) logSpreading(previous, next *loadEstimate) {
	if next.alwaysSpread || len(c.lastActives.Load().backends) < 2 {
		return
	}
	log := func(calls string, before, now overload) {
		switch {
		case now.spreading && !before.spreading:
			c.p.log.Info(fmt.Sprintf("spreading of %s begins for %s/%s: one server's processor is not enough", calls, c.typ, c.name))
		case before.spreading && !now.spreading:
			c.p.log.Info(fmt.Sprintf("spreading of %s ends for %s/%s: one server is enough again", calls, c.typ, c.name))
		}
	}
	log("updates", previous.updates, next.updates)
	log("predictions", previous.predictions, next.predictions)
	log("queries", previous.queries, next.queries)
}

// meanLoad returns how many processors were busy, on average, in a period of length elapsed, if their times add up to
// total. A negative total means that the server has restarted.
func meanLoad(total, elapsed time.Duration) float64 {
	return float64(max(total, 0)) / float64(elapsed)
}

// fetchLoadReports returns the load reports of those servers that are healthy and answer.
func (p *Proxy) fetchLoadReports(servers []*backend) map[*backend]workload.Report {
	var mu sync.Mutex
	var asking sync.WaitGroup
	reports := map[*backend]workload.Report{}
	for _, server := range servers {
		if server.healthForRouting() != healthy {
			continue
		}
		asking.Go(func() {
			if report, ok := p.fetchLoadReport(server); ok {
				mu.Lock()
				defer mu.Unlock()
				reports[server] = report
			}
		})
	}
	asking.Wait()
	return reports
}

// fetchLoadReport asks a server for its load report. The flag in the result is false if the server has not answered.
func (p *Proxy) fetchLoadReport(server *backend) (workload.Report, bool) {
	ctx, cancel := context.WithTimeout(p.ctx, workloadReportTimeout)
	defer cancel()
	result, err := p.probePool.Call(ctx, server.addr, 0, workload.Method, nil)
	switch {
	case isRemoteError(err):
		// The server does not know the method, so it runs the original C++ Jubatus.
		return workload.Report{AlwaysSpread: true}, true
	case err != nil:
		// Probe the server, because it may get no calls that would reveal its failure. Otherwise, it would still seem
		// healthy when it has to take over the calls of another server.
		p.backends.probeSoon(server)
		return workload.Report{}, false
	}

	r := mpack.NewReader(result)
	encoded, err := r.Uint64()
	return workload.Decode(encoded), err == nil
}
