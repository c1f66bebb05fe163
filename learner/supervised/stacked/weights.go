package stacked

import "fmt"

// LinearWeights yields the averaged weights of the first linear model. A regression's label is "+". Features
// are identified by their hashes, so a second feature with the same name gets the suffix #2.
func (m *Model) LinearWeights(yield func(feature, label string, weight float64)) {
	e := &m.ensemble
	index, seen := e.linear.Index(), map[string]int{}
	labels := map[int]string{}
	for _, label := range e.labels.order {
		labels[label] = e.labels.names[label]
	}
	factor := 1.0
	if e.regression {
		labels = map[int]string{1: "+"}
		factor = 2 // see linear.Models.Weights
	}

	for id := uint32(1); int(id) <= index.Len(); id++ {
		feature := string(index.Name(id))
		seen[feature]++
		if n := seen[feature]; n > 1 {
			feature = fmt.Sprint(feature, "#", n)
		}
		e.linear.Weights(0, id, e.clock(), func(label int, _, averaged float64) {
			if name, ok := labels[label]; ok {
				yield(feature, name, factor*averaged)
			}
		})
	}
}
