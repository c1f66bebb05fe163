package bandit

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

type list = goldentest.List

// adaptiveNodes returns a cluster of the method adaptive with the arms a, b and c. Its changes are recorded.
func adaptiveNodes(t testing.TB, parameters string, n int) (*goldentest.Cluster, []node) {
	c := goldentest.NewCluster(t, New, "bandit", `{"edition": 2, "method": "adaptive", "parameter": {"seed": 1`+parameters+`}}`, n)
	nodes := make([]node, n)
	for i := range nodes {
		nodes[i] = node{c.Engines[i], t, c.Caller(i)}
		for _, arm := range []string{"a", "b", "c"} {
			nodes[i].must("register_arm", arm)
		}
	}
	return c, nodes
}

func adaptiveNode(t testing.TB, parameters string) node {
	_, nodes := adaptiveNodes(t, parameters, 1)
	return nodes[0]
}

// visitor returns a context with a category.
func visitor(likes string) list { return list{list{list{"likes", likes + "x"}}, list{}, list{}} }

func (n node) choose(likes string) (id, arm string, probability float64) {
	n.t.Helper()
	choice := n.must("choose", visitor(likes)).(list)
	return choice[0].(string), choice[1].(string), choice[2].(float64)
}

// totals returns the pulls and the rewards of all arms.
func (n node) totals() (pulls int64, rewards float64) {
	for _, e := range n.must("get_arms").(goldentest.Map) {
		pulls, rewards = pulls+e.Value.(list)[0].(int64), rewards+e.Value.(list)[1].(float64)
	}
	return pulls, rewards
}

// serve lets n visitors come, each of whom likes one arm, and returns the share that has got it.
// A reward of NaN is not reported.
func (n node) serve(r *rand.Rand, visitors int, liked, other float64) float64 {
	right := 0
	for range visitors {
		likes, reward := string(rune('a'+r.IntN(3))), other
		id, arm, _ := n.choose(likes)
		if arm == likes {
			right, reward = right+1, liked
		}
		if !math.IsNaN(reward) {
			n.must("reward", id, reward)
		}
	}
	return float64(right) / float64(visitors)
}

func TestContextsWithAnyRewards(t *testing.T) {
	for _, rewards := range [][2]float64{{1, 0}, {1, math.NaN()}, {19.9, math.NaN()}, {-200, -240}, {1e-9, 0}, {1e40, -1e40}, {1001, 1000}} {
		n, r := adaptiveNode(t, ""), rand.New(rand.NewPCG(1, 1))
		n.serve(r, 300, rewards[0], rewards[1])
		if right := n.serve(r, 300, rewards[0], rewards[1]); right < 0.95 {
			t.Errorf("with the rewards %v, %.2f of the choices are right", rewards, right)
		}
	}
}

func TestOneWrongRewardDoesLittleHarm(t *testing.T) {
	n, r := adaptiveNode(t, ""), rand.New(rand.NewPCG(1, 1))
	n.serve(r, 1000, 1, 0)
	n.must("train", list{list{"a", 1e40, visitor("b")}})
	if right := n.serve(r, 500, 1, 0); right < 0.9 {
		t.Errorf("%.2f of the choices are right", right)
	}
}

func TestProbabilitiesAreTrue(t *testing.T) {
	n := adaptiveNode(t, "")
	n.must("train", list{list{"a", -1.0, visitor("a")}, list{"b", -1.0, visitor("a")}, list{"c", -1.1, visitor("a")}})
	const draws = 3000
	counts, stated := map[string]float64{}, map[string]float64{}
	for range draws {
		_, arm, p := n.choose("a")
		counts[arm], stated[arm] = counts[arm]+1, p
	}
	for _, arm := range []string{"a", "b", "c"} {
		if math.Abs(counts[arm]/draws-stated[arm]) > 0.03 {
			t.Errorf("%s has the probability %.3f, but %v of %d choices", arm, stated[arm], counts[arm], draws)
		}
	}
	if sum := stated["a"] + stated["b"] + stated["c"]; math.Abs(sum-1) > 1e-12 || stated["c"] >= stated["a"] {
		t.Errorf("the probabilities are %v", stated)
	}
}

