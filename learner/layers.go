package learner

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/learner/cluster/consumers"
	"github.com/jubatus/jubatus-go/learner/cluster/member"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// This file builds the handler of each method: a core that executes the call, and layers around the core. Only the
// admission of calls is outside of the layers, because it must also answer while the node has no engine.

// layer is middleware that wraps next, the handler of the method m. If the layer does not apply to m, it returns next
// unchanged, so that calls of m pay nothing for it.
type layer func(m *service.Method, next rpc.Handler) rpc.Handler

// startMode says how a node was started.
type startMode int

const (
	startedWithPort  startMode = iota // Run or Test has started the node
	startedInProcess                  // Open has started the node
)

// layers returns the middleware that wraps the handler of each method, the innermost layer first. A call thus passes
// the last layer first. If a layer makes calls of its own, those pass only the layers that precede it in the list.
func (n *Node) layers(mode startMode) []layer {
	beforeCalls := n.skew.recordQueries
	// An in-process node has no background goroutines. So it records no queries for skew detection, and learns the
	// expired predictions with their default label before each call instead of in the background.
	if mode == startedInProcess {
		beforeCalls = n.lateLabels.LearnBeforeCalls
	}
	noAnswer := emptyPredictionExplainer{model: &n.model, counter: n.capabilities.Counter, hasColumns: n.skew != nil}

	return []layer{
		// This layer is innermost, because it must only see the row updates that this node executes itself.
		onlyIf(n.mustFetchRowsFromPeers(), n.secondCopies.noteUpdateOrigin),

		// Correcting timestamps writes a journal record of its own, so it must be finished before the client's call
		// begins to write its records.
		onlyIf(n.timestampCorrector() != nil, n.correctTimestampsBeforeCopy),

		// The routing layer decides whether this node alone or the whole cluster executes a call. The layers listed
		// after it wrap it, so they apply in both cases.
		forEngineMethods(n.service, n.routingLayer),
		forMethod("load", markRelayed),

		// If the model has a default label, this layer delays the learning of explicit labels. It is inside trialLayer,
		// so that it also applies to the labels that trialLayer passes on.
		forMethod("label", n.lateLabels.WrapLabel),

		// These two layers read optional arguments at the end of a call. They are inside trialLayer, which first
		// removes the trial.Request that a proxy may have appended.
		forMethod("get_columns", n.skew.wrapGetColumnsWithSkew),
		forMethod("predict", noAnswer.wrapPredictHandler),

		// trialLayer queries the model to score it against a challenger, a model on trial as its replacement. It is
		// inside the layer that records queries, because its own queries would otherwise count as those of clients.
		n.trialLayer(),
		beforeCalls,

		// This layer is outermost, so that the measured load includes the work of all others.
		onlyIf(n.hasLearningServer(), n.measureLoad),
	}
}

// buildMethodHandlers builds the handlers for the methods that registerMethods has registered. The node must have its
// engine and its journal.
func (n *Node) buildMethodHandlers(mode startMode) error {
	n.lateLabels.Attach(n.capabilities)
	n.consumers = n.newConsumerService()
	n.skew = n.newSkewWatcher()

	cores, err := n.coreHandlers()
	if err != nil {
		return err
	}

	layers := n.layers(mode)
	for m, h := range cores {
		for _, wrap := range layers {
			h = wrap(m, h)
		}
		*n.handlers[m.Name] = h
	}
	return nil
}

// coreHandlers returns the innermost handler of each method. The engine must have a handler for each method of the service, and
// no others.
func (n *Node) coreHandlers() (map[*service.Method]rpc.Handler, error) {
	ofEngine := n.engine.Handlers()
	if err := checkHandlers(n.service, ofEngine); err != nil {
		return nil, err
	}

	cores := map[*service.Method]rpc.Handler{}
	for i := range n.service.Methods {
		m := &n.service.Methods[i]
		cores[m] = n.journaledHandler(m, ofEngine[m.Name])
	}
	for name, h := range n.nonEngineHandlers() {
		m, _ := n.service.Method(name) // every service has these methods
		cores[m] = n.wrapEngineHandler(m, h)
	}
	if len(positions.Methods(n.service)) > 0 {
		cores[&positions.Get] = n.wrapEngineHandler(&positions.Get, n.consumers.GetPositions)
		cores[&positions.Set] = n.journaledHandler(&positions.Set, consumers.SetPositions)
	}
	return cores, nil
}

// checkHandlers returns an error unless handlers has exactly one entry for each method of s.
func checkHandlers(s *service.Service, handlers map[string]engine.Handler) error {
	var missing []string
	surplus := maps.Clone(handlers)
	for _, m := range s.Methods {
		if handlers[m.Name] == nil {
			missing = append(missing, m.Name)
		}
		delete(surplus, m.Name)
	}

	if len(missing)+len(surplus) == 0 {
		return nil
	}
	return config.RuntimeError(fmt.Sprintf("engine %s does not fit its service (missing: %s; unknown: %s)",
		s.Type, strings.Join(missing, ", "), strings.Join(slices.Sorted(maps.Keys(surplus)), ", ")))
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
func forEngineMethods(s *service.Service, wrap layer) layer {
	return func(m *service.Method, next rpc.Handler) rpc.Handler {
		if !slices.ContainsFunc(s.Methods, func(own service.Method) bool { return own.Name == m.Name }) {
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

// markRelayed is the layer that notes in a call's context whether a proxy or another server has relayed it.
func markRelayed(_ *service.Method, next rpc.Handler) rpc.Handler { return member.MarkRelayed(next) }
