package network

// width is the number of units in each hidden layer.
const width = 64

// vec is a row of weights, or the values of a layer.
type vec [width]float32

// term is a row of weights with a factor.
type term struct {
	row *vec
	x   float32
}

// The functions in this file are axpy and dot for many rows at once. Their versions in assembly
// round in the same way, so that a journal gives the same model on any processor. The conversions
// prevent fused operations.

// combineGo sets dst to the sum of the terms. dst may be one of their rows.
func combineGo(dst *vec, terms []term) {
	var sum vec
	for _, t := range terms {
		for i, w := range t.row {
			sum[i] += float32(w * t.x)
		}
	}
	*dst = sum
}

// spreadGo adds g, times a and the term's factor, to each term's row.
func spreadGo(g *vec, a float32, terms []term) {
	for _, t := range terms {
		row, x := t.row, float32(a*t.x)
		for i := range row {
			row[i] += float32(g[i] * x)
		}
	}
}

// projectGo sets each term's factor to the inner product of its row with g.
func projectGo(g *vec, terms []term) {
	for n := range terms {
		var s [8]float32
		for i, w := 0, terms[n].row; i < len(s); i++ {
			pair := func(j int) float32 { return float32(w[j]*g[j]) + float32(w[j+8]*g[j+8]) }
			s[i] = (pair(i) + pair(i+16)) + (pair(i+32) + pair(i+48))
		}
		terms[n].x = ((s[0] + s[4]) + (s[2] + s[6])) + ((s[1] + s[5]) + (s[3] + s[7]))
	}
}

// length2 returns the squared length.
func (v *vec) length2() float32 {
	one := [1]term{{row: v}}
	project(v, one[:])
	return one[0].x
}