func TestChoicesWithoutRewardCountAsZero(t *testing.T) {
	c, nodes := adaptiveNodes(t, `, "reward_timeout": 2.5`, 1)
	n := nodes[0]
	want := func(pulls int64, rewards float64) {
		t.Helper()
		if gotPulls, got := n.totals(); gotPulls != pulls || got != rewards {
			t.Fatalf("%d trials with the rewards %v, want %d with %v", gotPulls, got, pulls, rewards)
		}
	}
	expired, _, _ := n.choose("a")
	c.Passed.Add(int64(2500*time.Millisecond) - 1)
	overtaken, _, _ := n.choose("a")
	want(0, 0)
	c.Passed.Add(1)
	if _, err := n.try("reward", expired, 1.0); err == nil || !strings.Contains(err.Error(), "reward_timeout") {
		t.Errorf("a reward after the timeout: %v", err)
	}
	for i := range int64(5) { // which show that rewards arrive in order
		prompt, _, _ := n.choose("a")
		want(1+i, 2*float64(i))
		n.must("reward", prompt, 2.0)
	}
	want(7, 10)
	n.must("reward", overtaken, 5.0)
	want(7, 15)
	if _, err := n.try("reward", overtaken, 5.0); err == nil {
		t.Error("a choice has got two rewards")
	}
	c.Passed.Add(int64(time.Hour))
	deleted, arm, _ := n.choose("a")
	want(7, 15)
	n.must("delete_arm", arm)
	if n.must("reward", deleted, 1.0) != false {
		t.Error("the reward of a deleted arm was learned")
	}
	if !bytes.Equal(c.Replay(t, 0).Pack(nil), n.Pack(nil)) {
		t.Error("the replay leads to another model")
	}
}

// Whatever the order of rewards and the number of clients, each choice is one pull.
func TestEachChoiceCountsOnce(t *testing.T) {
	c, nodes := adaptiveNodes(t, "", 1)
	c.Alone = false
	n := nodes[0]
	var clients sync.WaitGroup
	for seed := range uint64(4) {
		clients.Go(func() {
			r := rand.New(rand.NewPCG(seed, 1))
			for range 20 {
				ids := make([]string, 10)
				for i := range ids {
					ids[i], _, _ = n.choose("a")
				}
				for _, i := range r.Perm(len(ids))[:3] {
					n.must("reward", ids[i], 1.0)
				}
			}
		})
	}
	clients.Wait()
	c.Passed.Add(int64(time.Hour))
	for range 4 {
		n.choose("a")
	}
	replayed := c.Replay(t, 0)
	for _, n := range []node{n, {replayed, t, goldentest.InProcess(replayed)}} {
		if pulls, rewards := n.totals(); pulls != 800 || rewards != 240 {
			t.Errorf("%d trials with the rewards %v, want 800 with 240", pulls, rewards)
		}
	}
}

func TestOnlyClearEndsChoices(t *testing.T) {
	n := adaptiveNode(t, "")
	id, _, _ := n.choose("a")
	goldentest.Load(t, n, n.Pack(nil), engine.FromFile)
	n.must("reward", id, 1.0)

	id, _, _ = n.choose("a")
	n.must("clear")
	n.must("register_arm", "a")
	if _, err := n.try("reward", id, 1.0); err == nil {
		t.Error("a choice is still open after clear")
	}
}

func TestServersShareContexts(t *testing.T) {
	c, nodes := adaptiveNodes(t, "", 3)
	r := rand.New(rand.NewPCG(1, 1))
	for range 3 {
		nodes[0].serve(r, 100, 1, 0)
		nodes[1].serve(r, 50, 1, 0)
		c.Mix()
	}
	if pulls, _ := nodes[2].totals(); pulls != 450 {
		t.Errorf("the third server knows %d trials of 450", pulls)
	}
	if right := nodes[2].serve(r, 100, 1, 0); right < 0.95 {
		t.Errorf("%.2f of the third server's first choices are right", right)
	}
}

