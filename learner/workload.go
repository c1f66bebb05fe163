package learner

import (
	"context"
	"time"

	"github.com/jubatus/jubatus-go/internal/procinfo"
	"github.com/jubatus/jubatus-go/learner/cluster/mix"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/wire/workload"
)

// loadMeter measures the load of a server in a cluster. Proxies use the measurements to decide whether one server is
// enough for a model's calls.
type loadMeter struct {
	service   *service.Service
	model     *servedModel
	admission *admission
	processor *workload.Processor
}

// addLoadMeter begins to measure the processor time for clients' calls, and registers the method by which proxies read
// it.
func (s *Server) addLoadMeter() {
	processor := workload.NewProcessor(func() (running, starved time.Duration) { return procinfo.CPU(), procinfo.Starved() })
	s.meter = &loadMeter{service: s.service, model: s.model, admission: s.admission, processor: processor}
	s.rpcServer.HandleProbe(workload.Method, func(context.Context) uint64 { return s.meter.workloadReport().Encode() })
}

// hasLearningServer reports whether proxies send the examples of the server's model to one server.
func (s *servedModel) hasLearningServer() bool {
	if s.cluster == nil {
		return false
	}
	method, ok := s.config.Member("method")
	if ok && method.Str == "baseline" {
		// Otherwise, documents have no second copy unless all servers receive them.
		return s.cluster.member.Epochs && s.opts.State != "" && s.opts.Mixer == mix.LinearMixer
	}
	return ok && workload.LearnsBestOnOneServer(method.Str)
}

// measureLoad is the layer that records a call, so that it is charged its share of the processor time.
func (l *loadMeter) measureLoad(m *service.Method, next rpc.Handler) rpc.Handler {
	class := workload.ClassOf(l.service, m)
	if class == workload.Other {
		return next
	}

	return func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		size := len(req.Params)
		l.processor.Begin(class, req.Source, size)
		defer l.processor.End(class, size)
		return next(ctx, req, out)
	}
}

// workloadReport returns the server's load for proxies. It waits for no call and no disk, because proxies would mistake a
// slow answer for a failure.
func (l *loadMeter) workloadReport() workload.Report {
	if !l.admission.hasEngineAndJournal() {
		return workload.Report{}
	}
	report := l.processor.Report()
	report.AlwaysSpread = !l.model.hasLearningServer()
	report.Crowded = l.model.capabilities.Waiting != nil && l.model.capabilities.Waiting.Crowded()
	return report
}
