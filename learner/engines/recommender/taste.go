package recommender

import (
	"cmp"
	"math"
	"strings"

	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/kernels/topk"
)

// taste derives a user's further items from the most similar users (user-based collaborative filtering). It reads only
// the matrix, which all servers of a cluster have. Its memory is reusable.
//
// It fills in ratings. It also ranks items if there is no timeline, or until the timeline has seen some events.
type taste struct {
	rows      matrix
	neighbors neighbors
	row       []value  // buffer for a neighbor's row
	votes     []vote   // by item
	voted     []uint32 // the items whose votes are not zero
	evidence  int      // the number of votes for items that the user lacks, not counting each item's first vote
}

// vote is what the neighbors say about an item.
type vote struct {
	sum, weight float64
	own         bool // whether the user has the item
	listed      bool // whether the filter names it
}

// These constants were chosen on MovieLens, Last.fm and a grocery store's baskets.
const (
	minNeighbors = 256
	// rarity is the power of an item's frequency by which its score is divided.
	rarity = 0.2
	// shrinkage is the number of average neighbors that are assumed to give an item their mean rating.
	shrinkage = 2
)

// minEvidence makes up for neighbors that have few further items, or none, as most buyers of a bestseller do.
const minEvidence = 4096

// consult finds the neighbors of a user's items. self is the user's row, or -1.
func (t *taste) consult(rows matrix, user *fv.Vector, self int) {
	for _, item := range t.voted {
		t.votes[item] = vote{}
	}
	t.rows, t.voted, t.evidence = rows, t.voted[:0], 0
	if n := rows.Features(); len(t.votes) < n {
		t.votes = make([]vote, n+n/8)
	}
	for i := range user.Len() {
		if item, ok := rows.Feature(user.Key(i)); ok && user.Value(i) != 0 {
			t.vote(item).own = true
		}
	}
	t.neighbors.find(rows, user, self)
}

// vote returns the vote for an item, which the caller must change.
func (t *taste) vote(item uint32) *vote {
	if t.votes[item] == (vote{}) {
		t.voted = append(t.voted, item)
	}
	return &t.votes[item]
}

// cast adds a neighbor's rating of an item.
func (t *taste) cast(item uint32, weight, x float64) {
	v := t.vote(item)
	if !v.own && v.weight > 0 {
		t.evidence++
	}
	v.sum += weight * x
	v.weight += weight
}

// enough reports whether the votes of the given number of neighbors suffice.
func (t *taste) enough(neighbors int) bool {
	return neighbors >= minNeighbors && t.evidence >= minEvidence
}

// recommendation is an item with its score.
type recommendation struct {
	item  uint32
	score float64
}

// recommend returns the best items that the user does not have and a filter admits. Items that no neighbor
// has get the score 0 and are ordered by their frequency. Items that the neighbors dislike are left out.
func (t *taste) recommend(size int, f filter) []recommendation {
	for name := range f.features {
		if item, ok := t.rows.Feature(name); ok {
			t.vote(item).listed = true
		}
	}
	admitted := func(item uint32) bool { return !t.votes[item].own && t.votes[item].listed == f.allows }
	total, liked := 0.0, 0
	t.neighbors.visit(func(n int) bool { return t.enough(n) && liked >= size }, func(m topk.Match) {
		weight := m.Score * m.Score * m.Score
		total += weight
		t.row = t.rows.appendRow(t.row[:0], m.Row)
		for _, v := range t.row {
			if v.rating > 0 && t.votes[v.item].weight == 0 && admitted(v.item) {
				liked++
			}
			t.cast(v.item, weight, v.rating)
		}
	})
	best := topk.NewFirst(size, t.compare, nil)
	for _, item := range t.voted {
		if sum := t.votes[item].sum; sum > 0 && admitted(item) {
			best.Add(recommendation{item, sum / total / math.Pow(float64(t.rows.Frequency(item)), rarity)})
		}
	}
	if len(best.Sorted()) < size {
		for item := range uint32(t.rows.Features()) {
			if t.votes[item].weight == 0 && t.rows.Frequency(item) > 0 && admitted(item) {
				best.Add(recommendation{item, 0})
			}
		}
	}
	return best.Sorted()
}

// compare orders recommendations, the best first. The numbers of items differ between servers, so
// names break ties.
func (t *taste) compare(a, b recommendation) int {
	if c := cmp.Or(cmp.Compare(b.score, a.score), cmp.Compare(t.rows.Frequency(b.item), t.rows.Frequency(a.item))); c != 0 {
		return c
	}
	return strings.Compare(itemName(t.rows.Name(a.item)), itemName(t.rows.Name(b.item)))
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
	neighbors := t.neighbors.visit(t.enough, func(m topk.Match) {
		sum, n = 0, 0
		t.row = t.rows.appendRow(t.row[:0], m.Row)
		for _, v := range t.row {
			note(v.rating)
		}
		weight := m.Score * m.Score
		total += weight
		for _, v := range t.row {
			t.cast(v.item, weight, v.rating-sum/n)
		}
	})
	prior := shrinkage * total / float64(neighbors)
	for _, item := range t.voted {
		if v := t.votes[item]; !v.own {
			user.AppendString(t.rows.Name(item), min(max(mean+v.sum/(v.weight+prior), lowest), highest))
		}
	}
}
