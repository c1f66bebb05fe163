package gaussian

import "math"

// matrix is a square matrix, stored by rows.
type matrix struct {
	size  int
	cells []float64
}

func newMatrix(size int) matrix { return matrix{size, make([]float64, size*size)} }

func (m matrix) row(i int) []float64 { return m.cells[i*m.size : (i+1)*m.size] }

// dot returns the inner product of a and the beginning of b. Four sums are faster than one.
func dot(a, b []float64) float64 {
	var s0, s1, s2, s3 float64
	b = b[:len(a)]
	i := 0
	for ; i+4 <= len(a); i += 4 {
		x, y := a[i:i+4:i+4], b[i:i+4:i+4]
		s0 += x[0] * y[0]
		s1 += x[1] * y[1]
		s2 += x[2] * y[2]
		s3 += x[3] * y[3]
	}
	for ; i < len(a); i++ {
		s0 += a[i] * b[i]
	}
	return s0 + s1 + s2 + s3
}

// quadratic returns xᵀMx for a symmetric matrix.
func (m matrix) quadratic(x []float64) (sum float64) {
	for i := range x {
		row := m.row(i)
		sum += x[i] * (2*dot(row[:i], x) + row[i]*x[i])
	}
	return sum
}

// factor replaces the lower triangle of a symmetric matrix with its Cholesky factor, and reports whether there is one.
func (m matrix) factor() bool {
	for i := range m.size {
		row := m.row(i)
		for j := range i {
			row[j] = (row[j] - dot(row[:j], m.row(j))) / m.row(j)[j]
		}
		square := row[i] - dot(row[:i], row)
		if !(square > 0) {
			return false
		}
		row[i] = math.Sqrt(square)
	}
	return true
}

// solve replaces b with the solution of Mx = b, for a matrix that has been factored.
func (m matrix) solve(b []float64) {
	for i := range b {
		row := m.row(i)
		b[i] = (b[i] - dot(row[:i], b)) / row[i]
	}
	for i := len(b) - 1; i >= 0; i-- {
		row := m.row(i)
		b[i] /= row[i]
		for j := range i {
			b[j] -= row[j] * b[i]
		}
	}
}

// inverse returns the inverse of a matrix that has been factored. It is exactly symmetric.
func (m matrix) inverse() matrix {
	result := newMatrix(m.size)
	for i := range m.size {
		row := result.row(i)
		row[i] = 1
		m.solve(row)
		for j := range i {
			result.row(j)[i] = row[j]
		}
	}
	return result
}
