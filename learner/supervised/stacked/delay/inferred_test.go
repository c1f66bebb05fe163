package delay

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

// Rows that are sorted by a measurement end with a thin tail of one label. The column looks like a clock, but is none.
func TestSortedMeasurementIsNoDelay(t *testing.T) {
	logistic := func(x float64) float64 { return 1 / (1 + math.Exp(-x)) }
	for name, chance := range map[string]func(z float64) float64{
		"the label is new":        func(z float64) float64 { return logistic(1e6 * (z - 0.5)) },
		"the label takes over":    func(z float64) float64 { return logistic(20 * (z - 0.5)) },
		"the values had thinned ": func(z float64) float64 { return max(0.05, logistic(1e6*(z-2.3))) },
	} {
		r := rand.New(rand.NewPCG(1, 0))
		scores := make([]float64, 5000)
		for i := range scores {
			scores[i] = r.NormFloat64()
		}
		slices.Sort(scores)

		var list []event
		for _, z := range scores {
			list = append(list, event{Row: Row{Time: math.Exp(z), Class: rare(chance(z))(r, 0)}})
		}
		if first, _ := follow(new(Detector), counted(list)); first < 0 {
			t.Fatalf("%s: the rows do not resemble early labels", name)
		}
		if first, _ := follow(new(Detector), inferred(list)); first >= 0 {
			t.Errorf("%s: the delays count as unequal after %d rows", name, first)
		}
	}
}

func inferred(list []event) []event {
	for i := range list {
		list[i].Inferred = true
	}
	return list
}

// Two groups of a noisy measurement rise together, and overlap.
func TestOverlappingGroupsAreNoDelay(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 0))
	var list []event
	for call := range 40 {
		for i := range 100 {
			x := float64(10*call+3*(i%2)) + 2*r.NormFloat64()
			list = append(list, event{Row: Row{Time: x, Class: i % 2}, batch: 100})
		}
	}
	for i := range list { // an outlier in each call keeps the frontier ahead of both groups
		if i%100 == 99 {
			list[i].Time, list[i].Class = list[i].Time+20, 2
		}
	}
	if first, _ := follow(new(Detector), inferred(counted(list))); first >= 0 {
		t.Errorf("the delays count as unequal after %d rows", first)
	}
}
