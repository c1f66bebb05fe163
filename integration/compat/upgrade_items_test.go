package compat

import (
	"fmt"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/docs"
	"github.com/jubatus/jubatus-go/internal/testkit/need"
	"github.com/jubatus/jubatus-go/internal/testkit/porttest"
)

// earlierItems is what "jubatus config recommender" printed before release 1.6.0.
const earlierItems = `{"edition": 3, "method": "items"}`

func purchase(item string) []any { return []any{[][]string{{"bought", item}}, []any{}, []any{}} }

// Each release learns the accessory of one product, and gets that of the other by MIX.
func TestRollingUpgradeOfRecommender(t *testing.T) {
	const buyers = 60 // enough for a ranking by the order of events
	recommended, _ := docs.Starter("recommender")
	for name, config := range map[string]string{"earlier": earlierItems, "recommended": string(recommended)} {
		t.Run(name, func(t *testing.T) {
			old, now := bothReleases(t, sample{"recommender", "items", config})
			servers := map[string]caller{"old": dial(t, old.addr), "new": dial(t, now.addr)} // by their products
			buy := func(suffix string) {
				for product, c := range servers {
					for i := range buyers {
						call[bool](t, c, "update_row", clusterName, fmt.Sprint(product, i), purchase(product+suffix))
					}
				}
			}
			buy("")
			mix(t, old, now)
			buy(" case")
			mix(t, now, old)

			for release, c := range servers {
				if users := call[[]string](t, c, "get_all_rows", clusterName); len(users) != 2*buyers {
					t.Errorf("the %s release has %d users", release, len(users))
				}
				for product := range servers {
					got := call[[][]any](t, c, "recommend_from_datum", clusterName, purchase(product), 1)
					if len(got) != 1 || got[0][0] != product+" case" {
						t.Errorf("the %s release recommends %v for %q", release, got, product)
					}
				}
			}
		})
	}
}

// A script writes the output of "jubatus config recommender" to a file before each start.
func TestRecommenderWithARegeneratedConfiguration(t *testing.T) {
	need.System(t) // it builds the release
	t.Parallel()
	old := released(t, releases[len(releases)-1].commit)
	recommended, _ := docs.Starter("recommender")
	dir, state, port := t.TempDir(), t.TempDir(), porttest.Reserve(t, 1)
	start := func(p program, config []byte) *process {
		return p.listen(t, "jubarecommender", port, "-f", writeFile(t, config, dir, configFile), "-d", dir, "--state", state).ready(t)
	}
	expectUsers := func(c caller, want int) {
		t.Helper()
		if got := call[[]string](t, c, "get_all_rows", ""); len(got) != want {
			t.Errorf("got the users %v, want %d", got, want)
		}
	}

	server := start(old, []byte(earlierItems))
	c := dial(t, server.addr)
	call[bool](t, c, "update_row", "", "ann", purchase("tea"))
	call[map[string]string](t, c, "save", "", "first")
	call[bool](t, c, "update_row", "", "bob", purchase("tea"))
	server.stop(t, syscall.SIGTERM)

	c = dial(t, start(current(t), recommended).addr)
	expectUsers(c, 2)
	call[bool](t, c, "load", "", "first")
	expectUsers(c, 1)

	e := current(t).startEnsemble(t, porttest.Reserve(t, 2), t.TempDir())
	stored := t.TempDir()
	e.configure(t, sample{"recommender", "items", earlierItems}, stored)
	member := e.server(t, "recommender", clusterName, porttest.Reserve(t, 1), "-f", writeFile(t, recommended, dir, configFile))
	expectOwnConfig(t, dial(t, member.ready(t).addr), clusterName, stored)
}
