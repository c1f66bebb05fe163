package proxy

import (
	"context"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/metrics"
)

// This file reports a proxy's metrics to Prometheus.

var (
	forwardedCalls = metrics.Counter("jubatus_proxy_forwarded_total",
		"Calls that the proxy has made to servers, including retries.")
	hedgedCalls = metrics.Counter("jubatus_proxy_hedged_total",
		"Calls that the proxy has made to another server because the first one took unusually long; at most 5 % of the calls that it gets.")
	retriedCalls = metrics.Counter("jubatus_proxy_retries_total",
		"Calls that the proxy has retried because a server did not execute or answer them.")
	backendsByCondition = metrics.Gauge("jubatus_proxy_backends",
		"Servers that the proxy uses, by condition: healthy, suspect (it did not answer a call) or unreachable.", "condition")
)

// String returns the value of the label "condition" in the metrics.
func (c serverCondition) String() string { return [...]string{"healthy", "suspect", "unreachable"}[c] }

// newMetricsCollector returns the collector of the proxy's metrics.
func (p *Proxy) newMetricsCollector() metrics.Collector {
	session := coord.Metrics(func() coord.Coordinator { return p.opt.Coordinator })
	return func(set metrics.Set) {
		set(forwardedCalls, float64(p.forwarded.Load()))
		set(hedgedCalls, float64(p.hedges.Load()))
		set(retriedCalls, float64(p.retries.Load()))
		for c, n := range p.backends.countConditions() {
			set(backendsByCondition, float64(n), serverCondition(c).String())
		}
		p.comparisons.collectMetrics(set)
		session(set)
	}
}

// countConditions returns the number of servers in each condition.
func (s *backendSet) countConditions() (n [unreachable + 1]int) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	for _, b := range s.byID {
		n[b.condition.Load()]++
	}
	return n
}

// listProcesses returns the processes of all clusters, or only the proxy if it is not
// registered.
func (p *Proxy) listProcesses(ctx context.Context) ([]activity.Process, error) {
	if c := p.opt.Coordinator; c != nil {
		return wanted.Processes(ctx, c)
	}
	return []activity.Process{{Addr: p.id.Load().Addr(), Kind: activity.Proxy, Cluster: activity.Cluster{Type: p.typ}}}, nil
}
