// Package gaussian fits a multivariate normal distribution to rows with outliers and missing numbers, and measures how badly
// another row fits it. NaN stands for a missing number.
package gaussian

import (
	"cmp"
	"math"
	"slices"
)

const (
	// MaxColumns limits the numbers in a row, because the time per row is quadratic in them.
	MaxColumns = 128
	// maxMissing limits the missing numbers in a row, because the time is cubic in them.
	maxMissing = 40
)

// Model is a fitted distribution. It never changes.
type Model struct {
	columns   []column
	precision matrix  // the inverse covariance of the standardized numbers
	rows      float64 // the number of rows that the model was fitted to
}

// column describes how numbers are standardized.
type column struct {
	center, deviation float64
	limit             float64 // caps the absolute value of a standardized number
}

// Columns returns how many numbers a row has.
func (m *Model) Columns() int { return len(m.columns) }

// Scratch is memory that later calls reuse.
type Scratch struct {
	standardized  []float64
	missing       []int
	system, right []float64
}

// Distance returns the squared Mahalanobis distance of a row divided by the number of columns,
// which is about 1 for usual rows. It fails if too many numbers are missing.
func (m *Model) Distance(row []float64, s *Scratch) (distance float64, ok bool) {
	if !m.complete(row, s) {
		return 0, false
	}

	// New rows are farther away than the fitted rows, especially if there were few fitted rows.
	k := float64(len(row))
	square := m.precision.quadratic(s.standardized) * (1 - k/m.rows)
	distance = (square + float64(len(s.missing))) / k
	return distance, distance >= 0 && distance <= math.MaxFloat64
}

// complete standardizes a row in the scratch, and replaces missing numbers with what the others imply.
func (m *Model) complete(row []float64, s *Scratch) bool {
	s.standardized, s.missing = s.standardized[:0], s.missing[:0]
	for i, c := range m.columns {
		z := (row[i] - c.center) / c.deviation
		if math.IsNaN(z) {
			z = 0
			s.missing = append(s.missing, i)
		} else if math.Abs(z) > c.limit {
			z = math.Copysign(c.limit, z)
		}
		s.standardized = append(s.standardized, z)
	}
	if len(s.missing) > min(maxMissing, len(row)-2) {
		return false
	}

	s.system, s.right = s.system[:0], s.right[:0]
	for _, i := range s.missing {
		weights := m.precision.row(i)
		s.right = append(s.right, -dot(weights, s.standardized))
		for _, j := range s.missing {
			s.system = append(s.system, weights[j])
		}
	}
	system := matrix{len(s.missing), s.system}
	if !system.factor() {
		return false
	}

	system.solve(s.right)
	for k, i := range s.missing {
		s.standardized[i] = s.right[k]
	}
	return true
}

// Misfit is a number that the others of its row do not explain.
type Misfit struct {
	Column   int
	Expected float64 // the value that the other numbers imply
	size     float64
}

// Misfits returns the numbers that fit worst in a row, the worst first. Distance must succeed for the row.
func (m *Model) Misfits(row []float64, s *Scratch) (worst []Misfit) {
	m.complete(row, s)
	largest := 0.0
	for i, c := range m.columns {
		if math.IsNaN(row[i]) {
			continue
		}
		weights, z := m.precision.row(i), s.standardized[i]
		residual := dot(weights, s.standardized) / weights[i]

		// Two numbers contradict each other equally. The one that is unusual by itself is more likely wrong.
		size := residual*residual*weights[i] + z*z
		worst = append(worst, Misfit{i, c.center + (z-residual)*c.deviation, size})
		largest = max(largest, size)
	}

	worst = slices.DeleteFunc(worst, func(x Misfit) bool { return x.size < largest/2 })
	slices.SortStableFunc(worst, func(a, b Misfit) int { return cmp.Compare(b.size, a.size) })
	return worst
}
