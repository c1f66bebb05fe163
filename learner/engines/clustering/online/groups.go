package online

import (
	"math"
	"slices"
)

// none is the label of a point that is too far from all centers to move any. It also stands for a
// missing index.
const none = -1

// group is the mean of a set of rows. Adding or removing one takes time only for its coordinates.
type group struct {
	n       float64
	mean    []float64 // the mean of the dense coordinates
	count   []float64 // by dense coordinate: how many rows have it
	sum     []float64 // the sum of the sparse coordinates
	length2 float64   // the squared length of sum
}

type groups []group

func newGroups(s *space, k int) groups {
	all := make(groups, k)
	for i := range all {
		all[i] = group{mean: make([]float64, len(s.blank)), count: make([]float64, len(s.blank)), sum: make([]float64, s.sparse)}
	}
	return all
}

// grouped returns the means of the rows with each label.
func grouped(s *space, k int, rows []row, labels []int) groups {
	all := newGroups(s, k)
	for i, label := range labels {
		if label != none {
			all[label].add(&rows[i], 1)
		}
	}
	return all
}

func (all groups) clone() groups {
	all = slices.Clone(all)
	for i, g := range all {
		all[i].mean, all[i].count, all[i].sum = slices.Clone(g.mean), slices.Clone(g.count), slices.Clone(g.sum)
	}
	return all
}

// lanes is the number of coordinates that a kernel takes in one step.
const lanes = 4

// suitsKernels reports whether all dense coordinates of a row are known, and enough to repay the call of a kernel.
func (r *row) suitsKernels() bool { return hasKernels && len(r.dense) >= 4*lanes && !r.holes }

// add adds a row (1) or removes it (-1).
func (g *group) add(r *row, sign float64) {
	g.n += sign
	done := 0
	if sign == 1 && r.suitsKernels() {
		done = len(r.dense) &^ (lanes - 1)
		addKernel(r.dense[:done], g.mean[:done], g.count[:done])
	}
	for j := done; j < len(r.dense); j++ {
		x := r.dense[j]
		if math.IsNaN(x) {
			continue
		}
		if g.count[j] += sign; g.count[j] == 0 {
			g.mean[j] = 0
		} else {
			g.mean[j] += sign * (x - g.mean[j]) / g.count[j]
		}
	}
	for _, c := range r.sparse {
		before := g.sum[c.at]
		g.sum[c.at] += sign * c.value
		g.length2 += square(g.sum[c.at]) - square(before)
	}
	if g.n == 0 {
		g.length2 = 0
	}
}

// distance2 returns the squared distance of a row from the mean of a group that is not empty.
// Unknown coordinates do not count.
func (g *group) distance2(r *row) float64 {
	dot := 0.0
	for _, c := range r.sparse {
		dot += float64(c.value * g.sum[c.at])
	}
	const rounding = 1e-12
	d2 := r.length2 + (g.length2/g.n-2*dot)/g.n
	if d2 < rounding*r.length2 {
		d2 = 0
	}
	x, mean := r.dense, g.mean[:len(r.dense)]
	if r.suitsKernels() {
		done := len(x) &^ (lanes - 1)
		d2 = squaresKernel(d2, x[:done], mean[:done])
		x, mean = x[done:], mean[done:]
	} else if !r.holes { // four sums, because one would wait for each addition
		var a, b, c float64
		for ; len(x) >= 4 && len(mean) >= 4; x, mean = x[4:], mean[4:] {
			a, b, c, d2 = a+square(x[0]-mean[0]), b+square(x[1]-mean[1]), c+square(x[2]-mean[2]), d2+square(x[3]-mean[3])
		}
		d2 += a + b + c
	}
	for j := range x {
		if !math.IsNaN(x[j]) {
			d2 += square(x[j] - mean[j])
		}
	}
	return d2
}

// nearest returns the group nearest to a row, and the squared distance. It returns none and infinity
// if all are empty.
func (all groups) nearest(r *row) (label int, d2 float64) {
	label, d2 = none, math.Inf(1)
	for i := range all {
		if all[i].n == 0 {
			continue
		}
		if d := all[i].distance2(r); d < d2 {
			label, d2 = i, d
		}
	}
	return label, d2
}
