package mix

import (
	"errors"
	"iter"
	"slices"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// errDiffShape is the error for a payload that is not an array of one diff per
// mixable.
var errDiffShape = errors.New("conversion failed")

// splitMsgpackArray returns the n objects in payload, which must begin with an array of that length. They alias
// payload. If payload begins with anything else, it returns the error passed as shape. Data after the array are
// ignored.
func splitMsgpackArray(payload []byte, n int, shape error) ([][]byte, error) {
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

// foldDiffs combines the diffs of servers, in that order, and returns the result with the servers that have contributed to
// it. Both are nil if none has.
//
// get yields a diff or an error for each server that it is given. Only one diff is in memory at a time. Servers without a
// valid diff are left out, and reject is called for each invalid diff. If a part of an invalid diff was already added
// to the result, foldDiffs starts over, and fetches all other diffs again.
func foldDiffs(mixables []engine.Mixable, nodes []coord.Identity, get func([]coord.Identity) iter.Seq2[[]byte, error],
	reject func(coord.Identity, error)) (*diffAccumulator, []coord.Identity) {
	for {
		a, added, partial := newDiffAccumulator(mixables), 0, false
		for diff, err := range get(nodes) {
			if err == nil {
				if partial, err = a.addServerDiff(diff); err == nil {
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
		// An invalid diff has been partly added to the sums, so start again without the server that sent it.
		case partial:
		case added == 0:
			return nil, nil
		default:
			return a, nodes
		}
	}
}

// diffAccumulator sums up the diffs of several servers.
type diffAccumulator struct {
	mixables []engine.Mixable

	// folds has the sum for each of mixables.
	folds []engine.Fold

	// lacksSupplement is set if any diff for an engine.Supplemented came without a supplement.
	lacksSupplement bool

	// largestDiffSize is the size of the largest diff so far.
	largestDiffSize int

	// positions has, for each input topic, the furthest read position that any diff has reported.
	positions positions.Map
}

func newDiffAccumulator(mixables []engine.Mixable) *diffAccumulator {
	a := &diffAccumulator{mixables: mixables, folds: make([]engine.Fold, len(mixables)), positions: positions.Map{}}
	for i, m := range mixables {
		a.folds[i] = m.NewFold()
	}
	return a
}

// addServerDiff adds one server's diff. If it returns an error and partial is true, a part of the diff is in the sums, and
// the accumulator must not be used anymore.
func (a *diffAccumulator) addServerDiff(diff []byte) (partial bool, err error) {
	parts, err := splitDiffByMixable(diff, a.mixables)
	if err != nil {
		return false, err
	}
	reached, err := positions.ReadTrailer(diff)
	if err != nil {
		return false, err
	}
	defer recoverAsError(&err)
	// Set partial in advance, so that it is returned as true if one of the calls of Add below panics.
	partial = true
	for i, f := range a.folds {
		if parts[i] == nil {
			continue
		}
		if err := a.addPart(f, parts[i], supplementIn(parts, a.mixables, i)); err != nil {
			return true, err
		}
	}
	a.positions.Merge(reached)
	a.largestDiffSize = max(a.largestDiffSize, len(diff))
	return false, nil
}

// addPart adds a server's diff for one mixable to its fold. supplement is nil if the diff has none.
func (a *diffAccumulator) addPart(f engine.Fold, diff, supplement []byte) error {
	r := mpack.NewReader(diff)
	supplemented, ok := f.(engine.SupplementedFold)
	if ok && supplement != nil {
		return supplemented.AddSupplemented(&r, new(mpack.NewReader(supplement)))
	}
	a.lacksSupplement = a.lacksSupplement || ok
	return f.Add(&r)
}

// append appends the mixed diff to b, except for the diffs of mixables that earlier releases lack; see
// appendTrailingDiffs.
func (a *diffAccumulator) append(b []byte, compact bool) []byte {
	folds := a.folds[:countLeadingMixables(a.mixables)]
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

// appendTrailingDiffs appends to b the mixed diffs of the mixables that earlier releases lack (see trailingMixable) and
// the supplements, if there are any.
func (a *diffAccumulator) appendTrailingDiffs(b []byte) []byte {
	var supplemented []engine.SupplementedFold
	for _, f := range a.folds {
		if s, ok := f.(engine.SupplementedFold); ok && !a.lacksSupplement {
			supplemented = append(supplemented, s)
		}
	}

	folds := a.folds[countLeadingMixables(a.mixables):]
	b = appendTrailingHeader(b, len(folds)+len(supplemented))
	for _, f := range folds {
		b = f.Append(b)
	}
	for _, f := range supplemented {
		b = f.AppendSupplement(b)
	}
	return b
}

// appendDiffs appends the diffs of mixables to b, as the payload of get_diff. The model must be locked for reading.
func appendDiffs(mixables []engine.Mixable, b []byte, compact bool) []byte {
	appendEach := func(b []byte, mixables []engine.Mixable) []byte {
		for _, m := range mixables {
			if c, ok := m.(engine.Compact); ok && compact {
				b = c.AppendCompact(b)
			} else {
				b = m.Diff(b)
			}
		}
		return b
	}

	n := countLeadingMixables(mixables)
	b = appendEach(mpack.AppendArrayHeader(b, n), mixables[:n])
	b = appendEach(appendTrailingHeader(b, countTrailingParts(mixables)), mixables[n:])
	for _, m := range mixables {
		if s, ok := m.(engine.Supplemented); ok {
			b = s.AppendSupplement(b)
		}
	}
	return b
}

// applyDiffs adds parts, the mixed diffs for mixables, to the model. It applies all of them even if one fails. The
// caller must hold the model's lock for writing.
//
// accepted is false if the model now differs from the cluster's, because a part could not be applied or was made for
// another version of its mixable. touched is false if nothing has changed.
func applyDiffs(mixables []engine.Mixable, parts [][]byte) (accepted, touched bool, err error) {
	accepted = true
	for i, m := range mixables {
		if t, ok := m.(trailingMixable); ok && parts[i] == nil {
			t.Requeue()
			continue
		}
		ok, failed := putPart(m, parts[i], supplementIn(parts, mixables, i))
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

// putPart applies the mixed diff for one mixable. supplement is nil if the diff has none.
func putPart(m engine.Mixable, diff, supplement []byte) (ok bool, err error) {
	r := mpack.NewReader(diff)
	if supplement == nil {
		return m.Put(&r)
	}
	return m.(engine.Supplemented).PutSupplemented(&r, new(mpack.NewReader(supplement)))
}

// modelVersions returns the version of each of mixables, except for those that earlier releases lack (see
// trailingMixable). The model must be locked for reading.
func modelVersions(mixables []engine.Mixable) []uint64 {
	mixables = mixables[:countLeadingMixables(mixables)]
	vs := make([]uint64, len(mixables))
	for i, m := range mixables {
		vs[i] = m.Version()
	}
	return vs
}

// requeueDiffs makes mixables send their last diffs again in the next MIX, because the latest result does not include
// them. The model must be locked for writing.
func requeueDiffs(mixables []engine.Mixable) {
	for _, m := range mixables {
		if r, ok := m.(engine.Requeuer); ok {
			r.Requeue()
		}
	}
}
