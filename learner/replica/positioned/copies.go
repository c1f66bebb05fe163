package positioned

import (
	"slices"

	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// Copies knows which records a challenger has learned from the copies of consumers' calls.
//
// Consumers follow the current model, so they send records again after its rollback. The challenger has learned all records
// before its positions, except for holes: copies that it has missed, or that a later copy has overtaken through another gateway.
// Holes are only in memory, so after a restart their records stay missing.
//
// The model's lock guards a Copies. The zero value is ready for use.
type Copies struct {
	epoch uint64
	holes map[string]positions.Gaps // by source, oldest first; only valid in epoch
}

// maxHoles is how many of the latest holes a source keeps.
const maxHoles = 64

// Lacking reports for each step of r whether a model with the positions stored has yet to learn its record.
func (c *Copies) Lacking(r positions.Request, stored positions.Map, epoch uint64) []bool {
	lacking := make([]bool, len(r.Steps))
	for i, step := range r.Steps {
		x := r.Ranges[step.Range]
		own := stored[x.Source]

		movedByUser := x.To.Generation > own.Generation
		inHole := epoch == c.epoch && c.holes[x.Source].Contain(step.Offset-1)
		lacking[i] = movedByUser || step.Offset > own.Offset || inHole
	}
	return lacking
}

// Note records the positions that the copied call r has reached, before the model's positions advance. It returns the positions
// to store.
func (c *Copies) Note(r positions.Request, reached, stored positions.Map, epoch uint64) positions.Map {
	if epoch != c.epoch || c.holes == nil {
		*c = Copies{epoch: epoch, holes: map[string]positions.Gaps{}}
	}

	next := positions.Map{}
	for _, x := range r.Ranges {
		to, advanced := reached[x.Source]
		if !advanced {
			continue
		}

		// A rollback can take the current model to an earlier generation, which must not freeze the challenger's positions.
		own := stored[x.Source]
		to.Generation = max(to.Generation, own.Generation)
		next[x.Source] = to
		if positions.IsNote(x.Source) {
			continue
		}

		holes := c.holes[x.Source]
		if to.Generation > own.Generation {
			holes = positions.Gaps{{To: x.From}}
		} else {
			holes = append(holes, positions.Gap{From: own.Offset, To: x.From})
		}
		holes = without(holes, positions.Gap{From: x.From, To: to.Offset})
		c.holes[x.Source] = holes[max(len(holes)-maxHoles, 0):]
	}
	return next
}

// without returns the nonempty parts of holes that lie outside of filled.
func without(holes positions.Gaps, filled positions.Gap) (rest positions.Gaps) {
	for _, h := range holes {
		before := positions.Gap{From: h.From, To: min(h.To, filled.From)}
		after := positions.Gap{From: max(h.From, filled.To), To: h.To}
		rest = append(rest, before, after)
	}
	return slices.DeleteFunc(rest, func(h positions.Gap) bool { return h.From >= h.To })
}
