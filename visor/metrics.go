package visor

import (
	"context"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/metrics"
)

// This file reports the metrics of an agent to Prometheus.

var (
	childrenGauge = metrics.Gauge("jubatus_agent_children",
		"Servers of the agent, by state: running, stopping, backoff (crashed, will be restarted) or failed (crashed too often).", "state")
	crashesCounter = metrics.Counter("jubatus_agent_crashes_total",
		"Times that a server of the agent has ended unexpectedly.")
)

// metricsTimeout is how long a scrape waits for Run's goroutine to count the children.
const metricsTimeout = time.Second

// newMetricsCollector returns a collector for the agent's metrics.
func (a *Agent) newMetricsCollector() metrics.Collector {
	session := coord.Metrics(a.currentCoordinator)
	return func(set metrics.Set) {
		ctx, cancel := context.WithTimeout(context.Background(), metricsTimeout)
		defer cancel()
		n := make(map[State]int)
		count := func() {
			for _, c := range a.scheduler.children {
				n[c.reportedState(time.Now())]++
			}
		}
		if a.runOnEventLoop(ctx, count) {
			for _, s := range []State{Running, Stopping, Backoff, Failed} {
				set(childrenGauge, float64(n[s]), string(s))
			}
		}
		set(crashesCounter, float64(a.crashes.Load()))
		session(set)
	}
}

// currentCoordinator returns the connection to the coordination service, or nil.
func (a *Agent) currentCoordinator() coord.Coordinator {
	if c := a.coordinator.Load(); c != nil {
		return *c
	}
	return nil
}

// listClusterProcesses returns the processes of all clusters.
func (a *Agent) listClusterProcesses(ctx context.Context) ([]activity.Process, error) {
	if c := a.currentCoordinator(); c != nil {
		return wanted.Processes(ctx, c)
	}
	return nil, a.checkConnected()
}
