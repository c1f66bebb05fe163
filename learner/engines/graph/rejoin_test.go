package graph

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner/engine"
)

// moving is a cluster whose servers leave and return with the model that they had.
type moving struct {
	*goldentest.Cluster
	nodes []client
	away  map[int]bool
}

func newMoving(t testing.TB, n int) *moving {
	t.Helper()
	m := &moving{Cluster: goldentest.NewCluster(t, New, "graph", settings, n), away: map[int]bool{}}
	m.RingOrder = func(key string) (owners []int) {
		id, _ := strconv.Atoi(key)
		for i := range n {
			if s := (id + i) % n; !m.away[s] {
				owners = append(owners, s)
			}
		}
		return owners
	}
	m.Fault = func(c goldentest.PeerCall) error {
		if m.away[c.From] || m.away[c.To] {
			return errDown
		}
		return nil
	}
	for i := range m.Engines {
		m.nodes = append(m.nodes, client{t, m.Caller(i)})
	}
	return m
}

func (m *moving) leave(i int) {
	m.away[i] = true
	m.Ring.Add(1)
}

func (m *moving) back(t testing.TB, i int) {
	t.Helper()
	delete(m.away, i)
	m.Ring.Add(1)
	for range 2 {
		if err := m.Rejoin(i); err != nil {
			t.Fatal(err)
		}
		m.Passed.Add(int64(ringDelay))
	}
}

// do calls the owners of a key like a proxy, and returns the results and errors.
func (m *moving) do(key, method string, copies int, args ...value) (answers list, failures []string) {
	m.Passed.Add(int64(time.Second))
	for _, owner := range m.RingOrder(key)[:copies] {
		v, failure := m.nodes[owner].try(method, args...)
		if failure != "" {
			failures = append(failures, failure)
		} else {
			answers = append(answers, v)
		}
	}
	return answers, failures
}

func (m *moving) must(t testing.TB, key, method string, copies int, args ...value) value {
	t.Helper()
	answers, failures := m.do(key, method, copies, args...)
	if len(failures) > 0 {
		t.Fatalf("%s%v: %v", method, args, failures)
	}
	return answers[0]
}

// stored returns which servers store a node or an edge.
func (m *moving) stored(id uint64) (servers []int) {
	for i, e := range m.Engines {
		if g := e.(*Graph); g.nodes.get(id) != nil || g.edges.get(id) != nil {
			servers = append(servers, i)
		}
	}
	return servers
}

func props(text string) goldentest.Map { return goldentest.Map{{Key: "a", Value: text}} }

// A server learns what has changed while it was away.
func TestReturn(t *testing.T) {
	m := newMoving(t, 3)
	for range 9 {
		m.must(t, "0", "create_node", 1)
	}
	// Nodes 3 and 6 belong to servers 0 and 1, and 5 and 8 to 2 and 0.
	for _, e := range [][2]string{{"3", "6"}, {"3", "5"}, {"5", "3"}} { // 10, 11, 12
		m.must(t, e[0], "create_edge", 1, e[0], edgeOf(nil, e[0], e[1]))
	}
	m.leave(0)
	m.must(t, "3", "update_node", 2, "3", props("new"))
	m.must(t, "3", "remove_edge", 2, "3", int64(10))
	if answers, _ := m.do("6", "remove_node", 2, "6"); len(answers) == 0 {
		t.Error("node 6 cannot be removed")
	}
	m.must(t, "3", "update_edge", 2, "3", int64(11), edgeOf(props("new"), "3", "5"))
	m.must(t, "3", "create_edge", 1, "3", edgeOf(nil, "3", "8")) // 13
	m.must(t, "0", "create_node", 1)                             // 14 belongs to 2 and 0
	m.must(t, "0", "create_node", 1)                             // 15 belongs to 0 and 1
	if got := m.stored(6); !slices.Equal(got, []int{0}) {
		t.Fatalf("before the return, servers %v have node 6", got)
	}
	m.back(t, 0)
	m.nodes[0].want(list{props("new"), list{int64(12)}, list{int64(11), int64(13)}}, "get_node", "3", true)
	m.nodes[0].want(edgeOf(props("new"), "3", "5"), "get_edge", "3", int64(11), true)
	for id, want := range map[uint64][]int{3: {0, 1}, 6: nil, 10: nil, 11: {0, 1}, 12: {0, 2}, 13: {0, 1}, 14: {0, 2}, 15: {0, 1}} {
		if got := m.stored(id); !slices.Equal(got, want) {
			t.Errorf("servers %v have %d, want %v", got, id, want)
		}
	}
}

