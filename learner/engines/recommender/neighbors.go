package recommender

import (
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/kernels/topk"
)

// neighbors are all users that resemble one user, grouped by their rounded cosines. Short baskets
// have few different cosines. A group is used whole, so the order in which a server has stored its
// rows has no effect. The memory is reusable.
type neighbors struct {
	matches []topk.Match
	first   [levels + 1]int32 // by rounded cosine: the index of a match + 1, or 0
	next    []int32           // by match: the index + 1 of the next match in its group, or 0
}

const levels = 1000

// find finds the neighbors of a user's items. self is the user's row, or -1.
func (n *neighbors) find(rows matrix, user *fv.Vector, self int) {
	n.matches, n.next = rows.Overlapping(n.matches[:0], user), n.next[:0]
	clear(n.first[:])
	for i, m := range n.matches {
		level := int(min(m.Score, 1)*levels + 0.5)
		n.next = append(n.next, n.first[level])
		if m.Row != self {
			n.first[level] = int32(i + 1)
		}
	}
}

// visit calls a function with the neighbors, the most similar first, until enough returns true at
// the end of a group. It returns their number.
func (n *neighbors) visit(enough func(visited int) bool, f func(topk.Match)) (visited int) {
	for level := levels; level >= 0 && !enough(visited); level-- {
		for i := n.first[level]; i > 0; i = n.next[i-1] {
			f(n.matches[i-1])
			visited++
		}
	}
	return visited
}
