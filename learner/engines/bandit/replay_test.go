package bandit

import (
	"math/rand/v2"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
)

// Changes of a server can be repeated on the model of another one, which has other results: the same
// pulls and rewards are added as the first time.
func TestRepeatOnOtherModel(t *testing.T) {
	for method := range parameters {
		for _, assume := range []bool{false, true} {
			c := goldentest.NewCluster(t, New, "bandit", settings(method, assume), 1)
			first := node{c.Engines[0], t, c.Caller(0)}
			arms := []string{"x", "y", "z"}
			for _, arm := range arms {
				first.must("register_arm", arm)
			}
			random := rand.New(rand.NewPCG(1, 2))
			for range 50 {
				arm := first.must("select_arm", "p").(string)
				first.must("register_reward", "p", arm, float64(random.IntN(2)))
			}

			other := newNode(t, settings(method, assume), "z", "y", "x")
			for range 20 {
				other.must("register_reward", "p", "z", 1.0)
			}
			before := other.Engine.(*Bandit).tallyOf("p")
			c.ReplayOn(t, 0, other.Engine)
			added, want := other.Engine.(*Bandit).tallyOf("p"), first.Engine.(*Bandit).tallyOf("p")
			for _, arm := range arms {
				got := armInfo{added[arm].pulls - before[arm].pulls, added[arm].weight - before[arm].weight}
				if got.pulls != want[arm].pulls || !near(got.weight, want[arm].weight) {
					t.Errorf("%s, assume_unrewarded %v: %v was added for %s, want %v", method, assume, got, arm, want[arm])
				}
			}
		}
	}
}

func near(a, b float64) bool { return a-b < 1e-9 && b-a < 1e-9 }

// tallyOf returns a player's results by the names of the arms.
func (b *Bandit) tallyOf(player string) map[string]armInfo {
	all := map[string]armInfo{}
	for i, arm := range b.arms.order {
		all[b.arms.list[arm].name] = sum(b.find([]byte(player)), arm, i)
	}
	return all
}
