package bench

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/integration/testkit/tabletest"
	"github.com/jubatus/jubatus-go/integration/testkit/visittest"
	goclient "github.com/jubatus/jubatus-go/rpc/client"
)

// One client plays each table once, with the labels as arms: on one server, and through a proxy on three.
func BenchmarkGoalBanditShared(b *testing.B) {
	alone, g := startStarters(b, "bandit")
	lost := 0.0
	for _, name := range tabletest.BanditTables {
		rows := tabletest.Labeled(b, name)
		rand.New(rand.NewPCG(1, 0)).Shuffle(len(rows), func(i, j int) { rows[i], rows[j] = rows[j], rows[i] })
		one, three := meanReward(b, alone.Addr, "", rows), meanReward(b, g.Proxy.Addr, g.Name, rows)
		fmt.Printf("\n%s: one server %.3f, three servers %.3f\n", name, one, three)
		lost += (one - three) / float64(len(tabletest.BanditTables))
	}
	goal.Share(b, "mean reward that three servers lose", lost, 0.04)
}

// meanReward clears a bandit, and returns the share of rows whose label it then chooses.
func meanReward(t testing.TB, addr, name string, rows []tabletest.Row) float64 {
	c := goclient.Dial(addr)
	defer c.Close()
	bandit, arms, right := c.Bandit(name), map[string]bool{}, 0.0
	check := func(_ any, err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	check(nil, bandit.Clear(t.Context()))
	for _, row := range rows {
		if !arms[row.Label] {
			arms[row.Label] = true
			check(bandit.RegisterArm(t.Context(), row.Label))
		}
	}
	for _, row := range rows {
		choice, err := bandit.Choose(t.Context(), row.Data)
		check(nil, err)
		reward := map[bool]float64{true: 1}[choice.ArmID == row.Label]
		check(bandit.Reward(t.Context(), choice.ID, reward))
		right += reward
	}
	return right / float64(len(rows))
}

// crashing is a policy whose visitors arrive at a fixed pace, so that MIX keeps up as on a real site.
// It calls crash once, between two batches.
type crashing struct {
	visittest.Served
	pace    <-chan time.Time
	batches int // until the crash
	crash   func()
}

func (c *crashing) Choose(pulls []visittest.Pull) {
	<-c.pace
	c.batches--
	if c.batches == 0 {
		c.crash()
	}
	c.Served.Choose(pulls)
}

// Click rates change while 2,000 visitors come each second. One of three servers is killed and restarted.
func BenchmarkGoalBanditOverTime(b *testing.B) {
	const visitors, runs = 30_000, 10 // the clicks of one run vary by several percent
	alone, g := startStarters(b, "bandit")
	g.Servers[2].Stop(b) // a server with a state directory takes its place
	addr := porttest.Addr(b)
	options := []string{"-n", g.Name, "-d", b.TempDir(), "--state", b.TempDir()}
	victim := g.Start(b, "jubabandit", addr, options...)
	crash := func() {
		harness.Kill(b, victim.Program)
		victim = g.Start(b, "jubabandit", addr, options...)
	}
	served := func(addr, name string) visittest.Served {
		c := goclient.Dial(addr)
		b.Cleanup(func() { c.Close() })
		if err := c.Bandit(name).Clear(b.Context()); err != nil {
			b.Fatal(err)
		}
		return visittest.Served{T: b, Bandit: c.Bandit(name)}
	}

	for _, situation := range []visittest.Situation{visittest.BestFalls, visittest.BetterAdded, visittest.AllFall} {
		var one, three float64
		for seed := range uint64(runs) {
			single := served(alone.Addr, "")
			one += situation.Run(&single, seed, visitors).Chosen
			victim.Active(b)
			cluster := crashing{served(g.Proxy.Addr, g.Name), time.Tick(50 * time.Millisecond), 20, crash}
			three += situation.Run(&cluster, seed, visitors).Chosen
		}
		goal.Share(b, "clicks that three servers lose when "+situation.Name, 1-three/one, 0.05)
	}
}