// The correction of a wrong clock can give different changes the same time.
func TestCopiesWithEqualTimesAgree(t *testing.T) {
	m := newMoving(t, 3)
	for range 6 {
		m.must(t, "0", "create_node", 1)
	}
	m.must(t, "3", "create_edge", 1, "3", edgeOf(nil, "3", "6")) // 7
	for _, text := range []string{"old", "young"} {
		m.must(t, "3", "update_node", 2, "3", props(text))
		m.must(t, "3", "update_edge", 2, "3", int64(7), edgeOf(props(text), "3", "6"))
		if text == "old" {
			m.leave(0)
		}
	}
	for _, e := range m.Engines {
		e.(*Graph).changeTimes(func(stamp uint64) uint64 { return min(stamp, 2) })
	}

	m.back(t, 0)

	for _, owner := range m.nodes[:2] {
		owner.want(list{props("young"), list{}, list{int64(7)}}, "get_node", "3", true)
		owner.want(edgeOf(props("young"), "3", "6"), "get_edge", "3", int64(7), true)
	}
}

// A substitute's copy with outdated edges does not bring back a node that was removed.
func TestOutdatedSubstitute(t *testing.T) {
	m := newMoving(t, 3)
	for range 6 {
		m.must(t, "0", "create_node", 1)
	}
	m.leave(0)
	m.must(t, "3", "update_node", 2, "3", props("new"))
	m.must(t, "3", "create_edge", 1, "3", edgeOf(nil, "3", "6")) // 7
	delete(m.away, 0)
	if err := m.Rejoin(0); err != nil { // after which server 2 still has its copy
		t.Fatal(err)
	}
	m.must(t, "3", "remove_edge", 2, "3", int64(7))
	m.must(t, "3", "remove_node", 2, "3")
	m.back(t, 0)
	if got := m.stored(3); got != nil {
		t.Errorf("servers %v have the node", got)
	}
}

// A server that has lost its data, or was away as well, is no proof that anything
// was removed.
func TestReturnToEmptyServers(t *testing.T) {
	m := newMoving(t, 3)
	for range 6 {
		m.must(t, "0", "create_node", 1)
	}
	m.must(t, "3", "create_edge", 1, "3", edgeOf(nil, "3", "6")) // 7
	m.leave(1)
	m.must(t, "3", "update_node", 2, "3", props("new"))
	m.leave(2)
	m.leave(0)
	// Server 1 returns first, with an old node 3, and server 2 is a new one.
	m.back(t, 1)
	m.Engines[2].(*Graph).store = store{}
	m.back(t, 2)
	m.back(t, 0)
	for id := range 6 {
		key := fmt.Sprint(id + 1)
		for _, owner := range m.RingOrder(key)[:2] {
			want := goldentest.Map{}
			if key == "3" {
				want = props("new")
			}
			if got := m.nodes[owner].do("get_node", key, true).(list)[0]; !cmp.Equal(got, value(want)) {
				t.Errorf("node %s has %v on server %d, want %v", key, got, owner, want)
			}
		}
	}
	if got := m.stored(7); !slices.Equal(got, []int{0, 1}) {
		t.Errorf("servers %v have the edge", got)
	}
}

// All other servers have executed clear, or only one, which has lost its data so.
func TestReturnAfterClear(t *testing.T) {
	for _, all := range []bool{false, true} {
		m := newMoving(t, 4)
		for range 8 {
			m.must(t, "0", "create_node", 1)
		}
		m.leave(0)
		m.Passed.Add(int64(time.Hour))
		m.nodes[1].do("clear")
		if all {
			m.nodes[2].do("clear")
			m.nodes[3].do("clear")
		}
		m.must(t, "0", "create_node", 1) // 9 belongs to 1 and 2
		m.must(t, "0", "create_node", 1)
		m.must(t, "0", "create_node", 1) // 11 belongs to 3 and 0
		m.back(t, 0)
		if got := m.stored(4); all && got != nil || !all && !slices.Contains(got, 0) {
			t.Errorf("cleared on all servers: %v; servers %v have node 4", all, got)
		}
		if got := m.stored(11); !slices.Equal(got, []int{0, 3}) {
			t.Errorf("servers %v have node 11", got)
		}
	}
}

