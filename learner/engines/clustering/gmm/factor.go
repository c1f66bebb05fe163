package gmm

import "math"

// factor is a symmetric matrix M or, after decompose, its factorization M = L D
// Lᵀ, where D is diagonal and L is unit lower triangular. Only the lower
// triangle is stored, row by row, with D on its diagonal.
type factor struct {
	cells          []float64
	logDeterminant float64
}

func newFactor(n int) factor { return factor{cells: make([]float64, n*(n+1)/2)} }

// at returns the index of a cell of the lower triangle.
func (f *factor) at(row, column int) int { return row*(row+1)/2 + column }

// row returns row i up to the diagonal.
func (f *factor) row(i int) []float64 { return f.cells[f.at(i, 0):][: i+1 : i+1] }

// decompose replaces the matrix with its factors. The argument least is a lower bound on its
// eigenvalues. A matrix of NaN can be decomposed, too.
func (f *factor) decompose(least float64) {
	f.logDeterminant = 0
	n := 0
	for start := 0; start < len(f.cells); n++ {
		row := f.cells[start:][: n+1 : n+1]
		start += n + 1
		// Compute row n of L D, from which row n of L follows.
		for j := range n {
			other := f.row(j)
			row[j] -= dot(row[:j], other)
		}
		d := row[n]
		for j := range n {
			l := row[j] / f.cells[f.at(j, j)]
			d -= float64(l * row[j])
			row[j] = l
		}
		if d < least {
			d = least // a smaller one consists of rounding errors
		}
		row[n] = d
		f.logDeterminant += math.Log(math.Abs(d))
	}
}

// quadratic returns xᵀ M⁻¹ x for the decomposed matrix M. It overwrites x.
func (f *factor) quadratic(x []float64) float64 {
	sum := 0.0
	at := 0
	for i := range x {
		row := f.cells[at:][: i+1 : i+1]
		at += i + 1
		y := x[i] - dot(row[:i], x)
		x[i] = y
		sum += float64(y*y) / row[i]
	}
	return sum
}

// dot returns the inner product of a and the first len(a) elements of b. It
// uses four independent sums for speed.
func dot(a, b []float64) float64 {
	b = b[:len(a)]
	var s, t, u, v float64
	i := 0
	for ; i+4 <= len(a); i += 4 {
		x, y := a[i:i+4:i+4], b[i:i+4:i+4]
		s += float64(x[0] * y[0])
		t += float64(x[1] * y[1])
		u += float64(x[2] * y[2])
		v += float64(x[3] * y[3])
	}
	for ; i < len(a); i++ {
		s += float64(a[i] * b[i])
	}
	return (s + t) + (u + v)
}
