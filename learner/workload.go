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
func (s *Server) addLoadMeter() {
	s.processor = workload.NewProcessor(func() (running, starved time.Duration) { return procinfo.CPU(), procinfo.Starved() })
	s.rpcServer.HandleProbe(workload.Method, func(context.Context) uint64 { return s.workloadReport().Encode() })
}

// hasLearningServer reports whether proxies send the examples of the server's model to one server.
func (s *Server) hasLearningServer() bool {
	if s.cluster == nil {
		return false
	}
	method, ok := s.config.Member("method")
	return ok && workload.LearnsBestOnOneServer(method.Str)
}

// measureLoad is the layer that records a call, so that it is charged its share of the processor time.
func (s *Server) measureLoad(m *service.Method, next rpc.Handler) rpc.Handler {
	class := workload.ClassOf(s.service, m)
	if class == workload.Other {
		return next
	}

	return func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		size := len(req.Params)
		s.processor.Begin(class, req.Source, size)
		defer s.processor.End(class, size)
		return next(ctx, req, out)
	}
}

// workloadReport returns the server's load for proxies. It waits for no call and no disk, because proxies would mistake a
// slow answer for a failure.
func (s *Server) workloadReport() workload.Report {
	if !s.hasEngineAndJournal() {
		return workload.Report{}
	}
	report := s.processor.Report()
	report.AlwaysSpread = !s.hasLearningServer()
	report.Crowded = s.capabilities.Waiting != nil && s.capabilities.Waiting.Crowded()
	return report
}
