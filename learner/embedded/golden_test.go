package embedded

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/servertest"
	"github.com/jubatus/jubatus-go/rpc/client"
	"github.com/jubatus/jubatus-go/rpc/service"
)

const golden = "../testdata/golden"

// tolerance is how far doubles may be from the original's, which has other
// logarithms and sums in another order.
const tolerance = 1e-9

// ordered are recordings with values that are not in the order of their names,
// where that matters: features that combine two values are named in their order.
var ordered = []string{
	"nearest_neighbor-lsh_combinational_feature", "recommender-lsh_combinational_feature", "weight-mixed",
}

// Every recorded conversation gets the same answers through the typed client,
// from a server and from an embedded engine.
func TestGolden(t *testing.T) {
	need.Long(t)
	need.NoRace(t, "it compares answers, with one call at a time")
	for _, path := range goldentest.Glob(t, golden+"/*-*.json") {
		if strings.HasPrefix(filepath.Base(path), "vectors-") {
			continue // they are no conversation
		}
		if !need.Exhaustive() && !strings.HasSuffix(path, "-default.json") {
			continue // the engines' own tests always replay all recordings
		}
		x := goldentest.Read(t, path)
		if slices.Contains(ordered, x.Name) {
			continue
		}
		x.Calls = comparable(x)
		replay := func(t *testing.T, c *client.Client) {
			of, left := clientOf(c, x.Engine), 0
			skip := func(call *goldentest.Call) bool {
				_, ok := find(of, call.Method, call.Params)
				if !ok {
					left++
				}
				return !ok || call.Method == "get_status"
			}
			goldentest.Replay(t, x.Calls, caller(t, of), goldentest.Options{Tolerance: tolerance, Skip: skip})
			if left*4 > len(x.Calls) {
				t.Errorf("%d of %d calls have no typed form", left, len(x.Calls))
			}
		}
		t.Run(x.Name+"/server", func(t *testing.T) {
			s, err := servertest.Start(x.Engine, string(x.Config), t.TempDir(), "")
			if err != nil {
				t.Fatal(err)
			}
			c := client.Dial(s.Addr)
			replay(t, c)
			c.Close()
			if err := s.Stop(); err != nil {
				t.Error(err)
			}
		})
		t.Run(x.Name+"/embedded", func(t *testing.T) {
			c, err := Open(Config{Type: x.Engine, Text: string(x.Config), Dir: t.TempDir()})
			if err != nil {
				t.Fatal(err)
			}
			replay(t, c)
		})
	}
}

// comparable returns the calls of a recording that a Go program can repeat with
// the same results.
func comparable(x *goldentest.Transcript) []goldentest.Call {
	calls := x.Comparable()
	s, _ := service.Lookup(x.Engine)
	for i := range calls {
		m, ok := s.Method(calls[i].Method)
		switch {
		case !ok:
		case m.Role == service.Node:
			return calls[:i] // the rest depends on this call
		case calls[i].Order == goldentest.AsIs && strings.Contains(m.Result.Type.String(), "datum"):
			calls[i].Order = goldentest.Set // the values in a client.Datum have no order
		}
	}
	return calls
}
