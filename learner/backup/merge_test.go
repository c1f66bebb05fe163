package backup

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/calltest"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/engines"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// trio is a cluster of three engines with a configuration of docs/examples.
type trio struct {
	*goldentest.Cluster
	t       *testing.T
	system  modelfile.System
	servers []coord.Identity
	calls   *calltest.Source
	random  *rand.Rand
}

const examples = "../../docs/examples/"

func newTrio(t *testing.T, example string) *trio {
	text, err := os.ReadFile(examples + example)
	if err != nil {
		t.Fatal(err)
	}
	typ := filepath.Dir(example)
	factory, _ := engines.Lookup(typ)
	x := &trio{
		Cluster: goldentest.NewCluster(t, factory, typ, string(text), 3), t: t,
		system: modelfile.System{Type: typ, ID: "move", Config: string(text)},
		calls:  calltest.New(typ, 1), random: rand.New(rand.NewPCG(1, 1)),
	}
	points := map[string]coord.Identity{}
	for i := range 3 {
		x.servers = append(x.servers, coord.Identity{Host: fmt.Sprint("127.0.0.", i+1), Port: 9199})
		for _, point := range coord.VirtualNodes(x.servers[i]) {
			points[point] = x.servers[i]
		}
	}
	ring := coord.NewRing(points)
	x.RingOrder = func(key string) (owners []int) {
		for _, id := range ring.Successors(nil, []byte(key), 3) {
			owners = append(owners, slices.Index(x.servers, id))
		}
		return owners
	}
	return x
}

// learn routes updates like a proxy.
func (x *trio) learn(n int) {
	for range n {
		x.Passed.Add(int64(time.Second))
		call := x.calls.Update()
		nodes := []int{x.random.IntN(3)}
		switch {
		case call.Method.Name == "clear":
			continue
		case call.Method.Routing == service.Broadcast:
			nodes = []int{0, 1, 2}
		case call.Method.Routing == service.Hashed:
			nodes = x.RingOrder(call.Key())[:call.Method.Copies]
		}
		for _, i := range nodes {
			x.Caller(i)(call.Method.Name, call.Args()) //nolint:errcheck // some calls fail, such as those for unknown ids
		}
	}
}

// save returns the files of the method save.
func (x *trio) save() (parts []Part) {
	dir := x.t.TempDir()
	for i, e := range x.Engines {
		path := filepath.Join(dir, fmt.Sprintf("%s_%s_%s.jubatus", x.servers[i], x.system.Type, x.system.ID))
		if err := os.WriteFile(path, fileOf(x.system, e), 0o600); err != nil {
			x.t.Fatal(err)
		}
		part, err := ReadPart(path, path)
		if err != nil {
			x.t.Fatal(err)
		}
		parts = append(parts, part)
	}
	return parts
}

// renamed returns a part whose name does not show its server.
func renamed(p Part) Part {
	p.name = "file-" + p.server.Host
	p.server = coord.Identity{}
	return p
}

// answers returns what a standalone server with a model file answers to calls of all methods that read.
func (x *trio) answers(file []byte) (all []goldentest.Value) {
	factory, _ := engines.Lookup(x.system.Type)
	e := goldentest.Build(x.t, factory, x.system.Config, goldentest.Env(false))
	f, err := modelfile.Parse(file)
	if err == nil {
		err = (&unpacked{Engine: e, positions: positions.Map{}}).add(f)
	}
	if err != nil {
		x.t.Fatal(err)
	}
	calls, caller := calltest.New(x.system.Type, 2), goldentest.InProcess(e)
	for range 10 {
		for _, call := range calls.Reads() {
			out, err := caller(call.Method.Name, call.Args())
			answer, _ := goldentest.Decode(out)
			all = append(all, goldentest.Map{{Key: call.Method.Name, Value: answer}, {Key: "error", Value: fmt.Sprint(err)}})
		}
	}
	return all
}

