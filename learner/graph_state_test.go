package learner

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/learner/cluster/handover"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// graphs are the nodes of a graph cluster.
type graphs []*running

// do calls the servers of a node like a proxy, and returns how many have answered.
func (g graphs) do(t *testing.T, id, method string, args ...goldentest.Value) (answered int) {
	t.Helper()
	for _, o := range g.owners(t, id) {
		if _, err := g[0].cluster.Call(t.Context(), o, method, encoded(append([]goldentest.Value{id}, args...))...); err == nil {
			answered++
		}
	}
	return answered
}

func encoded(args []goldentest.Value) (list [][]byte) {
	for _, a := range args {
		list = append(list, goldentest.Append(nil, a))
	}
	return list
}

func (g graphs) owners(t *testing.T, id string) []engine.Peer {
	t.Helper()
	owners, err := g[0].cluster.Owners(t.Context(), []byte(id), 2)
	if err != nil {
		t.Fatal(err)
	}
	return owners
}

// settle waits until all nodes are active, know each other and answer reads.
func (g graphs) settle(t *testing.T) {
	t.Helper()
	for _, r := range g {
		poll.Until(t, "the server is active", r.cluster.mixer.Active)
		poll.Until(t, "the ring is known", func() bool {
			all, err := r.cluster.Owners(t.Context(), []byte("1"), 99)
			return err == nil && len(all) == len(g)
		})
	}
	all, _ := g[0].cluster.Owners(t.Context(), []byte("1"), 99)
	for _, o := range all {
		poll.Until(t, "the server has collected its data", func() bool {
			_, err := g[0].cluster.Call(t.Context(), o, "get_node", encoded([]goldentest.Value{"1", true})...)
			return err == nil || !strings.Contains(err.Error(), service.NotReady)
		})
	}
}

// A graph server that was killed returns with all changes that others have made meanwhile.
func TestGraphServersReturn(t *testing.T) {
	need.Long(t)
	t.Parallel()
	member := durableCluster(t, "graph", `{"method":"graph_wo_index","parameter":{"damping_factor":0.9,"landmark_num":5}}`)
	var nodes graphs
	for range 4 {
		nodes = append(nodes, member(""))
	}
	nodes.settle(t)

	random := rand.New(rand.NewPCG(1, 1))
	values, removed := map[string]string{}, []string{}
	var ids []string
	change := func() {
		for i := range 40 {
			if len(ids) == 0 || random.IntN(4) == 0 {
				id := nodes[random.IntN(len(nodes))].must(t, "create_node", "").(string)
				ids, values[id] = append(ids, id), ""
				continue
			}
			at := random.IntN(len(ids))
			id := ids[at]
			if random.IntN(8) == 0 {
				if nodes.do(t, id, "remove_node") == 0 {
					t.Errorf("node %s was not removed", id)
				}
				ids, removed = slices.Delete(ids, at, at+1), append(removed, id)
				continue
			}
			values[id] = fmt.Sprint(i)
			if n := nodes.do(t, id, "update_node", goldentest.Map{{Key: "a", Value: values[id]}}); n != 2 {
				t.Errorf("node %s was updated on %d servers", id, n)
			}
		}
	}
	for range 5 {
		change()
		i := 1 + random.IntN(3)
		state := nodes[i].kill(t)
		nodes = slices.Delete(nodes, i, i+1)
		nodes.settle(t)
		change()
		nodes = append(nodes, member(state))
		nodes.settle(t)
		for _, id := range ids {
			for _, o := range nodes.owners(t, id) {
				answer, err := nodes[0].cluster.Call(t.Context(), o, "get_node", encoded([]goldentest.Value{id, true})...)
				if err != nil {
					t.Errorf("node %s on %s: %v", id, o.Addr, err)
					continue
				}
				node, err := goldentest.Decode(answer)
				if err != nil {
					t.Fatal(err)
				}
				want := goldentest.Map{}
				if values[id] != "" {
					want = goldentest.Map{{Key: "a", Value: values[id]}}
				}
				if got := node.(goldentest.List)[0]; goldentest.Compare(want, got, goldentest.AsIs, 0) != nil {
					t.Errorf("node %s on %s has %v, want %v", id, o.Addr, got, want)
				}
			}
		}
		for _, id := range removed {
			if nodes.do(t, id, "get_node", true) > 0 {
				t.Errorf("node %s exists again", id)
			}
		}
	}
}

// New nodes bypass a server that has begun to stop, and once it has resigned, it copies none from the others. If it
// resigns during an update of such a node, it must refuse the update, so that the proxy turns to the next owner.
func TestOwnerResignsDuringAnUpdate(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		member := durableCluster(t, "graph", `{"method":"graph_wo_index","parameter":{"damping_factor":0.9,"landmark_num":5}}`)
		nodes := graphs{member(""), member(""), member("")}
		nodes.settle(t)
		time.Sleep(2 * time.Minute) // until no further comparison is due

		const id = "7"
		first := nodes.owners(t, id)[0]
		owner := nodes[slices.IndexFunc(nodes, func(r *running) bool { return r.addr() == first.Addr })]
		ring := owner.cluster.handover

		graph, _ := service.Lookup("graph")
		method, _ := graph.Method("update_node")
		routed := &handover.Call{Method: method, Relayed: true, Stamped: true, Stamp: ring.Placement().Stamp, Key: []byte(id)}
		update := func() error {
			_, err := owner.client.CallArgs(t.Context(), method.Name, "", id, map[string]string{})
			return err
		}

		if err := ring.Execute(t.Context(), routed, update); err == nil || errors.As(err, new(handover.Refusal)) {
			t.Fatalf("an update of a node that no server has: got %v, want a final error", err)
		}

		for _, r := range nodes {
			if r != owner {
				r.must(t, "create_node_here", "", id)
			}
		}
		err := ring.Execute(t.Context(), routed, func() error {
			if err := ring.Resign(t.Context()); err != nil {
				t.Fatal(err)
			}
			return update()
		})
		if !errors.As(err, new(handover.Refusal)) {
			t.Errorf("an update of a node that the other servers have: got %v, want a refusal", err)
		}
	})
}
