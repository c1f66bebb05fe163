package engines

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/rpc"
)

const karateMembers = 34

// karate contains the friendships of the 34 members of Zachary's karate club
// (1977): for each member, the friends with larger numbers.
var karate = map[int][]int{
	1: {2, 3, 4, 5, 6, 7, 8, 9, 11, 12, 13, 14, 18, 20, 22, 32}, 2: {3, 4, 8, 14, 18, 20, 22, 31},
	3: {4, 8, 9, 10, 14, 28, 29, 33}, 4: {8, 13, 14}, 5: {7, 11}, 6: {7, 11, 17}, 7: {17}, 9: {31, 33, 34},
	10: {34}, 14: {34}, 15: {33, 34}, 16: {33, 34}, 19: {33, 34}, 20: {34}, 21: {33, 34}, 23: {33, 34},
	24: {26, 28, 30, 33, 34}, 25: {26, 28, 32}, 26: {32}, 27: {30, 34}, 28: {34}, 29: {32, 34}, 30: {33, 34},
	31: {33, 34}, 32: {33, 34}, 33: {34},
}

// karateRank is the PageRank of some members with damping factor 0.85,
// normalized so that the sum of all is 1.
var karateRank = map[int]float64{34: 0.10091918, 1: 0.09699729, 33: 0.07169323, 3: 0.05707851, 2: 0.05287692}

type object = goldentest.Value

type objects = goldentest.List

// everything is the preset query that matches the whole graph.
var everything = objects{objects{}, objects{}}

// society calls a graph server, or a proxy, of a cluster.
type society struct {
	*rpc.Client
	name string
}

func (s society) try(t testing.TB, method string, args ...object) (object, error) {
	t.Helper()
	params := goldentest.Append(nil, append(objects{s.name}, args...))
	b, err := s.Call(t.Context(), method, params)
	if err != nil {
		return nil, fmt.Errorf("%s%v: %w", method, args, err)
	}
	v, err := goldentest.Decode(b)
	if err != nil {
		t.Errorf("%s%v: %v", method, args, err)
	}
	return v, nil
}

// do calls a method that must succeed. It may be called from any goroutine.
func (s society) do(t testing.TB, method string, args ...object) object {
	t.Helper()
	v, err := s.try(t, method, args...)
	if err != nil {
		t.Error(err)
	}
	return v
}

func (s society) way(t testing.TB, from, to string) (ids []string) {
	t.Helper()
	l, _ := s.do(t, "get_shortest_path", objects{from, to, int64(100), everything}).(objects)
	for _, id := range l {
		ids = append(ids, fmt.Sprint(id))
	}
	return ids
}

func (s society) rank(t testing.TB, id string) float64 {
	t.Helper()
	rank, ok := s.do(t, "get_centrality", id, int64(0), everything).(float64)
	if !ok {
		t.Errorf("no centrality of %s", id)
	}
	return rank
}

// friendship is an edge in results.
type friendship struct {
	id   int64
	from string
	edge objects
}

// club contains the ids of the graph that a client has created.
type club struct {
	ids   [karateMembers + 1]string // of the members
	edges []friendship
	mu    sync.Mutex
}

func member(i int) goldentest.Map { return goldentest.Map{{Key: "member", Value: fmt.Sprint(i)}} }

// found creates the club's graph with several concurrent clients.
func found(t testing.TB, clients ...society) *club {
	t.Helper()
	var c club
	clients[0].do(t, "add_centrality_query", everything)
	clients[0].do(t, "add_shortest_path_query", everything)
	each := func(do func(s society, i int)) {
		var wg sync.WaitGroup
		for w, s := range clients {
			wg.Go(func() {
				for i := 1 + w; i <= karateMembers; i += len(clients) {
					do(s, i)
				}
			})
		}
		wg.Wait()
		if t.Failed() {
			t.FailNow()
		}
	}
	each(func(s society, i int) {
		c.ids[i], _ = s.do(t, "create_node").(string)
		s.do(t, "update_node", c.ids[i], member(i))
	})
	each(func(s society, i int) {
		for _, friend := range karate[i] {
			for _, e := range [][2]string{{c.ids[i], c.ids[friend]}, {c.ids[friend], c.ids[i]}} {
				edge := objects{goldentest.Map{{Key: "kind", Value: "friend"}}, e[0], e[1]}
				id, _ := s.do(t, "create_edge", e[0], edge).(int64)
				c.mu.Lock()
				c.edges = append(c.edges, friendship{id, e[0], edge})
				c.mu.Unlock()
			}
		}
	})
	return &c
}

