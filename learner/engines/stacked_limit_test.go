package engines_test

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/internal/procinfo"
	"github.com/jubatus/jubatus-go/learner/engine"
	data "github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	table "github.com/jubatus/jubatus-go/rpc/service"
)

// This file tests edition 3 of the method adaptive at its memory limit.

// bound gives an engine a limit, and returns what reports an overflow.
func (r running) bound(bytes uint64) func() error {
	return r.Engine.(interface{ Bound(uint64) func() error }).Bound(bytes)
}

func (r running) status() map[string]string {
	status := map[string]string{}
	r.Status(func(key, value string) { status[key] = value })
	return status
}

func (r running) figure(key string) float64 { return must(strconv.ParseFloat(r.status()[key], 64)) }

// order returns a datum with a new id, and one of 40 products of a season. Those that are even have the head 1.
func order(r *rand.Rand, typ string, season, labels int) (head []byte, d *data.Datum) {
	product := r.IntN(40)
	d = keyed("product", fmt.Sprintf("s%dp%d", season, product), "order$id", fmt.Sprintf("u%x", r.Uint64()), "x", r.NormFloat64(), "y", r.Float64())
	if typ == "regression" {
		return mpack.AppendFloat64(nil, float64(1-product%2)), d
	}
	return raw(fmt.Sprint((product + 1) % labels)), d
}

var limitedModels = []struct {
	typ    string
	labels int
}{{"classifier", 2}, {"classifier", 5}, {"regression", 2}}

// mistakes returns in how many of 200 orders of a season a model is wrong.
func (r running) mistakes(t *testing.T, typ string, season, labels int) (n int) {
	for i := range uint64(200) {
		head, d := order(rand.New(rand.NewPCG(i, 9)), typ, season, labels)
		want, answer := must(goldentest.Decode(head)), must(goldentest.Decode(r.ask(t, typ, d))).(list)[0]
		if typ == "regression" {
			answer = math.Round(answer.(float64))
		} else {
			answer = slices.MaxFunc(answer.(list), func(a, b goldentest.Value) int {
				return int(math.Copysign(1, a.(list)[1].(float64)-b.(list)[1].(float64)))
			}).(list)[0]
		}
		if answer != want {
			n++
		}
	}
	return n
}

// A model drops ids and past seasons, keeps a season that is rare but still comes, and names the column of ids.
func TestLearningNeverStops(t *testing.T) {
	need.CI(t)
	need.Sequential(t)
	t.Parallel()
	for _, m := range limitedModels {
		n, r := start(t, m.typ, thirdLinear), rand.New(rand.NewPCG(1, 1))
		n.bound(512 << 10) // for several hundred features
		for row := range 40000 {
			season := 1 + row/4000
			if row%8 == 0 {
				season = 0
			}
			head, d := order(r, m.typ, season, m.labels)
			if err := trainOne(n, head, d); err != nil || n.figure("features_fill") >= 1 {
				t.Fatalf("%v, row %d: %v, and the status is %v", m, row, err, n.status())
			}
		}
		if rare, latest := n.mistakes(t, m.typ, 0, m.labels), n.mistakes(t, m.typ, 10, m.labels); rare > 0 || latest > 0 {
			t.Errorf("%v: %d mistakes in the rare season, and %d in the latest", m, rare, latest)
		}
		if _, d := order(r, m.typ, 1, m.labels); bytes.Contains(n.must(t, "explain", d.Append(nil)), []byte("product$")) {
			t.Errorf("%v: the first season is still known", m)
		}
		var dropped []float64 // by column
		for _, column := range must(goldentest.Decode(n.must(t, "get_columns", mpack.AppendBool(nil, true)))).(list) {
			dropped = append(dropped, float64(column.(list)[8].(int64)))
		}
		total := n.figure("dropped_features") + n.figure("dropped_values")
		if dropped[0] < 39000 || dropped[0]+dropped[1] != total || n.figure("dropped_features") < 5000 || n.status()["dropped_column"] != "order$id" {
			t.Errorf("%v: the columns have dropped %v, and the status is %v", m, dropped, n.status())
		}
	}
}

// recording keeps the changes of calls.
type recording []engine.Change

func (r *recording) Between() {}
func (r *recording) Changed(c engine.Change) {
	c.Args, c.Outside = bytes.Clone(c.Args), bytes.Clone(c.Outside)
	if c.Method != "" {
		*r = append(*r, c)
	}
}

