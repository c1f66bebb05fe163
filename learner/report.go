package learner

import (
	"time"

	"github.com/jubatus/jubatus-go/learner/engine"
)

// engineReport is an immutable snapshot of what the engine reports about the model.
type engineReport struct {
	// status has the engine's entries of get_status.
	status map[string]string

	// quality has the metrics of engine.Evaluated.
	quality []engine.Metric
}

// modelLockTimeout is how long currentReport waits for the model's lock. The lock can be unavailable for longer than
// that while the model learns from a large datum, or while it is being saved and updates are waiting.
const modelLockTimeout = 100 * time.Millisecond

// currentReport returns the engine's current report. If the model's lock is not available within modelLockTimeout, it
// returns the previous report instead.
func (s *servedModel) currentReport() *engineReport {
	for began := time.Now(); !s.TryRLock(); time.Sleep(time.Millisecond) {
		if time.Since(began) > modelLockTimeout {
			if last := s.lastReport.Load(); last != nil {
				return last
			}
			return &engineReport{}
		}
	}
	defer s.RUnlock()
	r := &engineReport{status: make(map[string]string)}
	set := func(key, value string) { r.status[key] = value }
	s.engine.Status(set)
	if store := s.capabilities.Waiting; store != nil {
		store.Status(set)
	}
	if e := s.capabilities.Evaluated; e != nil {
		r.quality = e.Quality()
	}
	s.lastReport.Store(r)
	return r
}
