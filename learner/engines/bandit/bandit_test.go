package bandit

import (
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner/engine"
)

// server is an engine under test, with a way to call it.
type node struct {
	engine.Engine
	t    testing.TB
	call goldentest.Caller
}

// parameters are those of every method, to be completed by a seed.
var parameters = map[string]string{
	"epsilon_greedy": `"epsilon": 0.5`, "epsilon_decreasing": `"decreasing_rate": 0.9`,
	"softmax": `"tau": 0.5`, "exp3": `"gamma": 0.3`, "ts": "", "ucb1": "",
}

// settings are the configuration of a method with seed 10.
func settings(method string, assumeUnrewarded bool) string {
	p := fmt.Sprintf(`"assume_unrewarded": %v`, assumeUnrewarded)
	if parameters[method] != "" {
		p += ", " + parameters[method]
	}
	if method != "ucb1" {
		p += `, "seed": 10`
	}
	return fmt.Sprintf(`{"method": %q, "parameter": {%s}}`, method, p)
}

func newNode(t testing.TB, cfg string, arms ...string) node {
	t.Helper()
	e := goldentest.Build(t, New, cfg, goldentest.Env(true))
	n := node{e, t, goldentest.InProcess(e)}
	for _, arm := range arms {
		n.must("register_arm", arm)
	}
	return n
}

func (n node) try(method string, params ...goldentest.Value) (goldentest.Value, error) {
	n.t.Helper()
	answer, err := n.call(method, goldentest.Append(nil, goldentest.List(params)))
	if err != nil {
		return nil, err
	}
	v, err := goldentest.Decode(answer)
	if err != nil {
		n.t.Fatal(err)
	}
	return v, nil
}

func (n node) must(method string, params ...goldentest.Value) goldentest.Value {
	n.t.Helper()
	v, err := n.try(method, params...)
	if err != nil {
		n.t.Fatalf("%s%v: %v", method, params, err)
	}
	return v
}

// info returns the result of get_arm_info as text.
func (n node) info(player string) string {
	n.t.Helper()
	var all []string
	for _, e := range n.must("get_arm_info", player).(goldentest.Map) {
		l := e.Value.(goldentest.List)
		all = append(all, fmt.Sprintf("%v:%v/%v", e.Key, l[0], l[1].(float64)))
	}
	return strings.Join(all, " ")
}

// pulls returns how often a player has tried any arm.
func (n node) pulls(player string) int64 {
	var h history
	b := n.Engine.(*Bandit)
	h.load(b.arms, b.find([]byte(player)))
	return h.pulls
}

func (n node) wantInfo(player, want string) {
	n.t.Helper()
	if got := n.info(player); got != want {
		n.t.Errorf("%s has %s, want %s", player, got, want)
	}
}

func TestArmsOfAllPlayers(t *testing.T) {
	n := newNode(t, settings("ucb1", false), "b", "a", "gone")
	n.must("register_reward", "jp", "a", 1.5)
	n.must("register_reward", "de", "a", 2.0)
	n.must("register_reward", "de", "gone", 1.0)
	n.must("delete_arm", "gone")
	n.must("register_arm", "new")
	if got, want := fmt.Sprint(n.must("get_arms")), "[{a [2 3.5]} {b [0 0]} {new [0 0]}]"; got != want {
		t.Errorf("the arms are %s, want %s", got, want)
	}
}

// The choices of a new server among three arms without results.
func TestSequences(t *testing.T) {
	for method, want := range map[string]string{
		"epsilon_greedy":     "x y x x z x x x y x x x",
		"epsilon_decreasing": "x y y x x z x z z z y y",
		"softmax":            "z x y z y x x z x x z z",
		"exp3":               "z x y z y x x z x x z z",
		"ts":                 "x y x z y z x x z y z y",
		"ucb1":               "x y z x y z x y z x y z",
	} {
		n := newNode(t, settings(method, true), "x", "y", "z")
		var got []string
		for range 12 {
			got = append(got, n.must("select_arm", "p").(string))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s chose %q, want %s", method, got, want)
		}
	}
}

func TestExp3Rewards(t *testing.T) {
	n := newNode(t, `{"method": "exp3", "parameter": {"assume_unrewarded": false, "gamma": 0.1}}`, "a", "b")
	n.must("register_reward", "p", "a", 0.5)
	n.wantInfo("p", "a:1/0.05 b:0/0")
	n.must("register_reward", "p", "a", int64(1))
	n.wantInfo("p", "a:2/0.14779995923983236 b:0/0")
}