// Replay from a checkpoint gives the same model, also on a server with another limit.
func TestReplayRepeatsEvictions(t *testing.T) {
	need.Sequential(t)
	t.Parallel()
	for _, m := range limitedModels {
		live, restored, r := start(t, m.typ, third), start(t, m.typ, third), rand.New(rand.NewPCG(2, 2))
		live.bound(256 << 10)
		call := func(n running, prepare func(c *engine.Call)) {
			var c engine.Call
			c.Begin(new(sync.RWMutex), table.Update)
			prepare(&c)
			if err := n.Handlers()["train"](&c); err != nil {
				t.Fatal(err)
			}
			c.Recorded()
		}
		var journal recording
		for batch := range uint64(60) {
			if batch == 30 {
				goldentest.Load(t, restored, live.Pack(nil), engine.FromFile)
				journal = nil
				if engine.ReadState(new(mpack.NewReader(engine.AppendState(nil, live.Engine))), restored.Engine) != nil {
					t.Fatal("the state is refused")
				}
			}
			var examples [][]byte
			for range 70 {
				head, d := order(r, m.typ, 0, m.labels)
				examples = append(examples, array(head, d.Append(nil)))
			}
			call(live, func(c *engine.Call) {
				c.N, c.Args = 1, mpack.NewReader(array(examples...))
				c.Record(&journal, "train", batch+1)
			})
		}
		before := restored.figure("dropped_features")
		for _, change := range journal {
			call(restored, func(c *engine.Call) { c.Replay(change) })
		}
		if before == 0 || restored.figure("dropped_features") == before || !bytes.Equal(live.Pack(nil), restored.Pack(nil)) {
			t.Errorf("%v: the replay leads from %v evictions to %v, and the live model is %v", m, before, restored.status(), live.status())
		}
	}
}

// Servers evict the same features whatever happens during MIXes, and the smallest limit counts.
func TestNodesEvictAlike(t *testing.T) {
	need.Sequential(t)
	t.Parallel()
	for seed := range need.Sample[uint64](2, 6) {
		m, r, rows := limitedModels[seed%3], rand.New(rand.NewPCG(seed, 4)), 0
		fresh := func(i int) running {
			n := node(t, m.typ, []string{thirdLinear, third}[seed/3])
			n.bound([]uint64{1 << 20, 256 << 10, 0}[i])
			return n
		}
		nodes := []running{fresh(0), fresh(1), fresh(2)}
		learn := func() {
			for range r.IntN(200) {
				rows++
				if head, d := order(r, m.typ, 0, m.labels); trainOne(nodes[r.IntN(3)], head, d) != nil {
					t.Fatal("a row is refused")
				}
			}
		}
		for round := range 20 {
			learn()
			mixLate(t, nodes, r.IntN(6), learn)
			if round%7 == 6 { // a restart
				restarted := fresh(round % 3)
				goldentest.Load(t, restarted, nodes[round%3].Pack(nil), engine.FromFile)
				nodes[round%3] = restarted
			}
		}
		nodes = append(nodes, fresh(0))
		goldentest.Load(t, nodes[3], nodes[0].Pack(nil), engine.FromPeer)
		mixLate(t, nodes, -1, func() {})
		mixLate(t, nodes, -1, func() {})
		for _, n := range nodes {
			goldentest.SameObject(t, "columns", nodes[0].must(t, "get_columns", mpack.AppendBool(nil, true)), n.must(t, "get_columns", mpack.AppendBool(nil, true)), goldentest.AsIs, 0)
			_, d := order(r, m.typ, 0, m.labels)
			goldentest.SameObject(t, "answer", nodes[0].ask(t, m.typ, d), n.ask(t, m.typ, d), goldentest.AsIs, 1e-4)
			counted := must(goldentest.Decode(n.must(t, "get_columns", mpack.AppendBool(nil, true)))).(list)[0].(list)[3]
			if n.figure("num_features") != nodes[0].figure("num_features") || n.figure("dropped_features") == 0 || counted != int64(rows) {
				t.Errorf("seed %d: %v of %d rows count; the status is %v, and that of the first node %v", seed, counted, rows, n.status(), nodes[0].status())
			}
		}
		if fill, wrong := nodes[1].figure("features_fill"), nodes[3].mistakes(t, m.typ, 0, m.labels); fill > 1 || wrong > 0 {
			t.Errorf("seed %d: the smallest node is filled by %v, and %d answers are wrong", seed, fill, wrong)
		}
	}
}

// Ids as keys take only a part of the memory, and a number without a column is still learned.
func TestEverNewKeys(t *testing.T) {
	n := start(t, "regression", thirdLinear)
	n.bound(1 << 20)
	for row := range 20000 {
		d, y := keyed(fmt.Sprint("user", row), 1.0, fmt.Sprint("tag", row), "yes"), 0.0
		if row > 10000 && row%2 == 0 {
			d.AddNum("late", 5)
			y = 10
		}
		if err := trainOne(n, mpack.AppendFloat64(nil, y), d); err != nil {
			t.Fatal(err)
		}
	}
	estimate := must(goldentest.Decode(n.ask(t, "regression", keyed("late", 5.0)))).(list)[0].(float64)
	if size := len(n.Pack(nil)); size > 1<<19 || math.Abs(estimate-10) > 1 {
		t.Errorf("the model has %d bytes and estimates %v; its status is %v", size, estimate, n.status())
	}
}

