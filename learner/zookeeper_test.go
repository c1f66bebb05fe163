package learner

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/disktest"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/internal/statedir"
	"github.com/jubatus/jubatus-go/learner/cluster/unshared"
	"github.com/jubatus/jubatus-go/learner/engines/stat"
	"github.com/jubatus/jubatus-go/rpc"
)

// unmanagedCluster is a cluster as on ZooKeeper, whose servers share a folder for their files.
type unmanagedCluster struct {
	t            *testing.T
	service      *coordtest.Fake
	tree         *coordtest.FakeClient
	typ, dataDir string
}

func simulateUnmanaged(t *testing.T, typ, config string, test func(*testing.T, *unmanagedCluster)) {
	nettest.Simulate(t, func(t *testing.T) {
		c := &unmanagedCluster{t: t, service: coordtest.NewFake(), typ: typ, dataDir: t.TempDir()}
		c.tree = c.service.Open()
		defer c.tree.Close()
		if err := coord.Prepare(t.Context(), c.tree, typ, "test"); err != nil {
			t.Fatal(err)
		}
		c.configure(config)
		test(t, c)
	})
}

func simulateStat(t *testing.T, test func(*testing.T, *unmanagedCluster)) {
	simulateUnmanaged(t, "stat", `{"window_size": 100}`, test)
}

func (c *unmanagedCluster) configure(config string) {
	if err := coord.WriteConfig(c.t.Context(), c.tree, c.typ, "test", []byte(config)); err != nil {
		c.t.Fatal(err)
	}
}

func (c *unmanagedCluster) prepare(port int) *running {
	r := prepareMember(c.t, c.service, func(o *Options) {
		o.Listener.Close()
		o.Listener, o.Port = nettest.Listen(c.t, port), port
		o.Type = c.typ
		o.DataDir = c.dataDir
		o.CompatibilityMode = true
	})
	if c.typ == "stat" {
		r.model.factory = stat.New
	}
	return r
}

// start starts a server with a state directory of its agent, unless dir is empty.
func (c *unmanagedCluster) start(port int, dir string) *running {
	r := c.prepare(port)
	if dir != "" {
		r.opts.AgentState = &statedir.State{Dir: dir}
	}
	r.run(c.t)
	r.waitActive(c.t, c.service)
	return r
}

func (r *running) expectSum(t *testing.T, want any) {
	t.Helper()
	if got, failure := r.call(t, "sum", "", "key"); got != want {
		t.Errorf("the sum is %v %s, want %v\n%s", got, failure, want, r.log)
	}
}

// partPath returns the path of the file in which a stopping server saves its part.
func (r *running) partPath() string {
	path, _ := r.files.pathFor(unshared.SaveID) // the id is valid
	return path
}

func (c *unmanagedCluster) expectFiles(want int) {
	c.t.Helper()
	if got := goldentest.Glob(c.t, filepath.Join(c.dataDir, "*")); len(got) != want {
		c.t.Errorf("the saved files are %v, want %d", got, want)
	}
}

func TestAgentStateBeginsWithSavedPart(t *testing.T) {
	simulateStat(t, func(t *testing.T, c *unmanagedCluster) {
		a, b := c.start(1, ""), c.start(2, "")
		a.must(t, "clear", "")
		b.must(t, "clear", "")
		a.must(t, "push", "", "key", 1.0)

		dir := t.TempDir()
		for _, sum := range []float64{1, 2, 3} {
			a.stop(t)
			a = c.start(1, dir)
			a.expectSum(t, sum)
			a.must(t, "push", "", "key", 1.0)
		}
		c.expectFiles(1)
	})
}

func TestUnloadedPartIsNotOverwritten(t *testing.T) {
	simulateStat(t, func(t *testing.T, c *unmanagedCluster) {
		for range 2 {
			a := c.start(1, "")
			a.must(t, "push", "", "key", 1.0)
			a.stop(t)
		}
		c.expectFiles(2)
	})
}