// there requires that every node and edge exists.
func (c *club) there(t testing.TB, s society) {
	t.Helper()
	for i := 1; i <= karateMembers; i++ {
		node, ok := s.do(t, "get_node", c.ids[i]).(objects)
		if !ok {
			continue
		}
		out := 0
		for _, e := range c.edges {
			if e.from == c.ids[i] {
				out++
			}
		}
		if diff := cmp.Diff(object(member(i)), node[0]); diff != "" || len(node[2].(objects)) != out {
			t.Errorf("member %d has %v and %d friends, want %d", i, node[0], len(node[2].(objects)), out)
		}
	}
	for _, e := range c.edges {
		if diff := cmp.Diff(object(e.edge), s.do(t, "get_edge", e.from, e.id)); diff != "" {
			t.Errorf("edge %d: %s", e.id, diff)
		}
	}
	if t.Failed() {
		t.FailNow()
	}
}

// connected requires paths between the first member, who has the most friends,
// and all others. Paths go through one of the first nodes, which are landmarks,
// and any two members are at most five steps apart.
func (c *club) connected(t testing.TB, s society) {
	t.Helper()
	for i := 2; i <= karateMembers; i++ {
		way := s.way(t, c.ids[1], c.ids[i])
		if len(way) < 2 || len(way) > 11 || way[0] != c.ids[1] || way[len(way)-1] != c.ids[i] {
			t.Errorf("way from 1 to %d: %v", i, way)
		}
		for k := range len(way) - 1 {
			if !slices.ContainsFunc(c.edges, func(e friendship) bool { return e.from == way[k] && e.edge[2] == way[k+1] }) {
				t.Errorf("way from 1 to %d: %v", i, way)
			}
		}
	}
}

// PageRank and paths in the karate club are correct, also after the server was
// killed and another one has loaded its model.
func TestGraph(t *testing.T) {
	t.Parallel()
	s := harness.Serve(t, "jubagraph", harness.GraphConfig)
	client := society{s.Dial(t), ""}
	c := found(t, client)
	for range 60 {
		client.do(t, "update_index")
	}
	check := func(client society) {
		t.Helper()
		for i, want := range karateRank {
			if got := client.rank(t, c.ids[i]) / karateMembers; math.Abs(got-want) > 1e-7 {
				t.Errorf("PageRank of member %d: %.8f, want %.8f", i, got, want)
			}
		}
		c.connected(t, client)
		c.there(t, client)
	}
	check(client)
	client.do(t, "save", "club")
	harness.Kill(t, s.Program)

	dir := s.ModelDir
	s = harness.Serve(t, "jubagraph", harness.GraphConfig)
	names, err := filepath.Glob(filepath.Join(dir, "*_graph_club.jubatus"))
	if err != nil || len(names) != 1 {
		t.Fatal(names, err)
	}
	if err := os.Rename(names[0], filepath.Join(s.ModelDir, strings.Replace(s.Addr, ":", "_", 1)+"_graph_club.jubatus")); err != nil {
		t.Fatal(err)
	}
	client = society{s.Dial(t), ""}
	client.do(t, "load", "club")
	check(client)
	if got, want := client.do(t, "create_node"), fmt.Sprint(karateMembers+len(c.edges)); got != want {
		t.Errorf("the next node is %v, want %s", got, want)
	}
	s.Stop(t)
}

// startSociety starts n graph servers and a proxy that mix only on request.
// Each server has one thread.
func startSociety(t *testing.T, location []string, n int) (g *harness.Group, join func()) {
	t.Helper()
	g = &harness.Group{Name: "club", Location: location}
	path := harness.WriteFile(t, "config.json", harness.GraphConfig)
	join = func() {
		t.Helper()
		g.Servers = append(g.Servers, g.Start(t, "jubagraph", porttest.Addr(t), "-n", g.Name, "-d", t.TempDir(),
			"-f", path, "-s", "0", "-i", "0", "-c", "1"))
	}
	for range n {
		join()
	}
	g.Proxy = g.Start(t, "jubagraph_proxy", porttest.Addr(t))
	for _, s := range g.Servers {
		s.Active(t)
	}
	return g, join
}

// societiesOf returns clients of all servers.
func societiesOf(t testing.TB, g *harness.Group) (all []society) {
	t.Helper()
	for _, s := range g.Servers {
		all = append(all, society{s.Dial(t), g.Name})
	}
	return all
}

// awaitRing waits until n servers are on the ring.
func awaitRing(t testing.TB, g *harness.Group, c coord.Coordinator, n int) {
	t.Helper()
	poll.Until(t, fmt.Sprintf("%d servers are on the ring", n), func() bool {
		names, err := c.Children(t.Context(), coord.RingPath("graph", g.Name))
		return err == nil && len(names) == 8*n
	})
}

