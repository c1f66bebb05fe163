// Package lof computes local outlier factors (Breunig, Kriegel, Ng and Sander,
// SIGMOD 2000) of rows that are added one by one: the density around the
// neighbors of a row divided by the density around the row. A factor of about
// 1 means that the row is like its neighbors; outliers have larger factors.
//
// Rows are identified by numbers. The package does not search for neighbors,
// but receives rankings of them, the nearest first. The ranking of a stored
// row includes the row itself, at distance 0, so k neighbors are k-1 other
// rows.
//
// A row's density is the number of its neighbors divided by the sum of their
// reachability distances: the distance to a neighbor or that neighbor's
// k-distance, whichever is larger. Adding a row updates both statistics for it
// and for the rows nearest to it, all k-distances before the densities. Other
// rows keep theirs.
package lof

import (
	"fmt"
	"math"

	"github.com/jubatus/jubatus-go/learner/kernels/topk"
)

// Statistics stores the k-distance of each row, which is the distance of its
// k-th nearest neighbor, and the local reachability density, which is high
// where rows are close to each other.
type Statistics interface {
	// KDist and LRD return the statistics of a row, or false if it has none.
	KDist(row int) (kdist float64, ok bool)
	LRD(row int) (lrd float64, ok bool)

	// SetKDist and SetLRD store the statistics of a row. They are called in
	// this order.
	SetKDist(row int, kdist float64)
	SetLRD(row int, lrd float64)
}

// Density defines how to compute a density from the mean reachability distance.
type Density uint8

const (
	// Damped adds a small constant to the distance, so that densities are
	// finite.
	Damped Density = iota
	// Exact results in an infinite density if all neighbors are at the same
	// point.
	Exact
)

// damping is the constant that Damped adds.
const damping = 1e-15

// MissingError reports a neighbor without statistics.
type MissingError struct{ Row int }

func (e *MissingError) Error() string { return fmt.Sprintf("there are no statistics of row %d", e.Row) }

// Refresh computes the statistics of rows from the rankings of their k nearest, where list i belongs to
// rows[i]. All distances are renewed before the first density. Neighbors without statistics do not count in
// densities. A row whose list is empty keeps its distance and gets the density 1.
func Refresh(rows []int, lists *topk.Lists, s Statistics, d Density) {
	for i, row := range rows {
		if list := lists.At(i); len(list) > 0 {
			s.SetKDist(row, list[len(list)-1].Score)
		}
	}
	for i, row := range rows {
		s.SetLRD(row, density(lists.At(i), s, d))
	}
}

func density(list []topk.Match, s Statistics, d Density) float64 {
	if len(list) == 0 {
		return 1
	}
	sum := 0.0
	for _, n := range list {
		if kdist, ok := s.KDist(n.Row); ok {
			sum += larger(n.Score, kdist)
		}
	}
	switch {
	case d == Damped:
		return float64(len(list)) / (sum + damping)
	case sum == 0:
		return math.Inf(1)
	default:
		return float64(len(list)) / sum
	}
}

// larger returns b if it is larger than a, otherwise a. NaN is never larger.
func larger(a, b float64) float64 {
	if a < b {
		return b
	}
	return a
}

// Score returns the local outlier factor for a list of neighbors: +Inf if there
// are none, or 1 among infinitely dense neighbors. The error is a
// *MissingError.
func Score(list []topk.Match, s Statistics) (float64, error) {
	if len(list) == 0 {
		return math.Inf(1), nil
	}
	sum, densities := 0.0, 0.0
	for _, n := range list {
		kdist, known := s.KDist(n.Row)
		lrd, ok := s.LRD(n.Row)
		if !known || !ok {
			return 0, &MissingError{n.Row}
		}
		sum += larger(n.Score, kdist)
		densities += lrd
	}
	size := float64(len(list))
	own := math.Inf(1)
	if sum != 0 {
		own = size / sum
	}
	if math.IsInf(densities, 1) && math.IsInf(own, 1) {
		return 1, nil
	}
	return densities / float64(size*own), nil
}

// Others removes a row from the ranking of its neighbors. The last match takes
// its place.
func Others(list []topk.Match, row int) []topk.Match {
	for i, n := range list {
		if n.Row == row {
			last := len(list) - 1
			list[i] = list[last]
			return list[:last]
		}
	}
	return list
}

// SamePoint reports whether the ranking of the k-1 nearest neighbors is
// complete and all of them are at the same point as the new row.
func SamePoint(list []topk.Match, k int) bool {
	return len(list) == k-1 && len(list) > 0 && list[len(list)-1].Score == 0
}
