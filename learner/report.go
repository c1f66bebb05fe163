package learner

import (
	"time"

	"github.com/jubatus/jubatus-go/learner/engine"
)

// report is what the engine reports about the model. It is not changed later.
type report struct {
	status  map[string]string // of engine.Engine
	quality []engine.Figure   // of engine.Evaluated
}

// modelWait is how long reports wait for the model. Learning from a large datum, or
// saving while updates wait, takes longer.
const modelWait = 100 * time.Millisecond

// report returns the engine's current report or, if the model stays locked, the last
// one.
func (n *Node) report() *report {
	for began := time.Now(); !n.model.TryRLock(); time.Sleep(time.Millisecond) {
		if time.Since(began) > modelWait {
			if last := n.reported.Load(); last != nil {
				return last
			}
			return &report{}
		}
	}
	defer n.model.RUnlock()
	r := &report{status: make(map[string]string)}
	set := func(key, value string) { r.status[key] = value }
	n.engine.Status(set)
	if store := n.can.Waiting; store != nil {
		store.Status(set)
	}
	if e := n.can.Evaluated; e != nil {
		r.quality = e.Quality()
	}
	n.reported.Store(r)
	return r
}
