package learner

import (
	"crypto/rand"
	"sync/atomic"

	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// changeCounters counts the updates since the process started. Package versions uses the counts to find out whether the
// model has changed.
type changeCounters struct {
	incarnation string

	// changes counts the calls that change the model. The other three count examples by how they are routed: single for
	// those sent to one server, owned for those sent to the owners of a key, and shared for those sent to all servers.
	// See versions.Tally.
	changes, single, owned, shared atomic.Uint64

	// ringCopies returns how many servers own each key. It is nil unless that differs between the service's clusters.
	ringCopies func() int
}

func newChangeCounters() *changeCounters { return &changeCounters{incarnation: rand.Text()} }

// counterFor returns the function that counts a call of m and its examples. It returns nil if m only reads the model, or
// replaces it.
func (t *changeCounters) counterFor(m *service.Method) func(examples int) {
	to := &t.single
	switch {
	case m.Role != service.Write && m.Role != service.Node || m.Lock == service.Analysis:
		return nil
	case m.Routing == service.Internal || m.Deletes || m.Commits:
		return func(int) { t.changes.Add(1) }
	case m.Routing == service.Broadcast:
		to = &t.shared
	case m.Copies > 1:
		to = &t.owned
	}
	return func(examples int) {
		if m.Doubles && t.ringCopies != nil && t.ringCopies() > 1 {
			t.owned.Add(uint64(examples))
		} else {
			to.Add(uint64(examples))
		}
		t.changes.Add(1)
	}
}

// versionMetrics has the names of the metrics of engine.Evaluated that are recorded with a version.
var versionMetrics = map[string]bool{"accuracy": true, "log_loss": true, "mae": true, "rmse": true, "mean_reward": true, "ndcg": true}

// modelVersionMetadata returns the metadata that are archived with a version of the present model: its configuration,
// its epoch, its counts of updates and its quality.
func (s *Server) modelVersionMetadata() (r versions.Report, err error) {
	if !s.admission.hasEngineAndJournal() {
		return r, s.admission.checkReady()
	}
	if err := s.model.journal.Ready(); err != nil {
		return r, err
	}
	t := s.executor.tally
	r = versions.Report{
		Incarnation: t.incarnation, Tally: versions.Tally{Changes: t.changes.Load(), Single: t.single.Load(), Owned: t.owned.Load(), Shared: t.shared.Load()},
		Config: s.model.modelConfig(), Fresh: s.model.durable != nil && s.model.durable.Fresh(), Quality: map[string]float64{},
	}
	for _, f := range s.model.currentReport().quality {
		if versionMetrics[f.Name] {
			r.Quality[f.Name] = f.Value
		}
	}
	s.model.RLock()
	defer s.model.RUnlock()
	if e := s.model.capabilities.Counter; e != nil {
		r.Examples = new(e.Examples())
	}
	r.Epoch = s.model.version.Epoch
	return r, nil
}
