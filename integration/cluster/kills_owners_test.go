package cluster

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/rpc"
)

// However the processes of a cluster are killed, both owner servers of a node, an edge or a row
// have what the last answered call has stored, and nothing that was removed.
func TestTortureHomes(t *testing.T) {
	need.System(t)
	t.Parallel()
	const numbers = `"converter": {"num_rules": [{"key": "*", "type": "num"}]}`
	for _, e := range []storingEngine{
		{"graph", "graph", `{"method": "graph_wo_index", "parameter": {"damping_factor": 0.9, "landmark_num": 5}}`, changeGraph, readNode},
		{"inverted_index", "recommender", `{"method": "inverted_index", ` + numbers + `}`, changeRow, readRow},
		{"euclid", "recommender", `{"edition": 1, "method": "euclid", ` + numbers + `}`, changeRow, readRow},
	} {
		for seed := range killSeeds() {
			t.Run(fmt.Sprintf("%s/seed=%d", e.name, seed), func(t *testing.T) {
				t.Parallel()
				e.test(t, seed)
			})
		}
	}
}

// storingEngine is a type of server that stores values under keys, on the owners of each key.
type storingEngine struct {
	name, typ, config string
	// change makes a random call. No other call has stored the number n.
	change func(w *storingClient, n int)
	// read returns the values that a server has under a key, by name.
	read func(c harness.Client, key string) map[string]string
}

func (e storingEngine) test(t *testing.T, seed uint64) {
	k := newKilled(t, countingEngine{typ: e.typ, config: e.config}, seed)
	var clients [killedClients]storingClient
	k.run(t, func(pool *rpc.Pool, i int, random *rand.Rand, n int) {
		w := &clients[i]
		if n == 0 {
			*w = storingClient{ctx: t.Context(), k: k, pool: pool, number: i, random: random, possible: map[string]map[string][]string{}}
		}
		e.change(w, 1+n*killedClients+i)
	})
	servers, entries := map[coord.Identity]harness.Client{}, map[string]coord.Identity{}
	for _, s := range k.Servers {
		id, err := coord.ParseIdentity(strings.Replace(s.Addr, ":", "_", 1))
		if err != nil {
			t.Fatal(err)
		}
		servers[id] = s.Client(t, k.Group.Name)
		for _, hash := range coord.VirtualNodes(id) {
			entries[hash] = id
		}
	}
	ring := coord.NewRing(entries)
	var wrong []string
	var wrongKey string
	defer func() {
		t.Logf("%d calls were answered, %d values are wrong\n%s", k.answered.Load(), len(wrong), strings.Join(wrong[:min(len(wrong), 10)], "\n"))
		if len(wrong) > 0 {
			k.logCalls(t, wrongKey)
		}
	}()
	// Servers compare their data again after proxies have noticed that they are back.
	poll.Until(t, "both homes have the right values", func() bool {
		wrong = nil
		for _, w := range clients {
			for key, want := range w.possible {
				for _, home := range ring.Successors(nil, []byte(key), 2) {
					got := e.read(servers[home], key)
					for name, values := range want {
						if !slices.Contains(values, got[name]) {
							wrongKey = key
							wrong = append(wrong, fmt.Sprintf("%s of %s on %s is %q, want one of %q", name, key, home, got[name], values))
						}
					}
				}
			}
		}
		return len(wrong) == 0
	})
}

// logCalls logs what the servers' journals have about a key.
func (k *killed) logCalls(t *testing.T, key string) {
	for i, s := range k.Servers {
		_, out, _ := harness.RunProgram(t, "", "jubatus", "journal", "--from", "1", filepath.Join(k.files, fmt.Sprint("state", i)))
		for line := range strings.Lines(out) {
			if strings.Contains(line, `"`+key+`"`) {
				t.Log(s.Addr, line)
			}
		}
	}
}

// storingClient makes one call after another, with keys that no other client uses. It abandons a key
// after a call without an answer: a server can execute that after later ones, if the proxy was killed.
type storingClient struct {
	ctx    context.Context
	k      *killed
	pool   *rpc.Pool
	number int
	random *rand.Rand

	keys     []string                       // that are still used
	possible map[string]map[string][]string // values by key and name; "" is none
}

