package stacked

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/learner/features/rows"
	"github.com/jubatus/jubatus-go/learner/feedback/evaluation"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/steady"
)

// Reasons are the parts of an answer by the places of the labels. A regression has one list, whose parts add
// up to the distance of the estimate from the mean target.
type Reasons [][]evaluation.Feature

// Explain answers a row like Ask, and returns the parts of the answer: those of the linear models' features,
// those of each column as KEY@trend and KEY@network, and the rest as "network" or "level".
func (m *Model) Explain(row *rows.Row, s *Scratch) (Reasons, error) {
	e := &m.ensemble
	if err := m.Ask(row, s); err != nil {
		return nil, err
	}
	all := make(Reasons, len(s.Scores))
	if e.isSteady() {
		e.explainSteady(s, all)
		return all, nil
	}

	e.explainFollowing(s, all)
	if s.consulted && e.stack.networkShare() != 0 {
		e.explainNetwork(s, all)
		addRest(all, "network", s.Scores, e.target.Raw.Mean)
	}
	return all, nil
}

// explainFollowing adds the parts that the linear models and the trend have in the answer that follows the latest rows.
func (e *ensemble) explainFollowing(s *Scratch, all Reasons) {
	e.explainLinear(s, &e.stack.shares, all)
	if e.trend.Ready() {
		all[0] = e.explainTrend(s, all[0])
	}
}

// explainSteady adds the parts of the steady blend's estimate. The part "level" corrects the others for the experts' mean answers.
func (e *ensemble) explainSteady(s *Scratch, all Reasons) {
	factors, unit := e.steady.Factors(), e.target.Raw.Mean
	e.explainFollowing(s, all)
	for i := range all[0] {
		all[0][i].Value *= factors[steady.Following] / unit
	}

	var shares [experts]float64
	for k, expert := range steadyMembers {
		shares[expert] = factors[k] / unit
	}
	e.explainLinear(s, &shares, all)

	if s.consulted {
		e.explainNetwork(s, all)
	}
	addRest(all, "level", s.Scores, e.steady.Mean())
}

// addRest adds a last part, which makes all of them add up to the distance of the scores from a base.
func addRest(all Reasons, name string, scores []float64, base float64) {
	for place, rest := range scores {
		for _, part := range all[place] {
			rest -= part.Value
		}
		all[place] = append(all[place], evaluation.Feature{Key: name, Value: rest - base})
	}
}

// explainNetwork adds the parts of the network. A column's part is how much the scores change without its inputs.
func (e *ensemble) explainNetwork(s *Scratch, all Reasons) {
	whole, f := slices.Clone(s.Scores), &s.features
	var sources []*rows.Key // the column of each input
	for _, n := range f.numbers {
		if !n.column.counting {
			sources = append(sources, n.Key)
		}
	}
	sources = append(sources, f.origins...)

	for i, key := range sources {
		if slices.Index(sources, key) < i { // the column has been explained
			continue
		}
		for j := i; j < len(sources); j++ {
			if sources[j] == key {
				s.pass.Mute(&f.inputs, j)
			}
		}
		e.blend(s, false)

		mean := 0.0 // only differences between labels matter
		for place := 0; place < len(whole) && !e.regression; place++ {
			mean += (whole[place] - s.Scores[place]) / float64(len(whole))
		}
		for place := range all {
			all[place] = append(all[place], evaluation.Feature{Key: key.Name + "@network", Value: whole[place] - s.Scores[place] - mean})
		}
		s.pass.Set(&s.context, &f.inputs)
	}
	copy(s.Scores, whole)
}

// explainLinear adds the parts of the features, given the share of each expert in the answer.
func (e *ensemble) explainLinear(s *Scratch, ofExperts *[experts]float64, all Reasons) {
	// places has the place plus 1 for the number of each label, and otherwise 0. A regression's weights have the number 1.
	places := make([]int, max(len(e.labels.names), 2))
	for place, label := range e.labels.order {
		places[label] = place + 1
	}
	if e.regression {
		places[1] = 1
	}

	words := s.features.sequenceWords()
	for model := range models(e.regression) {
		var shares [2]float64 // the factors of the current and the averaged weights in the answer
		for which := range shares {
			k := model*logarithm + which
			shares[which] = ofExperts[k]
			if !s.consulted { // the linear model has stood in for the network
				shares[which] += ofExperts[k+networked]
			}
			if e.regression && s.outputs[k] != 0 { // the features share what the expert adds to its answer for an empty row
				shares[which] *= 2 * (e.value(k, s.outputs[k]) - e.value(k, 0)) / s.outputs[k]
			}
		}

		v := &s.features.vectors[model]
		for i, id := range v.IDs {
			if id == 0 {
				continue
			}
			name := cmp.Or(words[id], string(e.linear.Index().Name(id)))
			e.linear.Weights(model, id, e.clock(), func(label int, current, averaged float64) {
				if label < len(places) && places[label] > 0 {
					list := &all[places[label]-1]
					*list = append(*list, evaluation.Feature{Key: name, Value: float64(v.Values[i]) * (shares[0]*current + shares[1]*averaged)})
				}
			})
		}
	}
}

// explainTrend scales the parts of the linear models to the stack's share, and adds those of the trend. The
// part "trend" is the distance of the recent targets from the mean, less what would make the estimate implausible.
func (e *ensemble) explainTrend(s *Scratch, parts []evaluation.Feature) []evaluation.Feature {
	share := e.trend.share()
	for i := range parts {
		parts[i].Value *= 1 - share
	}

	rest := s.following - (1-share)*s.stacked - share*e.target.Raw.Mean
	for i := range s.features.numbers {
		n := &s.features.numbers[i]
		slope, mean := e.trend.Line(n.shape.Hash)
		within, beyond := slope*(n.known-mean), slope*n.beyond
		part := share*(within+beyond) + (1-share)*e.trend.reach()*beyond
		parts = append(parts, evaluation.Feature{Key: n.Key.Name + "@trend", Value: part})
		rest -= part
	}
	return append(parts, evaluation.Feature{Key: "trend", Value: rest})
}

// reasonOf returns the name under which a part is shown. All parts of a number that describes the past of an id are one reason.
func reasonOf(name string) string {
	if isPast(name) {
		return name[:strings.LastIndexByte(name, '@')]
	}
	return name
}

// Of returns the largest parts for the label at place, minus those for the label at less. Either may be -1.
func (r Reasons) Of(place, less int) []evaluation.Feature {
	sums := map[string]float64{}
	for n, at := range [...]int{place, less} {
		for i := 0; at >= 0 && i < len(r[at]); i++ {
			sums[reasonOf(r[at][i].Key)] += float64(1-2*n) * r[at][i].Value
		}
	}

	var list []evaluation.Feature
	for key, value := range sums {
		if value != 0 {
			list = append(list, evaluation.Feature{Key: key, Value: value})
		}
	}
	slices.SortFunc(list, func(a, b evaluation.Feature) int {
		return cmp.Or(cmp.Compare(math.Abs(b.Value), math.Abs(a.Value)), cmp.Compare(a.Key, b.Key))
	})
	return list[:min(len(list), evaluation.MaxFeatures)]
}
