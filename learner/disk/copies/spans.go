package copies

import (
	"slices"

	"github.com/jubatus/jubatus-go/coord/records/changes"
)

// span describes consecutive batches in one segment of a store's log.
type span struct {
	Origin
	after, last uint64 // as in Batch
	first       uint64 // the number of the log's record with the first batch
}

// spans is the index of a store, in the order of its log.
type spans []span

// with returns the index after b was stored as the given record of the log. segment is the first record of that record's segment.
func (all spans) with(b Batch, record, segment uint64) spans {
	for i := len(all) - 1; i >= 0 && all[i].first >= segment; i-- {
		if s := &all[i]; s.Origin == b.Origin {
			if b.After < s.after || b.After > s.last {
				break
			}
			s.last = max(s.last, b.Last)
			return all
		}
	}
	return append(all, span{b.Origin, b.After, b.Last, record})
}

// continuedBy reports whether b continues a stored batch without a gap.
func (all spans) continuedBy(b Batch) bool {
	return slices.ContainsFunc(all, func(s span) bool { return s.Origin == b.Origin && s.after <= b.After && b.After <= s.last })
}

// reach returns the changes that model would have after replaying all copies that continue it without a gap.
func (all spans) reach(model changes.ModelVersion) changes.VersionVector {
	has := model.Changes.Union(nil)
	for grown := true; grown; {
		grown = false
		for _, s := range all {
			if s.Epoch == model.Epoch && s.after <= has[s.Incarnation] && has[s.Incarnation] < s.last {
				has[s.Incarnation], grown = s.last, true
			}
		}
	}
	return has
}

// needed returns the spans that a model of the cluster may lack and could use. model is the holder's model version.
func (all spans) needed(mark changes.LowWaterMark, model changes.ModelVersion) spans {
	reach := all.reach(model)
	return slices.DeleteFunc(slices.Clone(all), func(s span) bool {
		replaced := s.Epoch < mark.Epoch
		inEveryModel := s.Epoch == mark.Epoch && mark.Changes.Has(s.Incarnation, s.last)
		afterGap := s.Epoch == model.Epoch && !reach.Has(s.Incarnation, s.last)
		return replaced || inEveryModel || afterGap
	})
}
