package anomaly

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"sync"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner/engine"
)

const tailsConfig = `{"method":"tails"}`

func TestTails(t *testing.T) { inEditions(t, testTails) }

func testTails(t *testing.T, cfg string) {
	e := build(t, cfg, false)
	c, r := client{t, goldentest.InProcess(e)}, rand.New(rand.NewPCG(1, 2))
	for i := range 1000 {
		if id, _ := c.add(r.NormFloat64()); id != fmt.Sprint(i) {
			t.Fatalf("the id is %s, want %d", id, i)
		}
	}
	if got := c.score(0.5); got > 1 {
		t.Errorf("a usual number scores %v", got)
	}
	for _, method := range []string{"update", "overwrite"} {
		if got := c.must(method, "any", x(0.5)).(float64); got > 1 {
			t.Errorf("%s: a usual number scores %v", method, got)
		}
	}
	want := c.score(50)
	if _, got := c.add(50); got != want || got < 3 {
		t.Errorf("an outlier scores %v, before it was added %v", got, want)
	}
	if got := c.must("add_bulk", list(1, 2)); goldentest.Compare(goldentest.List{"1001", "1002"}, got, goldentest.AsIs, 0) != nil {
		t.Errorf("the ids of a list are %v", got)
	}
	if c.must("clear_row", "1") != true || len(c.ids()) > 0 {
		t.Error("there are rows")
	}

	again := build(t, cfg, false)
	goldentest.Load(t, again, e.Pack(nil), engine.FromFile)
	loaded := client{t, goldentest.InProcess(again)}
	if got, want := loaded.score(2), c.score(2); got != want {
		t.Errorf("after loading, a number scores %v, want %v", got, want)
	}
	if id, _ := loaded.add(1); id != "1003" {
		t.Errorf("after loading, the id is %s", id)
	}
	c.must("clear")
	if got := c.score(50); got != 0 {
		t.Errorf("after clear, a number scores %v", got)
	}
}

// A number that is not finite changes nothing, not even if it is the last one in a
// list.
func TestTailsRefuses(t *testing.T) { inEditions(t, testTailsRefuses) }

func testTailsRefuses(t *testing.T, cfg string) {
	e := build(t, cfg, false)
	c := client{t, goldentest.InProcess(e)}
	c.add(1)
	before := e.Pack(nil)
	nan := `the number "x" is not a finite number: NaN`
	c.fails(nan, "add", x(math.NaN()))
	c.fails(nan, "overwrite", "1", x(math.NaN()))
	c.fails(nan, "calc_score", x(math.NaN()))
	c.fails(nan, "add_bulk", list(1, 2, math.NaN()))
	c.fails(`the number "x" is too large: 1e+51 is beyond ±1e+50`, "add", x(1e51))
	goldentest.SameObject(t, "the model", before, e.Pack(nil), goldentest.AsIs, 0)

	check(t, `{"method":"tails","parameter":{},"converter":{}}`, "invalid configuration",
		[]string{`"parameter" is not used ()`, `"converter" is not used ()`})
}

// series is a random series of numbers with an anomaly every 500 points.
func series(n int) (values []float64) {
	r := rand.New(rand.NewPCG(1, 2))
	for i := range n {
		values = append(values, r.NormFloat64())
		if i%500 == 499 {
			values[i] = 20
		}
	}
	return values
}

// A cluster returns the same scores for a series as one server, whichever servers
// receive its points.
func TestTailsCluster(t *testing.T) { inEditions(t, testTailsCluster) }

func testTailsCluster(t *testing.T, cfg string) {
	cluster, nodes := cluster(t, cfg, 3)
	cluster.RingOrder = func(string) []int { return []int{1, 2, 0} }
	one := alone(t, cfg)
	for i, value := range series(2000) {
		_, want := one.add(value)
		if _, got := nodes[i%3].add(value); got != want {
			t.Fatalf("point %d scores %v, want %v", i, got, want)
		}
	}
	cluster.Mix()
	for i, n := range nodes {
		if got, want := n.score(20), one.score(20); math.Abs(got-want) > 1e-9 {
			t.Errorf("server %d: the score is %v, want %v", i, got, want)
		}
	}
	if a, _ := nodes[0].add(1); a != "1000667" {
		t.Errorf("the id is %s", a)
	}
}

// If the server of a series does not answer, another one continues with what it
// has from MIX.
func TestTailsWithoutOwner(t *testing.T) { inEditions(t, testTailsWithoutOwner) }

func testTailsWithoutOwner(t *testing.T, cfg string) {
	cluster, nodes := cluster(t, cfg, 2)
	cluster.RingOrder = func(string) []int { return []int{1, 0} }
	failing, failed := false, 0
	cluster.Fault = func(goldentest.PeerCall) error {
		if failing {
			failed++
			return errors.New("request timed out")
		}
		return nil
	}
	for _, value := range series(1400) {
		nodes[0].add(value)
	}
	cluster.Mix()
	failing = true
	if _, score := nodes[0].add(0.5); score > 2 {
		t.Errorf("a usual number scores %v", score)
	}
	if _, score := nodes[0].add(20); score < 3 {
		t.Errorf("an outlier scores %v", score)
	}
	if failed != 1 {
		t.Errorf("the server that does not answer was called %d times", failed)
	}
}

// Concurrent calls, of which some are forwarded.
func TestTailsTogether(t *testing.T) { inEditions(t, testTailsTogether) }

func testTailsTogether(t *testing.T, cfg string) {
	cluster, nodes := cluster(t, cfg, 2)
	cluster.Alone = false
	cluster.RingOrder = func(string) []int { return []int{1, 0} }
	row := goldentest.List{goldentest.List{goldentest.List{"a", "b"}}, goldentest.List{goldentest.List{"x", 1.0}}, goldentest.List{}}
	var all sync.WaitGroup
	for _, n := range nodes {
		for range 2 {
			all.Go(func() {
				for i := range 200 {
					for _, d := range []goldentest.Value{row, x(float64(i % 7))} {
						if _, err := n.do("add", d); err != nil {
							t.Error(err)
						}
						if _, err := n.do("calc_score", d); err != nil {
							t.Error(err)
						}
					}
				}
			})
		}
	}
	all.Wait()
	want := map[string]string{tailsConfig: "400 400", secondTailsConfig: "0 800"}[cfg] // in edition 2, the row has an owner
	if got := status(cluster.Engines[0])["num_data"] + " " + status(cluster.Engines[1])["num_data"]; got != want {
		t.Errorf("the servers have %s data, want %s", got, want)
	}
}

func BenchmarkTailsAdd(b *testing.B) {
	rng := rand.New(rand.NewPCG(1, 2))
	add, row := goldentest.Direct(filled(b, secondTailsConfig, 1000, rng), "add"), rowOf64(rng)
	b.ReportAllocs()
	for b.Loop() {
		if _, err := add(row); err != nil {
			b.Fatal(err)
		}
	}
}

func BenchmarkTailsScore(b *testing.B) { benchmarkScore(b, secondTailsConfig, 1000) }
