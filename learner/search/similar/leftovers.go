package similar

import (
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/search/index/rowstore"
)

// A server can keep the original features of a row that it no longer owns, and miss its removal. The owners'
// record of that removal keeps the copy from coming back. But model files have no such records, so a server
// that loads one must recognize these leftovers by their absence from the shared rows.

// DropLeftovers deletes the original features of the rows that were removed before the model was saved.
func (h *OwnedRows) DropLeftovers() { h.index.dropLeftovers() }

// State implements engine.Stateful. A loaded file can serve as a checkpoint, so reading one drops its leftovers, too.
func (x *Index) State(s *engine.State) {
	x.Parts.State(s)
	if s.Reading() {
		x.dropLeftovers()
	}
}

func (x *Index) dropLeftovers() {
	if x.env.Peers == nil {
		return
	}
	for id := range x.originals.IDs {
		if x.isLeftover([]byte(id)) {
			x.originals.Remove([]byte(id))
		}
	}
}

func (x *Index) isLeftover(id []byte) bool {
	// Rows that calls have stored have times, and anti-entropy decides whether they stay.
	if times, removed := x.originals.Times(id); len(times) > 0 || removed > 0 {
		return false
	}
	if _, shared := x.Rows.Find(id); shared {
		return false
	}

	// An inverted index has no entry for a row whose values are all 0.
	row, _ := x.originals.Row(id)
	return slices.ContainsFunc(row, func(e rowstore.Entry) bool { return e.Value != 0 })
}
