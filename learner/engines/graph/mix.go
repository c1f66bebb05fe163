package graph

import (
	"cmp"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Mixables implements engine.Engine. A diff has all scores, which are not scaled yet, and all trees:
//
//	[{query: {node: [score, out-degree]}},
//	 {query: [[landmark, {node: [distance, previous]}, {node: [distance, next]}]…]}]
func (g *Graph) Mixables() []engine.Mixable { return g.mixables }

// shared is the mixable for scores and trees. Each server always sends the scores and trees of all
// its own nodes.
type shared struct {
	engine.Whole[index]
	graph *Graph
}

var _ engine.Requeuer = shared{}

func newShared(g *Graph) shared {
	return shared{engine.Whole[index]{
		Get: g.diff,
		Set: g.put,
		Add: func(sum, next index) index { return sum.join(next, g.landmarks) },
		Append: func(b []byte, x index) []byte {
			return x.append(mpack.AppendArrayHeader(b, 2))
		},
		Read: func(d *mpack.Decoder) index {
			x := newIndex()
			d.ArrayOf(2)
			x.read(d)
			return x
		},
	}, g}
}

// Requeue implements engine.Requeuer.
func (s shared) Requeue() { s.graph.requeue() }

// diff makes an index run over the nodes of this server.
func (g *Graph) diff() index {
	g.sent = g.sent.then(g.later)
	g.later = journal{}
	return g.run()
}

// requeue marks the last diff as not sent.
func (g *Graph) requeue() {
	g.later = g.sent.then(g.later)
	g.sent = journal{}
}

// put replaces the index with a mixed one and replays the changes by clients since the diff.
func (g *Graph) put(x index) {
	g.sent = journal{}
	if g.later.replaced {
		return // the diff belonged to a previous model
	}
	g.replace(x)
	g.later.apply(&g.index, g.landmarks)
}

// replace replaces the index with a mixed one.
func (g *Graph) replace(x index) {
	for _, r := range x.rankings {
		normalize(r.scores)
	}
	for _, f := range x.forests {
		f.trees = f.trees[:min(len(f.trees), g.landmarks)]
	}
	g.index = x
}

// join merges the index of another server into x. If both have a value for a
// node, it uses the other's.
func (x index) join(other index, landmarks int) index {
	if x.rankings == nil {
		return other
	}
	for key, r := range other.rankings {
		mine := x.rank(key)
		mine.scores = merge(mine.scores, r.scores, compareScores)
	}
	for key, f := range other.forests {
		x.forest(key).join(f, landmarks)
	}
	return x
}

// join merges another server's paths into the trees. New landmarks are added at
// the end, in ascending order, up to a limit.
func (f *forest) join(other *forest, limit int) {
	slices.SortStableFunc(other.trees, func(a, b tree) int { return cmp.Compare(a.landmark, b.landmark) })
	limit = max(limit, len(f.trees))
	for _, t := range other.trees {
		found := false
		for i := range f.trees { // a landmark may have several trees
			if mine := &f.trees[i]; mine.landmark == t.landmark {
				mine.from = merge(mine.from, t.from, compareHops)
				mine.to = merge(mine.to, t.to, compareHops)
				found = true
			}
		}
		if !found && len(f.trees) < limit {
			f.trees = append(f.trees, t)
		}
	}
}
