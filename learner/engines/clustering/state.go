package clustering

import (
	"errors"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/kernels/mt19937"
)

// run is what the method needs, besides the points, to find the same clusters again.
type run struct {
	fresh  uint64         // the number of points in the first level; later ones follow them
	random mt19937.Source // the random generator's state before the clusters were computed
}

// present returns the state of a run that begins now.
func (m *model) present() run {
	r := run{fresh: uint64(len(m.storage.levels[0]))}
	if g := m.method.generator(); g != nil {
		r.random = *g
	}
	return r
}

var errRun = errors.New("the last clustering had more points than there are")

// State implements engine.Stateful: the clusters are those of the last run, which did not
// have the points that have been added since. They are computed again when s is read.
func (m *model) State(s *engine.State) {
	last, added := m.last, uint64(m.storage.added)
	s.Uint64(&added)
	s.Uint64(&last.fresh)
	s.Random(&last.random)
	if m.storage.compressor != nil {
		s.Of(m.storage.compressor)
	}
	if !s.Reading() {
		return
	}
	points := m.storage.levels[0]
	if last.fresh > uint64(len(points)) {
		s.Fail(errRun)
		return
	}
	m.storage.added = int(added)
	if r := m.method.generator(); r != nil {
		*r = last.random
	}
	m.storage.levels[0] = points[:last.fresh]
	m.recluster()
	m.storage.levels[0] = points
}
