package learner

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// durableCluster returns a function that starts a server of a new cluster, with a new state
// directory if that is "".
func durableCluster(t *testing.T, typ, config string) (member func(state string) *running) {
	service := coordtest.NewFake()
	c := service.Open()
	defer c.Close()
	if err := coord.Prepare(t.Context(), c, typ, "test"); err != nil {
		t.Fatal(err)
	}
	if err := coord.WriteConfig(t.Context(), c, typ, "test", []byte(config)); err != nil {
		t.Fatal(err)
	}
	return func(state string) *running {
		if state == "" {
			state = filepath.Join(t.TempDir(), "state")
		}
		r := prepareMember(t, service, func(o *Options) { o.Type, o.State, o.Threads = typ, state, 4 })
		r.run(t)
		poll.Until(t, "the server is active", r.cluster.mixer.Active)
		return r
	}
}

func rowOf(name string, x float64) []any { return []any{[]any{}, []any{[]any{name, x}}} }

func rowsConfig(method string) string {
	return `{"method": "` + method + `", "converter": {"num_rules": [{"key": "*", "type": "num"}]}}`
}

// A server that returns adds the rows that it had not shared, but does not replace later ones.
func TestLaterRowsStay(t *testing.T) {
	for _, c := range []struct{ typ, method, set string }{
		{"nearest_neighbor", "euclid", "set_row"},
		{"recommender", "euclid", "update_row"},
		{"recommender", "inverted_index_euclid", "update_row"},
	} {
		t.Run(c.typ+"/"+c.method, func(t *testing.T) {
			t.Parallel()
			member := durableCluster(t, c.typ, rowsConfig(c.method))
			a, b := member(""), member("")
			b.must(t, c.set, "", "unshared", rowOf("x", 8))
			b.mix(t)
			for range 3 {
				a.must(t, c.set, "", "unshared", rowOf("x", 1))
				a.must(t, c.set, "", "replaced", rowOf("x", 2))
			}
			if c.typ == "recommender" {
				a.must(t, "clear_row", "", "replaced")
			}
			state := a.kill(t)
			b.must(t, c.set, "", "replaced", rowOf("x", 4))
			b.mix(t)
			a = member(state)
			a.mix(t)
			for _, r := range []*running{a, b} {
				got := fmt.Sprint(r.must(t, "similar_row_from_datum", "", rowOf("x", -1), 9))
				if want := "[[unshared -2] [replaced -5]]"; got != want {
					t.Errorf("rows %s, want %s", got, want)
				}
			}
		})
	}
}

// A server keeps the original data of its rows when it takes over another one's model, unless that
// was cleared meanwhile.
func TestOriginalRowsStay(t *testing.T) {
	for cleared, want := range map[bool]string{false: "[[] [[x 1] [y 2]] []]", true: "[[] [[y 2]] []]"} {
		t.Run(fmt.Sprint("cleared=", cleared), func(t *testing.T) {
			t.Parallel()
			member := durableCluster(t, "recommender", rowsConfig("inverted_index"))
			a, b := member(""), member("")
			a.must(t, "update_row", "", "row", rowOf("x", 1))
			a.mix(t)
			a.stop(t)
			if cleared {
				b.must(t, "clear", "")
			}
			b.must(t, "update_row", "", "row", rowOf("y", 2))
			b.mix(t)
			if got := fmt.Sprint(member(a.opts.State).must(t, "decode_row", "", "row")); got != want {
				t.Errorf("row %s, want %s", got, want)
			}
		})
	}
}

// A row whose values are all 0 has no features, but is not removed.
func TestZeroRowsStay(t *testing.T) {
	for _, method := range []string{"euclid", "inverted_index_euclid"} {
		t.Run(method, func(t *testing.T) {
			t.Parallel()
			member := durableCluster(t, "recommender", rowsConfig(method))
			a, b := member(""), member("")
			a.must(t, "update_row", "", "row", rowOf("x", 1))
			a.mix(t)
			state := a.kill(t)
			b.must(t, "clear_row", "", "row")
			b.must(t, "update_row", "", "row", rowOf("x", 0))
			b.mix(t)
			member(state).mix(t)
			if got := fmt.Sprint(b.must(t, "similar_row_from_datum", "", rowOf("x", -1), 9)); got != "[[row -1]]" {
				t.Errorf("rows %s", got)
			}
		})
	}
}
