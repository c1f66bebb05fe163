package recommender

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/learner/fv"
	"github.com/jubatus/jubatus-go/learner/internal/points"
	"github.com/jubatus/jubatus-go/learner/storage/topk"
)

// taste derives a user's further items from the most similar users (user-based collaborative
// filtering). It reads only the index, which all servers of a cluster have. Its memory is reusable.
type taste struct {
	rows      *points.Column
	neighbors []topk.Match // with their cosines, which are above 0
	votes     []vote       // by item
	voted     []uint32     // the items whose votes are not zero
}

// vote is what the neighbors say about an item.
type vote struct {
	sum, weight float64
	own         bool // whether the user has the item
}

// These constants were chosen on MovieLens, Last.fm and a grocery store's baskets.
const (
	maxNeighbors = 256
	// rarity is the power of an item's frequency by which its score is divided.
	rarity = 0.2
	// shrinkage is the number of average neighbors that are assumed to give an item their mean rating.
	shrinkage = 2
)

// consult finds the neighbors of a user's items. self is the user's row, or -1.
func (t *taste) consult(rows *points.Column, user *fv.Vector, self int) {
	for _, item := range t.voted {
		t.votes[item] = vote{}
	}
	t.rows, t.voted, t.neighbors = rows, t.voted[:0], t.neighbors[:0]
	if n := rows.Features(); len(t.votes) < n {
		t.votes = make([]vote, n+n/8)
	}
	for i := range user.Len() {
		if item, ok := rows.Feature(user.Key(i)); ok && user.Value(i) != 0 {
			t.vote(item).own = true
		}
	}
	if len(t.voted) == 0 {
		return
	}
	const noise = 1e-9 // in the cosine of rows without common items
	t.neighbors = slices.DeleteFunc(rows.Nearest(user, maxNeighbors+1, t.neighbors), func(m topk.Match) bool {
		return m.Row == self || m.Score < noise
	})
	t.neighbors = t.neighbors[:min(len(t.neighbors), maxNeighbors)]
}

// vote returns the vote for an item, which the caller must change.
func (t *taste) vote(item uint32) *vote {
	if t.votes[item] == (vote{}) {
		t.voted = append(t.voted, item)
	}
	return &t.votes[item]
}

// recommendation is an item with its score.
type recommendation struct {
	item  uint32
	score float64
}

// recommend returns the best items that the user does not have. Those that no neighbor has get the
// score 0 and are ordered by their frequency. Items that the neighbors dislike are left out.
func (t *taste) recommend(size int) []recommendation {
	total := 0.0
	for _, m := range t.neighbors {
		weight := m.Score * m.Score * m.Score
		total += weight
		for item, x := range t.rows.Values(m.Row) {
			v := t.vote(item)
			v.sum += weight * x
			v.weight += weight
		}
	}
	best := selection{size: size, compare: t.compare}
	for _, item := range t.voted {
		if v := t.votes[item]; !v.own && v.sum > 0 {
			best.add(recommendation{item, v.sum / total / math.Pow(float64(t.rows.Frequency(item)), rarity)})
		}
	}
	if len(best.list) < size {
		for item := range uint32(t.rows.Features()) {
			if t.votes[item] == (vote{}) && t.rows.Frequency(item) > 0 {
				best.add(recommendation{item, 0})
			}
		}
	}
	return best.sorted()
}

// compare orders recommendations, the best first. The numbers of items differ between servers, so
// names break ties.
func (t *taste) compare(a, b recommendation) int {
	if c := cmp.Or(cmp.Compare(b.score, a.score), cmp.Compare(t.rows.Frequency(b.item), t.rows.Frequency(a.item))); c != 0 {
		return c
	}
	return strings.Compare(itemName(t.rows.Name(a.item)), itemName(t.rows.Name(b.item)))
}

// selection keeps the first recommendations in an order.
type selection struct {
	size    int
	compare func(a, b recommendation) int
	list    []recommendation
	cut     bool // whether list[size-1] bounds the result
}

func (s *selection) add(r recommendation) {
	if s.size == 0 || s.cut && s.compare(r, s.list[s.size-1]) > 0 {
		return
	}
	if s.list = append(s.list, r); len(s.list)/2 >= s.size {
		s.list, s.cut = s.sorted(), true
	}
}

func (s *selection) sorted() []recommendation {
	slices.SortFunc(s.list, s.compare)
	return s.list[:min(len(s.list), s.size)]
}

// complete appends the expected ratings of the neighbors' other items to those of the user: the
// user's mean, plus how far the neighbors that have the item rate it above their own means.
func (t *taste) complete(user *fv.Vector) {
	sum, n, lowest, highest := 0.0, 0.0, math.Inf(1), math.Inf(-1)
	note := func(x float64) {
		sum, n, lowest, highest = sum+x, n+1, min(lowest, x), max(highest, x)
	}
	for i := range user.Len() {
		if x := user.Value(i); x != 0 {
			note(x)
		}
	}
	mean, total := sum/n, 0.0
	for _, m := range t.neighbors {
		sum, n = 0, 0
		for _, x := range t.rows.Values(m.Row) {
			note(x)
		}
		weight := m.Score * m.Score
		total += weight
		for item, x := range t.rows.Values(m.Row) {
			v := t.vote(item)
			v.sum += weight * (x - sum/n)
			v.weight += weight
		}
	}
	prior := shrinkage * total / float64(len(t.neighbors))
	for _, item := range t.voted {
		if v := t.votes[item]; !v.own {
			user.AppendString(t.rows.Name(item), min(max(mean+v.sum/(v.weight+prior), lowest), highest))
		}
	}
}
