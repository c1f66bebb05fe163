package classifier

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/feedback/evaluation"
	"github.com/jubatus/jubatus-go/learner/supervised/adaptive/neural"
	"github.com/jubatus/jubatus-go/learner/supervised/adaptive/reasons"
)

// This file combines the linear model of the method adaptive with its network.

// handles reports whether there is a network, and whether it handles a vector.
func (a *adaptiveMethod) handles(v *fv.Vector) bool {
	return a.network != nil && neural.Handles(v.Inputs, len(a.table.Listing()))
}

// score returns the scores of a vector in the order of the listing. Their softmax, with the table's factor,
// is the blend of the probabilities. Unless learns is set, the network is evaluated only if it matters.
func (a *adaptiveMethod) score(v *fv.Vector, m *scratch, learns bool) []float64 {
	a.table.Score(v, &m.adaptive)
	listing, blend := a.table.Listing(), &m.blend
	m.sums, blend.Share = m.sums[:0], 0
	for _, l := range listing {
		m.sums = append(m.sums, m.adaptive.Of(l))
	}
	if !a.handles(v) || !learns && !a.network.Trusted() {
		return m.sums
	}
	linear := a.table.Probabilities(&m.adaptive)
	blend.Labels, blend.Values = blend.Labels[:0], blend.Values[:0]
	for _, l := range listing {
		blend.Labels, blend.Values = append(blend.Labels, a.table.Name(l)), append(blend.Values, linear[l])
	}
	a.network.Blend(v.Inputs, blend)
	if blend.Share == 0 {
		return m.sums
	}
	// Convert the blended probabilities to scores, shifted so that the mean score is unchanged.
	const least = 1e-30
	shift := 0.0
	for i, p := range blend.Values {
		score := math.Log(max(p, least)) / a.table.Factor()
		m.sums[i], shift = score, shift+(m.sums[i]-score)/float64(len(listing))
	}
	for i := range m.sums {
		m.sums[i] += shift
	}
	return m.sums
}

// effects returns the effects of the columns on the network, for the vector that was scored last.
func (a *adaptiveMethod) effects(v *fv.Vector, m *scratch) []neural.Effect {
	if m.blend.Share == 0 {
		return nil
	}
	return a.network.Effects(v.Inputs, &m.blend)
}

func (a *adaptiveMethod) explain(v *fv.Vector, m *scratch) (list []explanation) {
	v.SortMerge()
	scores := a.score(v, m, false)
	effects := a.effects(v, m)
	for place, l := range a.table.Listing() {
		list = append(list, explanation{label: a.table.Name(l), score: scores[place], features: reasons.Blend{
			Total: scores[place], Share: m.blend.Share, Effects: effects,
			Linear:  func(i int) float64 { return v.Value(i) * a.table.Weight(&m.adaptive, i, l) },
			Network: func(e neural.Effect) float64 { return e.Values[place] / a.table.Factor() },
		}.List(v)})
	}
	return list
}

// blame leaves m as training needs it.
func (a *adaptiveMethod) blame(label, answer string, v *fv.Vector, m *scratch) []evaluation.Feature {
	scores := a.score(v, m, true)
	y, r := a.table.Find([]byte(label)), a.table.Find([]byte(answer))
	// difference subtracts the label's value from that of the answer. Either may be unknown.
	difference := func(byPlace []float64) (d float64) {
		for place, l := range a.table.Listing() {
			if l == r {
				d += byPlace[place]
			} else if l == y {
				d -= byPlace[place]
			}
		}
		return d
	}
	return reasons.Blend{
		Total: difference(scores), Share: m.blend.Share, Effects: a.effects(v, m),
		Linear: func(i int) float64 {
			return v.Value(i) * (a.table.Weight(&m.adaptive, i, r) - a.table.Weight(&m.adaptive, i, y))
		},
		Network: func(e neural.Effect) float64 { return difference(e.Values) / a.table.Factor() },
	}.List(v)
}
