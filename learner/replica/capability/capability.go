// Package capability finds out what an engine can do beyond engine.Engine, so that a server needs no type assertions.
package capability

import (
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/bounded"
	"github.com/jubatus/jubatus-go/learner/engine/waiting"
	"github.com/jubatus/jubatus-go/rpc/wire/trial"
)

// Set has the optional interfaces of one engine. A field is nil or false if the engine lacks that capability, so the zero
// value is that of a server without an engine.
type Set struct {
	Bounded   bounded.Engine
	Collector engine.Collector
	Counter   Counter
	Coverer   Coverer
	Dropper   Dropper
	Emptiness Emptiness
	Evaluated engine.Evaluated
	Leftovers Leftovers
	Resumer   waiting.Resumer
	Scorer    Scorer

	// Waiting has the predictions or choices that wait for labels.
	Waiting *waiting.Store
	// PacksArrays is set if copying the model costs much less than replaying the journal.
	PacksArrays bool
	// ReadsAllServers is set if the engine decides about an update from the data of all servers, not only from its own.
	ReadsAllServers bool
}

// Of returns the capabilities of an engine.
func Of(e engine.Engine) Set {
	var s Set
	s.Bounded, _ = e.(bounded.Engine)
	s.Collector, _ = e.(engine.Collector)
	s.Counter, _ = e.(Counter)
	s.Coverer, _ = e.(Coverer)
	s.Dropper, _ = e.(Dropper)
	s.Emptiness, _ = e.(Emptiness)
	s.Evaluated, _ = e.(engine.Evaluated)
	s.Leftovers, _ = e.(Leftovers)
	s.Resumer, _ = e.(waiting.Resumer)
	s.Scorer, _ = e.(Scorer)
	_, s.PacksArrays = e.(arrayPacker)
	_, s.ReadsAllServers = e.(clusterReader)

	if predicting, ok := e.(waiting.Engine); ok {
		s.Waiting = predicting.Waiting()
	}
	return s
}

// Counter is an engine whose model counts its examples.
type Counter interface {
	// Examples returns the number of examples that the model has learned. The model is locked for reading.
	Examples() uint64
}

// Coverer is an engine that knows when its model is only one server's part of a cluster's model.
type Coverer interface {
	// Coverage returns the number of entries whose data the model has, and the number of entries in the whole cluster.
	Coverage() (stored, total int)
}

// Dropper is an engine that can remove numbers such as NaN from its model.
type Dropper interface {
	// DropUnusable removes the values that are not finite.Ok, and describes each of them.
	// It is called with the exclusive lock.
	DropUnusable() []string
}

// Emptiness is an engine that knows whether it has data.
type Emptiness interface {
	// Empty reports whether the engine has no data. The model is locked for reading.
	Empty() bool
}

// Leftovers is an engine whose model files can have outdated copies of removed data.
type Leftovers interface {
	// DropLeftovers deletes these copies after a file was loaded. It is called with the exclusive lock.
	DropLeftovers()
}

// Scorer is an engine that can be compared with a challenger.
type Scorer interface {
	// Measure returns the name of the engine's query for a list of data, and the kind of its losses.
	Measure() (query string, m trial.Measure)
	// Score judges an answer of that query, or the answer of a waiting prediction. The model is locked for reading.
	Score(x trial.Example, answer []byte) trial.Score
}

// arrayPacker is an engine that declares Set.PacksArrays.
type arrayPacker interface{ PacksArrays() }

// clusterReader is an engine that declares Set.ReadsAllServers.
type clusterReader interface{ ReadsAllServers() }
