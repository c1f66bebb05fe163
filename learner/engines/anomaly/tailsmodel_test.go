package anomaly

import (
	"fmt"
	"hash/crc32"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/features/columns"
)

const secondTailsConfig = `{"edition":2,"method":"tails"}`

// inEditions runs a test with the configuration of each edition.
func inEditions(t *testing.T, test func(t *testing.T, cfg string)) {
	t.Run("edition 1", func(t *testing.T) { test(t, tailsConfig) })
	t.Run("edition 2", func(t *testing.T) { test(t, secondTailsConfig) })
}

// datumOf returns a datum from keys, each followed by its string or number.
func datumOf(pairs ...goldentest.Value) goldentest.Value {
	texts, nums := goldentest.List{}, goldentest.List{}
	for p := range slices.Chunk(pairs, 2) {
		if _, ok := p[1].(string); ok {
			texts = append(texts, goldentest.List(p))
		} else {
			nums = append(nums, goldentest.List(p))
		}
	}
	return goldentest.List{texts, nums, goldentest.List{}}
}

func (c client) added(d goldentest.Value) float64 {
	c.t.Helper()
	return c.must("add", d).(goldentest.List)[1].(float64)
}

func TestTailsEditions(t *testing.T) {
	check(t, `{"method":"tails","columns":{}}`, "invalid configuration", []string{`"columns" is not used ()`})
	check(t, `{"edition":2,"method":"tails","converter":{}}`, "invalid configuration", []string{`"converter" is not used ()`})

	implicit, explicit := build(t, tailsConfig, false), build(t, `{"edition":1,"method":"tails"}`, false)
	for _, e := range []engine.Engine{implicit, explicit} {
		client{t, goldentest.InProcess(e)}.added(datumOf("host", "web1", "cpu", 24.0))
	}
	goldentest.SameObject(t, "the model", implicit.Pack(nil), explicit.Pack(nil), goldentest.AsIs, 0)
}

func TestTailsColumns(t *testing.T) {
	e := build(t, `{"edition":2,"method":"tails","columns":{"host":"category","note":"ignored","n":"number"}}`, false)
	c := client{t, goldentest.InProcess(e)}
	for i := range 300 {
		c.added(datumOf("host", float64(i%2), "cpu", strconv.Itoa(20+60*(i%2)), "note", math.NaN()))
	}
	if got := c.must("calc_score", datumOf("host", "0", "cpu", 80.0)).(float64); got < 3 {
		t.Errorf("the number of another host scores %v", got)
	}
	if s := status(e); s["num_series"] != "2" || s["num_columns"] != "2" {
		t.Errorf("the status is %v", s)
	}
	var kinds []string
	for _, column := range c.must("get_columns").(goldentest.List) {
		kinds = append(kinds, fmt.Sprint(column.(goldentest.List)[:2]))
	}
	if got, want := strings.Join(kinds, ""), "[cpu number][host category][n number][note ignored]"; got != want {
		t.Errorf("the columns are %s, want %s", got, want)
	}
	alone(t, tailsConfig).fails(columns.ErrNone.Error(), "get_columns")
	c.fails(`the number "n" is too large: 1e+60 is beyond ±1e+50`, "add", datumOf("n", "1e60"))
}

// A list whose vectors have different lengths is learned except for those that do not fit.
func TestTailsBulkWithMisfit(t *testing.T) {
	e := build(t, `{"edition":2,"method":"tails","columns":{"v":"vector"}}`, false)
	data := slices.Repeat(goldentest.List{datumOf("v[0]", 1.0, "v[1]", 2.0)}, 50)
	data[40] = datumOf("v[0]", 1.0)
	c := client{t, goldentest.InProcess(e)}
	for _, partly := range []bool{true, false} { // the second time, the length is known beforehand
		_, err := c.do("add_bulk", data)
		if n := status(e)["num_data"]; err == nil || strings.Contains(err.Error(), "were learned") != partly || n != "49" {
			t.Errorf("%s data are learned, and the error is %v", n, err)
		}
	}
}

// hostReport returns the i-th datum of several hosts that report in turn.
func hostReport(i int, r *rand.Rand) goldentest.Value {
	host := i % 6
	cpu := 20 + 10*float64(host) + r.NormFloat64()
	if i%700 == 699 {
		cpu += 30
	}
	at := time.Date(2024, 1, 1, 0, i, 0, 0, time.UTC).Format(time.RFC3339)
	return datumOf("host", fmt.Sprint("web", host), "request", fmt.Sprint("r", i), "at", at, "cpu", cpu)
}

