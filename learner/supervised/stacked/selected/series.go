package selected

import (
	"cmp"
	"math"
)

// series detects a time series of measurements: most of its rows are nearer to the previous row than to an
// earlier one. Rows that are only sorted by their class are not.
type series struct {
	positions  [4]float64 // the positions of the latest rows, the newest first
	rows       float64    // the number of rows that smoothness covers
	smoothness float64    // from -1 to 1; about 0 if rows are independent
}

// add records the position of a row, and reports whether the smoothness is beyond chance.
func (s *series) add(position float64) bool {
	const deviations = 3
	nearer := cmp.Compare(math.Abs(position-s.positions[len(s.positions)-1]), math.Abs(position-s.positions[0]))
	s.rows = min(s.rows+1, lastingSpan)
	s.smoothness += (float64(nearer) + tiny - s.smoothness) / s.rows
	copy(s.positions[1:], s.positions[:])
	s.positions[0] = position
	return s.smoothness*math.Sqrt(s.rows) > deviations
}
