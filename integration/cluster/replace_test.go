package cluster

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

// fleet is a cluster of any type whose servers have state directories and come and go.
type fleet struct {
	harness.Group
	typ, config string
}

func newFleet(t testing.TB, typ, config string) *fleet {
	f := &fleet{harness.Group{Name: "test", Location: harness.StartEmbedded(t).Location}, typ, harness.WriteFile(t, "config.json", config)}
	f.Proxy = f.Start(t, "juba"+typ+"_proxy", porttest.Addr(t))
	f.grow(t)
	poll.Until(t, "the proxy finds the server", func() bool {
		_, err := f.Proxy.Client(t, f.Name).Try("get_config")
		return err == nil
	})
	return f
}

// grow adds a server.
func (f *fleet) grow(t testing.TB) {
	t.Helper()
	dir := t.TempDir()
	s := f.Start(t, "juba"+f.typ, porttest.Addr(t), "-n", f.Name, "-f", f.config, "-d", dir, "--state", filepath.Join(dir, "state"))
	s.ModelDir, f.Servers = dir, append(f.Servers, s)
	s.Active(t)
}

// shrink stops the oldest server and destroys its disk.
func (f *fleet) shrink(t testing.TB) {
	t.Helper()
	s := f.Servers[0]
	f.Servers = f.Servers[1:]
	s.Stop(t)
	if err := os.RemoveAll(s.ModelDir); err != nil {
		t.Fatal(err)
	}
}

func (f *fleet) tool(t testing.TB, command, file string) {
	t.Helper()
	if code, out, diag := harness.RunProgram(t, "", "jubatus", "cluster", command, f.Location[0], f.Location[1], file); code != 0 {
		t.Fatalf("cluster %s: exit code %d\n%s%s", command, code, out, diag)
	}
}

// markingEngine is a type of server whose answers show whether it has an update.
type markingEngine struct {
	typ, config string
	// write makes an update. It returns what has needs to find it.
	write func(c harness.Client, id string) (mark goldentest.Value, err error)
	has   func(c harness.Client, mark goldentest.Value) (bool, error)
	mixed bool // whether other servers have the update only after a MIX
}

// calling returns a write that is one call.
func calling(method string, args func(id string) goldentest.List) func(harness.Client, string) (goldentest.Value, error) {
	return func(c harness.Client, id string) (goldentest.Value, error) {
		_, err := c.Try(method, args(id)...)
		return id, err
	}
}

// mentioning returns a has that looks for the mark anywhere in the result of a call.
func mentioning(method string, args ...goldentest.Value) func(harness.Client, goldentest.Value) (bool, error) {
	return func(c harness.Client, mark goldentest.Value) (bool, error) {
		answer, err := c.Try(method, args...)
		return mentions(answer, mark) == 1, err
	}
}

func mentions(v, mark goldentest.Value) (n int) {
	switch v := v.(type) {
	case goldentest.List:
		for _, e := range v {
			n += mentions(e, mark)
		}
	case goldentest.Map:
		for _, e := range v {
			n += mentions(e.Key, mark) + mentions(e.Value, mark)
		}
	case string:
		if v == mark {
			n++
		}
	}
	return n
}

func oneNumber(key string, value float64) goldentest.List {
	return goldentest.List{goldentest.List{}, goldentest.List{goldentest.List{key, value}}}
}

const plainNumbers = `"converter": {"num_rules": [{"key": "*", "type": "num"}]}`

var markingRecommender = markingEngine{
	typ: "recommender", config: `{"method": "inverted_index", ` + plainNumbers + `}`,
	write: calling("update_row", func(id string) goldentest.List { return goldentest.List{id, oneNumber(id, 1)} }),
	has:   func(c harness.Client, id goldentest.Value) (bool, error) { return mentioning("decode_row", id)(c, id) },
}

var markingBandit = markingEngine{
	typ: "bandit", config: `{"method": "ucb1", "parameter": {"assume_unrewarded": false}}`,
	write: calling("register_arm", func(id string) goldentest.List { return goldentest.List{id} }),
	has:   mentioning("get_arm_info", "player"),
}

