package similar

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/kernels/topk"
	"github.com/jubatus/jubatus-go/learner/search/index/rowstore"
	"github.com/jubatus/jubatus-go/learner/search/index/signature"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// ErrNoSharedColumn is the error for a query that cannot be compared with any row.
var ErrNoSharedColumn = fmt.Errorf("%w to the model, or their values are missing or of another kind than in the rows; "+
	"get_columns lists the rows' keys and kinds", outcome.UnknownKeys)

// Search is reusable memory for a search. The zero value is ready to use.
// Concurrent searches need different ones.
type Search struct {
	query   signature.Query
	matches []topk.Match
	vector  fv.Vector // the original features of a row

	entries []rowstore.Entry // reusable memory for Complete
	groups  []group
}

// Similar returns up to limit rows that are most similar to a vector, with
// their similarities, the most similar first. The result is valid until the
// next search with s.
func (x *Index) Similar(v *fv.Vector, limit int, s *Search) []topk.Match {
	x.Rows.Hash(v, &s.query)
	s.matches = x.Rows.Nearest(&s.query, limit, s.matches)
	return x.similarities(s.matches)
}

// SimilarTo is like Similar for the row with an id. Methods that need the
// original features of the row treat a row without them as empty.
func (x *Index) SimilarTo(id []byte, limit int, s *Search) []topk.Match {
	if x.nearestTo == nil {
		x.originals.Vector(id, &s.vector)
		return x.Similar(&s.vector, limit, s)
	}
	row, ok := x.Rows.Find(id)
	if !ok {
		return nil
	}
	s.matches = x.nearestTo(row, limit, s.matches)
	return x.similarities(s.matches)
}

// similarities converts scores to similarities.
func (x *Index) similarities(list []topk.Match) []topk.Match {
	if scale := x.Rows.Scale(); scale != topk.Similarity {
		for i := range list {
			list[i].Score = scale.Similarity(list[i].Score)
		}
	}
	return list
}

// Distance converts a similarity returned by a search to a distance.
func (x *Index) Distance(similarity float64) float64 {
	if x.Rows.Scale() == topk.Euclidean {
		return -similarity
	}
	return 1 - similarity
}

// similarRows is the number of similar rows that Complete averages.
const similarRows = 128

// Complete sets mean to the average of the 128 rows that are most similar to a
// vector. It ignores rows without original features on this server. Rows have
// equal weights, and missing features count as 0. But standardized numbers of
// edition 2 are averaged over the rows that have them. The result is sorted by the
// names of the features.
func (x *Index) Complete(v *fv.Vector, s *Search, mean *fv.Vector) {
	mean.Reset()
	rows := 0
	s.entries = s.entries[:0]
	for _, m := range x.Similar(v, similarRows, s) {
		if row, _ := x.originals.Row(x.Rows.ID(m.Row)); len(row) > 0 {
			rows++
			s.entries = append(s.entries, row...)
		}
	}
	if rows == 0 {
		return
	}
	// Values are summed in ascending order.
	slices.SortFunc(s.entries, func(a, b rowstore.Entry) int {
		if c := cmp.Compare(a.Feature, b.Feature); c != 0 {
			return c
		}
		return cmp.Compare(a.Value, b.Value)
	})
	s.groups = s.groups[:0]
	for i := 0; i < len(s.entries); {
		f, sum, first := s.entries[i].Feature, 0.0, i
		for ; i < len(s.entries) && s.entries[i].Feature == f; i++ {
			sum += s.entries[i].Value
		}
		name, n := x.originals.Name(f), rows
		if x.optional != nil && x.optional(name) {
			n = i - first
		}
		s.groups = append(s.groups, group{name, sum / float64(n)})
	}
	slices.SortFunc(s.groups, func(a, b group) int { return strings.Compare(a.name, b.name) })
	for _, g := range s.groups {
		mean.AppendString(g.name, g.mean)
	}
	clear(s.groups)
}

// group is a feature and the mean of its values.
type group struct {
	name string
	mean float64
}
