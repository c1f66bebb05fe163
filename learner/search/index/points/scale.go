package points

import (
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine/finite"
)

// scale converts original values to the coordinates in which rows are compared. It never changes.
type scale struct {
	axes []axis  // by feature; a weight of 0 means that nothing was known about it
	rare float64 // the weight of a word that only one row has
}

// axis is the scale of a feature. A word has only a weight, its inverse document frequency.
//
// A standardized number has two coordinates, (value - center) × weight and presence, which are
// both 0 if it is missing. The second one distinguishes rows such as {a: 1} and {b: 1}.
type axis struct{ center, weight, presence float64 }

// axis returns the axis of a feature that is not plain.
func (s *scale) axis(number uint32, f *feature) axis {
	switch {
	case int(number) < len(s.axes) && s.axes[number].weight != 0:
		return s.axes[number]
	case f.kind == word:
		return axis{weight: s.rare}
	}
	return axis{f.first, inverse(math.Abs(f.first)), 1}
}

// inverse returns the weight for a unit, or 1 if there is none.
func inverse(unit float64) float64 {
	if unit == 0 {
		return 1
	}
	return min(1/unit, finite.Limit)
}

// sampleRows is the maximum number of rows from which numbers are standardized.
const sampleRows = 1024

// sample yields up to limit of n rows, one from each of equal intervals. The position in the
// interval varies, because rows may be periodic.
func sample(n, limit int) func(yield func(row int) bool) {
	return func(yield func(row int) bool) {
		parts := min(n, limit)
		for i := range parts {
			from, to := int64(i)*int64(n)/int64(parts), int64(i+1)*int64(n)/int64(parts)
			_, position := math.Modf(float64(i) * math.Phi)
			if !yield(int(from) + int(position*float64(to-from))) {
				return
			}
		}
	}
}

// measure computes the scale for the current rows.
func (c *Column) measure() *scale {
	n, list := float64(c.Len()), c.features.list
	idf := func(rows int) float64 { return math.Log((n + 1) / (float64(rows) + 0.5)) }
	s := &scale{axes: make([]axis, len(list)), rare: idf(min(1, c.Len()))}
	numbers := 0 // standardized values in all rows
	for i, f := range list {
		switch {
		case f.kind == word && f.rows > 0:
			s.axes[i].weight = idf(f.rows)
		case f.kind == standard:
			numbers += f.rows
		}
	}
	if numbers == 0 {
		return s
	}
	values := map[uint32][]float64{}
	for row := range sample(c.Len(), sampleRows) {
		_, scaled := c.rows.at(row).parts()
		for i, f := range scaled.features {
			if list[f].kind == standard {
				values[f] = append(values[f], scaled.values[i])
			}
		}
	}
	for f, column := range values {
		slices.Sort(column)
		s.axes[f] = numberAxis(column, float64(list[f].rows)/n, max(float64(numbers)/n, 1))
	}
	return s
}

// numberAxis returns the axis for sorted values of a number that a share of the rows have. perRow
// is how many standardized numbers a row has on average.
func numberAxis(sorted []float64, share, perRow float64) axis {
	const enough = 8 // the values needed to estimate the deviation of a rare number
	center, unit := spread(sorted)
	if unit == 0 || len(sorted) < enough && share < 0.5 {
		unit = max(unit, math.Abs(center))
	}
	// Presence counts more for rarer numbers. In a complete table, these coordinates have the
	// length 1 together, so that rows in one direction from the center have different angles.
	return axis{center, inverse(unit), math.Sqrt(1 - share + 1/perRow)}
}

// drift returns how much another scale differs, as a relative change: the root mean square over
// the words or the standardized numbers, whichever is larger. For all, each value of the n rows
// counts equally. For common, it counts by the share of the rows that have its feature.
func (s *scale) drift(other *scale, list []feature, n int) (all, common float64) {
	var sums [word + 1]struct{ values, all, common float64 }
	for i := range list {
		f := &list[i]
		if f.kind == plain || f.rows == 0 {
			continue
		}
		a, b := s.axis(uint32(i), f), other.axis(uint32(i), f)
		change2 := square((a.weight - b.weight) / max(a.weight, b.weight, 1))
		if f.kind == standard {
			// The center has no effect on distances between complete rows, so it counts less.
			change2 = square(math.Log(a.weight/b.weight)) + square((a.center-b.center)*b.weight/4) +
				square((a.presence-b.presence)/2)
		}
		rows, sum := float64(f.rows), &sums[f.kind]
		sum.values += rows
		sum.all += change2 * rows
		sum.common += change2 * rows * rows / float64(n)
	}
	for _, sum := range sums {
		if sum.values > 0 {
			all, common = max(all, sum.all/sum.values), max(common, sum.common/sum.values)
		}
	}
	return math.Sqrt(all), math.Sqrt(common)
}

func square(x float64) float64 { return x * x }
