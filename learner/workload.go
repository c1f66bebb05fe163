package learner

import (
	"context"

	"github.com/jubatus/jubatus-go/internal/wire/workload"
	"github.com/jubatus/jubatus-go/learner/service"
	"github.com/jubatus/jubatus-go/rpc"
)

// This file measures the load of a server in a cluster. Proxies use the measurements to decide whether one server is
// enough for a model's calls.

// loadMeters measures the time that a node spends on its clients' calls, separately for learning and for queries.
type loadMeters struct{ learning, querying *workload.Meter }

// addLoadMeters creates the meters for the time spent on clients' calls, and registers the method by which proxies read
// them.
func (n *Node) addLoadMeters() {
	n.meters = loadMeters{workload.NewMeter(), workload.NewMeter()}
	n.server.HandleProbe(workload.Method, func(context.Context) uint64 { return n.workloadReport().Encode() })
}

// hasLearningServer reports whether proxies send the examples of the node's model to one server.
func (n *Node) hasLearningServer() bool {
	if n.cluster == nil {
		return false
	}
	method, ok := n.config.Member("method")
	return ok && workload.LearnsBestOnOneServer(method.Str)
}

// measureLoad is the layer that adds the duration of a call to the meter for learning or to the one for queries.
func (n *Node) measureLoad(m *service.Method, next rpc.Handler) rpc.Handler {
	meter := n.meters.learning
	switch workload.ClassOf(n.service, m) {
	case workload.Other:
		return next
	case workload.Query:
		meter = n.meters.querying
	}

	return func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		meter.Begin()
		defer meter.End()
		return next(ctx, req, out)
	}
}

// workloadReport returns the node's load for proxies. It waits for no lock and no disk, because proxies would mistake a
// slow answer for a failure.
func (n *Node) workloadReport() workload.Report {
	if !n.hasEngineAndJournal() {
		return workload.Report{}
	}
	return workload.Report{
		AlwaysSpread: !n.hasLearningServer(),
		Crowded:      n.capabilities.Waiting != nil && n.capabilities.Waiting.Crowded(),
		Learning:     n.meters.learning.Total(),
		Querying:     n.meters.querying.Total(),
	}
}