// The plain sum of three servers that have learned the same rewards would expect nearly three times as much.
func TestMixIsDamped(t *testing.T) {
	c, nodes := adaptiveNodes(t, "", 3)
	var values list
	for i := range 100 {
		values = append(values, list{fmt.Sprint("key", i), "same"})
	}
	context := list{values, list{}, list{}}
	for _, n := range nodes {
		for range 10 {
			n.must("train", list{list{"a", 1.0, context}, list{"b", -1.0, context}})
		}
	}
	expected := func() float64 {
		a, s := c.Engines[0].(*adaptive), &scratch{probe: fv.NewProbe()}
		if err := a.convert(goldentest.Append(nil, context), s.probe, s); err != nil {
			t.Fatal(err)
		}
		byArm := zeros[estimate](nil, a.Model.arms)
		a.Model.contexts.estimate(s.probe, byArm, &s.workspace)
		return byArm[a.Model.arms.order[0]].gain
	}
	before := expected()
	c.Mix()
	if after := expected(); math.Abs(before-1) > 0.1 || after < 1 || after > math.Sqrt(3) {
		t.Errorf("the expected reward is %.2f before the MIX and %.2f after it", before, after)
	}
}

// play lets a player choose n times, and returns the share of an arm.
func (n node) play(times int, arm string, reward func(arm string) float64) (share float64) {
	for range times {
		chosen := n.must("select_arm", "p").(string)
		n.must("register_reward", "p", chosen, reward(chosen))
		if chosen == arm {
			share += 1 / float64(times)
		}
	}
	return share
}

func TestPlayersWithAnyRewards(t *testing.T) {
	for _, unit := range []float64{1, 1e-12, 1e40} {
		n, r := adaptiveNode(t, `, "assume_unrewarded": false`), rand.New(rand.NewPCG(1, 1))
		seconds := func(arm string) float64 {
			return unit * (map[string]float64{"a": -240, "b": -200, "c": -230}[arm] + 50*r.NormFloat64())
		}
		if share := n.play(1000, "b", seconds); share < 0.85 {
			t.Errorf("with the unit %v, the best arm has %.2f of the trials", unit, share)
		}
	}
}

func TestMemoryFollowsChanges(t *testing.T) {
	for parameters, forgets := range map[string]bool{"": false, `, "memory": 300`: true} {
		c, nodes := adaptiveNodes(t, parameters, 1)
		n, r := nodes[0], rand.New(rand.NewPCG(1, 1))
		means := map[string]float64{"a": 2, "b": 1, "c": 0}
		reward := func(arm string) float64 { return means[arm] + r.NormFloat64()/2 }
		both := func(times int) (players, contexts float64) {
			for range times {
				id, arm, _ := n.choose("a")
				n.must("reward", id, reward(arm))
				if arm == "c" {
					contexts += 1 / float64(times)
				}
			}
			return n.play(times, "c", reward), contexts
		}
		both(3000)
		c.Mix()
		means["c"] = 3
		both(1000)
		if players, contexts := both(200); forgets && min(players, contexts) < 0.9 || !forgets && players > 0.1 {
			t.Errorf("with %q, the new best arm has %.2f of a player's choices and %.2f of a context's", parameters, players, contexts)
		}
		if pulls, _ := n.totals(); pulls != map[bool]int64{false: 8400, true: 600}[forgets] {
			t.Errorf("with %q, there are %d trials", parameters, pulls)
		}
	}
}

// Forgetting must not depend on when a MIX takes place.
func TestAgingIsAssociative(t *testing.T) {
	var infos []string
	for _, interval := range []int{7, 1000} {
		c, nodes := adaptiveNodes(t, `, "memory": 10, "assume_unrewarded": false`, 1)
		for i := range 30 {
			nodes[0].must("register_reward", "p", string(rune('a'+i%3)), float64(i))
			if i%interval == 6 {
				c.Mix()
			}
		}
		infos = append(infos, fmt.Sprintf("%.9v", nodes[0].must("get_arm_info", "p")))
	}
	if infos[0] != infos[1] {
		t.Errorf("%s differs from %s", infos[0], infos[1])
	}
}

