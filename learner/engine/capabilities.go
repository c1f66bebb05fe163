package engine

import "github.com/jubatus/jubatus-go/learner/engine/waiting"

// Capabilities has the optional interfaces of one engine. A field is nil or false if the engine lacks that capability, so the zero
// value is that of a server without an engine.
type Capabilities struct {
	Bounded   Bounded
	Collector Collector
	Counter   Counter
	Coverer   Coverer
	Dropper   Dropper
	Emptiness Emptiness
	Evaluated Evaluated
	Leftovers Leftovers
	Resumer   Resumer
	Scorer    Scorer

	// Waiting has the predictions or choices that wait for labels.
	Waiting *waiting.Store

	PacksArrays     bool // see ArrayPacker
	ReadsAllServers bool // see ClusterReader
}

// CapabilitiesOf finds out what an engine can do, so that a server needs no type assertions.
func CapabilitiesOf(e Engine) Capabilities {
	var s Capabilities
	s.Bounded, _ = e.(Bounded)
	s.Collector, _ = e.(Collector)
	s.Counter, _ = e.(Counter)
	s.Coverer, _ = e.(Coverer)
	s.Dropper, _ = e.(Dropper)
	s.Emptiness, _ = e.(Emptiness)
	s.Evaluated, _ = e.(Evaluated)
	s.Leftovers, _ = e.(Leftovers)
	s.Resumer, _ = e.(Resumer)
	s.Scorer, _ = e.(Scorer)
	_, s.PacksArrays = e.(ArrayPacker)
	_, s.ReadsAllServers = e.(ClusterReader)

	if predicting, ok := e.(Predictor); ok {
		s.Waiting = predicting.Waiting()
	}
	return s
}
