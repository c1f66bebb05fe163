package bench

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"testing"

	"github.com/jubatus/jubatus-go/docs"
	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/integration/testkit/tabletest"
	goclient "github.com/jubatus/jubatus-go/rpc/client"
)

// startStarters starts a standalone server and a group of three with the starter of a type.
func startStarters(t testing.TB, typ string) (alone *harness.Server, g *harness.Group) {
	config, _ := docs.Starter(typ)
	g = &harness.Group{Name: "test", Location: harness.StartEmbedded(t).Location}
	for range 3 {
		g.Servers = append(g.Servers, g.Start(t, "juba"+typ, porttest.Addr(t),
			"-n", g.Name, "-d", t.TempDir(), "-f", harness.WriteFile(t, "config.json", string(config))))
	}
	for _, s := range g.Servers {
		s.Active(t)
	}
	g.Proxy = g.Start(t, "juba"+typ+"_proxy", porttest.Addr(t))
	return harness.Serve(t, "juba"+typ, string(config)), g
}

// One client sends the rows of each table as fast as it can, ten in a call: to one server, and through a proxy to three.
func BenchmarkGoalTablesShared(b *testing.B) {
	for typ, limit := range map[string]float64{"classifier": 0.01, "regression": 0.02} {
		b.Run(typ, func(b *testing.B) {
			alone, g := startStarters(b, typ)
			settle := func() { // as the servers do by themselves within four seconds
				for range 4 {
					g.Servers[0].Mix(b)
				}
			}
			lost, tables := 0.0, 0.0
			for _, table := range tabletest.Tables {
				if table.Stream || table.Regression != (typ == "regression") {
					continue
				}
				one, three := tableFigure(b, table, alone.Addr, "", func() {}), tableFigure(b, table, g.Proxy.Addr, g.Name, settle)
				fmt.Printf("\n%s: one server %.4g, three servers %.4g\n", table.Name, one, three)
				tables++
				if table.Regression {
					lost += three/one - 1
				} else {
					lost += one - three
				}
			}
			goal.Share(b, typ+": accuracy, or share of the RMSE, that three servers lose on average", lost/tables, limit)
		})
	}
}

// tableFigure clears a model, trains it, calls learned, and returns the accuracy or the RMSE of the test.
func tableFigure(t testing.TB, table tabletest.Table, addr, name string, learned func()) float64 {
	c, ctx := goclient.Dial(addr), t.Context()
	defer c.Close()
	rows, n := table.Rows(t)
	target := func(r tabletest.Row) float64 {
		x, _ := strconv.ParseFloat(r.Label, 64)
		return x
	}
	err := c.Classifier(name).Clear(ctx) // which all types have
	for some := range slices.Chunk(rows[:n], 10) {
		var examples []goclient.Example
		var observations []goclient.Observation
		for _, r := range some {
			examples = append(examples, goclient.Example{Label: r.Label, Data: r.Data})
			observations = append(observations, goclient.Observation{Value: target(r), Data: r.Data})
		}
		if err == nil && table.Regression {
			_, err = c.Regression(name).Train(ctx, observations...)
		} else if err == nil {
			_, err = c.Classifier(name).Train(ctx, examples...)
		}
	}
	learned()
	sum := 0.0
	for _, r := range rows[n:] {
		var values []float64
		var answer goclient.LabelPrediction
		if err != nil {
			t.Fatal(err)
		} else if !table.Regression {
			if answer, err = c.Classifier(name).Predict(ctx, r.Data); answer.Label == r.Label {
				sum++
			}
		} else if values, err = c.Regression(name).Estimate(ctx, r.Data); err == nil {
			sum += math.Pow(values[0]-target(r), 2)
		}
	}
	if table.Regression {
		return math.Sqrt(sum / float64(len(rows)-n))
	}
	return sum / float64(len(rows)-n)
}