// All players have the same arms. Deleting one deletes all players' results
// with it.
func TestArms(t *testing.T) {
	n := newNode(t, settings("ucb1", false))
	for _, c := range []struct {
		method, name string
		want         bool
	}{
		{"register_arm", "b", true}, {"register_arm", "a", true}, {"register_arm", "b", false},
		{"delete_arm", "c", false}, {"register_arm", "", true}, {"delete_arm", "", true}, {"delete_arm", "", false},
	} {
		if got := n.must(c.method, c.name); got != c.want {
			t.Errorf("%s(%s) is %v", c.method, c.name, got)
		}
	}
	n.must("register_reward", "p", "a", 1.0)
	n.must("register_reward", "p", "b", 2.0)
	n.wantInfo("p", "a:1/1 b:1/2")
	n.wantInfo("q", "a:0/0 b:0/0")
	n.must("delete_arm", "b")
	n.wantInfo("p", "a:1/1")
	n.must("register_arm", "b")
	n.wantInfo("p", "a:1/1 b:0/0")
	if a := n.Engine.(*Bandit).arms; a.list[a.order[1]].name != "b" {
		t.Error("an arm that was registered again is not the last")
	}
	if got := n.pulls("p"); got != 1 {
		t.Errorf("%d trials of p, want 1", got)
	}
	n.must("clear")
	if got := n.info("p"); got != "" {
		t.Errorf("after clear there are %s", got)
	}
}

func TestUnknownArm(t *testing.T) {
	for method := range parameters {
		n := newNode(t, settings(method, true))
		if _, err := n.try("select_arm", "p"); !isError(err, "arm is not registered") {
			t.Errorf("%s: select_arm without arms: %v", method, err)
		}
		n.must("register_arm", "a")
		got, err := n.try("register_reward", "p", "zz", 1.0)
		lenient := method == "exp3" || method == "ts"
		if lenient && (err != nil || got != false) || !lenient && !isError(err, "arm_id is not registered: zz") {
			t.Errorf("%s: a reward for an unknown arm: %v, %v", method, got, err)
		}
		if known := n.must("reset", "p"); known != !lenient {
			t.Errorf("%s: the player was known afterwards: %v", method, known)
		}
		if known := n.must("reset", "p"); known != false {
			t.Errorf("%s: the player is known after a reset", method)
		}
	}
}

func isError(err error, text string) bool {
	var failure *goldentest.CallError
	return errors.As(err, &failure) && failure.Object == text
}

func TestThompsonRewards(t *testing.T) {
	n := newNode(t, settings("ts", true), "a")
	for _, reward := range []goldentest.Value{0.5, -1.0, math.NaN(), int64(2)} {
		for _, arm := range []string{"a", "zz"} {
			if _, err := n.try("register_reward", "p", arm, reward); !isError(err, "reward is not in {0,1}") {
				t.Errorf("reward %v for %s: %v", reward, arm, err)
			}
		}
	}
	n.must("register_reward", "p", "a", int64(1))
	n.wantInfo("p", "a:0/1")
	n.must("select_arm", "p") // more successes than pulls
}

// The better arm is chosen even if exponentials overflow or underflow.
func TestExtremeWeights(t *testing.T) {
	for method, rewards := range map[string][2]float64{"softmax": {1e6, 1}, "exp3": {1e6, 0}} {
		for _, sign := range []float64{1, -1} {
			n := newNode(t, settings(method, false), "good", "bad")
			better, worse := rewards[0], rewards[1]
			if sign < 0 {
				better, worse = -worse, -better
			}
			n.must("register_reward", "p", "bad", worse)
			n.must("register_reward", "p", "good", better)
			good := 0
			for range 200 {
				if n.must("select_arm", "p") == "good" {
					good++
				}
			}
			if good < 150 {
				t.Errorf("%s: the good arm was chosen %d times of 200", method, good)
			}
		}
	}
}

func TestArguments(t *testing.T) {
	n := newNode(t, settings("ucb1", false), "a")
	for _, c := range []struct {
		method string
		params goldentest.List
	}{
		{"register_arm", goldentest.List{}}, {"delete_arm", goldentest.List{int64(1)}}, {"reset", goldentest.List{nil}},
		{"select_arm", goldentest.List{goldentest.List{}}}, {"get_arm_info", goldentest.List{}},
		{"register_reward", goldentest.List{"p", "a"}}, {"register_reward", goldentest.List{"p", "a", "1"}},
		{"register_reward", goldentest.List{"p", nil, 1.0}},
	} {
		if _, err := n.try(c.method, c.params...); err != error(goldentest.BadArgument) {
			t.Errorf("%s%v: %v", c.method, c.params, err)
		}
	}
	n.must("register_reward", "p", "a", 1.0, "surplus")
	n.Status(func(k, v string) { t.Errorf("status %s=%s", k, v) })
}

// Every method finds the best arm.
func TestMethodsLearn(t *testing.T) {
	for method := range parameters {
		n := newNode(t, settings(method, true), "poor", "rich", "middling")
		pays := map[string]float64{"poor": 0.1, "middling": 0.3, "rich": 0.7}
		// Rewards follow a fixed pattern, so that the test depends on only one
		// generator.
		due := map[string]float64{}
		rich := 0
		for i := range 3000 {
			arm := n.must("select_arm", "p").(string)
			if arm == "rich" && i >= 2000 {
				rich++
			}
			if due[arm] += pays[arm]; due[arm] >= 1 {
				due[arm]--
				n.must("register_reward", "p", arm, 1.0)
			}
		}
		// Softmax and epsilon-greedy never stop exploring.
		if least := map[string]int{"softmax": 450, "epsilon_greedy": 600}[method]; rich < max(least, 400) {
			t.Errorf("%s chose the best arm %d times of the last 1000", method, rich)
		}
	}
}
