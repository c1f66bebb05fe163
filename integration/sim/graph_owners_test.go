package sim

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
)

// Clients change and remove nodes and edges of edition 1, which schedules only create, while servers
// and the proxy are killed. Both owners of each node must then have what the answered calls have stored.
func TestOwnersOfNodesAgree(t *testing.T) {
	for seed := range seeds(2, 30) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			t.Parallel()
			nettest.Simulate(t, func(t *testing.T) {
				s := &schedule{world: newWorld(t, seed, engineOf("graph"))}
				defer s.close()
				s.compareOwners(s.editGraph())
				if s.log.has("fail when the journal is replayed") {
					t.Error("a server reports lost calls")
				}
			})
		})
	}
}

// editGraph runs editors while processes are killed and started again.
func (s *schedule) editGraph() []*editor {
	servers := s.machines[:3]
	for _, m := range servers {
		s.start(m, s.service)
	}
	time.Sleep(2 * time.Second)
	ctx, stop := context.WithCancel(s.t.Context())
	var editors []*editor
	var editing sync.WaitGroup
	for range 3 {
		e := &editor{client: s.at(proxyAddr), random: rand.New(rand.NewPCG(s.random.Uint64(), 0))}
		e.possible, e.late = map[string]map[string][]string{}, map[[2]string][]string{}
		editors = append(editors, e)
		editing.Go(func() {
			for n := 0; ctx.Err() == nil; n++ {
				e.edit(n)
			}
		})
	}
	pause := func(most time.Duration) { time.Sleep(time.Duration(s.random.Int64N(int64(most)))) }
	for range 1 + s.random.IntN(3) {
		pause(time.Second)
		victims := s.random.Perm(len(servers) + 1)[:1+s.random.IntN(len(servers)+1)]
		for _, i := range victims {
			if i == len(servers) {
				s.note("kill the proxy")
				s.killProxy()
				continue
			}
			s.note("kill %d", servers[i].port)
			session := servers[i].server.session
			s.kill(servers[i])
			if s.random.IntN(4) > 0 { // otherwise its successor waits for the end of the session
				session.Expire()
			}
		}
		pause(500 * time.Millisecond)
		for _, i := range victims {
			if i == len(servers) {
				s.startProxy()
			} else {
				s.start(servers[i], s.service)
			}
		}
	}
	pause(time.Second)
	if s.random.IntN(2) == 0 { // with what only it knows about missed updates
		s.note("kill the proxy")
		s.killProxy()
	}
	stop()
	editing.Wait()
	time.Sleep(recovery)
	return editors
}

func (s *schedule) compareOwners(editors []*editor) {
	placement := s.manifest().Placement()
	for _, e := range editors {
		for id, want := range e.possible {
			for _, owner := range placement.Successors(nil, []byte(id), 2) {
				addr := placement.Identity(owner).Addr()
				got := storedNode(s.at(addr), id)
				for name, values := range want {
					if !slices.Contains(values, got[name]) {
						s.t.Errorf("%s of node %s on %s is %q, want one of %q", name, id, addr, got[name], values)
					}
				}
			}
		}
	}
}

// storedNode returns the values of a node on one server, as editors name them.
func storedNode(c client, id string) map[string]string {
	answer, err := c.get("get_node", id, true) // without asking other servers
	if err != nil {
		return nil
	}
	node := answer.(goldentest.List)
	values := map[string]string{"properties": fmt.Sprint(node[0])}
	for _, edge := range node[2].(goldentest.List) {
		values[fmt.Sprint("edge ", edge)] += "once"
	}
	return values
}

// editor makes one call after another, on nodes that only it uses. All its edges lead to its first node.
type editor struct {
	client
	random   *rand.Rand
	nodes    []string                       // that are still used
	possible map[string]map[string][]string // values by node and name; "" is none
	late     map[[2]string][]string         // those of calls that were not answered
}

func (e *editor) try(method string, args ...any) (goldentest.Value, bool) {
	answer, err := e.get(method, args...)
	e.note("%s%v: %v %s", method, args, answer, outcome(err))
	if err != nil {
		time.Sleep(50 * time.Millisecond)
	}
	return answer, err == nil
}

// stored records that a call has stored a value, or may have if it was not answered. A server can
// even execute it after later calls, if the proxy that it came from was killed.
func (e *editor) stored(id, name, value string, answered bool) {
	if e.possible[id] == nil {
		e.possible[id] = map[string][]string{}
	}
	if answered {
		e.possible[id][name] = slices.Clone(e.late[[2]string{id, name}])
	} else {
		e.late[[2]string{id, name}] = append(e.late[[2]string{id, name}], value)
	}
	e.possible[id][name] = append(e.possible[id][name], value)
}

func (e *editor) edit(n int) {
	choice := e.random.IntN(10)
	if len(e.nodes) < 2 || choice < 2 {
		if id, ok := e.try("create_node"); ok {
			e.nodes = append(e.nodes, id.(string))
			e.stored(id.(string), "properties", "[]", true)
		}
		return
	}
	at := 1 + e.random.IntN(len(e.nodes)-1)
	id := e.nodes[at]
	edges := slices.DeleteFunc(slices.Sorted(maps.Keys(e.possible[id])), func(name string) bool {
		return !slices.Contains(e.possible[id][name], "once")
	})
	switch {
	case choice < 4:
		_, ok := e.try("update_node", id, map[string]string{"n": fmt.Sprint(n)})
		e.stored(id, "properties", fmt.Sprint(goldentest.Map{{Key: "n", Value: fmt.Sprint(n)}}), ok)
	case choice < 8:
		if edge, ok := e.try("create_edge", id, []any{map[string]string{}, id, e.nodes[0]}); ok {
			e.stored(id, fmt.Sprint("edge ", edge), "once", true)
		} else { // it may have an edge with an unknown id, so that it cannot be removed
			e.nodes = slices.Delete(e.nodes, at, at+1)
		}
	case len(edges) > 0:
		var edge uint64
		fmt.Sscanf(edges[0], "edge %d", &edge) //nolint:errcheck // the name was formatted like this
		_, ok := e.try("remove_edge", id, edge)
		e.stored(id, edges[0], "", ok)
	default:
		_, ok := e.try("remove_node", id)
		e.stored(id, "properties", "", ok)
		e.nodes = slices.Delete(e.nodes, at, at+1)
	}
}
