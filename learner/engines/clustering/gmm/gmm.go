// Package gmm fits a mixture of k normal distributions to weighted vectors by
// expectation maximization (Dempster, Laird and Rubin, Journal of the Royal
// Statistical Society B 39(1), 1977). All components have the same
// probability, and a constant is added to their variances to keep them from
// collapsing.
package gmm

import (
	"errors"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engines/clustering/sparse"
	"github.com/jubatus/jubatus-go/learner/kernels/mt19937"
)

const (
	// still is the distance up to which a mean counts as not moved.
	still = 1e-9
	// maxRounds bounds the iteration. The original has no bound.
	maxRounds, maxOriginalRounds = 1000, 100_000
	// ridge is added to every variance.
	ridge = 0.1
	// maxCells limits the memory for the covariances, and thus the time of a
	// run.
	maxCells = 1 << 24
)

// ErrTooLarge is returned if the vectors have too many features for k
// covariance matrices.
var ErrTooLarge = errors.New("too many different features for gmm")

// GMM fits and stores a mixture.
type GMM struct {
	// Original reproduces the mixtures of the original, which ignores some values and may start
	// with equal components.
	Original bool

	k      int
	seed   uint32
	random *mt19937.Source

	keys *sparse.Keys // the keys of the last run
	space
	parts []component
}

// New returns a GMM for k components, without a mixture; k must be positive.
func New(k int, seed uint32) *GMM {
	return &GMM{k: k, seed: seed, random: mt19937.New(seed)}
}

// Run fits a new mixture to a sample. If that would take too much memory, it
// returns ErrTooLarge and keeps the current mixture. An empty sample removes
// the mixture and resets the generator.
func (g *GMM) Run(s *sparse.Sample) error {
	if s.Len() == 0 {
		fresh := New(g.k, g.seed)
		fresh.Original = g.Original
		*g = *fresh
		return nil
	}
	before := g.keys
	g.keys = s.Keys()
	space, vectors := newSpace(s, g.Original)
	const fixed = 16 // the size of a component without dimensions
	if d := len(space.dims); g.k > maxCells/(d*d+fixed) {
		if before != g.keys {
			g.rekey(before)
		}
		return ErrTooLarge
	}
	parts := make([]component, g.k)
	for c, i := range g.choose(vectors) {
		parts[c] = newComponent(len(space.dims))
		parts[c].start(vectors[i])
	}
	g.space, g.parts = space, parts
	g.fit(vectors, s.Weights)
	return nil
}

// choose draws the indexes of k vectors to start from. They differ from each
// other if there are enough that do.
func (g *GMM) choose(vectors []vector) []int {
	chosen := make([]int, g.k)
	for c := range chosen {
		chosen[c] = g.random.IntRange(0, len(vectors)-1)
		// Components that start at the same point would stay equal.
		for range vectors {
			if g.Original {
				break
			}
			i := chosen[c]
			if !slices.ContainsFunc(chosen[:c], func(j int) bool { return slices.Equal(vectors[i], vectors[j]) }) {
				break
			}
			chosen[c] = (i + 1) % len(vectors)
		}
	}
	return chosen
}

// fit repeats expectation and maximization until the means converge or a
// mixture repeats.
func (g *GMM) fit(vectors []vector, weights []float64) {
	q := newQuery(g)
	next := make([]component, len(g.parts))
	for c := range next {
		next[c] = newComponent(len(g.dims))
	}
	seen := map[uint64]struct{}{}
	rounds := maxRounds
	if g.Original {
		rounds = maxOriginalRounds
	}
	for range rounds {
		for c := range next {
			next[c].clear()
		}
		for i, v := range vectors {
			q.responsibilities(g.parts, v)
			for c, r := range q.probs {
				next[c].add(v, weights[i]*r)
			}
		}
		moved := 0.0
		for c := range next {
			next[c].finish()
			if !g.Original && !next[c].valid() {
				next[c].copy(&g.parts[c]) // the component has lost all its members
			}
			// NaN counts as no distance.
			if d := next[c].distance(&g.parts[c]); d > moved {
				moved = d
			}
		}
		g.parts, next = next, g.parts
		if moved < still {
			return
		}
		h := hash(g.parts)
		if _, ok := seen[h]; ok {
			return
		}
		seen[h] = struct{}{}
	}
}

func hash(parts []component) uint64 {
	h := uint64(14695981039346656037)
	for c := range parts {
		for _, xs := range [][]float64{parts[c].mean, parts[c].factor.cells} {
			for _, x := range xs {
				b := math.Float64bits(x)
				h = (h ^ b ^ h>>29) * 0x9e3779b97f4a7c15
			}
		}
	}
	return h
}

// Len returns the number of components of the mixture: k, or 0 if there is none
// yet.
func (g *GMM) Len() int { return len(g.parts) }

// Random returns the generator that runs continue.
func (g *GMM) Random() *mt19937.Source { return g.random }

// Center returns the mean of a component, with features in order of appearance.
func (g *GMM) Center(c int) sparse.Vector {
	v := sparse.Vector{Keys: make([]uint32, len(g.used)), Values: make([]float64, len(g.used))}
	for i, dim := range g.used {
		v.Keys[i], v.Values[i] = g.dims[dim], g.parts[c].mean[dim]
	}
	return v
}

// query is memory for finding components.
type query struct {
	v     vector
	probs []float64 // the probability of each component
	rest  []float64 // scratch space for logDensity, one element per dimension
}

func newQuery(g *GMM) *query {
	return &query{probs: make([]float64, len(g.parts)), rest: make([]float64, len(g.dims))}
}

// responsibilities computes the probability that v belongs to each component.
func (q *query) responsibilities(parts []component, v vector) {
	total, first := math.NaN(), true
	for c := range parts {
		p := parts[c].logDensity(v, q.rest)
		q.probs[c] = p
		switch {
		case p != p:
			// Ignore components without members.
		case first:
			total, first = p, false
		default:
			low, high := min(total, p), max(total, p)
			total = high
			if !math.IsInf(high, 0) {
				total += math.Log(1 + math.Exp(low-high))
			}
		}
	}
	for c, p := range q.probs {
		q.probs[c] = math.Exp(p - total)
	}
}

// Nearest returns the index of the component to which a vector most probably
// belongs, or 0 if it belongs to none. Features that are not in the mixture are
// ignored. There must be a mixture.
func (g *GMM) Nearest(v sparse.Source) int {
	var known sparse.Vector
	g.keys.Known(v, &known)
	return g.Assigner()(known)
}

// Assigner returns a function like Nearest for interned vectors.
func (g *GMM) Assigner() func(v sparse.Vector) int {
	q := newQuery(g)
	return func(v sparse.Vector) int { return g.nearest(v, q) }
}

func (g *GMM) nearest(v sparse.Vector, q *query) int {
	q.v = q.v[:0]
	for i, key := range v.Keys {
		if int(key) < len(g.index) && g.index[key] >= 0 {
			q.v = append(q.v, cell{g.index[key], v.Values[i]})
		}
	}
	q.responsibilities(g.parts, q.v)
	best, most := 0, 0.0
	for c, p := range q.probs {
		if p > most {
			best, most = c, p
		}
	}
	return best
}

// rekey converts the mixture from other keys to the current ones.
func (g *GMM) rekey(before *sparse.Keys) {
	g.dims = g.keys.Adopt(sparse.Vector{Keys: g.dims}, before).Keys
	g.index = make([]int32, g.keys.Len())
	for i := range g.index {
		g.index[i] = -1
	}
	for dim, key := range g.dims {
		g.index[key] = int32(dim)
	}
}