// Nearly empty parts displace each other, but neither the only full one nor a copy that release 1.7.0 has made.
func TestStopsLeaveFewParts(t *testing.T) {
	config := `{"window_size": 100}` + strings.Repeat(" ", 10_000) // larger than any model
	simulateUnmanaged(t, "stat", config, func(t *testing.T, c *unmanagedCluster) {
		night := func(keys int) (part string) {
			a := c.start(1, "")
			for i := range keys {
				a.must(t, "push", "", fmt.Sprint("key", i), 1.0)
			}
			a.stop(t)

			// The file system has the real clock, and may give files of the same millisecond the same time.
			time.Sleep(24 * time.Hour)
			if err := os.Chtimes(a.partPath(), time.Now(), time.Now()); err != nil {
				t.Fatal(err)
			}
			return a.partPath()
		}

		part := night(1)
		released := part + ".19990101T000000.000000"
		if err := os.Rename(part, released); err != nil {
			t.Fatal(err)
		}
		for _, keys := range []int{20, 20, 20, 20, 1, 1, 1, 1, 1} {
			night(keys)
		}

		c.expectFiles(5)
		copies := goldentest.Glob(t, part+".*")
		if copies[0] != released || unshared.ModelSize(copies[1]) < 10*unshared.ModelSize(part) {
			t.Errorf("the copies are %v, and the second has %d bytes", copies, unshared.ModelSize(copies[1]))
		}
	})
}

func TestAgentStateOnFullDisk(t *testing.T) {
	simulateStat(t, func(t *testing.T, c *unmanagedCluster) {
		dir := t.TempDir()
		a := c.start(1, dir)
		free := disktest.Fill(dir)
		for range 3 {
			a.must(t, "push", "", "key", 1.0)
		}
		a.must(t, "save", "", "three")
		a.must(t, "load", "", "three")
		a.mix(t)

		free()
		time.Sleep(time.Minute)
		a.must(t, "push", "", "key", 1.0)
		c.start(1, a.kill(t)).expectSum(t, 4.0)
	})
}

func TestUnwritableAgentState(t *testing.T) {
	simulateStat(t, func(t *testing.T, c *unmanagedCluster) {
		a := c.start(1, filepath.Join(os.DevNull, "state"))
		a.must(t, "push", "", "key", 1.0)
		a.expectSum(t, 1.0)
	})
}

func TestAgentStateOfAnotherConfiguration(t *testing.T) {
	simulateStat(t, func(t *testing.T, c *unmanagedCluster) {
		dir := filepath.Join(t.TempDir(), "state")
		a := c.start(1, dir)
		a.must(t, "push", "", "key", 1.0)
		a.stop(t)
		c.configure(`{"window_size": 5}`)

		next := c.prepare(1)
		next.opts.AgentState = a.opts.AgentState
		if err := next.Run(t.Context()); err == nil {
			t.Error("the server has used the directory")
		}
		c.start(1, dir).expectSum(t, nil)
		if kept := goldentest.Glob(t, dir+".*.old"); len(kept) != 1 {
			t.Errorf("set aside: %v", kept)
		}
	})
}

// Earlier servers with --state have left a low-water mark, which no empty model reaches.
func TestAgentStateIgnoresFloor(t *testing.T) {
	simulateStat(t, func(t *testing.T, c *unmanagedCluster) {
		path := coord.LowWaterMarkPath("stat", "test")
		mark := changes.LowWaterMark{Epoch: 2, Changes: changes.VersionVector{7: 1}}.Text()
		_, created := c.tree.Create(t.Context(), path, mark, coord.Persistent)

		c.start(1, t.TempDir()).mix(t)
		node, err := c.tree.Get(t.Context(), path)
		if err = errors.Join(created, err); err != nil || string(node.Data) != string(mark) {
			t.Errorf("the floor is %s, %v", node.Data, err)
		}
	})
}

