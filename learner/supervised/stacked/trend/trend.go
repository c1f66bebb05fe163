// Package trend fits a regression's target to its numbers by least squares. The fit uses the numbers as they
// are, so it does not depend on their shapes, and it continues beyond the range of the learned rows.
package trend

import "math"

const (
	maxColumns = 64
	memory     = 4096 // the rows over which the moments fade
)

// Fit has the means and covariances of the target and the first columns, and the slopes that follow from
// them. The zero value has learned nothing.
type Fit struct {
	rows    uint64   // the number of rows learned
	weight  float64  // the total weight of the rows in the moments
	columns []uint64 // the hashes of the columns' keys
	slopes  []float64
	index   [4 * maxColumns]uint8 // a hash table with the indexes of the columns among the moments, or 0

	// The moments have the target at index 0, followed by the columns.
	means       []float64
	covariances []float64 // the lower triangle, row by row
}

// Value is a number of a row.
type Value struct {
	Column uint64 // the hash of its key
	X      float64
}

// at returns the index of an element of a symmetric matrix in its lower triangle.
func at(i, j int) int { return max(i, j)*(max(i, j)+1)/2 + min(i, j) }

// Ready reports whether the fit has learned anything.
func (f *Fit) Ready() bool { return f.weight > 0 }

// Weight returns the total weight of the rows that the fit remembers.
func (f *Fit) Weight() float64 { return f.weight }

// Mean returns the mean of the recent targets. The fit must be ready.
func (f *Fit) Mean() float64 { return f.means[0] }

// slot returns the entry of a column in the hash table, or the free one for it.
func (f *Fit) slot(column uint64) *uint8 {
	for i := column; ; i++ {
		if s := &f.index[i%uint64(len(f.index))]; *s == 0 || f.columns[*s-1] == column {
			return s
		}
	}
}

// Line returns the slope and the mean of a column, or zeros.
func (f *Fit) Line(column uint64) (slope, mean float64) {
	i := *f.slot(column)
	if i == 0 {
		return 0, 0
	}
	return f.slopes[i-1], f.means[i]
}

// Deviation returns the standard deviation of a column, or 0.
func (f *Fit) Deviation(column uint64) float64 {
	i := int(*f.slot(column))
	if i == 0 {
		return 0
	}
	return math.Sqrt(f.covariances[at(i, i)])
}

// TargetDeviation returns the standard deviation of the recent targets. The fit must be ready.
func (f *Fit) TargetDeviation() float64 { return math.Sqrt(f.covariances[0]) }

// enter returns the index of a value's column among the moments. It adds the column, with the value as
// its mean, if there is room, and otherwise returns 0.
func (f *Fit) enter(v Value) int {
	slot := f.slot(v.Column)
	if *slot == 0 && len(f.columns) < maxColumns {
		f.columns = append(f.columns, v.Column)
		f.slopes = append(f.slopes, 0)
		f.addMoments(v.X)
		*slot = uint8(len(f.columns))
	}
	return int(*slot)
}

func (f *Fit) addMoments(mean float64) {
	f.means = append(f.means, mean)
	f.covariances = append(f.covariances, make([]float64, len(f.means))...)
}

// Stride returns n such that the fit needs only one in n rows, with n times the weight. The time for a row
// grows with the square of the columns, so a fit with many takes a sample once it has enough rows.
func (f *Fit) Stride() uint64 { return 1 + uint64(min(f.weight/512, float64(len(f.columns))/3)) }

// Learn learns a row with a weight above 0. A missing number counts as the mean of its column.
func (f *Fit) Learn(values []Value, target, weight float64) {
	if len(f.means) == 0 {
		f.addMoments(target)
	}
	var offsets [1 + maxColumns]float64
	for _, v := range values {
		if i := f.enter(v); i > 0 {
			offsets[i] = v.X - f.means[i]
		}
	}
	offsets[0] = target - f.means[0]
	f.weight = min(f.weight, memory) + weight
	f.approach(offsets[:len(f.means)], weight/f.weight)
	// Solving takes much longer than learning a row, so it becomes rarer as single rows matter less.
	f.rows++
	if f.rows%uint64(1+f.weight/32) == 0 {
		f.solve()
	}
}

// approach moves the moments by a share towards a point with the given offsets from the means.
func (f *Fit) approach(offsets []float64, share float64) {
	for i, a := range offsets {
		step := float64(share * a)
		f.means[i] += step
		row := f.covariances[at(i, 0):][:i+1]
		for j, b := range offsets[:i+1] {
			row[j] = (1 - share) * (row[j] + float64(step*b))
		}
	}
}

// solve sets the slopes by an LDL decomposition of the columns' correlations. A ridge keeps them small while
// there are few rows for each column.
func (f *Fit) solve() {
	n := len(f.columns)
	ridge := math.Pow(float64(n)/max(f.weight, 1), 3) + 1e-6
	var scales, pivots, solution, scaled [maxColumns]float64
	lower := make([]float64, at(n, 0))
	for i := range n {
		// A column whose deviation is only rounding noise is constant, and keeps the scale 0.
		if deviation := math.Sqrt(f.covariances[at(1+i, 1+i)]); deviation > 1e-13*math.Abs(f.means[1+i])+1e-100 {
			scales[i] = 1 / deviation
		}
		row := lower[at(i, 0):][:i]
		for j := range row {
			scaled[j] = float64(f.covariances[at(1+i, 1+j)]*scales[i]*scales[j]) - dot(lower[at(j, 0):][:j], scaled[:])
			row[j] = scaled[j] / pivots[j]
		}
		pivots[i] = max(1+ridge-dot(row, scaled[:]), ridge)
		solution[i] = float64(f.covariances[at(1+i, 0)]*scales[i]) - dot(row, solution[:])
	}
	for i := n - 1; i >= 0; i-- {
		solution[i] /= pivots[i]
		for j := i + 1; j < n; j++ {
			solution[i] -= float64(lower[at(j, i)] * solution[j])
		}
		f.slopes[i] = solution[i] * scales[i]
		if !(math.Abs(f.slopes[i]) <= largestSlope) {
			f.slopes[i] = 0
		}
	}
}

func dot(a, b []float64) (sum float64) {
	for i, x := range a {
		sum += float64(x * b[i])
	}
	return sum
}