func markingEngines() []markingEngine {
	type list = goldentest.List
	row := func(id string) list { return list{id, oneNumber("x", rand.Float64())} }
	return []markingEngine{markingRecommender, markingBandit, {
		typ: "graph", config: `{"method": "graph_wo_index", "parameter": {"damping_factor": 0.9, "landmark_num": 5}}`,
		write: func(c harness.Client, id string) (goldentest.Value, error) {
			property := goldentest.Map{{Key: "id", Value: id}}
			node, err := c.Try("create_node")
			if err == nil {
				_, err = c.Try("update_node", node, property)
			}
			if err != nil {
				return nil, err
			}
			edge, err := c.Try("create_edge", node, list{property, node, node})
			return list{id, node, edge}, err
		},
		has: func(c harness.Client, mark goldentest.Value) (bool, error) {
			m := mark.(list)
			if has, err := mentioning("get_node", m[1])(c, m[0]); !has {
				return false, err
			}
			return mentioning("get_edge", m[1], m[2])(c, m[0])
		},
	}, {
		typ: "stat", config: `{"window_size": 100000}`,
		write: calling("push", func(id string) list { return list{id, 1.0} }),
		has: func(c harness.Client, id goldentest.Value) (bool, error) {
			sum, err := c.Try("sum", id)
			return sum == 1.0, err
		},
	}, {
		typ: "burst", config: `{"method": "burst", "parameter": {"window_batch_size": 5, "batch_interval": 10,
			"max_reuse_batch_num": 5, "costcut_threshold": -1, "result_window_rotate_size": 5}}`,
		write: calling("add_keyword", func(id string) list { return list{list{id, 2.0, 1.0}} }),
		has:   mentioning("get_all_keywords"),
	}, {
		typ: "anomaly", mixed: true, config: `{"method": "lof", "parameter": {"nearest_neighbor_num": 2,
			"reverse_nearest_neighbor_num": 3, "method": "inverted_index_euclid", "parameter": {}}, ` + plainNumbers + `}`,
		write: calling("overwrite", row), has: mentioning("get_all_rows"),
	}, {
		typ: "nearest_neighbor", mixed: true, config: `{"method": "lsh", "parameter": {"hash_num": 8}, ` + plainNumbers + `}`,
		write: calling("set_row", row), has: mentioning("get_all_rows"),
	}, {
		typ: "classifier", mixed: true, config: `{"method": "perceptron", ` + plainNumbers + `}`,
		write: calling("train", func(id string) list { return list{list{row(id)}} }), has: mentioning("get_labels"),
	}, {
		typ: "regression", mixed: true, config: `{"method": "PA", "parameter": {"sensitivity": 0.1}, ` + plainNumbers + `}`,
		write: calling("train", func(id string) list { return list{list{list{1.0, oneNumber(id, 1)}}} }),
		has: func(c harness.Client, id goldentest.Value) (bool, error) {
			values, err := c.Try("estimate", list{oneNumber(id.(string), 1)})
			return err == nil && values.(list)[0] != 0.0, err
		},
	}, {
		typ: "weight", mixed: true, config: countingWeight.config,
		write: calling("update", func(id string) list { return list{harness.TextDatum(id)} }),
		has: func(c harness.Client, id goldentest.Value) (bool, error) {
			weights, err := c.Try("calc_weight", harness.TextDatum(id.(string)+" unseen"))
			return err == nil && weights.(list)[0].(list)[1] != weights.(list)[1].(list)[1], err
		},
	}, {
		typ: "clustering", mixed: true, config: `{"method": "kmeans", "parameter": {"k": 1, "seed": 0}, "compressor_method": "simple",
			"compressor_parameter": {"bucket_size": 2}, ` + plainNumbers + `}`,
		write: calling("push", func(id string) list { return list{list{row(id), row("other " + id)}} }), has: mentioning("get_core_members_light"),
	}}
}

// Under load, a cluster grows from one server to three, replaces all three in turn, and shrinks to
// one. No call fails or is lost, and no read is wrong. Stat divides its keys by backup and load.
func TestServersAreReplaced(t *testing.T) {
	need.System(t)
	t.Parallel()
	for _, e := range markingEngines() {
		t.Run(e.typ, func(t *testing.T) {
			if e.typ != "recommender" && e.typ != "classifier" { // one whose rows have owners, and one that mixes
				need.Further(t)
			}
			t.Parallel()
			f := newFleet(t, e.typ, e.config)
			load := startMarking(t, f, e)
			backup := filepath.Join(t.TempDir(), "backup.tar")
			for _, grows := range []bool{true, true, true, false, true, false, true, false, false, false} {
				load.await(t)
				switch {
				case grows:
					f.grow(t)
				case e.typ != "stat":
					f.shrink(t)
				default:
					load.paused(func() {
						f.tool(t, "backup", backup)
						f.shrink(t)
						f.tool(t, "load", backup)
					})
				}
			}
			load.await(t)
			load.end()
			f.Servers[0].Mix(t)
			for _, mark := range load.marks {
				if has, err := e.has(load.client, mark); !has {
					t.Fatalf("%v of %d updates is missing: %v\n%s", mark, len(load.marks), err, f.Servers[0].Out.String())
				}
			}
		})
	}
}

