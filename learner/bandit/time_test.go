package bandit

import (
	"math"
	"testing"

	"github.com/jubatus/jubatus-go/internal/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/fv"
)

// log trains a hundred trials of an arm, of which some are evenly spaced clicks. The others bring the base.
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
	s := &scratch{trial: fv.NewTrial()}
	if err := a.convert(goldentest.Append(nil, visitor(likes)), s.trial, s); err != nil {
		n.t.Fatal(err)
	}
	byArm := zeros[estimate](nil, a.Model.arms)
	a.Model.contexts.estimate(s.trial, byArm, &s.workspace)
	number, _ := a.Model.arms.find([]byte(arm))
	mean, _ := a.Model.contexts.total().spread()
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
	for range 30 {
		n.log("a", "member", 20, 0)
		n.log("a", "guest", 2, 0)
		n.log("b", "guest", 2, 0)
	}
	n.must("register_arm", "new")
	for context, want := range map[string]float64{"member": 0.2, "guest": 0.02} {
		if got := n.expected("new", context); math.Abs(got-want) > 0.03 {
			t.Errorf("a new arm is expected to earn %.3f of a %s, want %v", got, context, want)
		}
	}
}
