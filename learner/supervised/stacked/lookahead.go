package stacked

import (
	"slices"

	"github.com/jubatus/jubatus-go/learner/features/rows"
	"github.com/jubatus/jubatus-go/learner/kernels/layers"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/calls"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/linear"
)

// lookahead implements calls.Lookahead for one batch. Most categories are rare, so learning would wait first for
// their slots in the index, and then for their weights. With a replica of the index, the goroutine that parses
// the rows finds their features, and the weights can be loaded while the previous row is learned.
//
// No result depends on how far the replica lags, because the model looks up what it has not found.
type lookahead struct {
	model  *Model
	update linear.Update
	hashes []uint64
}

// NewLookahead returns a lookahead for a typed batch.
func (m *Model) NewLookahead() calls.Lookahead { return &lookahead{model: m} }

// Begin implements calls.Lookahead.
func (l *lookahead) Begin() { l.model.replica.Apply(&l.update) }

// Resolve implements calls.Lookahead.
func (l *lookahead) Resolve(row, next *rows.Row) {
	index := l.model.replica.Index()
	l.hashes = categoryHashes(l.hashes, next)
	index.Prefetch(l.hashes)

	row.Numbering = index.Numbering()
	row.Features = slices.Grow(row.Features[:0], len(row.Categories))[:len(row.Categories)]
	for i := range row.Features {
		row.Features[i] = index.Find(row.Categories[i].Hash)
	}
}

// Prefetch implements calls.Lookahead.
func (l *lookahead) Prefetch(next *rows.Row) {
	l.model.repeats.prefetch(layers.Scramble(next.Print))
	if l.model.ensemble.resolved(next) {
		l.model.ensemble.linear.PrefetchWeights(next.Features)
	}
}

// End implements calls.Lookahead.
func (l *lookahead) End() { l.model.ensemble.linear.Fill(&l.update) }

// resolved reports whether a row has the numbers of its features, and no eviction has changed those numbers since.
func (e *ensemble) resolved(row *rows.Row) bool {
	return row.Numbering != 0 && row.Numbering == e.linear.Index().Numbering()
}

// categoryHashes returns the hashes of a row's categories, in the memory of spare.
func categoryHashes(spare []uint64, row *rows.Row) []uint64 {
	list := row.Categories
	hashes := slices.Grow(spare[:0], len(list))[:len(list)]
	for i := range hashes {
		hashes[i] = list[i].Hash
	}
	return hashes
}