func TestAdaptiveRefusals(t *testing.T) {
	n, empty := adaptiveNode(t, ""), newNode(t, `{"edition": 2, "method": "adaptive"}`)
	good := list{"a", 1.0, visitor("a")}
	before := n.Pack(nil)
	for _, c := range []struct {
		node
		method string
		args   list
		want   string
	}{
		{empty, "choose", list{visitor("a")}, "add some with register_arm"},
		{empty, "select_arm", list{"p"}, "add some with register_arm"},
		{n, "register_reward", list{"p", "d", 1.0}, `there is no arm \"d\"`},
		{n, "register_reward", list{"p", "a", math.NaN()}, "the reward is not a finite number"},
		{n, "train", list{list{good, list{"d", 1.0, visitor("a")}}}, `there is no arm \"d\"`},
		{n, "train", list{list{good, list{"a", math.Inf(1), visitor("a")}}}, "the reward is not a finite number"},
		{n, "train", list{list{good, list{"a", 1.0, list{list{}, list{list{"x", math.Inf(1)}}}}}}, "not a finite number"},
		{n, "choose", list{list{list{}, list{list{"x", math.Inf(1)}}}}, "not a finite number"},
		{n, "reward", list{"127.0.0.1_9199-00", 1.0}, "there is no open choice"},
		{newNode(t, settings("ts", true)), "choose", list{visitor("a")}, `only the method \"adaptive\"`},
	} {
		if _, err := c.try(c.method, c.args...); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s%v: %v, want %s", c.method, c.args, err, c.want)
		}
	}
	if !bytes.Equal(before, n.Pack(nil)) {
		t.Error("a refused call has changed the model")
	}
	for text, want := range map[string]string{
		`{"method": "adaptive"}`: `needs "edition": 3`,
		`{"edition": 2, "method": "adaptive", "parameter": {"memory": 0}}`:          "10 <= memory",
		`{"edition": 2, "method": "adaptive", "parameter": {"reward_timeout": -1}}`: "0 < reward_timeout",
		`{"edition": 2, "method": "adaptive", "parameter": {"memroy": 100}}`:        "memroy",
	} {
		cfg, err := config.Parse([]byte(text))
		if err == nil {
			_, err = New(cfg, goldentest.Env(false))
		}
		if e := new(config.Error); !errors.As(err, &e) || !strings.Contains(e.Diagnostic(), want) {
			t.Errorf("%s: %v, want %s", text, err, want)
		}
	}
}

func FuzzAdaptiveModel(f *testing.F) {
	seed := adaptiveNode(f, "")
	seed.serve(rand.New(rand.NewPCG(1, 1)), 3, 1, 0)
	seed.play(3, "", func(string) float64 { return 1 })
	f.Add(seed.Pack(nil))
	f.Fuzz(func(t *testing.T, model []byte) {
		n, r := adaptiveNode(t, `, "memory": 10`), mpack.NewReader(model)
		commit, err := n.Unpack(&r, engine.FromFile)
		if err != nil {
			return
		}
		commit()
		n.must("register_arm", "a")
		n.must("select_arm", "p")
		id, _, _ := n.choose("a")
		n.must("reward", id, 1.0)
		n.must("get_arms")
	})
}

func TestPickCoversTheInterval(t *testing.T) {
	var got []int
	for _, x := range []float64{0, 0.249, 0.25, 0.999, 1} {
		got = append(got, pick([]float64{0.25, 0, 0.75}, x))
	}
	if want := []int{0, 0, 2, 2, 2}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func BenchmarkGoalBanditGrowth(b *testing.B) {
	run := func(visitors int) func(int) {
		return func(int) {
			n, r := newNode(b, `{"edition": 2, "method": "adaptive"}`, "a", "b", "c"), rand.New(rand.NewPCG(1, 1))
			for i := range visitors { // ever new features and players, and most choices stay open
				if id, _, _ := n.choose(fmt.Sprint(i)); r.IntN(20) == 0 {
					n.must("reward", id, 1.0)
				}
				n.must("select_arm", fmt.Sprint(i))
			}
		}
	}
	goal.Ratio(b, "bandit: time for 200,000 choices / for 20,000", 3, run(20_000), run(200_000), 15)
}