// The number of calls does not grow with that of the nodes, but only slowly with that of the
// changes.
func TestReturnTakesFewCalls(t *testing.T) {
	const nodes, changed = 20_000, 2_500
	m := newMoving(t, 3)
	var all []nodeCopy
	for id := uint64(1); id <= nodes; id++ {
		all = append(all, nodeCopy{id: id, edges: []edge{{id: nodes + id, source: id, target: 1 + id/2}}})
	}
	for i, e := range m.Engines {
		for _, n := range all {
			if slices.Contains(m.RingOrder(strconv.FormatUint(n.id, 10))[:2], i) {
				e.(*Graph).mergeNode(n)
			}
		}
	}
	m.leave(0)
	for id := 1; id <= changed; id++ {
		m.must(t, fmt.Sprint(id), "update_node", 2, fmt.Sprint(id), props("new"))
	}
	calls := map[string]int{}
	m.Fault = func(c goldentest.PeerCall) error {
		if !c.Answered {
			calls[c.Method]++
		}
		return nil
	}
	delete(m.away, 0)
	if err := m.Rejoin(0); err != nil {
		t.Fatal(err)
	}
	want := map[string]int{"list_removed_here": 2, "list_nodes_here": 2, "get_nodes_here": 2}
	if diff := cmp.Diff(want, calls); diff != "" {
		t.Errorf("calls (-want +got):\n%s", diff)
	}
	for _, key := range []string{"2", "2499"} { // which belong to 2 and 0, and to 0 and 1
		if got := m.nodes[0].do("get_node", key, true).(list)[0]; !cmp.Equal(got, value(props("new"))) {
			t.Errorf("node %s has %v", key, got)
		}
	}
}

// With servers that lack the methods, everything stays as it is.
func TestReturnToOldServers(t *testing.T) {
	m := newMoving(t, 3)
	for range 6 {
		m.must(t, "0", "create_node", 1)
	}
	g := m.Engines[0].(*Graph)
	g.peers = oldPeers{g.peers}
	before := g.Pack(nil)
	m.leave(0)
	m.back(t, 0)
	if !slices.Equal(before, g.Pack(nil)) {
		t.Error("the model has changed")
	}
}

// A state directory can be used by a standalone server, and by one in a cluster.
func TestStates(t *testing.T) {
	m := newMoving(t, 1)
	m.must(t, "0", "create_node", 1)
	m.must(t, "1", "update_node", 1, "1", props("x"))
	clustered, alone := m.Engines[0], build(t, settings, false)
	dial(t, alone).do("create_node")
	for _, pair := range [][2]engine.Engine{{clustered, build(t, settings, false)}, {alone, newMoving(t, 1).Engines[0]}} {
		goldentest.Load(t, pair[1], pair[0].Pack(nil), engine.FromFile)
		r := reader(engine.AppendState(nil, pair[0]))
		if err := engine.ReadState(&r, pair[1]); err != nil {
			t.Error(err)
		}
		if !bytes.Equal(pair[0].Pack(nil), pair[1].Pack(nil)) {
			t.Error("the model differs")
		}
	}
}

// oldPeers are servers of the original or of an earlier version.
type oldPeers struct{ engine.Peers }

func (p oldPeers) Call(ctx context.Context, to engine.Peer, method string, args ...[]byte) ([]byte, error) {
	switch method {
	case "list_nodes_here", "list_removed_here", "get_nodes_here", "put_nodes_here":
		return nil, errors.New("no method error")
	case "get_node":
		args = [][]byte{args[0], nested}
	}
	return p.Peers.Call(ctx, to, method, args...)
}

