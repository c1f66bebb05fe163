package graph

import (
	"bytes"
	"context"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// exactCluster is a cluster of edition 2 in which servers can be down.
type exactCluster struct {
	*goldentest.Cluster
	servers []client
	down    []int
}

func newCluster(t testing.TB, n int) *exactCluster {
	x := &exactCluster{Cluster: goldentest.NewCluster(t, New, "graph", exactSettings, n)}
	x.RingOrder = func(key string) (owners []int) {
		for i := range n {
			owners = append(owners, (int(crc32.ChecksumIEEE([]byte(key))>>8)+int(x.Ring.Load())+i)%n)
		}
		return owners
	}
	x.Fault = func(c goldentest.PeerCall) error {
		if slices.Contains(x.down, c.To) {
			return errDown
		}
		return nil
	}
	for i := range n {
		x.servers = append(x.servers, client{t, x.Caller(i)})
	}
	return x
}

// do makes an update like a proxy.
func (x *exactCluster) do(method string, args ...value) (result value) {
	s, _ := service.Lookup("graph")
	m, _ := s.Method(method)
	running := slices.DeleteFunc(x.RingOrder(args[0].(string)), func(i int) bool { return slices.Contains(x.down, i) })
	for _, i := range running[:m.Copies] {
		result = x.servers[i].do(method, args...)
	}
	x.Passed.Add(1000)
	return result
}

func (x *exactCluster) member(i int) *member { return x.Engines[i].(*member) }

// Every server gives the exact answers at once, while any one is down and while the ring changes.
// A backup gives them, too.
func TestClusterIsExact(t *testing.T) {
	for seed := range uint64(3) {
		x := newCluster(t, 4)
		g, r := &reference{nodes: map[string]string{}}, rand.New(rand.NewPCG(seed, 2))
		for range 12 {
			down := r.IntN(4)
			x.down = []int{down}
			x.Ring.Add(r.Uint64N(2))
			for range 15 {
				g.mutate(r, x.do)
			}
			g.check(t, x.servers[(down+1+r.IntN(3))%4], all)
			x.down = nil
			if r.IntN(3) == 0 {
				if err := x.Rejoin(down); err != nil {
					t.Fatal(err)
				}
			}
		}
		env := goldentest.Env(false)
		env.Peers, env.Combine = ownsAll{}, true
		combined := goldentest.Build(t, New, exactSettings, env)
		for i, e := range x.Engines {
			goldentest.Load(t, combined, e.Pack(nil), engine.FromFile)
			if !bytes.Equal(x.Replay(t, i).Pack(nil), e.Pack(nil)) {
				t.Errorf("the journal of server %d leads to another model", i)
			}
		}
		e, alone := newSingle(t)
		goldentest.Load(t, e, combined.Pack(nil), engine.FromFile)
		g.sameAnswers(alone, x.servers[seed])
	}
}

type ownsAll struct{ engine.Alone }

func (ownsAll) Owns([]byte, int) bool { return true }

func TestClusterRefusesPartialAnswers(t *testing.T) {
	x := newCluster(t, 3)
	x.do("create_edge", "ann", list{goldentest.Map{}, "ann", "bob"})
	x.servers[0].want(list{"ann", "bob"}, "get_shortest_path", between("ann", "bob", 0))
	x.down = []int{1, 2}
	if _, failure := x.servers[0].try("get_shortest_path", between("ann", "bob", 0)); !strings.HasPrefix(failure, service.NotReady) ||
		!strings.Contains(failure, "only 1 of 3 servers answer") {
		t.Errorf("a read fails with %q", failure)
	}
	if _, failure := x.servers[0].try("create_edge", "ann", list{goldentest.Map{}, "ann", "cy"}); !strings.HasPrefix(failure, engine.ErrUnconfirmed.Error()) {
		t.Errorf("an update fails with %q", failure)
	}
	x.down = nil
	x.servers[1].want(list{goldentest.Map{}, list{}, list{int64(1)}}, "get_node", "ann")
}

func TestEnoughAnswers(t *testing.T) {
	for _, c := range []struct {
		answered, running, members int
		want                       bool
	}{
		{1, 1, 1, true}, {1, 1, 2, true}, {1, 2, 2, false}, {2, 3, 3, true}, {2, 2, 3, true},
		{1, 1, 3, false}, {3, 4, 5, false}, {2, 3, 0, true}, {1, 3, 0, false},
	} {
		if got := enoughAnswers(c.answered, c.running, c.members); got != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}

func TestPagesHaveTheServersID(t *testing.T) {
	sent := page{end: cursor{7, 1}, records: []record{{name: "a", live: true, changed: 1}}, server: "s1"}
	got, err := fetchPage(cursor{}, func(...[]byte) ([]byte, error) { return mpack.AppendRaw(nil, sent.append(nil)), nil })
	if err != nil {
		t.Fatal(err)
	}
	if got.server != sent.server || got.end != sent.end || len(got.records) != 1 {
		t.Errorf("got %+v, want %+v", got, sent)
	}
}

func TestClusterRemovesOnce(t *testing.T) {
	x := newCluster(t, 3)
	id := x.do("create_edge", "ann", list{goldentest.Map{}, "ann", "bob"})
	x.do("remove_edge", "ann", id)
	x.do("remove_node", "ann")
	for _, i := range x.RingOrder("ann")[:2] {
		x.servers[i].fails("there is no edge 1", "remove_edge", "ann", id)
		x.servers[i].fails(`there is no node "ann"`, "remove_node", "ann")
	}
	for _, c := range x.servers {
		c.do("clear")
	}
	for _, c := range x.servers {
		c.fails(`there is no node "bob"`, "get_node", "bob")
	}
}

// Neither a name that a client has chosen nor an id in a loaded model is generated again.
func TestClusterIDsAreUnused(t *testing.T) {
	e, c := newSingle(t)
	for i := range 5 {
		c.link("ann", fmt.Sprint(i))
	}
	x := newCluster(t, 3)
	x.do("update_node", "1", colored("red"))
	x.servers[0].want("1_", "create_node")
	for _, server := range x.Engines {
		goldentest.Load(t, server, e.Pack(nil), engine.FromFile)
	}
	id := x.do("create_edge", "ann", list{goldentest.Map{}, "ann", "bob"})
	x.servers[1].want(list{goldentest.Map{}, list{}, list{int64(0), int64(1), int64(2), int64(3), int64(4), id}}, "get_node", "ann")
}

// releasing is a recorded ring whose owners have all collected.
type releasing struct{ engine.Peers }

func (releasing) Recorded() bool                 { return true }
func (releasing) Releasing(context.Context) bool { return true }

// After a change of the ring, each server ends with exactly its own records, of which there are several pages.
func TestRecordsMove(t *testing.T) {
	x := newCluster(t, 4)
	for i := range 60 {
		x.do("update_node", fmt.Sprint(i), colored(strings.Repeat("x", copiedBytes/20)))
	}
	x.Ring.Add(2)
	for i := range x.Engines {
		m := x.member(i)
		m.env.Peers = releasing{m.env.Peers}
		if err := x.Rejoin(i); err != nil {
			t.Fatal(err)
		}
	}
	for n := range 60 {
		name := fmt.Sprint(n)
		for rank, i := range x.RingOrder(name) {
			if has := x.member(i).own.stored(recordKey{name: name}).live; has != (rank < replicas) {
				t.Errorf("node %s on its server number %d: %v", name, rank, has)
			}
		}
		x.servers[0].do("get_node", name)
	}
}

// What a server has does not grow with updates and removals, and MIX carries none of it.
func TestClusterStaysSmall(t *testing.T) {
	x := newCluster(t, 2)
	for i := range x.Engines {
		x.member(i).own.maxTombstones = 8
	}
	for range 200 {
		x.do("remove_edge", "ann", x.do("create_edge", "ann", list{goldentest.Map{}, "ann", "bob"}))
	}
	x.servers[0].want(list{}, "get_shortest_path", between("ann", "bob", 0))
	if m := x.member(0); len(m.own.log) > 20 || len(m.mirror.graph.removed) > 16 || len(goldentest.Diff(m)) > 2 {
		t.Errorf("%d changes, %d mirrored edges, a diff of %d bytes", len(m.own.log), len(m.mirror.graph.removed), len(goldentest.Diff(m)))
	}
}

// Records that are joined in any order give the same one.
func FuzzJoinRecords(f *testing.F) {
	red := properties{{"color", "red"}}
	f.Add(appendRecords(nil, []record{{name: "a", linked: 2}, {name: "a", changed: 2}, {name: "a", changed: 2, live: true, properties: red}}))
	f.Add(appendRecords(nil, []record{{name: "a", target: "b", changed: 1}, {name: "a", target: "c", changed: 2, live: true}}))
	f.Fuzz(func(t *testing.T, encoded []byte) {
		r := mpack.NewReader(encoded)
		d := mpack.Decode(&r)
		list := readRecords(d)
		if d.Err() != nil {
			return
		}
		l, g := newLedger(), newNetwork(true)
		for i := range list {
			l.merge(&list[i])
			g.merge(&list[len(list)-1-i])
		}
		if !bytes.Equal(appendModel(nil, 0, l.records()), appendModel(nil, 0, g.records())) {
			t.Errorf("%+v, but in reverse %+v", l.records(), g.records())
		}
	})
}

// New edges do not replace old ones after the id generator was deleted.
func TestExactIDsAfterReset(t *testing.T) {
	x := newCluster(t, 3)
	var ids []value
	for i := range 20 {
		if i == 10 {
			x.ResetIDs()
		}
		source := fmt.Sprint("node", i%10)
		id := x.do("create_edge", source, list{goldentest.Map{}, source, "bob"})
		if slices.Contains(ids, id) {
			t.Errorf("two edges have the id %v", id)
		}
		ids = append(ids, id)
	}
}
