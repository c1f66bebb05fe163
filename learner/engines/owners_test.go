package engines_test

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	_ "github.com/jubatus/jubatus-go/integration/testkit/seeded"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

const numberRules = `"converter": {"num_rules": [{"key": "*", "type": "num"}]}`

// Whichever servers are away while rows change, both owners of each row have its latest values when
// all have returned. Their recorded changes lead to the same.
func TestHomes(t *testing.T) {
	t.Parallel()
	for typ, config := range map[string]string{
		"recommender": `{"method": "lsh", "parameter": {"hash_num": 8}, ` + numberRules + `}`,
		"anomaly": `{"method": "lof", "parameter": {"nearest_neighbor_num": 2, "reverse_nearest_neighbor_num": 3,
			"method": "inverted_index_euclid", "parameter": {}}, ` + numberRules + `}`,
	} {
		t.Run(typ, rapid.MakeCheck(func(r *rapid.T) { testOwners(t, r, typ, config) }))
	}
}

func testOwners(t *testing.T, r *rapid.T, typ, config string) {
	c, away := clusterOf(t, typ, config), map[int]bool{}
	ring := c.RingOrder
	c.RingOrder = func(key string) []int { return slices.DeleteFunc(ring(key), func(i int) bool { return away[i] }) }
	back := func(i int) {
		delete(away, i)
		if err := c.Rejoin(i); err != nil {
			r.Fatal(err)
		}
	}
	methods := []string{"update_row", "update_row", "clear_row"}
	if typ == "anomaly" {
		methods = []string{"update", "overwrite", "clear_row"}
	}
	want, n := map[string]map[string]float64{}, 0.0
	r.Repeat(map[string]func(*rapid.T){
		"leave":      func(r *rapid.T) { away[rapid.IntRange(0, 2).Draw(r, "node")] = true },
		"return":     func(r *rapid.T) { back(rapid.IntRange(0, 2).Draw(r, "node")) },
		"checkpoint": func(*rapid.T) { c.Checkpoint() },
		"change": func(r *rapid.T) {
			if len(away) == 3 {
				r.Skip()
			}
			id, name := fmt.Sprint(rapid.IntRange(0, 3).Draw(r, "id")), fmt.Sprint("f", rapid.IntRange(0, 2).Draw(r, "feature"))
			method := rapid.SampledFrom(methods).Draw(r, "method")
			if want[id] == nil || method == "clear_row" || method == "overwrite" {
				want[id] = map[string]float64{}
			}
			n++
			if method != "clear_row" {
				want[id][name+"@num"] = n
			}
			for _, i := range c.RingOrder(id)[:min(2, 3-len(away))] {
				c.Passed.Add(int64(time.Millisecond))
				if _, err := c.Caller(i)(method, rowArgs(id, name, n)); err != nil {
					r.Fatal(err)
				}
			}
		},
	})
	for i := range 6 { // each compares again when all are back
		back(i % 3)
	}
	for i, e := range c.Engines {
		for _, e := range []engine.Engine{e, c.Replay(t, i)} {
			for id, values := range want {
				if got := originals(r, e, id); slices.Contains(c.RingOrder(id)[:2], i) && !maps.Equal(got, values) {
					r.Fatalf("row %s on node %d has %v, want %v", id, i, got, values)
				}
			}
		}
	}
}

func rowArgs(id, name string, x float64) []byte {
	return goldentest.Append(nil, goldentest.List{id, goldentest.List{goldentest.List{}, goldentest.List{goldentest.List{name, x}}}})
}

// originals returns the original features of a row.
func originals(t *rapid.T, e engine.Engine, id string) map[string]float64 {
	c := engine.Call{Args: mpack.NewReader(goldentest.Append(nil, goldentest.List{id}))}
	failed := e.Handlers()["get_rows_here"](&c)
	list, err := goldentest.Decode(c.Out)
	if err = errors.Join(failed, err); err != nil {
		t.Fatal(err)
	}
	row, err := goldentest.Decode([]byte(list.(goldentest.List)[0].(string)))
	if err != nil {
		t.Fatal(err)
	}
	values := map[string]float64{}
	for _, v := range row.(goldentest.List)[2].(goldentest.List) {
		values[v.(goldentest.List)[0].(string)] = v.(goldentest.List)[1].(float64)
	}
	return values
}

// Whatever another server sends as a row, the model can still be compared and restored.
func FuzzPutRows(f *testing.F) {
	for _, removed := range []int64{0, 5, 1 << 62} {
		f.Add(goldentest.Append(nil, goldentest.List{"row", removed, goldentest.List{goldentest.List{"y@num", 2.0, int64(7)}}}))
	}
	f.Fuzz(func(t *testing.T, row []byte) {
		c := clusterOf(t, "recommender", `{"method": "inverted_index", `+numberRules+`}`)
		if _, err := c.Caller(0)("update_row", rowArgs("row", "x", 1)); err != nil {
			t.Fatal(err)
		}
		if _, err := c.Caller(0)("put_rows_here", mpack.AppendRaw([]byte{0x92, 0, 0x91}, row)); err != nil {
			return
		}
		if err := c.Rejoin(1); err != nil {
			t.Fatal(err)
		}
		c.Checkpoint()
		c.Replay(t, 0)
	})
}

// An owner collects the removals that it lacks. Near its limit, it leaves out those that are older than all of its own.
func TestHomesCollectRemovals(t *testing.T) {
	need.CI(t)
	t.Parallel()
	for own, wantOldest := range map[int]bool{10: true, 1 << 18: false} {
		c := clusterOf(t, "recommender", `{"method": "inverted_index", `+numberRules+`}`)
		c.RingOrder = func(key string) []int {
			if key == "oldest" || key == "latest" {
				return []int{0, 1, 2}
			}
			return []int{0, 2, 1}
		}
		remove := func(node int, id string) {
			c.Passed.Add(int64(time.Millisecond))
			if _, err := c.Caller(node)("clear_row", goldentest.Append(nil, goldentest.List{id})); err != nil {
				t.Fatal(err)
			}
		}

		remove(1, "oldest")
		for i := range own {
			remove(0, fmt.Sprint(i))
		}
		remove(1, "latest")
		if err := c.Rejoin(0); err != nil {
			t.Fatal(err)
		}

		for id, want := range map[string]bool{"oldest": wantOldest, "latest": true} {
			copies := make([]string, 2)
			for node := range copies {
				call := engine.Call{Args: mpack.NewReader(goldentest.Append(nil, goldentest.List{id}))}
				if err := c.Engines[node].Handlers()["get_rows_here"](&call); err != nil {
					t.Fatal(err)
				}
				copies[node] = string(call.Out)
			}
			if got := copies[0] == copies[1]; got != want {
				t.Errorf("with %d removals, the home has collected the %s one: %t, want %t", own, id, got, want)
			}
		}
	}
}