// Servers leave and return in any order, and up to two are away at the same time. Once
// all have returned, the owners of each node have what was acknowledged, and nothing that
// was removed.
func TestReturns(t *testing.T) {
	outer := t
	rapid.Check(t, func(t *rapid.T) {
		m := newMoving(outer, 4)
		for i := range m.nodes {
			m.nodes[i].t = t
		}
		type known struct {
			props    goldentest.Map
			from, to string // of an edge
			unsure   bool   // only some servers have executed a change
		}
		nodes, edges, removed := map[string]known{}, map[int64]known{}, map[uint64]bool{}
		key := func() string {
			return rapid.SampledFrom(slices.Sorted(maps.Keys(nodes))).Draw(t, "node")
		}
		// changed returns what is known after a call.
		changed := func(before, after known, answers list, failures []string) known {
			if len(answers) == 0 {
				return before
			}
			after.unsure = len(failures) > 0
			return after
		}
		t.Repeat(map[string]func(*rapid.T){
			"create_node": func(*rapid.T) {
				if answers, _ := m.do("0", "create_node", 1); len(answers) > 0 {
					nodes[answers[0].(string)] = known{props: goldentest.Map{}}
				}
			},
			"create_edge": func(*rapid.T) {
				if len(nodes) == 0 {
					return
				}
				from, to := key(), key()
				if answers, _ := m.do(from, "create_edge", 1, from, edgeOf(nil, from, to)); len(answers) > 0 {
					edges[answers[0].(int64)] = known{props: goldentest.Map{}, from: from, to: to}
				}
			},
			"update_node": func(*rapid.T) {
				if len(nodes) == 0 {
					return
				}
				id, p := key(), props(fmt.Sprint(rapid.Byte().Draw(t, "value")))
				answers, failures := m.do(id, "update_node", 2, id, p)
				nodes[id] = changed(nodes[id], known{props: p}, answers, failures)
			},
			"update_edge": func(*rapid.T) {
				if len(edges) == 0 {
					return
				}
				id, p := rapid.SampledFrom(slices.Sorted(maps.Keys(edges))).Draw(t, "edge"), props(fmt.Sprint(rapid.Byte().Draw(t, "value")))
				e := edges[id]
				answers, failures := m.do(e.from, "update_edge", 2, e.from, id, edgeOf(p, e.from, e.to))
				edges[id] = changed(e, known{props: p, from: e.from, to: e.to}, answers, failures)
			},
			"remove_edge": func(*rapid.T) {
				if len(edges) == 0 {
					return
				}
				id := rapid.SampledFrom(slices.Sorted(maps.Keys(edges))).Draw(t, "edge")
				if answers, _ := m.do(edges[id].from, "remove_edge", 2, edges[id].from, id); len(answers) > 0 {
					delete(edges, id)
					removed[uint64(id)] = true
				}
			},
			"remove_node": func(*rapid.T) {
				if len(nodes) == 0 {
					return
				}
				id := key()
				for _, e := range edges {
					if e.from == id || e.to == id {
						return
					}
				}
				answers, failures := m.do(id, "remove_node", 2, id)
				// A server that does not know yet that the last edge was removed refuses.
				refused := slices.ContainsFunc(failures, func(f string) bool { return f != "remove_node" })
				if len(answers) > 0 || refused {
					delete(nodes, id)
				}
				if n, _ := strconv.ParseUint(id, 10, 64); len(answers) > 0 && !refused {
					removed[n] = true
				}
			},
			"leave": func(*rapid.T) {
				if i := rapid.IntRange(0, 3).Draw(t, "server"); len(m.away) < 2 {
					m.leave(i)
				}
			},
			"return": func(*rapid.T) {
				if len(m.away) > 0 {
					m.back(outer, rapid.SampledFrom(slices.Sorted(maps.Keys(m.away))).Draw(t, "server"))
				}
			},
			"": func(*rapid.T) {
				if len(m.away) > 0 {
					return
				}
				for id, want := range nodes {
					for _, owner := range m.RingOrder(id)[:2] {
						v, failure := m.nodes[owner].try("get_node", id, true)
						if failure != "" || !want.unsure && !cmp.Equal(v.(list)[0], value(want.props)) {
							t.Fatalf("server %d has node %s with %v, %s; want %v", owner, id, v, failure, want.props)
						}
					}
				}
				for id, want := range edges {
					for _, owner := range m.RingOrder(want.from)[:2] {
						v, failure := m.nodes[owner].try("get_edge", want.from, id, true)
						if failure != "" || !want.unsure && !cmp.Equal(v.(list)[0], value(want.props)) {
							t.Fatalf("server %d has edge %d with %v, %s; want %v", owner, id, v, failure, want.props)
						}
					}
				}
				for id := range removed {
					if servers := m.stored(id); len(servers) > 0 {
						t.Fatalf("servers %v still have %d", servers, id)
					}
				}
			},
		})
		// What returning servers have changed is recorded, too.
		for i, e := range m.Engines {
			again := m.Replay(outer, i)
			if !bytes.Equal(e.Pack(nil), again.Pack(nil)) || !bytes.Equal(engine.AppendState(nil, e), engine.AppendState(nil, again)) {
				t.Fatalf("the changes of server %d lead to another model", i)
			}
		}
	})
}
