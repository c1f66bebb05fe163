package online

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/jubatus/jubatus-go/learner/features/fv"
)

// Servers of different releases must agree on the clusters.
func TestPanelsChangeNoLabel(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	sometimes := func(odd float64) func() float64 {
		return func() float64 {
			if r.IntN(200) == 0 {
				return odd
			}
			return r.NormFloat64()
		}
	}

	for i, value := range []func() float64{
		func() float64 { return float64(r.IntN(2)) },
		func() float64 { return 1e6*float64(r.IntN(2)) + r.Float64() },
		func() float64 { return 1e-20 * r.Float64() },
		sometimes(math.NaN()),
		sometimes(1e50),
	} {
		rows := make([]row, 300)
		for i := range rows {
			dense := []float64{value(), value(), value(), value(), value()}
			rows[i] = row{dense: dense, holes: slices.ContainsFunc(dense, math.IsNaN)}
		}

		p := newProblem(&space{blank: make([]float64, 5)}, rows, 70)
		solve := func() []int { return p.solve(make([]int, len(rows)), rand.New(rand.NewPCG(2, 2))) }
		want := solve()
		p.screen.addPanels(rows, p.mean)
		if !slices.Equal(solve(), want) {
			t.Errorf("case %d: the labels differ", i)
		}
	}
}

func TestBoundsAreTight(t *testing.T) {
	rows := []row{{dense: []float64{1e6, 0}}, {dense: []float64{1e6 + 3, 4}}}
	p := newProblem(&space{blank: make([]float64, 2)}, rows, 1)
	p.screen.addPanels(rows, p.mean)
	p.screen.setCenter(0, &group{mean: rows[0].dense})
	if got := p.screen.boundCenters(1)[0]; got < 24.99 || got > 25 {
		t.Errorf("got %v, want nearly 25", got)
	}
}

func TestFeaturesInTurnsBeyondTheLimit(t *testing.T) {
	const limit = 100
	var s Stream
	for i := range 3 * (limit + 4) {
		var v fv.Vector
		v.AppendString(fmt.Sprint(i%(limit+4), "@num"), 1)
		s.sample.Add(&Point{Features: AppendFeatures(nil, &v)})
	}

	s.fit.space, _ = newSpace(s.sample.entries, limit)
	if kept := s.fit.space.sparse; kept != limit || s.IgnoredFeatures() != 4 {
		t.Errorf("%d features count, and %d are ignored", kept, s.IgnoredFeatures())
	}
}
