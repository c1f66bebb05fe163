package graph

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

const exactSettings = `{"edition":2,"method":"graph_wo_index","parameter":{"damping_factor":0.9}}`

func newSingle(t testing.TB) (engine.Engine, client) {
	e := goldentest.Build(t, New, exactSettings, goldentest.Env(false))
	return e, dial(t, e)
}

func colored(color string) goldentest.Map { return goldentest.Map{{Key: "color", Value: color}} }

func (c client) link(source, target string) value {
	c.t.Helper()
	return c.do("create_edge", source, list{goldentest.Map{}, source, target})
}

func between(source, target string, hops int) list { return list{source, target, int64(hops), all} }

func TestExactConfig(t *testing.T) {
	for parameter, want := range map[string]string{
		`{"damping_factor":0.99,"landmark_num":5}`: "",
		`{"damping_factor":0.999}`:                 "damping_factor <= 0.99",
		`{"damping_factor":0}`:                     "0.0 < damping_factor",
		`{"damping_factor":0.5,"k":1}`:             "invalid configuration",
	} {
		_, err := New(parsed(`{"edition":2,"method":"graph_wo_index","parameter":`+parameter+`}`), goldentest.Env(false))
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", parameter, err, want)
		}
	}
}

func TestNames(t *testing.T) {
	_, c := newSingle(t)
	names := []string{"0", "00", "0x", " 0", "1", "ann", "Ann", "\x00", "安", strings.Repeat("n", 5000)}
	for _, name := range names {
		c.do("update_node", name, colored(name))
	}
	c.want("2", "create_node")
	for _, name := range names {
		c.want(list{colored(name), list{}, list{}}, "get_node", name)
	}
	id := c.link("ann", "bob")
	c.want(list{colored("ann"), list{}, list{id}}, "get_node", "ann")
	c.want(list{goldentest.Map{}, "ann", "bob"}, "get_edge", "bob", id)
	c.do("remove_edge", "ann", id)
	c.want(list{goldentest.Map{}, list{}, list{}}, "get_node", "bob")
	c.do("remove_node", "ann")
	c.link("ann", "bob")
	c.want(list{goldentest.Map{}, list{}, list{int64(4)}}, "get_node", "ann")
}

func TestExactErrors(t *testing.T) {
	_, c := newSingle(t)
	id := c.link("ann", "bob")
	c.fails(`there is no node "cy"`, "get_node", "cy")
	c.fails(`there is no node "cy"`, "remove_node", "cy")
	c.fails(`there is no node "cy"`, "get_centrality", "cy", int64(0), all)
	c.fails(`there is no node "cy"`, "get_shortest_path", between("ann", "cy", 0))
	c.fails("there is no edge 7", "get_edge", "ann", int64(7))
	c.fails("there is no edge 7", "remove_edge", "ann", int64(7))
	c.fails(errNoName.Error(), "update_node", "", goldentest.Map{})
	c.fails(errNoEnds.Error(), "create_edge", "ann", list{goldentest.Map{}, "ann"})
	c.fails(`the node "bob" still has edges (1 in, 0 out): remove them first; get_node lists them`, "remove_node", "bob")
	c.fails(`the edge 0 leads from "ann" to "bob", and its ends cannot change: remove it and create another one`,
		"update_edge", "ann", id, list{goldentest.Map{}, "ann", "cy"})
	c.fails("there is no centrality of type 1: the only type is 0, PageRank", "get_centrality", "ann", int64(1), all)
	c.fails(`the node "ann" lacks a property that the query demands of nodes`,
		"get_centrality", "ann", int64(0), list{list{}, list{list{"color", "red"}}})
}

// reference is a graph without data structures.
type reference struct {
	nodes map[string]string // their colors
	edges []referenceEdge
}

type referenceEdge struct {
	id                    value
	source, target, color string
}

