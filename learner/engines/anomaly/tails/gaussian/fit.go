package gaussian

import (
	"math"
	"slices"
)

const (
	// ridge is added to the variances, so that duplicated columns have an inverse.
	ridge = 1e-4
	// glitch is the number of deviations beyond which a number is left out of a fit.
	glitch = 30

	// A column is unrelated if the others explain less than this share of its variance.
	related = 0.5

	// Caps on a standardized number, in deviations. The long tail of an unrelated column would hide the relations of the others.
	relatedLimit   = 1e9
	unrelatedLimit = 6
	longTailLimit  = 3
)

// MinRows returns how many rows a fit needs for the given number of columns.
func MinRows(columns int) int { return max(3*columns, 50) }

// Fit returns the model of the rows, and the indexes of the columns that it has. It leaves out columns that are mostly
// constant. The model is nil if too few rows or columns remain. The rows must be in random order, and are overwritten.
func Fit(rows [][]float64) (m *Model, used []int) {
	if len(rows) == 0 {
		return nil, nil
	}
	m, used = independent(rows)
	if len(used) < 2 {
		return nil, nil
	}

	// The second step lowers the weights of outliers. Missing numbers need more steps, in which their estimates improve.
	steps := 2
	if missing := m.project(rows, used); missing > 0 {
		steps = 3 + min(5, 20*missing/len(rows))
	}
	work := make([]float64, len(rows)*len(used))
	for range steps {
		if !m.improve(rows, work) {
			return nil, nil
		}
	}

	m.limitUnrelated(rows)
	return m, used
}

// limitUnrelated sets the limits of the columns that the others do not explain.
func (m *Model) limitUnrelated(rows [][]float64) {
	for i := range m.columns {
		unexplained := 1 / m.precision.row(i)[i] / (1 - float64(len(m.columns))/m.rows)
		if 1-unexplained >= related {
			continue
		}

		c := &m.columns[i]
		c.limit = unrelatedLimit
		if slices.ContainsFunc(rows, func(row []float64) bool { return math.Abs(row[i]-c.center) > unrelatedLimit*c.deviation }) {
			c.limit = longTailLimit
		}
	}
}

// independent returns a model without correlations, from the quantiles of the columns that vary.
func independent(rows [][]float64) (m *Model, used []int) {
	const (
		enough      = 128  // the most values used to estimate a column's quantiles
		interdecile = 2.56 // the interdecile range of a normal distribution, in standard deviations
	)
	m = &Model{}
	numbers := make([]float64, 0, enough)
	for i := range rows[0] {
		numbers = numbers[:0]
		for r := 0; r < len(rows) && len(numbers) < enough; r++ {
			if x := rows[r][i]; !math.IsNaN(x) {
				numbers = append(numbers, x)
			}
		}
		n := len(numbers)
		if n < MinRows(0) {
			continue
		}

		slices.Sort(numbers)
		if deviation := (numbers[n-1-n/10] - numbers[n/10]) / interdecile; deviation > 1/largest {
			m.columns = append(m.columns, column{numbers[n/2], deviation, relatedLimit})
			used = append(used, i)
		}
	}

	m.precision = newMatrix(len(used))
	for i := range used {
		m.precision.row(i)[i] = 1
	}
	return m, used
}

// project reduces rows to the used columns, and removes glitches. It returns the largest count of missing numbers in any column.
func (m *Model) project(rows [][]float64, used []int) int {
	missing := make([]int, len(used))
	for r, row := range rows {
		for i, c := range m.columns {
			row[i] = row[used[i]]
			if !(math.Abs(row[i]-c.center) <= glitch*c.deviation) {
				row[i] = math.NaN()
				missing[i]++
			}
		}
		rows[r] = row[:len(used)]
	}
	return slices.Max(missing)
}

// improve completes and weights the rows with the model, and fits it to the result. work has room for all their numbers.
func (m *Model) improve(rows [][]float64, work []float64) bool {
	var s Scratch
	var squares []float64
	for _, row := range rows {
		if !m.complete(row, &s) {
			continue
		}
		for i, z := range s.standardized {
			work[i*len(rows)+len(squares)] = z
		}
		if m.rows == 0 { // there are no correlations yet
			squares = append(squares, dot(s.standardized, s.standardized))
		} else {
			squares = append(squares, m.precision.quadratic(s.standardized))
		}
	}
	if len(squares) < MinRows(len(m.columns)) {
		return false
	}

	roots := rootWeights(squares)
	correlations := newMatrix(len(m.columns))
	for i := range m.columns {
		numbers := work[i*len(rows):][:len(roots)]
		m.columns[i].normalize(numbers, roots)
		for j := range i {
			correlations.row(i)[j] = dot(numbers, work[j*len(rows):])
		}
		correlations.row(i)[i] = 1 + ridge
	}
	if !correlations.factor() {
		return false
	}
	m.precision, m.rows = correlations.inverse(), float64(len(roots))
	return true
}

// rootWeights returns the square roots of the weights for rows with the given squared distances. The weights add up to 1.
func rootWeights(squares []float64) []float64 {
	roots := slices.Clone(squares)
	slices.Sort(roots)
	far := 2*roots[len(roots)*9/10] + ridge
	for i, square := range squares {
		roots[i] = far / max(square, far)
	}

	length := math.Sqrt(dot(roots, roots))
	for i := range roots {
		roots[i] /= length
	}
	return roots
}

// normalize centers and weights standardized numbers, and scales them to the length 1. It updates the column accordingly.
func (c *column) normalize(numbers, roots []float64) {
	mean := 0.0
	for i, root := range roots {
		mean += root * root * numbers[i]
	}
	for i, root := range roots {
		numbers[i] = root * (numbers[i] - mean)
	}

	deviation := max(math.Sqrt(dot(numbers, numbers)), ridge)
	for i := range numbers {
		numbers[i] /= deviation
	}
	c.center += mean * c.deviation
	c.deviation *= deviation
}
