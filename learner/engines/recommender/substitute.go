package recommender

import (
	"cmp"
	"iter"
	"slices"

	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/kernels/topk"
	"github.com/jubatus/jubatus-go/learner/search/index/points"
)

// substitute is the points.Store of a model with a timeline. The timeline has all ratings, so the
// index keeps only the ids and versions of rows.
type substitute struct{ users *users }

func (s substitute) Len() int                            { return s.users.Len() }
func (s substitute) Features() int                       { return s.users.timeline.Features() }
func (s substitute) Name(item uint32) string             { return s.users.timeline.Name(item) }
func (s substitute) Pack(b []byte) []byte                { return points.PackSubstitute(b, s) }
func (s substitute) Coordinates(v *fv.Vector) *fv.Vector { return v }

func (s substitute) Values(row int) iter.Seq2[uint32, float64] {
	t := s.users.timeline
	return t.Values(t.User(s.users.ID(row)))
}

// Set passes a row to the timeline. Events and MIX pass their rows directly, together with the times.
func (s substitute) Set(row int, v *fv.Vector) {
	switch u := s.users; {
	case u.learning.active:
		u.learning.row = v
	case u.received != nil:
		u.received[string(u.ID(row))] = u.ratingsIn(v, nil)
	default:
		u.timeline.Follow(string(u.ID(row)), itemsIn(v))
	}
}

// Remove does nothing: the row has already lost its id, and users.Remove removes it from the timeline by that id.
func (s substitute) Remove(int) {}

func (s substitute) NearestTo(row, limit int, dst []topk.Match) []topk.Match {
	var v fv.Vector
	points.ReadRow(s, row, &v)
	return s.Nearest(&v, limit, dst)
}

func (s substitute) Nearest(v *fv.Vector, limit int, dst []topk.Match) []topk.Match {
	limit = min(limit, s.Len())
	if limit <= 0 {
		return dst[:0]
	}

	t := s.users.timeline
	matches := t.Closest(dst, v, limit)
	missing := limit
	var id []byte
	for i, m := range matches {
		id = append(id[:0], t.ID(m.Row)...)
		row, _ := s.users.Find(id)
		matches[i] = topk.Match{Row: row, Score: points.Rounded(m.Score)}
		if matches[i].Score > 0 {
			missing--
		}
	}
	if missing > 0 {
		matches = appendUnrelated(matches, missing, s.Len())
	}

	slices.SortFunc(matches, func(a, b topk.Match) int { return cmp.Or(cmp.Compare(b.Score, a.Score), a.Row-b.Row) })
	return matches[:limit]
}

// appendUnrelated appends the first n of all rows that are not among the matches, with the score 0.
func appendUnrelated(matches []topk.Match, n, rows int) []topk.Match {
	listed := make([]bool, min(len(matches)+n, rows))
	for _, m := range matches {
		if m.Row < len(listed) {
			listed[m.Row] = true
		}
	}

	for row := 0; row < len(listed) && n > 0; row++ {
		if !listed[row] {
			matches = append(matches, topk.Match{Row: row})
			n--
		}
	}
	return matches
}