func byChecksum(key string) []int {
	first := int(crc32.ChecksumIEEE([]byte(key)) % 3)
	return []int{first, (first + 1) % 3, (first + 2) % 3}
}

// A cluster returns the same scores for the series of hosts as one server, whichever servers
// receive their points, and its servers share the work.
func TestTailsHostsInCluster(t *testing.T) {
	cluster, nodes := cluster(t, secondTailsConfig, 3)
	cluster.RingOrder = byChecksum
	one, r := alone(t, secondTailsConfig), rand.New(rand.NewPCG(1, 2))
	for i := range 3000 {
		d := hostReport(i, r)
		want, got := one.added(d), nodes[r.IntN(3)].added(d)
		// Young series are also compared with the sample, which is another one on each server.
		if i >= 1200 && math.Abs(got-want) > 1e-9 || i >= 1200 && i%700 == 699 && got < 3 {
			t.Fatalf("point %d scores %v, want %v", i, got, want)
		}
		if i%400 == 399 {
			cluster.Mix()
		}
	}
	busy := 0
	for _, e := range cluster.Engines {
		if status(e)["num_data"] != "2800" { // as of the last MIX
			busy++
		}
	}
	if busy < 2 {
		t.Errorf("%d servers learn", busy)
	}
}

// The journal of each server leads to the same model and state again, also from a checkpoint.
func TestTailsReplay(t *testing.T) {
	inEditions(t, func(t *testing.T, cfg string) {
		cluster, nodes := cluster(t, cfg, 3)
		cluster.RingOrder = byChecksum
		r := rand.New(rand.NewPCG(1, 2))
		for i := range 900 {
			n := nodes[r.IntN(3)]
			n.added(hostReport(i, r))
			n.added(x(r.NormFloat64()))
			switch i % 200 {
			case 50:
				n.must("add_bulk", goldentest.List{hostReport(i, r), x(1), datumOf("a", 1.0, "b", "2")})
			case 99:
				cluster.Mix()
				cluster.Checkpoint()
			case 199:
				cluster.Mix()
			}
			if i%300 != 280 {
				continue
			}
			for k, e := range cluster.Engines {
				again := cluster.Replay(t, k)
				goldentest.SamePrepared(t, "the model", e.Pack(nil), again.Pack(nil), goldentest.AsIs, 0, func(v goldentest.Value) goldentest.Value {
					return v.(goldentest.List)[0] // without the next id, which clusters ignore
				})
				if string(engine.AppendState(nil, e)) != string(engine.AppendState(nil, again)) {
					t.Errorf("after %d rounds, the state of server %d differs", i, k)
				}
			}
		}
	})
}

// BenchmarkTailsData measures add for several kinds of data in both editions.
func BenchmarkTailsData(b *testing.B) {
	numbers := func(n int, r *rand.Rand, pairs ...goldentest.Value) goldentest.Value {
		for k := range n {
			pairs = append(pairs, fmt.Sprint("n", k), r.NormFloat64())
		}
		return datumOf(pairs...)
	}
	host := func(i int) string { return fmt.Sprint("web", i%10) }
	for _, c := range []struct {
		name string
		next func(i int, r *rand.Rand) goldentest.Value
	}{
		{"1", func(_ int, r *rand.Rand) goldentest.Value { return numbers(1, r) }},
		{"5", func(_ int, r *rand.Rand) goldentest.Value { return numbers(5, r) }},
		{"64", func(_ int, r *rand.Rand) goldentest.Value { return numbers(64, r) }},
		{"host+1", func(i int, r *rand.Rand) goldentest.Value { return numbers(1, r, "host", host(i)) }},
		{"host+3", func(i int, r *rand.Rand) goldentest.Value { return numbers(3, r, "host", host(i)) }},
		{"2strings+2", func(i int, r *rand.Rand) goldentest.Value {
			return numbers(2, r, "host", host(i%2), "status", host(r.IntN(2)))
		}},
	} {
		for e, cfg := range []string{tailsConfig, secondTailsConfig} {
			b.Run(fmt.Sprintf("data=%s/edition=%d", c.name, e+1), func(b *testing.B) {
				add, r := goldentest.Direct(build(b, cfg, false), "add"), rand.New(rand.NewPCG(1, 2))
				data := make([][]byte, 5000)
				learn := func(i int) {
					if _, err := add(data[i%len(data)]); err != nil {
						b.Fatal(err)
					}
				}
				for i := range data {
					data[i] = goldentest.Append(nil, goldentest.List{c.next(i, r)})
					learn(i)
				}
				b.ReportAllocs()
				for i := 0; b.Loop(); i++ {
					learn(i)
				}
			})
		}
	}
}