// marking is a client that writes and reads through the proxy.
type marking struct {
	client harness.Client
	end    func()

	mu    sync.Mutex // held during its calls
	marks []goldentest.Value
}

func startMarking(t *testing.T, f *fleet, e markingEngine) *marking {
	x := &marking{client: f.Proxy.Client(t, f.Name)}
	step := func() {
		mark, err := e.write(x.client, fmt.Sprint("id", len(x.marks)))
		if err != nil {
			t.Errorf("update %d: %v", len(x.marks), err)
			return
		}
		x.marks = append(x.marks, mark)
		if e.mixed {
			return
		}
		for _, mark := range []goldentest.Value{mark, x.marks[rand.IntN(len(x.marks))]} {
			if has, err := e.has(x.client, mark); !has {
				t.Errorf("after %d updates, %v is missing: %v", len(x.marks), mark, err)
			}
		}
	}
	stop := make(chan struct{})
	var running sync.WaitGroup
	running.Go(func() {
		for !t.Failed() {
			select {
			case <-stop:
				return
			case <-time.After(20 * time.Millisecond):
				x.paused(step)
			}
		}
	})
	x.end = sync.OnceFunc(func() {
		close(stop)
		running.Wait()
	})
	t.Cleanup(x.end)
	return x
}

// paused calls f while the client makes no other calls.
func (x *marking) paused(f func()) {
	x.mu.Lock()
	defer x.mu.Unlock()
	f()
}

// await waits for some further updates.
func (x *marking) await(t *testing.T) {
	t.Helper()
	var before, now int
	x.paused(func() { before = len(x.marks) })
	poll.Until(t, "further updates", func() bool {
		x.paused(func() { now = len(x.marks) })
		return now >= before+5 || t.Failed()
	})
	if t.Failed() {
		t.FailNow()
	}
}

func BenchmarkGoalRegisterArm(b *testing.B) {
	f := newFleet(b, markingBandit.typ, markingBandit.config)
	f.grow(b)
	f.grow(b)
	register := func(c harness.Client, from int) (took []time.Duration) {
		for i := range 100 {
			began := time.Now()
			if _, err := markingBandit.write(c, fmt.Sprint("arm", from+i)); err != nil {
				b.Error(err)
			}
			took = append(took, time.Since(began))
		}
		return took
	}
	took := register(f.Proxy.Client(b, f.Name), 0)
	slices.Sort(took)
	goal.Time(b, "register_arm on three servers, 95th percentile", took[94], 50*time.Millisecond)
	began := time.Now()
	var clients sync.WaitGroup
	for i := range 16 {
		c := f.Proxy.Client(b, f.Name)
		clients.Go(func() { register(c, 100*(1+i)) })
	}
	clients.Wait()
	goal.Time(b, "for each call of 16 clients, which share commits", time.Since(began)/1600, took[50]/2)
}

// A second server gets all rows of the first one, at a tenth and at full size.
func BenchmarkGoalHandover(b *testing.B) {
	move := func(rows int) (time.Duration, int) {
		f := newFleet(b, markingRecommender.typ, markingRecommender.config)
		c := f.Servers[0].Client(b, f.Name)
		for i := range rows {
			c.Do("update_row", fmt.Sprint("row", i), oneNumber(fmt.Sprint("f", i%100), float64(i)))
		}
		f.Servers[0].Mix(b)
		began := time.Now()
		f.grow(b)
		took := time.Since(began)
		if has, err := mentioning("decode_row", fmt.Sprint("row", rows-1))(f.Servers[1].Client(b, f.Name), "f99"); !has {
			b.Fatalf("the last row has not moved: %v", err)
		}
		return took, harness.Memory(b, f.Servers[1].Process.Pid)
	}
	small, smallMemory := move(10_000)
	large, largeMemory := move(100_000)
	b.Logf("10,000 rows: %v and %d MB; 100,000 rows: %v and %d MB", small, smallMemory>>20, large, largeMemory>>20)
	goal.Time(b, "100,000 rows move to a new server, and at most 12 times as long as 10,000", large, 12*small)
	goal.Share(b, "its memory for each row, of that with 10,000", float64(largeMemory)/float64(10*smallMemory), 1)
}
