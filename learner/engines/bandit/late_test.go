package bandit

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// lateShare returns the share of the arm c in the choices 1,000 to 2,500. respond returns the reward of
// the i-th choice, and after how many further ones it is reported: never if that is negative.
func (n node) lateShare(r *rand.Rand, respond func(i int, arm string) (reward float64, delay int)) (share float64) {
	type report struct {
		id     string
		reward float64
	}
	due := map[int][]report{}
	for i := range 2500 {
		id, arm, _ := n.choose(string(rune('p' + r.IntN(2))))
		if i >= 1000 && arm == "c" {
			share += 1.0 / 1500
		}
		if reward, delay := respond(i, arm); delay >= 0 {
			due[i+delay] = append(due[i+delay], report{id, reward})
		}
		for _, j := range r.Perm(len(due[i])) {
			n.must("reward", due[i][j].id, due[i][j].reward)
		}
	}
	return share
}

// However late and in whatever order rewards arrive, and wherever their zero is, the best arm wins.
func TestLateRewards(t *testing.T) {
	need.CI(t)
	need.Sequential(t)
	r := rand.New(rand.NewPCG(1, 1))
	rating := func(base float64) func(float64) float64 {
		return func(rank float64) float64 { return base + 0.2*rank + 0.5*r.NormFloat64() }
	}
	success := func(rate float64, gain func(rank float64) float64) func(float64) float64 {
		return func(rank float64) float64 {
			if r.Float64() < rate+0.1*rank {
				return gain(rank)
			}
			return 0
		}
	}
	one := func(float64) float64 { return 1 }
	delays := []func(i int) int{
		func(int) int { return 200 },
		func(int) int { return 100 + r.IntN(200) },
		func(int) int { return int(200 * r.ExpFloat64()) },
		func(i int) int { return 299 - i%300 },          // shuffled batches
		func(int) int { return 300 * (r.IntN(10) / 8) }, // most at once
	}
	for _, c := range []struct {
		name   string
		reward func(rank float64) float64 // of the arms 0 to 2
		zeros  bool                       // whether they are reported
		least  float64
	}{
		{"stars", rating(4), true, 0.95},
		{"ratings around 0", rating(-0.2), true, 0.95},
		{"ratings far from 0", rating(1000), true, 0.95},
		{"costs", rating(-50), true, 0.95},
		{"waiting times", func(rank float64) float64 { return (3*rank - 10) * r.ExpFloat64() }, true, 0.95},
		{"successes and failures", success(0.75, one), true, 0.9},
		{"frequent successes", success(0.75, one), false, 0.9},
		{"rare successes", success(0.05, one), false, 0.85},
		{"purchases", success(0.05, func(float64) float64 { return 30 * r.ExpFloat64() }), false, 0.7},
		{"prices", success(0.05, func(rank float64) float64 { return 30 - 5*rank }), false, 0.7},
	} {
		share, runs := 0.0, delays
		if !c.zeros { // with few rewards, single runs differ much
			runs = slices.Repeat(delays, 4)
		}
		for _, delay := range runs {
			share += adaptiveNode(t, "").lateShare(r, func(i int, arm string) (float64, int) {
				if x := c.reward(float64(arm[0] - 'a')); x != 0 || c.zeros {
					return x, delay(i)
				}
				return 0, -1
			}) / float64(len(runs))
		}
		if share < c.least {
			t.Errorf("%s: the best arm has %.2f of the choices, want %.2f", c.name, share, c.least)
		}
	}
}

func TestChoosingAmongAvailableArms(t *testing.T) {
	n := adaptiveNode(t, "")
	for range 100 {
		n.must("train", list{list{"a", 3.0, visitor("x")}, list{"b", 1.0, visitor("x")}, list{"c", 2.0, visitor("x")}})
	}
	counts, stated := map[any]int{}, map[any]float64{}
	for range 2000 {
		choice := n.must("choose_among", visitor("x"), list{"c", "b", "c"}).(list)
		counts[choice[1]]++
		stated[choice[1]] = choice[2].(float64)
	}
	if counts["a"] > 0 || counts["c"] < 1900 || counts["b"] == 0 || stated["b"]+stated["c"] != 1 {
		t.Errorf("the choices are %v, with the probabilities %v", counts, stated)
	}
	only := n.must("choose_among", visitor("x"), list{"b"}).(list)
	if only[1] != "b" || only[2] != 1.0 || n.must("reward", only[0], 1.0) != true {
		t.Errorf("the choice of a single arm is %v", only)
	}
	for want, arms := range map[string]list{"is empty": {}, `there is no arm \"d\"`: {"a", "d"}} {
		if _, err := n.try("choose_among", visitor("x"), arms); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: %v, want %s", arms, err, want)
		}
	}
}
