package regression

import (
	"math"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/datum"
)

// wine returns the data set of white wines and their ratings in random order.
func wine(t *testing.T) (data []*datum.Datum, ratings []float64) {
	t.Helper()
	table, err := os.ReadFile(need.Data(t, "winequality-white.csv"))
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(table)) {
		if line[0] == '"' {
			continue
		}
		d, columns := &datum.Datum{}, strings.Split(strings.TrimSpace(line), ";")
		for i, column := range columns {
			x, err := strconv.ParseFloat(column, 64)
			if err != nil {
				t.Fatal(err)
			}
			if i < len(columns)-1 {
				d.AddNum(strconv.Itoa(i), x)
			} else {
				ratings = append(ratings, x)
			}
		}
		data = append(data, d)
	}
	rand.New(rand.NewPCG(1, 2)).Shuffle(len(data), func(i, j int) {
		data[i], data[j] = data[j], data[i]
		ratings[i], ratings[j] = ratings[j], ratings[i]
	})
	return data, ratings
}

// Raw columns need no preparation, three servers learn as well as one, and a
// wrong target does not matter.
func TestAdaptiveWine(t *testing.T) {
	data, ratings := wine(t)
	cut := len(data) * 7 / 10
	for _, servers := range []int{1, 3} {
		var engines []engine.Engine
		var calls []*bare
		for range servers {
			e := build(t, `{"method":"adaptive"}`, servers > 1)
			engines, calls = append(engines, e), append(calls, newBare(e))
		}
		for i := range cut {
			calls[i%servers].train(t, ratings[i], data[i])
			if i == cut/2 {
				calls[0].train(t, 1e9, data[i])
			}
			if servers > 1 && i%1000 == 999 {
				if ok, err := goldentest.Mix(engines...); !ok || err != nil {
					t.Fatal(ok, err)
				}
			}
		}
		squares := 0.0
		for i := cut; i < len(data); i++ {
			off := calls[0].estimate(t, data[i]) - ratings[i]
			squares += off * off
		}
		rmse := math.Sqrt(squares / float64(len(data)-cut))
		t.Logf("%d servers: RMSE %.3f", servers, rmse)
		if !(rmse < 0.78) {
			t.Errorf("%d servers: RMSE %.3f, want at most 0.78", servers, rmse)
		}
	}
}

func TestAdaptiveModel(t *testing.T) {
	e := build(t, `{"method":"adaptive"}`, false)
	c := newBare(e)
	if x := c.estimate(t, nums("rooms", 2.0)); x != 0 {
		t.Errorf("%v before the first example, want 0", x)
	}
	for i := range 50 {
		c.train(t, 100+float64(i%5), nums("rooms", float64(i%5)))
	}
	low, high := c.estimate(t, nums("rooms", 1.0)), c.estimate(t, nums("rooms", 3.0))
	if math.Abs(low-101) > 0.5 || math.Abs(high-103) > 0.5 {
		t.Errorf("%v and %v, want 101 and 103", low, high)
	}
	again := build(t, `{"method":"adaptive"}`, true)
	goldentest.Load(t, again, e.Pack(nil), engine.FromFile)
	if x := newBare(again).estimate(t, nums("rooms", 3.0)); math.Abs(x-high) > 1e-6 {
		t.Errorf("the loaded model answers %v, want %v", x, high)
	}
}
