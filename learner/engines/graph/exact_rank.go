package graph

import (
	"cmp"
	"math"
	"slices"
	"sync"
)

// rankCache has the scores for the latest queries, until the graph changes. Scores depend only on
// the graph, never on earlier scores, so the cache has no effect on answers.
type rankCache struct {
	mu     sync.Mutex // guards the cache among concurrent readers of the graph
	recent []cachedRanks
}

type cachedRanks struct {
	query  string
	scores func() []float64
}

// cachedQueries is the size of a rankCache.
const cachedQueries = 8

// reset empties the cache. The graph must have no readers.
func (c *rankCache) reset() { c.recent = nil }

// ranks returns the PageRank of the nodes that an encoded query selects, by slot. It is 0 for the others.
func (g *network) ranks(key string, damping float64) []float64 {
	c := &g.rankings
	c.mu.Lock()
	var entry cachedRanks
	if i := slices.IndexFunc(c.recent, func(e cachedRanks) bool { return e.query == key }); i >= 0 {
		entry = c.recent[i]
		c.recent = slices.Delete(c.recent, i, i+1)
	} else {
		entry = cachedRanks{key, sync.OnceValue(func() []float64 { return g.rank(parseQuery(key), damping) })}
		c.recent = slices.Delete(c.recent, 0, len(c.recent)/cachedQueries)
	}
	c.recent = append(c.recent, entry)
	c.mu.Unlock()
	return entry.scores()
}

// rank computes what ranks returns. It numbers the nodes by their names, so that sums are rounded
// in the same way whatever the history of the graph.
func (g *network) rank(q query, damping float64) []float64 {
	rows := g.nodes.rows
	var selected []uint32
	for slot := range rows {
		if v := &rows[slot]; v.exists() && v.properties.match(q.nodes) {
			selected = append(selected, uint32(slot))
		}
	}
	slices.SortFunc(selected, func(a, b uint32) int { return cmp.Compare(rows[a].name, rows[b].name) })
	numbers := make([]uint32, len(rows)) // by slot: 1 + the node's index in selected, or 0
	for i, slot := range selected {
		numbers[slot] = uint32(i + 1)
	}
	starts, targets := make([]int, 1, len(selected)+1), []uint32(nil)
	for _, slot := range selected {
		for _, out := range rows[slot].out {
			if e := &g.edges.rows[out]; numbers[e.to] > 0 && e.properties.match(q.edges) {
				targets = append(targets, numbers[e.to]-1)
			}
		}
		starts = append(starts, len(targets))
	}
	scores := make([]float64, len(rows))
	for i, score := range pageRank(starts, targets, damping) {
		scores[selected[i]] = score
	}
	return scores
}

const (
	// settled is the relative change of all scores at which the iteration ends.
	settled = 1e-10
	// maxIterations ends the iteration if rounding errors exceed settled. By then, maxDamping has reduced any other error by
	// 1e-21.
	maxIterations = 5000
)

// pageRank returns the PageRank (Page, Brin, Motwani and Winograd, 1998) with an average of 1, by
// power iteration. The edges of node i lead to targets[starts[i]:starts[i+1]]. A node without edges
// passes its score to all nodes.
func pageRank(starts []int, targets []uint32, damping float64) []float64 {
	n := len(starts) - 1
	scores, received := slices.Repeat([]float64{1}, n), make([]float64, n)
	for range maxIterations {
		clear(received)
		dangling := 0.0
		for i, score := range scores {
			out := targets[starts[i]:starts[i+1]]
			if len(out) == 0 {
				dangling += score
				continue
			}
			share := score / float64(len(out))
			for _, to := range out {
				received[to] += share
			}
		}
		spread, moving := dangling/float64(n), false
		for i, old := range scores {
			scores[i] = 1 + float64(damping*(received[i]+spread-1)) // the conversion prevents a fused operation
			moving = moving || math.Abs(scores[i]-old) > settled*old
		}
		if !moving {
			break
		}
	}
	return scores
}
