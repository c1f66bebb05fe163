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
	run string

	// changes counts the calls that change the model. The other three count examples by how they are routed: single for
	// those sent to one server, owned for those sent to the owners of a key, and shared for those sent to all servers.
	// See versions.Tally.
	changes, single, owned, shared atomic.Uint64

	// ringCopies returns how many servers own each key. It is nil unless that differs between the service's clusters.
	ringCopies func() int
}

func newChangeCounters() *changeCounters { return &changeCounters{run: rand.Text()} }

// counterFor returns the function that counts a call of m and its examples. It returns nil if m only reads the model, or
// replaces it.
func (t *changeCounters) counterFor(m *service.Method) func(examples int) {
	to := &t.single
	switch {
	case m.Role != service.Write && m.Role != service.Node || m.Lock == service.Analysis:
		return nil
	case m.Role == service.Node || m.Deletes || m.Commits:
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

// qualityFigures has the names of the metrics of engine.Evaluated that are recorded with a version.
var qualityFigures = map[string]bool{"accuracy": true, "log_loss": true, "mae": true, "rmse": true, "mean_reward": true, "ndcg": true}

// modelVersionMetadata returns the metadata that are archived with a version of the present model: its configuration,
// its epoch, its counts of updates and its quality.
func (n *Node) modelVersionMetadata() (r versions.Report, err error) {
	if !n.hasEngineAndJournal() {
		return r, n.checkReady()
	}
	if err := n.journal.Ready(); err != nil {
		return r, err
	}
	t := n.tally
	r = versions.Report{
		Run: t.run, Tally: versions.Tally{Changes: t.changes.Load(), Single: t.single.Load(), Owned: t.owned.Load(), Shared: t.shared.Load()},
		Config: n.modelConfig(), Fresh: n.durable != nil && n.durable.Fresh(), Quality: map[string]float64{},
	}
	for _, f := range n.currentReport().quality {
		if qualityFigures[f.Name] {
			r.Quality[f.Name] = f.Value
		}
	}
	n.model.RLock()
	defer n.model.RUnlock()
	if e := n.capabilities.Counter; e != nil {
		r.Examples = new(e.Examples())
	}
	r.Epoch = n.version.Clears
	return r, nil
}
