// Package dbscan finds clusters of any shape by density: DBSCAN by Ester,
// Kriegel, Sander and Xu (KDD 1996).
package dbscan

import "github.com/jubatus/jubatus-go/learner/engines/clustering/sparse"

// Scan returns the clusters of a sample as indexes of vectors, in the order in
// which they are found. A vector's neighbors are itself and the vectors at a
// distance less than eps; a core has at least minCore neighbors. Vectors in no
// cluster are noise. Weights are ignored.
// A vector in the border of several clusters belongs to the first one.
func Scan(s *sparse.Sample, eps float64, minCore int) [][]int32 {
	x := scan{sample: s, eps: eps, minCore: minCore, states: make([]state, s.Len())}
	var clusters [][]int32
	for i := range int32(s.Len()) {
		if x.states[i] != unvisited {
			continue
		}
		if neighbors := s.Within(int(i), eps, nil); len(neighbors) < minCore {
			x.states[i] = noise
		} else {
			clusters = append(clusters, x.grow(i, neighbors))
		}
	}
	return clusters
}

type state uint8

const (
	unvisited state = iota
	queued          // to be visited in the next round
	noise
	classified
)

type scan struct {
	sample  *sparse.Sample
	eps     float64
	minCore int
	states  []state
	buffer  []int32
}

// grow returns the cluster around a core.
func (x *scan) grow(core int32, frontier []int32) []int32 {
	cluster := []int32{core}
	x.states[core] = classified
	var next []int32
	for len(frontier) > 0 {
		next = next[:0]
		for _, j := range frontier {
			if x.states[j] == classified {
				continue
			}
			x.states[j] = classified
			cluster = append(cluster, j)
			x.buffer = x.sample.Within(int(j), x.eps, x.buffer[:0])
			if len(x.buffer) < x.minCore {
				continue
			}
			for _, m := range x.buffer {
				switch x.states[m] {
				case unvisited:
					x.states[m] = queued
					next = append(next, m)
				case noise:
					x.states[m] = classified
					cluster = append(cluster, m)
				}
			}
		}
		frontier, next = next, frontier
	}
	return cluster
}
