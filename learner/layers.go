package learner

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/learner/cluster/consumers"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// This file builds the handler of each method: a core that executes the call, and layers around the core. Only the
// admission of calls is outside of the layers, because it must also answer while the server has no engine.

// layer is middleware that wraps next, the handler of the method m. If the layer does not apply to m, it returns next
// unchanged, so that calls of m pay nothing for it.
type layer func(m *service.Method, next rpc.Handler) rpc.Handler

// startMode says how a server was started.
type startMode int

const (
	startedWithPort  startMode = iota // Run or Test has started the server
	startedInProcess                  // Open has started the server
)

// layers returns the middleware that wraps the handler of each method, the innermost layer first. A call thus passes
// the last layer first. If a layer makes calls of its own, those pass only the layers that precede it in the list.
func (s *Server) layers(mode startMode) []layer {
	beforeCalls := s.skew.recordQueries
	// An in-process server has no background goroutines. So it records no queries for skew detection, and learns the
	// expired predictions with their default label before each call instead of in the background.
	if mode == startedInProcess {
		beforeCalls = s.lateLabels.LearnBeforeCalls
	}
	noAnswer := emptyPredictionExplainer{model: &s.model.RWMutex, counter: s.model.capabilities.Counter, hasColumns: s.skew != nil}

	return []layer{
		// This layer is innermost, because it must only see the row updates that this server executes itself.
		onlyIf(s.repair.mustFetchRowsFromPeers(), s.repair.secondCopies.noteUpdateOrigin),

		// Correcting timestamps writes a journal record of its own, so it must be finished before the client's call
		// begins to write its records.
		onlyIf(s.repair.timestampCorrector() != nil, s.repair.correctTimestampsBeforeCopy),

		// The routing layer decides whether this server alone or the whole cluster executes a call. The layers listed
		// after it wrap it, so they apply in both cases.
		forEngineMethods(s.service, s.routingLayer),

		// This layer is outside of the routing layer, so that a change of the ring does not wait for another server's answer.
		forEngineMethods(s.service, s.copyDirectUpdates),

		// If the model has a default label, this layer delays the learning of explicit labels. It is inside trialLayer,
		// so that it also applies to the labels that trialLayer passes on.
		forMethod("label", s.lateLabels.WrapLabel),
		forEngineMethods(s.service, s.lateLabels.RequireMirror),

		// These two layers read optional arguments at the end of a call. They are inside trialLayer, which first
		// removes the trial.Request that a proxy may have appended.
		forMethod("get_columns", s.skew.wrapGetColumnsWithSkew),
		forMethod("predict", noAnswer.wrapPredictHandler),

		// trialLayer queries the model to score it against a challenger, a model on trial as its replacement. It is
		// inside the layer that records queries, because its own queries would otherwise count as those of clients.
		s.trialLayer(),
		beforeCalls,

		// This layer is outermost, so that the measured load includes the work of all others.
		onlyIf(s.model.hasLearningServer(), s.meter.measureLoad),
	}
}

// buildMethodHandlers builds the handlers for the methods that registerMethods has registered. The server must have its
// engine and its journal.
func (s *Server) buildMethodHandlers(mode startMode) error {
	s.lateLabels.Attach(s.model.capabilities)
	s.executor.consumers = s.newConsumerService()
	s.skew = s.newSkewWatcher()

	cores, err := s.coreHandlers()
	if err != nil {
		return err
	}

	layers := s.layers(mode)
	for m, h := range cores {
		for _, wrap := range layers {
			h = wrap(m, h)
		}
		*s.handlers[m.Name] = h
	}
	return nil
}

// coreHandlers returns the innermost handler of each method. The engine must have a handler for each method of the service, and
// no others.
func (s *Server) coreHandlers() (map[*service.Method]rpc.Handler, error) {
	ofEngine := s.model.engine.Handlers()
	if err := checkHandlers(s.service, ofEngine); err != nil {
		return nil, err
	}

	cores := map[*service.Method]rpc.Handler{}
	for i := range s.service.Methods {
		m := &s.service.Methods[i]
		cores[m] = s.executor.journaledHandler(m, ofEngine[m.Name])
	}
	for name, h := range s.nonEngineHandlers() {
		m, _ := s.service.Method(name) // every service has these methods
		cores[m] = s.executor.wrapEngineHandler(m, h)
	}
	if len(positions.Methods(s.service)) > 0 {
		cores[&positions.Get] = s.executor.wrapEngineHandler(&positions.Get, s.executor.consumers.GetPositions)
		cores[&positions.Set] = s.executor.journaledHandler(&positions.Set, consumers.SetPositions)
	}
	return cores, nil
}

// checkHandlers returns an error unless handlers has exactly one entry for each method of s.
func checkHandlers(svc *service.Service, handlers map[string]engine.Handler) error {
	var missing []string
	surplus := maps.Clone(handlers)
	for _, m := range svc.Methods {
		if handlers[m.Name] == nil {
			missing = append(missing, m.Name)
		}
		delete(surplus, m.Name)
	}

	if len(missing)+len(surplus) == 0 {
		return nil
	}
	return config.RuntimeError(fmt.Sprintf("engine %s does not fit its service (missing: %s; unknown: %s)",
		svc.Type, strings.Join(missing, ", "), strings.Join(slices.Sorted(maps.Keys(surplus)), ", ")))
}

// forMethod restricts the layer wrap to the method called name.
func forMethod(name string, wrap layer) layer {
	return func(m *service.Method, next rpc.Handler) rpc.Handler {
		if m.Name != name {
			return next
		}
		return wrap(m, next)
	}
}

// forEngineMethods restricts the layer wrap to the methods of s that its engine implements.
func forEngineMethods(svc *service.Service, wrap layer) layer {
	return func(m *service.Method, next rpc.Handler) rpc.Handler {
		if !slices.ContainsFunc(svc.Methods, func(own service.Method) bool { return own.Name == m.Name }) {
			return next
		}
		return wrap(m, next)
	}
}

// onlyIf returns wrap if needed is set, and otherwise passThroughLayer.
func onlyIf(needed bool, wrap layer) layer {
	if !needed {
		return passThroughLayer
	}
	return wrap
}

// passThroughLayer is the layer that wraps no method.
func passThroughLayer(_ *service.Method, next rpc.Handler) rpc.Handler { return next }
