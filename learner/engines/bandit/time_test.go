package bandit

import (
	"bytes"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/features/fv"
)

// log trains a hundred pulls of an arm, of which some are evenly spaced clicks. The others bring the base.
func (n node) log(arm, likes string, clicks int, base float64) {
	rows := make(list, 100)
	for i := range rows {
		rows[i] = list{arm, base + float64((i+1)*clicks/100-i*clicks/100), visitor(likes)}
	}
	n.must("train", rows)
}

// expected returns the reward that the model expects of an arm.
func (n node) expected(arm, likes string) float64 {
	a := n.Engine.(*adaptive)
	s := &scratch{probe: fv.NewProbe()}
	if err := a.convert(goldentest.Append(nil, visitor(likes)), s.probe, s); err != nil {
		n.t.Fatal(err)
	}
	byArm := zeros[estimate](nil, a.Model.arms)
	a.Model.contexts.estimate(s.probe, byArm, &s.workspace)
	number, _ := a.Model.arms.find([]byte(arm))
	mean, _ := a.Model.contexts.total(&s.workspace).spread()
	return mean + byArm[number].gain
}

func TestConsecutiveCampaignsAreComparable(t *testing.T) {
	clicks := map[string]int{"a": 30, "b": 5, "c": 25}
	for servers, base := range map[int]float64{1: 0, 2: -1000, 3: 0} {
		c, nodes := adaptiveNodes(t, "", servers)
		for _, arm := range []string{"a", "b", "c"} {
			for i := range 24 {
				nodes[i%servers].log(arm, "a", clicks[arm], base)
				if i%3 == 0 {
					c.Mix()
				}
			}
		}

		loaded := adaptiveNode(t, "")
		goldentest.Load(t, loaded, nodes[0].Pack(nil), engine.FromFile)
		for arm, want := range clicks {
			if got := 100 * (loaded.expected(arm, "a") - base); math.Abs(got-float64(want)) > 1 {
				t.Errorf("%d servers expect %.1f clicks of %s, want %d", servers, got, arm, want)
			}
		}
	}
}

func TestNewArmStartsAtWhatAContextBrings(t *testing.T) {
	n := adaptiveNode(t, "")
	for range 60 {
		n.log("a", "member", 20, 0)
		n.log("b", "guest", 2, 0)
	}
	n.must("register_arm", "new")
	for context, want := range map[string]float64{"member": 0.2, "guest": 0.02} {
		if got := n.expected("new", context); math.Abs(got-want) > 0.01 {
			t.Errorf("a new arm is expected to earn %.3f of a %s, want %v", got, context, want)
		}
	}
}

func TestEvidenceOfContextsAges(t *testing.T) {
	for _, servers := range []int{1, 3} {
		c, nodes := adaptiveNodes(t, "", servers)
		play := func(hundreds, clicks int) {
			for i := range hundreds {
				nodes[i%servers].log("a", "a", clicks, 0)
				if servers > 1 && i%10 == 9 {
					c.Mix()
				}
			}
		}
		play(300, 40)
		play(60, 10)

		// Without aging, it would still be about 0.3.
		if got := nodes[0].expected("a", "a"); math.Abs(got-0.1) > 0.04 {
			t.Errorf("%d servers expect %.3f after the rate has fallen to 0.1", servers, got)
		}
		if pulls, rewards := nodes[0].totals(); pulls != 36_000 || rewards != 12_600 {
			t.Errorf("%d servers count %d trials with the rewards %v", servers, pulls, rewards)
		}
	}
}

func TestRareRewardsAgeSlowly(t *testing.T) {
	for all, want := range map[sums]uint64{
		{}: 1, {1000, 0, 0}: 1, {1000, 2, 2}: 1, {1000, 20, 20}: 4, {1000, 20e30, 20e60}: 4, {1000, 300, 300}: 10, {1000, -2e5, 5e7}: 10,
	} {
		if got := agingOfEstimates(1).stepsOf(all); got != want {
			t.Errorf("after the rewards %v, a trial has %d steps, want %d", all, got, want)
		}
	}
}

func TestPlayerLeavesAnArmThatHasBecomeWorse(t *testing.T) {
	c, nodes := adaptiveNodes(t, "", 2)
	r := rand.New(rand.NewPCG(1, 1))
	means := map[string]float64{"a": 3, "b": 2, "c": 1}
	reward := func(arm string) float64 { return means[arm] + r.NormFloat64() }
	nodes[0].play(20_000, "a", reward)
	c.Mix()

	// Another server becomes the player's owner. Without aging, it would need 20,000 pulls.
	owner := nodes[1]
	means["a"] = 1
	owner.play(4000, "b", reward)
	if share := owner.play(500, "b", reward); share < 0.9 {
		t.Errorf("the best arm has %.2f of the choices", share)
	}
	if pulls, _ := owner.totals(); pulls != 24_500 {
		t.Errorf("there are %d trials, want 24,500", pulls)
	}
	if !bytes.Equal(c.Replay(t, 1).Pack(nil), owner.Pack(nil)) {
		t.Error("the replay leads to another model")
	}

	owner.must("reset", "p")
	if bytes.Contains(owner.Pack(nil), []byte("forgotten")) {
		t.Error("reset leaves a trace of the player")
	}
}

func TestPlayerThatAnEarlierReleaseHasReset(t *testing.T) {
	n := adaptiveNode(t, "")
	players := n.Engine.(*adaptive).Model.players
	n.play(4000, "a", func(arm string) float64 { return map[string]float64{"a": 1}[arm] })
	players.remove([]byte("p"))

	n.play(2*forgetEvery, "a", func(arm string) float64 { return map[string]float64{"a": 2}[arm] })
	got := players.remembered([]byte("p"), &workspace{})[players.arms.order[0]]
	if got.n < forgetEvery || math.Abs(got.sum/got.n-2) > 0.01 {
		t.Errorf("the sums are %v, want most of 1,000 trials with the mean 2", got)
	}
}
