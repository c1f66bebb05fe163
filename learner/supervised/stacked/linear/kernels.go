package linear

import "math"

// The kernels have versions in assembly that round in the same way, so that a model does not depend
// on which version runs. The conversions prevent fused operations. Lists of features have a multiple
// of lanes elements.

const lanes = 8

// sumGo returns the sum of the rows of the features in ids, times their values.
func sumGo(rows []row, ids []uint32, xs []float32) (sum row) {
	var sums [4]row
	for i, id := range ids {
		r, s := &rows[id], &sums[i%4]
		s[weightAt] += float32(r[weightAt] * xs[i])
		s[lagAt] += float32(r[lagAt] * xs[i])
	}
	for _, k := range [...]int{weightAt, lagAt} {
		sum[k] = (sums[0][k] + sums[1][k]) + (sums[2][k] + sums[3][k])
	}
	return sum
}

// pace has the constants of an update. A feature with the value x gains square·x² in its sum of squared
// gradients, to which the prior fixed + relative·x² is added.
type pace struct{ square, fixed, relative float32 }

// ratesGo sets the gains and the learning rates of the features in ids, and returns how much a step of 1 changes a score.
func ratesGo(rows []row, ids []uint32, xs, gains, rates []float32, p pace) float32 {
	var s [lanes]float32
	for i, id := range ids {
		square := float32(xs[i] * xs[i])
		gains[i] = float32(p.square * square)
		sum := (rows[id][squaresAt] + gains[i]) + (float32(p.relative*square) + p.fixed)
		rates[i] = xs[i] / float32(math.Sqrt(float64(sum)))
		s[i%lanes] += float32(rates[i] * xs[i])
	}
	return ((s[0] + s[4]) + (s[2] + s[6])) + ((s[1] + s[5]) + (s[3] + s[7]))
}

// moveGo adds the gains to the rows of the features in ids, and a step times their rates.
func moveGo(rows []row, ids []uint32, gains, rates []float32, step, lag float32) {
	for i, id := range ids {
		r := &rows[id]
		r[squaresAt] += gains[i]
		r[weightAt] += float32(step * rates[i])
		r[lagAt] += float32(lag * rates[i])
	}
}

// run is the dense cells of a feature, with a factor.
type run struct {
	at uint64
	n  uint32 // a positive multiple of lanes
	x  float32
}

// gatherGo adds runs of cells, times their factors, to sums.
func gatherGo(sums, cells []float32, runs []run) {
	for _, r := range runs {
		for i, c := range cells[r.at:][:r.n] {
			sums[i] += float32(c * r.x)
		}
	}
}

// scatterGo adds steps, times the factor of each run, to its cells.
func scatterGo(steps, cells []float32, runs []run) {
	for _, r := range runs {
		for i, s := range steps[:r.n] {
			cells[r.at+uint64(i)] += float32(s * r.x)
		}
	}
}

// productsGo sets the products of each of n factors with those before it, times a scale. It may
// overwrite up to len(Factors) numbers after them.
func productsGo(products []float32, factors *Factors, n int, scale float32) {
	for i, a := range factors[:n] {
		for j, b := range factors[:i] {
			products[j] = float32(a*scale) * b
		}
		products = products[i:]
	}
}

// kernels is one version of all kernels.
type kernels struct {
	sum             func(rows []row, ids []uint32, xs []float32) row
	rates           func(rows []row, ids []uint32, xs, gains, rates []float32, p pace) float32
	move            func(rows []row, ids []uint32, gains, rates []float32, step, lag float32)
	gather, scatter func(sums, cells []float32, runs []run)
	products        func(products []float32, factors *Factors, n int, scale float32)
}

var portable = kernels{sumGo, ratesGo, moveGo, gatherGo, scatterGo, productsGo}
