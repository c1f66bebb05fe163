package layers

// Width is the number of units in each hidden layer.
const Width = 64

// Vec is a row of weights, or the values of a layer.
type Vec [Width]float32

// Term is a row of weights with a factor.
type Term struct {
	Row *Vec
	X   float32
}

// The functions in this file are axpy and dot for many rows at once. Their versions in assembly
// round in the same way, so that a model does not depend on which version runs. The conversions
// prevent fused operations.

// combineGo sets dst to the sum of the terms. dst may be one of their rows.
func combineGo(dst *Vec, terms []Term) {
	var sum Vec
	for _, t := range terms {
		for i, w := range t.Row {
			sum[i] += float32(w * t.X)
		}
	}
	*dst = sum
}

// spreadGo adds g, times a and the term's factor, to each term's row.
func spreadGo(g *Vec, a float32, terms []Term) {
	for _, t := range terms {
		row, x := t.Row, float32(a*t.X)
		for i := range row {
			row[i] += float32(g[i] * x)
		}
	}
}

// projectGo sets each term's factor to the inner product of its row with g.
func projectGo(g *Vec, terms []Term) {
	for n := range terms {
		var s [8]float32
		for i, w := 0, terms[n].Row; i < len(s); i++ {
			pair := func(j int) float32 { return float32(w[j]*g[j]) + float32(w[j+8]*g[j+8]) }
			s[i] = (pair(i) + pair(i+16)) + (pair(i+32) + pair(i+48))
		}
		terms[n].X = ((s[0] + s[4]) + (s[2] + s[6])) + ((s[1] + s[5]) + (s[3] + s[7]))
	}
}

// length2 returns the squared length.
func (v *Vec) length2() float32 {
	one := [1]Term{{Row: v}}
	project(v, one[:])
	return one[0].X
}
