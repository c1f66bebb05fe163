package linear

import (
	"math"
	"slices"
)

const (
	// prior is added to the sums of squared gradients, so that the first steps are not too long.
	prior = 2
	// likely is the probability at which a wrong label starts to get cells.
	likely = 0.05
	// valueRate is the learning rate of a regression. A classifier's rate is 1.
	valueRate = 0.5
	// Once a count reaches exactCount, only a sample of the examples updates it, because a float32 cannot count in steps of 1
	// beyond 2²⁴.
	exactCount = 1 << 20
)

// begin counts the features of a vector, and records that they are about to change.
func (m *Models) begin(model int, v *Vector, clock float64) {
	if model > 0 { // the first model has already counted the same features
		return
	}
	if m.changes != nil {
		m.changes.touch(&m.weights, v.IDs)
		m.changes.markCategories(v.IDs[v.Counted:v.Words])
	}
	if v.Rehearsed {
		return
	}
	// Multiples of the golden ratio have no period in common with the data, and are the same in every process.
	const sampleBits, golden = 10, 0x9e3779b97f4a7c15
	sampled := uint64(clock)*golden>>(64-sampleBits) == 0
	all := m.tables[0].rows
	for _, id := range v.IDs[v.Counted:] {
		if count := &all[id][countAt]; *count < exactCount {
			*count++
		} else if sampled {
			*count += 1 << sampleBits
		}
	}
	all[0][countAt] = 0
}

// pace sets the gains and the rates of a vector for a squared gradient, and returns how much a step of 1
// changes a score. The values of words are much smaller than others, so their prior is relative.
func (v *Vector) pace(t *table, square float64, prior float32) float64 {
	n, w := len(v.IDs), v.Words
	v.gains, v.rates = slices.Grow(v.gains[:0], n)[:n], slices.Grow(v.rates[:0], n)[:n]
	total := fastest.rates(t.rows, v.IDs[:w], v.Values, v.gains, v.rates, pace{float32(square), prior, 0})
	if v.Damping > 0 {
		total *= 1 - v.Damping
		for i := range v.rates[:w] {
			v.rates[i] *= 1 - v.Damping
		}
	}
	if w < n {
		total += fastest.rates(t.rows, v.IDs[w:], v.Values[w:], v.gains[w:], v.rates[w:], pace{float32(square), 1e-20, prior})
	}
	return float64(total)
}

// LearnValue makes a step on the squared loss of a model whose current score is lower than the
// target by off. The models of a regression must learn in their order.
func (m *Models) LearnValue(model int, v *Vector, off, weight, clock float64) {
	m.begin(model, v, clock)
	t := &m.tables[model]
	if total := v.pace(t, weight*off*off, prior); total > 0 {
		step := off * min(weight*-math.Expm1(-valueRate*total), 1) / total
		fastest.move(t.rows, v.IDs, v.gains, v.rates, float32(step), float32(step*clock))
	}
}

// LearnLabel makes a step on the log loss. p has the probabilities of the labels by the current weights, and
// right is the index of the correct label. A single label competes with a future second label.
func (m *Models) LearnLabel(v *Vector, labels []int, p []float64, right int, weight, clock float64) {
	m.begin(0, v, clock)
	if v.Backdated {
		clock = 0
	}

	t, missed := &m.tables[0], 1-p[right]
	if missed < 1e-5 {
		return
	}
	if !t.wide {
		total := v.pace(t, weight*missed*missed, 4*prior)
		step := float64(2*labels[right]-1) * weigh(missed/(1+total*missed*p[right]), weight, total)
		fastest.move(t.rows, v.IDs, v.gains, v.rates, float32(step), float32(step*clock))
		return
	}
	square := 1 - 2*p[right]
	for _, x := range p {
		square += x * x
	}
	// With many labels, each is right so rarely that it needs longer steps.
	rate := min(max(float64(len(p))/32, 1), 8)
	total, steps := v.pace(t, weight*max(square, 0), prior), v.zeros(m.labels)
	v.likely = v.likely[:0]
	for i, x := range p {
		gradient := -x
		if i == right {
			gradient++
		}
		if gradient*gradient > 1e-14 {
			step := weigh(rate*gradient/(1+rate*total*x*(1-x)), weight, total)
			steps[2*labels[i]], steps[2*labels[i]+1] = float32(step), float32(step*clock)
		}
		if i == right || x >= likely {
			v.likely = append(v.likely, labels[i])
		}
	}
	fastest.move(t.rows, v.IDs, v.gains, v.rates, 0, 0)
	t.move(v, steps, m.labels)
}

// weigh multiplies a step by a weight. Damping heavy rows more than others would bias the odds, so only
// what a weight adds to the change of a score is limited.
func weigh(step, weight, total float64) float64 {
	const largest = 3
	if weight <= 1 {
		return step * weight
	}
	return step + math.Copysign(min(math.Abs(step)*(weight-1), largest/total), step)
}

// move takes steps by label in a wide table: for the labels that have cells, and for the likely ones.
func (t *table) move(v *Vector, steps []float32, labels int) {
	highest := uint32(slices.Max(v.likely))
	for i, id := range v.IDs {
		if s := &t.spans[id]; v.Values[i] != 0 && (!s.dense || s.n/2 <= highest) {
			for _, label := range v.likely {
				t.cell(id, label, labels)
			}
		}
	}
	v.runs = v.runs[:0]
	for i, id := range v.IDs {
		s, rate := &t.spans[id], v.rates[i]
		if s.dense && s.n > 0 {
			v.runs = append(v.runs, run{s.at, s.n, rate})
			continue
		}
		for cells := t.of(id); len(cells) >= 3; cells = cells[3:] {
			step := steps[2*int(cells[0]):][:2]
			cells[1], cells[2] = cells[1]+float32(step[0]*rate), cells[2]+float32(step[1]*rate)
		}
	}
	fastest.scatter(steps, t.cells, v.runs)
}