func TestTooManyLabels(t *testing.T) {
	n := start(t, "classifier", thirdLinear)
	overflow, labels := n.bound(256<<10), 0
	for ; overflow() == nil && labels < 1000; labels++ {
		n.must(t, "set_label", raw(fmt.Sprint(labels)))
	}
	if err := overflow(); err == nil || labels < 100 || !strings.Contains(err.Error(), fmt.Sprint(labels, " labels")) {
		t.Errorf("after %d labels: %v", labels, err)
	}
	n.must(t, "delete_label", raw("0"))
	if overflow() != nil {
		t.Error(overflow())
	}
}

// A diff has only the part of the network that has learned, and a MIX changes no answer of its only server.
func TestDiffsHaveWhatHasChanged(t *testing.T) {
	t.Parallel()
	n, r := node(t, "classifier", third), rand.New(rand.NewPCG(1, 1))
	learn := func(rows, values int) (size int) {
		for range rows {
			a, b := r.IntN(values), r.IntN(2)
			n.learn(t, "classifier", (a+b)%2, keyed("a", fmt.Sprint("a", a), "b", fmt.Sprint("b", b)))
		}
		probe := keyed("a", "a700", "b", "b1")
		size, before := len(n.Mixables()[0].Diff(nil)), n.ask(t, "classifier", probe)
		mixLate(t, []running{n}, -1, func() {})
		goldentest.SameObject(t, "answer", before, n.ask(t, "classifier", probe), goldentest.AsIs, 0.02)
		return size
	}
	if all, few := learn(6000, 3000), learn(250, 2); 2*few > all {
		t.Errorf("the diff of all values has %d bytes, and that of a few rows %d", all, few)
	}
}

// BenchmarkGoalForever learns ten million rows, each with three new ids. Their labels depend on a user, who
// is drawn from a heavy tail, and on products that are replaced every 200,000 rows.
func BenchmarkGoalForever(b *testing.B) {
	const batch, million, limit = 500, 1_000_000, 128 << 20
	run := func(limit uint64) (heaps, times []float64, accuracy float64) {
		n, r := start(b, "classifier", third), rand.New(rand.NewPCG(1, 1))
		n.bound(limit)
		users, took, right, asked := rand.NewZipf(r, 1.1, 1, 1e9), time.Duration(0), 0, 0
		effect := func(of, id uint64) float64 { return rand.New(rand.NewPCG(of, id*0x9e3779b97f4a7c15)).NormFloat64() }
		for row := batch; row <= 10*million; row += batch {
			var labels []bool
			var queries, examples [][]byte
			for range batch {
				user, product, x := users.Uint64(), uint64(row/200_000*3000+r.IntN(3000)), r.NormFloat64()
				d := keyed("user", fmt.Sprint("u", user), "product", fmt.Sprint("p", product), "x", x)
				for _, key := range []string{"order", "session", "trace"} {
					d.AddString(key, "i"+strconv.FormatUint(r.Uint64(), 36))
				}
				label := r.Float64()*(1+math.Exp(-effect(1, user)-1.5*effect(2, product)-x/2)) < 1
				labels, queries = append(labels, label), append(queries, d.Append(nil))
				examples = append(examples, array(raw(fmt.Sprint(label)), queries[len(queries)-1]))
			}
			if row > million && row%(20*batch) == 0 {
				for i, scores := range must(goldentest.Decode(must(n.call("classify", array(array(queries...)))))).(list) {
					asked++
					if scores.(list)[1].(list)[1].(float64) > 0 == labels[i] {
						right++
					}
				}
			}
			params, began := array(array(examples...)), procinfo.CPU()
			must(n.call("train", params))
			took += procinfo.CPU() - began
			if row%million == 0 {
				var stats runtime.MemStats
				runtime.GC()
				runtime.ReadMemStats(&stats)
				heaps, times, took = append(heaps, float64(stats.HeapAlloc>>20)), append(times, took.Seconds()), 0
			}
		}
		b.Logf("limit %d MB: MB %v; CPU µs a row %.1f; %d of %d right; %v", limit>>20, heaps, times, right, asked, n.status())
		return heaps, times, float64(right) / float64(asked)
	}
	heaps, times, accuracy := run(limit)
	_, _, unlimited := run(0)
	mean := func(x []float64) float64 { return (x[0] + x[1] + x[2]) / 3 }
	goal.Share(b, "largest heap of the limit", slices.Max(heaps)/(limit>>20), 1)
	goal.Median(b, "largest heap after the first million rows, by the smallest", []float64{slices.Max(heaps[1:]) / slices.Min(heaps[1:])}, 1.15)
	goal.Median(b, "CPU time for the last three million rows, by that for the second to fourth", []float64{mean(times[7:]) / mean(times[1:])}, 1.15)
	goal.Share(b, "accuracy lost against a model without a limit", unlimited-accuracy, 0.01)
}
