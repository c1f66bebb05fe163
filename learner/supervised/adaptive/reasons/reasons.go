// Package reasons explains an answer that is a blend of a linear model and a network.
package reasons

import (
	"cmp"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/feedback/evaluation"
	"github.com/jubatus/jubatus-go/learner/supervised/adaptive/neural"
)

// Blend describes a number that is derived from a blended answer, such as the score of a label.
type Blend struct {
	Total float64
	Share float64 // the network's share in the blend

	Linear  func(i int) float64           // what feature i adds to the linear model's number
	Effects []neural.Effect               // empty if the network has no share
	Network func(e neural.Effect) float64 // what a column adds to the network's number
}

// List returns the largest parts of the number: those of a vector's features, whose keys do not repeat,
// those of its columns as KEY@network, and the rest as "network".
func (b Blend) List(v *fv.Vector) []evaluation.Feature {
	list := evaluation.Largest(v, evaluation.MaxFeatures, func(i int) float64 { return (1 - b.Share) * b.Linear(i) })
	if b.Share == 0 {
		return list
	}
	rest := b.Total
	for i := range v.Len() {
		rest -= (1 - b.Share) * b.Linear(i)
	}
	for _, e := range b.Effects {
		if x := b.Share * b.Network(e); x != 0 {
			list, rest = append(list, evaluation.Feature{Key: string(e.Key) + "@network", Value: x}), rest-x
		}
	}
	list = append(list, evaluation.Feature{Key: "network", Value: rest})
	slices.SortStableFunc(list, func(x, y evaluation.Feature) int { return cmp.Compare(math.Abs(y.Value), math.Abs(x.Value)) })
	return list[:min(len(list), evaluation.MaxFeatures)]
}
