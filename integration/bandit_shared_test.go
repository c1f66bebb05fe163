package integration

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/jubatus/jubatus-go/internal/testkit/goal"
	"github.com/jubatus/jubatus-go/internal/testkit/tabletest"
	goclient "github.com/jubatus/jubatus-go/rpc/client"
)

// One client plays each table once, with the labels as arms: on one server, and through a proxy on three.
func BenchmarkGoalBanditShared(b *testing.B) {
	alone, g := startStarters(b, "bandit")
	lost := 0.0
	for _, name := range tabletest.BanditTables {
		rows := tabletest.Labeled(b, name)
		rand.New(rand.NewPCG(1, 0)).Shuffle(len(rows), func(i, j int) { rows[i], rows[j] = rows[j], rows[i] })
		one, three := meanReward(b, alone.addr, "", rows), meanReward(b, g.proxy.addr, g.name, rows)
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
