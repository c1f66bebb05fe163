// Package kmeans divides weighted vectors into k clusters around means:
// Lloyd's iteration (IEEE Transactions on Information Theory 28(2), 1982). The
// initial centers are chosen far apart, as by Arthur and Vassilvitskii (SODA
// 2007), but in proportion to the distance instead of its square.
package kmeans

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/engines/clustering/sparse"
	"github.com/jubatus/jubatus-go/learner/kernels/mt19937"
)

// KMeans computes and stores the centers of clusters.
type KMeans struct {
	k       int
	metric  sparse.Metric
	random  *mt19937.Source
	keys    *sparse.Keys // the keys of the last run
	centers []sparse.Vector
	located []sparse.Normed // the centers, for the present ranking of keys
}

// New returns a KMeans for k clusters, without centers; k must be positive.
// Runs continue the same random sequence.
func New(k int, m sparse.Metric, seed uint32) *KMeans {
	return &KMeans{k: k, metric: m, random: mt19937.New(seed)}
}

// Run computes new centers from a sample. If it has fewer than k vectors, the
// centers stay as they are, or are removed if it is empty. The error is always
// nil.
func (m *KMeans) Run(s *sparse.Sample) error {
	if s.Len() == 0 {
		m.centers, m.located = nil, nil
		return nil
	}
	before := m.keys
	m.keys = s.Keys()
	if s.Len() < m.k {
		m.locate(before)
		return nil
	}
	l := &lloyd{sample: s, metric: m.metric, centers: m.seed(s)}
	l.run()
	m.located = l.centers
	m.centers = make([]sparse.Vector, m.k)
	for i, c := range l.centers {
		m.centers[i] = s.Vector(c.Row)
		if i > 0 && s.Dense() {
			m.centers[i].Keys = m.centers[0].Keys
		}
	}
	return nil
}

// locate prepares centers that were found with other keys, or another ranking of the same keys, for
// Nearest.
func (m *KMeans) locate(before *sparse.Keys) {
	if before != m.keys {
		for i, c := range m.centers {
			m.centers[i] = m.keys.Adopt(c, before)
		}
		m.keys.Rank()
	}
	var first sparse.Row
	for i, c := range m.centers {
		r := m.keys.Locator(first).Row(c)
		if i == 0 {
			first = r
		}
		m.located[i] = m.metric.Normed(r)
	}
}

// seed chooses the first vector and k-1 others, each with a probability
// proportional to its weight times its distance from those chosen before.
func (m *KMeans) seed(s *sparse.Sample) []sparse.Normed {
	n := s.Len()
	centers := make([]sparse.Normed, 0, m.k)
	centers = append(centers, s.At(0))
	distances, masses := make([]float64, n), make([]float64, n)
	for i := range distances {
		distances[i] = math.Inf(1)
	}
	generator := &mt19937.Source{}
	for len(centers) < m.k {
		last := centers[len(centers)-1]
		for i := range n {
			if d := m.metric.Distance(s.At(i), last); d < distances[i] {
				distances[i] = d
			}
			masses[i] = float64(distances[i] * s.Weights[i])
		}
		generator.Seed(m.random.Uint32())
		centers = append(centers, s.At(mt19937.NewDiscrete(masses).Draw(generator)))
	}
	return centers
}

// Len returns the number of centers: k, or 0 if there are none yet.
func (m *KMeans) Len() int { return len(m.centers) }

// Random returns the generator that runs continue.
func (m *KMeans) Random() *mt19937.Source { return m.random }

// Center returns center i.
func (m *KMeans) Center(i int) sparse.Vector { return m.centers[i] }

// Nearest returns the index of the center nearest to a vector, the first in
// case of a tie. There must be centers.
func (m *KMeans) Nearest(v sparse.Source) int {
	var r sparse.Row
	m.keys.Locate(v, &r)
	return m.nearest(r)
}

// Assigner returns a function like Nearest for interned vectors.
func (m *KMeans) Assigner() func(v sparse.Vector) int {
	l := m.keys.Locator(m.located[0].Row)
	return func(v sparse.Vector) int { return m.nearest(l.Row(v)) }
}

func (m *KMeans) nearest(r sparse.Row) int {
	i, _ := m.metric.Nearest(m.metric.Normed(r), m.located)
	return i
}