// mutate makes a random change to the reference, and with do to an engine.
func (g *reference) mutate(r *rand.Rand, do func(method string, args ...value) value) {
	name := func() string { return fmt.Sprint("n", r.IntN(14)) }
	color, a, b := []string{"red", "red", "blue"}[r.IntN(3)], name(), name()
	switch n := r.IntN(10); {
	case n < 2:
		do("update_node", a, colored(color))
		g.nodes[a] = color
	case n < 6 || len(g.edges) == 0:
		g.edges = append(g.edges, referenceEdge{do("create_edge", a, list{colored(color), a, b}), a, b, color})
		for _, end := range []string{a, b} {
			if _, ok := g.nodes[end]; !ok {
				g.nodes[end] = ""
			}
		}
	case n == 6:
		e := &g.edges[r.IntN(len(g.edges))]
		do("update_edge", e.source, e.id, list{colored(color)})
		e.color = color
	default:
		i := r.IntN(len(g.edges))
		e := g.edges[i]
		do("remove_edge", e.source, e.id)
		g.edges = slices.Delete(g.edges, i, i+1)
		if !slices.ContainsFunc(g.edges, func(o referenceEdge) bool { return o.source == e.target || o.target == e.target }) {
			do("remove_node", e.target)
			delete(g.nodes, e.target)
		}
	}
}

// red returns the part of the graph that onlyRed selects.
func (g *reference) red() *reference {
	part := &reference{nodes: map[string]string{}}
	for name, color := range g.nodes {
		if color == "red" {
			part.nodes[name] = color
		}
	}
	for _, e := range g.edges {
		if e.color == "red" && g.nodes[e.source] == "red" && g.nodes[e.target] == "red" {
			part.edges = append(part.edges, e)
		}
	}
	return part
}

var onlyRed = list{list{list{"color", "red"}}, list{list{"color", "red"}}}

// lengths returns the number of nodes on the shortest path to each node, by relaxation.
func (g *reference) lengths(source string) map[string]int {
	lengths := map[string]int{source: 1}
	for range g.nodes {
		for _, e := range g.edges {
			if n := lengths[e.source]; n > 0 && (lengths[e.target] == 0 || n+1 < lengths[e.target]) {
				lengths[e.target] = n + 1
			}
		}
	}
	return lengths
}

// check compares an engine's paths with the reference, and tests that its scores solve the equations of PageRank.
func (g *reference) check(t *testing.T, c client, query list) {
	t.Helper()
	scores, degrees := map[string]float64{}, map[string]float64{}
	for source := range g.nodes {
		scores[source] = c.do("get_centrality", source, int64(0), query).(float64)
		lengths := g.lengths(source)
		for target := range g.nodes {
			path := c.do("get_shortest_path", list{source, target, int64(0), query}).(list)
			if len(path) != lengths[target] || len(path) > 0 && (path[0] != source || path[len(path)-1] != target) {
				t.Fatalf("from %s to %s: %v, want %d nodes", source, target, path, lengths[target])
			}
			for i := 1; i < len(path); i++ {
				if !slices.ContainsFunc(g.edges, func(e referenceEdge) bool { return e.source == path[i-1] && e.target == path[i] }) {
					t.Fatalf("the path %v has an edge that does not exist", path)
				}
			}
			if len(path) > 2 {
				c.want(path, "get_shortest_path", list{source, target, int64(len(path) - 1), query})
				c.want(list{}, "get_shortest_path", list{source, target, int64(len(path) - 2), query})
			}
		}
	}
	for _, e := range g.edges {
		degrees[e.source]++
	}
	for name, score := range scores {
		want := 0.1
		for other, s := range scores {
			if degrees[other] == 0 {
				want += 0.9 * s / float64(len(scores))
			}
		}
		for _, e := range g.edges {
			if e.target == name {
				want += 0.9 * scores[e.source] / degrees[e.source]
			}
		}
		if math.Abs(score-want) > 1e-8 {
			t.Fatalf("%s has the score %v, but its neighbors give it %v", name, score, want)
		}
	}
}

