package learner

import (
	"context"
	"time"

	"github.com/jubatus/jubatus-go/internal/procinfo"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/wire/workload"
)

// This file measures the load of a server in a cluster. Proxies use the measurements to decide whether one server is
// enough for a model's calls.

// addLoadMeter begins to measure the processor time for clients' calls, and registers the method by which proxies read
// it.
func (n *Node) addLoadMeter() {
	n.processor = workload.NewProcessor(func() (running, starved time.Duration) { return procinfo.CPU(), procinfo.Starved() })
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

// measureLoad is the layer that records a call, so that it is charged its share of the processor time.
func (n *Node) measureLoad(m *service.Method, next rpc.Handler) rpc.Handler {
	class := workload.ClassOf(n.service, m)
	if class == workload.Other {
		return next
	}

	return func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		size := len(req.Params)
		n.processor.Begin(class, req.Source, size)
		defer n.processor.End(class, size)
		return next(ctx, req, out)
	}
}

// workloadReport returns the node's load for proxies. It waits for no call and no disk, because proxies would mistake a
// slow answer for a failure.
func (n *Node) workloadReport() workload.Report {
	if !n.hasEngineAndJournal() {
		return workload.Report{}
	}
	report := n.processor.Report()
	report.AlwaysSpread = !n.hasLearningServer()
	report.Crowded = n.capabilities.Waiting != nil && n.capabilities.Waiting.Crowded()
	return report
}