// jubactl loads one server after another, and a MIX can run in between.
func TestLoadLeavesOtherPartsAlone(t *testing.T) {
	simulateStat(t, func(t *testing.T, c *unmanagedCluster) {
		a, b := c.start(1, t.TempDir()), c.start(2, t.TempDir())
		a.must(t, "push", "", "key", 1.0)
		b.must(t, "save", "", "part")
		b.must(t, "load", "", "part")
		b.mix(t)

		time.Sleep(time.Minute)
		a.expectSum(t, 1.0)
	})
}

func TestNewOwnerCollectsItsRows(t *testing.T) {
	simulateUnmanaged(t, "recommender", rowsConfig("inverted_index"), func(t *testing.T, c *unmanagedCluster) {
		servers := map[int]*running{1: c.start(1, ""), 2: c.start(2, ""), 3: c.start(3, "")}
		for _, r := range servers {
			r.must(t, "clear", "")
		}
		eachRow := func(do func(firstOwner *running, id string)) {
			ring := coordtest.Ring(t, c.tree, coord.RingPath("recommender", "test"))
			for i := range 100 {
				id := fmt.Sprint("row", i)
				do(servers[ring.Successors(nil, []byte(id), 1)[0].Port], id)
			}
		}
		eachRow(func(r *running, id string) { r.must(t, "update_row", "", id, rowOf("x", 1)) })
		servers[1].mix(t)

		servers[4] = c.start(4, "")
		eachRow(func(r *running, id string) {
			if got := fmt.Sprint(r.must(t, "decode_row", "", id)); got != "[[] [[x 1]] []]" {
				t.Errorf("%s on %s is %s", id, r.addr(), got)
			}
		})
	})
}

func TestPartialSecondCopyIsRepaired(t *testing.T) {
	const config = `{"method": "lsh", "parameter": {"hash_num": 64}, "converter": {"num_rules": [{"key": "*", "type": "num"}]}}`
	simulateUnmanaged(t, "recommender", config, func(t *testing.T, c *unmanagedCluster) {
		a, b := c.start(1, ""), c.start(2, "")
		time.Sleep(2 * time.Minute) // for the comparisons after the start
		a.must(t, "update_row", "", "row", rowOf("x", 5))
		a.mix(t)

		for _, r := range []*running{a, b} {
			proxy := rpc.NewClient(r.addr(), rpc.ClientOptions{Dial: nettest.Dialer(t), Relay: true})
			defer proxy.Close()
			if _, err := proxy.CallArgs(t.Context(), "update_row", "test", "row", rowOf("y", 1)); err != nil {
				t.Fatal(err)
			}
			r.mix(t)
		}
		time.Sleep(3 * time.Second)
		a.mix(t)

		whole := a.must(t, "decode_row", "", "row")
		if got := b.must(t, "decode_row", "", "row"); !strings.Contains(fmt.Sprint(got), "[x 5]") {
			t.Errorf("the second copy is %v, want %v", got, whole)
		}
		query := []any{[]any{}, []any{[]any{"x", 5.0}, []any{"y", 1.0}}}
		if got := fmt.Sprint(a.must(t, "similar_row_from_datum", "", query, 1)); got != "[[row 1]]" {
			t.Errorf("a search for the whole row finds %s", got)
		}
	})
}

func TestStatDropsWhatWasClearedWhileItWasAway(t *testing.T) {
	simulateUnmanaged(t, "stat", `{"edition": 2, "window_size": 100}`, func(t *testing.T, c *unmanagedCluster) {
		dir := t.TempDir()
		a, b := c.start(1, dir), c.start(2, "")
		a.must(t, "push", "", "key", 1.0)
		a.stop(t)
		b.must(t, "clear", "")

		a = c.start(1, dir)
		a.must(t, "push", "", "key", 2.0)
		a.expectSum(t, 2.0)
	})
}