// Three servers store a social graph, each a part of it, and return the same
// results after a MIX. After one is killed, its nodes and edges can still be
// read and changed on their other server, both at once and after the ring has
// changed. A new server takes its place.
func TestGraphCluster(t *testing.T) {
	need.CI(t)
	t.Parallel()
	service := harness.StartEmbedded(t)
	tree := service.Tree(t)
	g, join := startSociety(t, service.Location, 3)
	proxy := society{g.Proxy.Dial(t), g.Name}
	c := found(t, proxy, society{g.Proxy.Dial(t), g.Name}, society{g.Proxy.Dial(t), g.Name}, society{g.Proxy.Dial(t), g.Name})

	// In edition 1, a path survives the removal of its edges. The edge that is removed below therefore has a parallel one.
	parallel := c.edges[0]
	parallel.id, _ = proxy.do(t, "create_edge", parallel.from, parallel.edge).(int64)
	c.edges = append(c.edges, parallel)
	c.there(t, proxy)

	if _, err := proxy.try(t, "update_index"); err == nil || !strings.Contains(err.Error(), "manual mix is available only in standalone mode.") {
		t.Errorf("update_index: %v", err)
	}
	for i, s := range societiesOf(t, g) {
		var status goldentest.Map
		status, _ = s.do(t, "get_status").(goldentest.Map)[0].Value.(goldentest.Map)
		// The number depends on the ring.
		t.Logf("server %d has %v of %d nodes and %v of %d edges", i, status.Get("local_node_num"), karateMembers, status.Get("local_edge_num"), len(c.edges))
	}

	for range 6 {
		g.Servers[0].Mix(t)
	}
	same := func() {
		t.Helper()
		all := societiesOf(t, g)
		sum := 0.0
		for i := 1; i <= karateMembers; i++ {
			want := all[0].rank(t, c.ids[i])
			sum += want
			for k, s := range all {
				if got := s.rank(t, c.ids[i]); got != want {
					t.Errorf("member %d has %v at server %d and %v at another", i, got, k, want)
				}
			}
		}
		if math.Abs(sum/karateMembers-1) > 1e-9 {
			t.Errorf("the average centrality is %v", sum/karateMembers)
		}
		for _, s := range all {
			c.connected(t, s)
		}
	}
	same()

	harness.Kill(t, g.Servers[1].Program)
	g.Servers = slices.Delete(g.Servers, 1, 2)
	c.there(t, proxy)
	c.connected(t, proxy)
	proxy.rank(t, c.ids[34])
	awaitRing(t, g, tree, 2)
	c.there(t, proxy)
	// Everything is on both servers now.
	for i := 1; i <= karateMembers; i++ {
		proxy.do(t, "update_node", c.ids[i], member(i))
	}
	c.edges = c.edges[:len(c.edges)-1]
	proxy.do(t, "remove_edge", parallel.from, parallel.id)
	lonely, _ := proxy.do(t, "create_node").(string)
	proxy.do(t, "update_node", lonely, member(35))
	proxy.do(t, "remove_node", lonely)
	if _, err := proxy.try(t, "get_node", lonely); err == nil {
		t.Error("a node that was removed is there")
	}
	c.there(t, proxy)
	for _, s := range societiesOf(t, g) {
		c.there(t, s) // they have adopted what they lacked
	}

	join()
	g.Servers[2].Active(t)
	awaitRing(t, g, tree, 3)
	c.there(t, proxy)
	g.Servers[0].Mix(t)
	same()
	for _, s := range g.Servers {
		s.Stop(t)
	}
}

// If two servers both store everything, their scores are those of a standalone
// server, although they share them through MIX.
func TestGraphClusterOfTwo(t *testing.T) {
	need.CI(t)
	t.Parallel()
	g, _ := startSociety(t, harness.StartEmbedded(t).Location, 2)
	proxy := society{g.Proxy.Dial(t), g.Name}
	c := found(t, proxy, society{g.Proxy.Dial(t), g.Name})
	for range 60 {
		g.Servers[1].Mix(t)
	}
	for _, s := range append(societiesOf(t, g), proxy) {
		for i, want := range karateRank {
			if got := s.rank(t, c.ids[i]) / karateMembers; math.Abs(got-want) > 1e-7 {
				t.Errorf("PageRank of member %d: %.8f, want %.8f", i, got, want)
			}
		}
		c.connected(t, s)
		c.there(t, s)
	}
}
