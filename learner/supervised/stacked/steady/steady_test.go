package steady

import (
	"math"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// learned returns a blend of useless experts that has learned targets of 0 and twice a level in turn. following gets the level and the target.
func learned(rows int, level func(row int) float64, following func(level, target float64) float64) *Blend {
	b := new(Blend)
	for i := range rows {
		target := level(i) * float64(2*(i%2))
		b.Fit(&Row{Target: target, Weight: 1, Following: following(level(i), target)})
		b.Count(target, 1)
	}
	return b
}

func constant(int) float64 { return 100 }

func TestWhenTheBlendApplies(t *testing.T) {
	const rows = 3000
	useless := func(float64, float64) float64 { return 0 }
	step := func(at int, to float64) func(int) float64 {
		return func(row int) float64 {
			if row < at {
				return 100
			}
			return to
		}
	}
	for name, test := range map[string]struct {
		*Blend
		applies   bool
		restarted bool
	}{
		"a lasting level":          {learned(rows, constant, useless), true, false},
		"a better blend":           {learned(rows, constant, func(level, target float64) float64 { return (9*level + target) / 10 }), false, false},
		"a doubtful level":         {learned(rows, step(2700, 135), useless), false, false},
		"a new level":              {learned(rows, step(2000, 300), useless), false, true},
		"a new level that is held": {learned(rows, step(200, 300), useless), true, true},
	} {
		if applies, restarted := test.Applies(rows), test.restarts > 0; applies != test.applies || restarted != test.restarted {
			t.Errorf("with %s, the blend applies: %v, and has restarted: %v", name, applies, restarted)
		}
	}
}

func TestARestartReachesAllServers(t *testing.T) {
	exact := func(level, _ float64) float64 { return level }
	old, restarted := learned(500, constant, exact), learned(500, constant, exact)
	restarted.Restart()
	restarted.Count(7, 1)

	for _, order := range [][]*Blend{{old, restarted}, {restarted, old}} {
		var fold Fold
		for _, b := range order {
			fold.Add(new(b.Diff()), 1)
		}
		for _, b := range []Blend{*old, *restarted} {
			if b.Put(new(fold.Result()), true, false); b.Mean() != 7 {
				t.Errorf("the mean is %v, want 7", b.Mean())
			}
		}
	}

	// Neither the result of servers that lack the blend nor an outdated one changes anything.
	for _, result := range []State{{}, old.State} {
		if restarted.Put(&result, true, false); restarted.Mean() != 7 {
			t.Errorf("the mean is %v, want 7", restarted.Mean())
		}
	}
	mean := old.Mean()
	if old.Put(new(State), true, false); old.Mean() != mean {
		t.Errorf("the mean is %v, want %v", old.Mean(), mean)
	}
}

func TestInvalidStatesAreRefused(t *testing.T) {
	valid := learned(200, constant, func(level, _ float64) float64 { return level }).State
	for name, spoil := range map[string]func(*State){
		"":                     func(*State) {},
		"a negative weight":    func(s *State) { s.own.weight = -1 },
		"a negative noise":     func(s *State) { s.errors.noise = -1 },
		"a negative curvature": func(s *State) { s.squares.curvature[1][1] = -1 },
		"a huge share":         func(s *State) { s.squares.shares[1] = 1e200 },
		"not a number":         func(s *State) { s.latest.mean = math.NaN() },
	} {
		s := valid
		spoil(&s)
		d := mpack.Decode(new(mpack.NewReader(s.Append(nil))))
		got := Read(d)
		if name == "" && got != valid || (name == "") != (d.Err() == nil) {
			t.Errorf("%q: %v", name, d.Err())
		}
	}
}
