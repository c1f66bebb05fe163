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
		"the label takes over":    func(z float64) float64 { return logistic(10 * (z - 0.5)) },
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

func TestInferredClockShowsEarlyLabels(t *testing.T) {
	const perDay = 500
	for name, c := range map[string]struct {
		imported int     // in days
		share    float64 // of the frauds
		within   float64 // the days by which it must be noticed
	}{
		"the import has hardly any frauds":        {1, 0.01, 8},
		"frauds are too frequent for a thin tail": {2, 0.4, 35},
		"no import": {0, 0.03, 35},
	} {
		list := stream{60, perDay, rare(c.share), func(_ *rand.Rand, class int, day float64) float64 {
			if day < float64(c.imported) || class == 1 {
				return 0
			}
			return 30
		}}.arrived(rand.New(rand.NewPCG(1, 0)))
		first, _ := follow(new(Detector), inferred(counted(list)))
		if first < 0 || list[first].arrival > c.within {
			t.Errorf("%s: it is noticed after %d rows, on day %.1f", name, first, list[max(first, 0)].arrival)
		}
	}
}

// Frauds have amounts beyond all others, which rise.
func TestTailBetweenOtherRowsIsNoDelay(t *testing.T) {
	list := stream{10, 1000, rare(0.03), nil}.arrived(rand.New(rand.NewPCG(1, 0)))
	for i := 5000; i < len(list); i++ {
		list[i].Time += float64(list[i].Class) * float64(100+i%50) * day
	}
	if first, _ := follow(new(Detector), inferred(counted(list))); first >= 0 {
		t.Errorf("the delays count as unequal after %d rows", first)
	}
}
