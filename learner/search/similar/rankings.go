package similar

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/kernels/topk"
	"github.com/jubatus/jubatus-go/learner/search/index/inverted"
)

// Measurer measures the distances between one row and all others. Methods need
// exclusive access to the rows.
type Measurer interface {
	// Rows returns an upper bound (exclusive) on the row numbers.
	Rows() int
	// Changes returns a number that increases whenever rows change.
	Changes() uint64
	// NewestFirst reports whether, of two rows at the same distance, the one
	// with the higher number comes first.
	NewestFirst() bool

	// Measure returns up to limit rows nearest to a row, like a search, in dst
	// if it has enough capacity. It reports whether the row's distances are
	// symmetric.
	Measure(row, limit int, dst []topk.Match) (nearest []topk.Match, symmetric bool)
	// Within appends the rows below len(bounds) whose distance from the last
	// measured row is at most their bound, with this distance. It may include
	// rows that are slightly farther away. No row is within a negative bound,
	// and all rows are within a bound of NaN.
	Within(bounds []float64, dst []topk.Match) []topk.Match
}

// Rankings caches the nearest rows of each row, for callers that repeatedly
// need the rankings of many rows. When a row is added, a single measurement
// updates all of them. Rankings are bit-identical to the results of searches.
// They are reset if rows change without a call of Set or Removed.
type Rankings struct {
	rows    Measurer
	limit   int
	changes uint64 // Measurer.Changes at the last update

	// The following fields are indexed by row. Each row's list has limit elements.
	matches []topk.Match
	sizes   []int32
	bounds  []float64 // the distance of the last match; NaN if there is room for more, -1 if there is no list

	found []topk.Match
}

// maxKept is the largest limit for which rankings are cached. Larger ones would
// need too much memory, so each is searched.
const maxKept = 128

// NewRankings returns rankings of at most limit rows.
func NewRankings(rows Measurer, limit int) *Rankings { return &Rankings{rows: rows, limit: limit} }

// Rankings returns rankings of the rows by their original features, or nil if
// the method or its unlearner does not support them.
func (x *Index) Rankings(limit int) *Rankings {
	rows, ok := x.Rows.(*inverted.Index)
	if !ok || !rows.Symmetric() || x.unlearner != nil {
		return nil
	}
	return NewRankings(inverted.NewMeasurer(rows, x.originals.Vector), limit)
}

// Nearest returns the rows nearest to a row, including the row itself. The
// result is valid until the next call.
func (k *Rankings) Nearest(row int) []topk.Match {
	k.update()
	if !(k.bounds[row] < 0) {
		return k.list(row)
	}
	var symmetric bool
	if k.found, symmetric = k.rows.Measure(row, k.limit, k.found); symmetric {
		k.keep(row, k.found)
	}
	return k.found
}

// Set must be called after a row has been set. It returns up to limit rows
// nearest to it, in dst if it has enough capacity. If the row is new, other
// rankings are updated instead of reset.
func (k *Rankings) Set(row, limit int, dst []topk.Match) []topk.Match {
	isNew := row == len(k.sizes) && k.rows.Changes() == k.changes+1
	if isNew {
		k.changes++
	}
	k.update()
	dst, symmetric := k.rows.Measure(row, limit, dst)
	switch {
	case !symmetric:
		k.reset()
	case isNew:
		k.found = k.rows.Within(k.bounds[:row], k.found[:0])
		for _, m := range k.found {
			k.insert(m.Row, topk.Match{Row: row, Score: m.Score})
		}
	}
	if symmetric && limit >= k.limit {
		k.keep(row, dst[:min(k.limit, len(dst))])
	}
	return dst
}

// Removed must be called after a row has been removed. The last row may have
// its number now.
func (k *Rankings) Removed(row int) {
	if k.rows.Changes() != k.changes+1 {
		return // the next update resets the rankings
	}
	k.changes++
	last := len(k.sizes) - 1
	renumbered := k.rows.Rows() == last
	for other, bound := range k.bounds {
		if bound < 0 {
			continue
		}
		for _, m := range k.list(other) {
			if m.Row == row || renumbered && m.Row == last {
				k.bounds[other] = -1
				break
			}
		}
	}
	k.bounds[row] = -1
	if !renumbered {
		return
	}
	k.truncate(last)
	if row == last {
		return
	}
	// The row with a new number may now precede others at the same distance.
	k.found, _ = k.rows.Measure(row, 0, k.found)
	k.found = k.rows.Within(k.bounds, k.found)
	for _, m := range k.found {
		k.bounds[m.Row] = -1
	}
}

// update makes room for all rows, and resets the rankings if rows have changed.
func (k *Rankings) update() {
	if changes := k.rows.Changes(); changes != k.changes {
		k.changes = changes
		k.truncate(0)
	}
	for len(k.sizes) < k.rows.Rows() {
		if k.limit <= maxKept {
			for range k.limit {
				k.matches = append(k.matches, topk.Match{})
			}
		}
		k.sizes = append(k.sizes, 0)
		k.bounds = append(k.bounds, -1)
	}
}

// reset removes all rankings.
func (k *Rankings) reset() {
	for row := range k.bounds {
		k.bounds[row] = -1
	}
}

func (k *Rankings) truncate(rows int) {
	k.sizes, k.bounds = k.sizes[:rows], k.bounds[:rows]
	if k.limit <= maxKept {
		k.matches = k.matches[:rows*k.limit]
	}
}

// list returns the ranking of a row. Its capacity is the limit.
func (k *Rankings) list(row int) []topk.Match {
	return k.matches[row*k.limit:][:k.sizes[row]:k.limit]
}

// keep caches the ranking of a row unless it contains NaN, which has no order.
func (k *Rankings) keep(row int, list []topk.Match) {
	if k.limit > maxKept {
		return
	}
	k.sizes[row] = int32(copy(k.matches[row*k.limit:][:k.limit], list))
	k.bounds[row] = k.bound(list)
	for _, m := range list {
		if m.Score != m.Score {
			k.bounds[row] = -1
		}
	}
}

func (k *Rankings) bound(list []topk.Match) float64 {
	if len(list) < k.limit || k.limit == 0 {
		return math.NaN()
	}
	return list[k.limit-1].Score
}

// insert inserts the newest row into a ranking if it is near enough.
func (k *Rankings) insert(row int, newest topk.Match) {
	if newest.Score != newest.Score {
		k.bounds[row] = -1
		return
	}
	list, newestFirst := k.list(row), k.rows.NewestFirst()
	at := len(list)
	for at > 0 && (list[at-1].Score > newest.Score || newestFirst && list[at-1].Score == newest.Score) {
		at--
	}
	if at == k.limit {
		return
	}
	if len(list) < k.limit {
		list = append(list, newest)
		k.sizes[row]++
	}
	copy(list[at+1:], list[at:])
	list[at] = newest
	k.bounds[row] = k.bound(list)
}
