package proxy

import (
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// A client's name for a cluster never leads to another node of the coordination tree.
func TestInvalidNameIsNotLookedUp(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		_, client, servers, view := setup(t, "recommender", 1)
		for _, name := range []string{"", "..", "c/../c", "c\x00"} {
			view.set("recommender", name, servers[0].id)

			for method, want := range map[string]*outcome.Kind{"decode_row": outcome.NoRing, "get_all_rows": outcome.NoServer} {
				if _, err := client.CallArgs(t.Context(), method, name, "row"); !outcome.Has(err, want) {
					t.Errorf("%s of %q: got %v, want %v", method, name, err, want)
				}
			}
		}

		if n := servers[0].called(); n > 0 {
			t.Errorf("the server has received %d calls", n)
		}
	})
}