// Files that were saved between two MIXes give the model that a backup has after the second.
func TestMergeMixes(t *testing.T) {
	need.Sequential(t)
	for _, path := range goldentest.Sample(t, examples+"*/*.json") {
		example := strings.TrimPrefix(path, examples)
		t.Run(example, func(t *testing.T) {
			x := newTrio(t, example)
			x.learn(30)
			x.Mix()
			x.learn(30)
			if x.system.Type == "stat" { // whose entropy is that of the last MIX, until a cluster has loaded it
				x.Mix()
			}
			parts := x.save()
			x.Mix()
			var mixed []model
			for _, p := range x.save() {
				mixed = append(mixed, p.model())
			}
			c := Cluster{Type: x.system.Type}
			if !c.combined() {
				mixed = mixed[:1]
			}
			_, e, err := unpackAll(mixed, c.Type, &place{before: table(savedLayout(c, parts))})
			if err != nil {
				t.Fatal(err)
			}
			want := x.answers(fileOf(x.system, e))
			for _, parts := range [][]Part{parts, {renamed(parts[0]), renamed(parts[1]), renamed(parts[2])}} {
				merged, err := Merge(parts)
				if err != nil || merged.Warning != "" {
					t.Fatalf("error %v, warning %q", err, merged.Warning)
				}
				for i, got := range x.answers(merged.Content) {
					if err := goldentest.Compare(want[i], got, goldentest.Set, 1e-5); err != nil {
						t.Fatalf("%s: %.300v", filepath.Base(parts[0].name), err)
					}
				}
			}
		})
	}
}

func TestMergeRefusesAndWarns(t *testing.T) {
	saved := func(example string) (unmixed, mixed []Part) {
		x := newTrio(t, example)
		x.learn(60)
		unmixed = x.save()
		x.Mix()
		return unmixed, x.save()
	}
	early, pa := saved("classifier/pa.json")
	_, arow := saved("classifier/arow.json")
	_, stat := saved("stat/stat.json")
	_, keys := saved("stat/keys.json")
	_, rows := saved("recommender/inverted_index.json")
	_, graph := saved("graph/graph_wo_index.json")
	otherSave := pa[1]
	otherSave.system.ID = "yesterday"
	damaged := pa[1]
	damaged.content = damaged.content[:len(damaged.content)-1]
	for _, test := range []struct {
		parts          []Part
		error, warning string
	}{
		{[]Part{pa[0], pa[0]}, "named twice", ""},
		{[]Part{pa[0], stat[1]}, "one type", ""},
		{[]Part{pa[0], arow[1]}, "different configurations", ""},
		{[]Part{pa[0], otherSave}, "different ids", ""},
		{[]Part{pa[0], early[0]}, "both from the server 127.0.0.1:9199", ""},
		{[]Part{pa[0], early[1]}, "mixed while they were saved", ""},
		{[]Part{pa[0], damaged}, damaged.name + " is not a model file", ""},
		{[]Part{early[0]}, "", "may be only a part"},
		{[]Part{early[0], renamed(early[0])}, "", "may be only a part"},
		{[]Part{renamed(pa[0])}, "", ""},
		{[]Part{renamed(graph[0])}, "", "may be only a part"},
		{[]Part{renamed(rows[0])}, "", "is only a part"},
		{rows[:2], "", ""},
		{stat[:2], "", "is only a part"},
		{keys[:2], "", "is only a part"},
	} {
		merged, err := Merge(test.parts)
		if (err == nil) != (test.error == "") || !strings.Contains(fmt.Sprint(err), test.error) {
			t.Errorf("%s: error %v, want %q", test.parts[0].name, err, test.error)
		}
		if (merged.Warning == "") != (test.warning == "") || !strings.Contains(merged.Warning, test.warning) {
			t.Errorf("%s: warning %q, want %q", test.parts[0].name, merged.Warning, test.warning)
		}
	}
}

// The names of files give a ring only if all show their servers. With a wrong ring, outdated copies of rows would take precedence.
func TestSavedLayout(t *testing.T) {
	first, second := Part{server: srvA.Identity}, Part{server: srvB.Identity}
	for _, test := range []struct {
		typ    string
		parts  []Part
		owners int
	}{
		{"recommender", []Part{first, second}, 2},
		{"recommender", []Part{first, renamed(second)}, 0},
		{"classifier", []Part{first, second}, 0},
		{"stat", []Part{first, second}, 0},
	} {
		if got := savedLayout(Cluster{Type: test.typ}, test.parts); len(got.Tokens) != test.owners {
			t.Errorf("%s from %v and %v: the owners are %v", test.typ, test.parts[0].server, test.parts[1].server, got.Tokens)
		}
	}
}
