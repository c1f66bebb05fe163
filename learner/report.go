package learner

import (
	"time"

	"github.com/jubatus/jubatus-go/learner/engine"
)

// engineReport is an immutable snapshot of what the engine reports about the model.
type engineReport struct {
	// status has the engine's entries of get_status.
	status map[string]string

	// quality has the figures of engine.Evaluated.
	quality []engine.Figure
}

// modelLockTimeout is how long currentReport waits for the model's lock. The lock can be unavailable for longer than
// that while the model learns from a large datum, or while it is being saved and updates are waiting.
const modelLockTimeout = 100 * time.Millisecond

// currentReport returns the engine's current report. If the model's lock is not available within modelLockTimeout, it
// returns the previous report instead.
func (n *Node) currentReport() *engineReport {
	for began := time.Now(); !n.model.TryRLock(); time.Sleep(time.Millisecond) {
		if time.Since(began) > modelLockTimeout {
			if last := n.lastReport.Load(); last != nil {
				return last
			}
			return &engineReport{}
		}
	}
	defer n.model.RUnlock()
	r := &engineReport{status: make(map[string]string)}
	set := func(key, value string) { r.status[key] = value }
	n.engine.Status(set)
	if store := n.capabilities.Waiting; store != nil {
		store.Status(set)
	}
	if e := n.capabilities.Evaluated; e != nil {
		r.quality = e.Quality()
	}
	n.lastReport.Store(r)
	return r
}