// sameAnswers checks that two engines answer exactly alike for all nodes.
func (g *reference) sameAnswers(a, b client) {
	a.t.Helper()
	for source := range g.nodes {
		b.want(a.do("get_node", source), "get_node", source)
		b.want(a.do("get_centrality", source, int64(0), all), "get_centrality", source, int64(0), all)
		for target := range g.nodes {
			b.want(a.do("get_shortest_path", between(source, target, 0)), "get_shortest_path", between(source, target, 0))
		}
	}
}

// Answers are exact after every change, and depend neither on earlier questions nor on the order
// in which the graph was built.
func TestExactAnswers(t *testing.T) {
	for seed := range uint64(4) {
		e, c := newSingle(t)
		g, r := &reference{nodes: map[string]string{}}, rand.New(rand.NewPCG(seed, 1))
		for i := range 240 {
			g.mutate(r, c.do)
			if i%12 == 0 {
				g.check(t, c, all)
				g.red().check(t, c, onlyRed)
			}
		}
		loaded, again := newSingle(t)
		goldentest.Load(t, loaded, e.Pack(nil), engine.FromFile)
		g.sameAnswers(c, again)
		again.want(c.do("create_node"), "create_node")
	}
}

func FuzzExactModel(f *testing.F) {
	e, c := newSingle(f)
	g, r := &reference{nodes: map[string]string{}}, rand.New(rand.NewPCG(1, 1))
	for range 20 {
		g.mutate(r, c.do)
	}
	f.Add(e.Pack(nil))
	f.Add(appendModel(nil, 2, []record{{name: "a", changed: 3}, {name: "a", target: "b", id: 1, changed: 1, live: true}, {name: "b", target: "b", changed: 1}}))
	f.Fuzz(func(t *testing.T, model []byte) {
		alone, c := newSingle(t)
		for _, e := range []engine.Engine{alone, newCluster(t, 1).Engines[0]} {
			r := mpack.NewReader(model)
			commit, err := e.Unpack(&r, engine.FromFile)
			if err != nil {
				return
			}
			commit()
			packed := e.Pack(nil)
			goldentest.Load(t, e, packed, engine.FromFile)
			if !bytes.Equal(packed, e.Pack(nil)) {
				t.Error("what was packed is unpacked as something else")
			}
		}
		for name := range alone.(*single).graph.nodes.slots {
			if score := c.do("get_centrality", name, int64(0), all).(float64); !(score > 0) {
				t.Errorf("%q has the score %v", name, score)
			}
		}
	})
}

// randomGraph returns a graph with five edges for each node, and a function that returns random names.
func randomGraph(b *testing.B, nodes int) (client, func() string) {
	_, c := newSingle(b)
	r := rand.New(rand.NewPCG(1, 1))
	name := func() string { return fmt.Sprint("user ", r.IntN(nodes)) }
	for i := range 5 * nodes {
		c.link(fmt.Sprint("user ", i%nodes), name())
	}
	return c, name
}

func BenchmarkExact(b *testing.B) {
	c, name := randomGraph(b, manyNodes)
	b.Run("path", func(b *testing.B) {
		for b.Loop() {
			c.do("get_shortest_path", between(name(), name(), 0))
		}
	})
	b.Run("edge and centrality", func(b *testing.B) {
		for b.Loop() {
			c.link(name(), name())
			c.do("get_centrality", name(), int64(0), all)
		}
	})
}

// BenchmarkGoalExactScaling builds graphs, finds 20 paths and ranks the nodes.
func BenchmarkGoalExactScaling(b *testing.B) {
	use := func(nodes int) func(int) {
		return func(int) {
			c, name := randomGraph(b, nodes)
			for range 20 {
				c.do("get_shortest_path", between(name(), name(), 0))
			}
			c.do("get_centrality", name(), int64(0), all)
		}
	}
	goal.Ratio(b, "graph: time for 1,000,000 edges as a multiple of that for 100,000", 5, use(20_000), use(200_000), 15)
}
