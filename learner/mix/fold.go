package mix

import (
	"errors"
	"iter"
	"slices"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/wire/positions"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// errShape is the error for a payload that is not an array of one diff per
// mixable.
var errShape = errors.New("conversion failed")

// splitArray checks that a payload is an array of n objects and returns these, which
// alias it. If it is another object, split returns the error shape. It ignores
// data after the array.
func splitArray(payload []byte, n int, shape error) ([][]byte, error) {
	r := mpack.NewReader(payload)
	whole, err := r.Object()
	if err != nil {
		return nil, err
	}
	r = mpack.NewReader(whole)
	if got, err := r.ArrayHeader(); err != nil || got != n {
		return nil, shape
	}
	parts := make([][]byte, n)
	for i := range parts {
		if parts[i], err = r.Object(); err != nil {
			return nil, err
		}
	}
	return parts, nil
}

// foldDiffs combines the diffs of nodes, in the order of the nodes. get yields a diff or an error
// for each of the given nodes. Each diff is dropped before the next one is received. fold
// leaves out nodes without a diff or with an invalid one, and calls reject with the latter.
// If part of an invalid diff is already in the result, it gets the others again. It returns
// the nodes whose diffs are in the result, which is nil if there are none.
func foldDiffs(mixables []engine.Mixable, nodes []coord.Identity, get func([]coord.Identity) iter.Seq2[[]byte, error],
	reject func(coord.Identity, error)) (*accumulator, []coord.Identity) {
	for {
		a, added, partial := newAccumulator(mixables), 0, false
		for diff, err := range get(nodes) {
			if err == nil {
				if partial, err = a.add(diff); err == nil {
					added++
					continue
				}
				reject(nodes[added], err)
			}
			nodes = slices.Concat(nodes[:added], nodes[added+1:])
			if partial {
				break
			}
		}
		switch {
		case partial:
		case added == 0:
			return nil, nil
		default:
			return a, nodes
		}
	}
}

// accumulator folds complete payloads.
type accumulator struct {
	mixables []engine.Mixable
	folds    []engine.Fold // one per mixable
	largest  int           // diff so far

	positions positions.Map // the furthest in the trailers of the diffs
}

func newAccumulator(mixables []engine.Mixable) *accumulator {
	a := &accumulator{mixables: mixables, folds: make([]engine.Fold, len(mixables)), positions: positions.Map{}}
	for i, m := range mixables {
		a.folds[i] = m.NewFold()
	}
	return a
}

// add folds in a payload. If partial is true after an error, the accumulator
// must not be used anymore.
func (a *accumulator) add(diff []byte) (partial bool, err error) {
	parts, err := splitDiffs(diff, a.mixables)
	if err != nil {
		return false, err
	}
	reached, err := positions.ReadTrailer(diff)
	if err != nil {
		return false, err
	}
	defer recoverAsError(&err)
	partial = true // if a fold panics
	for i, f := range a.folds {
		if parts[i] == nil {
			continue
		}
		r := mpack.NewReader(parts[i])
		if err := f.Add(&r); err != nil {
			return true, err
		}
	}
	a.positions.Merge(reached)
	a.largest = max(a.largest, len(diff))
	return false, nil
}

// append appends the mixed diff, without its trailing parts.
func (a *accumulator) append(b []byte, compact bool) []byte {
	folds := a.folds[:countLeading(a.mixables)]
	b = mpack.AppendArrayHeader(b, len(folds))
	for _, f := range folds {
		if c, ok := f.(engine.Compact); ok && compact {
			b = c.AppendCompact(b)
		} else {
			b = f.Append(b)
		}
	}
	return b
}

// appendTrailing appends the trailing parts of the mixed diff, if it has any.
func (a *accumulator) appendTrailing(b []byte) []byte {
	folds := a.folds[countLeading(a.mixables):]
	if len(folds) > 0 {
		b = appendTrailingHeader(b, len(folds))
	}
	for _, f := range folds {
		b = f.Append(b)
	}
	return b
}

// appendDiffs appends the payload of get_diff. The model must be locked for reading.
func appendDiffs(mixables []engine.Mixable, b []byte, compact bool) []byte {
	n := countLeading(mixables)
	b = mpack.AppendArrayHeader(b, n)
	for i, m := range mixables {
		if i == n {
			b = appendTrailingHeader(b, len(mixables)-n)
		}
		if c, ok := m.(engine.Compact); ok && compact {
			b = c.AppendCompact(b)
		} else {
			b = m.Diff(b)
		}
	}
	return b
}

// applyDiffs applies the parts of a mixed diff, even if one of them fails. The model
// must be locked for writing. accepted is false if the model now differs from
// the cluster's, because a part failed or had another version than its mixable.
// touched is false if nothing has changed.
func applyDiffs(mixables []engine.Mixable, parts [][]byte) (accepted, touched bool, err error) {
	accepted = true
	for i, m := range mixables {
		if t, ok := m.(trailingMixable); ok && parts[i] == nil {
			t.Requeue()
			continue
		}
		r := mpack.NewReader(parts[i])
		ok, failed := m.Put(&r)
		switch {
		case failed != nil && err == nil:
			err = failed
		case failed == nil && ok:
			touched = true
		}
		accepted = accepted && ok && failed == nil
	}
	return accepted, touched, err
}

// modelVersions returns the versions of the mixables that are not trailing. The model must be locked
// for reading.
func modelVersions(mixables []engine.Mixable) []uint64 {
	mixables = mixables[:countLeading(mixables)]
	vs := make([]uint64, len(mixables))
	for i, m := range mixables {
		vs[i] = m.Version()
	}
	return vs
}

// requeueDiffs keeps what the mixables have sent for the next MIX. The model must be
// locked for writing.
func requeueDiffs(mixables []engine.Mixable) {
	for _, m := range mixables {
		if r, ok := m.(engine.Requeuer); ok {
			r.Requeue()
		}
	}
}