// call makes a call through the proxy, and reports whether it was answered.
func (w *storingClient) call(method string, args ...goldentest.Value) (goldentest.Value, bool) {
	params := goldentest.Append(nil, append(goldentest.List{w.k.Group.Name}, args...))
	reply, err := w.pool.Call(w.ctx, w.k.Proxy.Addr, uint64(w.number), method, params)
	if err != nil {
		time.Sleep(50 * time.Millisecond) // so that most values are certain
		return nil, false
	}
	w.k.answered.Add(1)
	answer, err := goldentest.Decode(reply)
	return answer, err == nil
}

// stored records that a call has stored a value, or may have if it was not answered.
func (w *storingClient) stored(key, name, value string, answered bool) {
	if w.possible[key] == nil {
		w.possible[key] = map[string][]string{}
	}
	switch values := w.possible[key]; {
	case answered:
		values[name] = []string{value}
		return
	case values[name] == nil:
		values[name] = []string{"", value}
	default:
		values[name] = append(values[name], value)
	}
	w.abandon(key)
}

func (w *storingClient) abandon(key string) {
	w.keys = slices.DeleteFunc(w.keys, func(k string) bool { return k == key })
}

func changeRow(w *storingClient, n int) {
	if len(w.keys) == 0 || w.random.IntN(5) == 0 {
		w.keys = append(w.keys, fmt.Sprint("row", n))
	}
	id := w.keys[w.random.IntN(len(w.keys))]
	if w.random.IntN(8) == 0 {
		_, ok := w.call("clear_row", id)
		for name := range w.possible[id] {
			w.stored(id, name, "", ok)
		}
		return
	}
	name := fmt.Sprint("f", w.random.IntN(3))
	_, ok := w.call("update_row", id, goldentest.List{goldentest.List{}, goldentest.List{goldentest.List{name, float64(n)}}})
	w.stored(id, name, fmt.Sprint(n), ok)
	w.stored(id, "index", "found", ok)
}

func readRow(c harness.Client, id string) map[string]string {
	values := map[string]string{}
	for _, v := range c.Do("decode_row", id).(goldentest.List)[1].(goldentest.List) {
		pair := v.(goldentest.List)
		values[pair[0].(string)] = fmt.Sprint(pair[1])
	}
	if slices.Contains(c.Do("get_all_rows").(goldentest.List), goldentest.Value(id)) {
		values["index"] = "found"
	}
	return values
}

// changeGraph changes nodes and their edges, which all lead to the client's first node.
func changeGraph(w *storingClient, n int) {
	choice := w.random.IntN(10)
	if len(w.keys) < 2 || choice < 2 {
		if id, ok := w.call("create_node"); ok {
			w.keys = append(w.keys, id.(string))
			w.stored(id.(string), "node", "[]", true)
		}
		return
	}
	id := w.keys[1+w.random.IntN(len(w.keys)-1)]
	edges := slices.DeleteFunc(slices.Sorted(maps.Keys(w.possible[id])), func(name string) bool {
		return !slices.Contains(w.possible[id][name], "once")
	})
	switch {
	case choice < 4:
		properties := goldentest.Map{{Key: "n", Value: fmt.Sprint(n)}}
		_, ok := w.call("update_node", id, properties)
		w.stored(id, "node", fmt.Sprint(properties), ok)
	case choice < 8:
		if edge, ok := w.call("create_edge", id, goldentest.List{goldentest.Map{}, id, w.keys[0]}); ok {
			w.stored(id, fmt.Sprint("edge ", edge), "once", true)
		} else {
			w.abandon(id)
		}
	case len(edges) > 0:
		var edge int64
		fmt.Sscanf(edges[0], "edge %d", &edge) //nolint:errcheck // see above
		_, ok := w.call("remove_edge", id, edge)
		w.stored(id, edges[0], "", ok)
	default:
		_, ok := w.call("remove_node", id)
		w.stored(id, "node", "", ok)
		w.abandon(id)
	}
}

func readNode(c harness.Client, id string) map[string]string {
	answer, err := c.Try("get_node", id, true) // without asking other servers
	if err != nil {
		return nil
	}
	node := answer.(goldentest.List)
	values := map[string]string{"node": fmt.Sprint(node[0])}
	for _, edge := range node[2].(goldentest.List) {
		values[fmt.Sprint("edge ", edge)] += "once"
	}
	return values
}
