package anomaly

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engines/anomaly/outliers"
)

// anomalies returns the scores in the result of get_anomalies.
func (c client) anomalies() map[string]float64 {
	all := map[string]float64{}
	for _, e := range c.must("get_anomalies").(goldentest.Map) {
		all[e.Key.(string)] = e.Value.(goldentest.List)[1].(float64)
	}
	return all
}

func TestLatestAnomalies(t *testing.T) {
	for _, cfg := range []string{`{"edition":2,"method":"tails"}`, lofConfig(5, 10, "")} {
		e := build(t, cfg, false)
		c := client{t, goldentest.InProcess(e)}
		for i := range 300 {
			c.add(float64(i*7919%1009) / 100)
		}
		before := c.anomalies()
		usual, _ := c.add(5.005)
		odd, score := c.add(1000)
		named := c.must("overwrite", "named", x(-1e6)).(float64)
		before[odd], before["named"] = score, named
		if got := c.anomalies(); !maps.Equal(got, before) || got[usual] != 0 {
			t.Errorf("%s: the anomalies are %v, want %v", cfg, got, before)
		}
		c.must("clear_row", odd)
		if c.anomalies()[odd] != 0 {
			t.Errorf("%s: a deleted row is still shown", cfg)
		}
		goldentest.Load(t, e, e.Pack(nil), engine.FromFile)
		if got := c.anomalies(); len(got) > 0 {
			t.Errorf("%s: after load, the anomalies are %v", cfg, got)
		}
		c.add(1e9)
		c.must("clear")
		if len(c.anomalies()) > 0 {
			t.Errorf("%s: there are anomalies after clear", cfg)
		}
	}
}

func TestAnomaliesAreBounded(t *testing.T) {
	c := alone(t, lofConfig(3, 3, ""))
	var want []string
	for i := range 2 * outliers.Max {
		for j := range 3 { // a dense group, and a row far from it
			c.add(float64(i*1000) + float64(j)/100)
		}
		id := fmt.Sprint("odd", 1000+i)
		c.must("overwrite", id, x(float64(i*1000)+100))
		want = append(want, id)
	}
	if got := slices.Sorted(maps.Keys(c.anomalies())); len(got) != outliers.Max || got[len(got)-1] != want[len(want)-1] || slices.Contains(got, want[0]) {
		t.Errorf("the anomalies are %v", got)
	}
}
