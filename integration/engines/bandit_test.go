package engines

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// designs are pages of a shop, with the share of visitors who buy.
var designs = map[string]float64{"plain": 0.05, "photos": 0.1, "video": 0.15, "reviews": 0.5}

const (
	bestDesign = "reviews"
	visitors   = 1500
)

// campaign shows designs to simulated visitors and reports the rewards. The
// visitors are the same in every test.
type campaign struct {
	harness.Client
	random *rand.Rand
}

func newCampaign(c harness.Client) campaign { return campaign{c, rand.New(rand.NewPCG(1, 2))} }

// show shows n visitors of a country the designs that the server chooses, and
// returns how many of them saw the best one.
func (c campaign) show(country string, n int) (best int) {
	c.T.Helper()
	for range n {
		design := c.Do("select_arm", country).(string)
		reward := 0.0
		if c.random.Float64() < designs[design] {
			reward = 1
		}
		if ok := c.Do("register_reward", country, design, reward); ok != true {
			c.T.Fatalf("the reward for %s was answered %v", design, ok)
		}
		if design == bestDesign {
			best++
		}
	}
	return best
}

// designsTried returns how often each design was shown in a country, and how often
// visitors bought.
func designsTried(c harness.Client, country string) (shown map[string]int64, all int64, bought float64) {
	c.T.Helper()
	shown = map[string]int64{}
	for _, e := range c.Do("get_arm_info", country).(goldentest.Map) {
		info := e.Value.(goldentest.List)
		shown[e.Key.(string)] = info[0].(int64)
		all += info[0].(int64)
		bought += info[1].(float64)
	}
	return shown, all, bought
}

// seeded returns a documented configuration with a seed, if the method has one.
func seeded(t testing.TB, method string) string {
	t.Helper()
	text, err := os.ReadFile(harness.Path("docs/examples/bandit/" + method + ".json"))
	if err != nil {
		t.Fatal(err)
	}
	if method == "ucb1" {
		return string(text)
	}
	return strings.Replace(string(text), `"assume_unrewarded"`, `"seed": 1, "assume_unrewarded"`, 1)
}

// Every method finds the best design, and continues with it after a restart
// from the saved model.
func TestShop(t *testing.T) {
	need.CI(t)
	t.Parallel()
	for _, method := range []string{"epsilon_greedy", "epsilon_decreasing", "ucb1", "ts", "softmax", "exp3"} {
		t.Run(method, func(t *testing.T) {
			t.Parallel()
			s := harness.Serve(t, "jubabandit", seeded(t, method))
			c := newCampaign(s.Client(t, ""))
			if _, err := c.Try("select_arm", "jp"); err == nil || !strings.Contains(err.Error(), "arm is not registered") {
				t.Errorf("select_arm without arms: %v", err)
			}
			for _, design := range slices.Sorted(maps.Keys(designs)) {
				c.Do("register_arm", design)
			}
			c.show("jp", visitors)
			before, all, _ := designsTried(c.Client, "jp")
			if all != visitors {
				t.Errorf("%d trials, want %d", all, visitors)
			}
			c.Do("save", "shop")
			c.Do("clear")
			c.Do("load", "shop")
			if after, _, _ := designsTried(c.Client, "jp"); fmt.Sprint(after) != fmt.Sprint(before) {
				t.Errorf("after load %v, want %v", after, before)
			}
			share := float64(c.show("jp", 300)) / 300
			t.Logf("%v shown, of the last 300 visitors %.2f got %s", before, share, bestDesign)
			if share < 0.6 {
				t.Errorf("%.2f of the last visitors got the best design", share)
			}
			s.Stop(t)
		})
	}
}

// Three servers share the countries. After a MIX, each has the results of all,
// and no reward received meanwhile is lost. If one is killed, another one
// continues from there.
func TestShopCluster(t *testing.T) {
	need.CI(t)
	t.Parallel()
	g := harness.StartEngines(t, harness.StartEmbedded(t), "bandit", seeded(t, "ts"), 3, true)
	c := newCampaign(g.Proxy.Client(t, g.Name))
	for _, design := range slices.Sorted(maps.Keys(designs)) {
		if ok := c.Do("register_arm", design); ok != true {
			t.Fatalf("register_arm(%s) is %v", design, ok)
		}
	}
	var countries []string
	for i := range 9 {
		countries = append(countries, fmt.Sprintf("country%d", i))
	}
	const each = 200
	for _, country := range countries {
		c.show(country, each)
	}
	homes := map[string]int{} // which server has a country
	for i, s := range g.Servers {
		for _, country := range countries {
			if _, all, _ := designsTried(s.Client(t, g.Name), country); all > 0 {
				if _, twice := homes[country]; twice || all != each {
					t.Errorf("%s: %d trials at %d", country, all, i)
				}
				homes[country] = i
			}
		}
	}
	t.Logf("the countries are at %v", homes)

	// Visitors continue to arrive during repeated mixes.
	mixed := make(chan error, 1)
	go func() {
		client := g.Servers[0].Dial(t)
		var err error
		for range 20 {
			if _, err = client.CallArgs(t.Context(), "do_mix"); err != nil {
				break
			}
		}
		mixed <- err
	}()
	for _, country := range countries {
		c.show(country, each)
	}
	if err := <-mixed; err != nil {
		t.Fatal(err)
	}
	g.Servers[0].Mix(t)
	for _, country := range countries {
		_, _, bought := designsTried(c.Client, country)
		for i, s := range g.Servers {
			if _, all, b := designsTried(s.Client(t, g.Name), country); all != 2*each || b != bought {
				t.Errorf("%s at %d: %d trials and %v bought, want %d and %v", country, i, all, b, 2*each, bought)
			}
		}
	}

	const victim = "country0"
	harness.Kill(t, g.Servers[homes[victim]].Program)
	best := 0
	poll.Until(t, "another server continues", func() bool {
		_, err := c.Try("select_arm", victim)
		return err == nil
	})
	for range 3 {
		best += c.show(victim, 20)
	}
	if best < 45 {
		t.Errorf("the other server showed the best design to %d of 60", best)
	}
}
