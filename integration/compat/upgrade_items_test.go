package compat

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"testing"

	"github.com/jubatus/jubatus-go/docs"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

// earlierItems is what "jubatus config recommender" printed before release 1.6.0.
const earlierItems = `{"edition": 3, "method": "items"}`

func purchase(item string) []any { return []any{[][]string{{"bought", item}}, []any{}, []any{}} }

// Each release learns the accessory of one product, and gets that of the other by MIX. Both give the same scores.
func TestRollingUpgradeOfRecommender(t *testing.T) {
	t.Parallel()
	recommended, _ := docs.Starter("recommender")
	for name, config := range map[string]string{"earlier": earlierItems, "recommended": string(recommended)} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			old, now := startBesideRelease(t, sample{"recommender", "items", config})
			mixPurchases(t, old, now)
		})
	}
}

func mixPurchases(t *testing.T, old, now *process) {
	const buyers = 60                                                                // enough for a ranking by the order of events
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

	query := newExchange(t, "recommend_from_datum", clusterName, purchase("old"), 1)
	was, is := result[json.RawMessage](t, servers["old"], query), result[json.RawMessage](t, servers["new"], query)
	if diff := difference(t, was, is); diff != "" {
		t.Errorf("the scores differ (-release +now):\n%s", diff)
	}
}

// A script writes the output of "jubatus config recommender" to a file before each start. Its server still joins the cluster,
// and opens the files and the state directory that have the earlier configuration.
func TestRecommenderWithARegeneratedConfiguration(t *testing.T) {
	need.System(t)
	eachArchive(t, "format5/continued", func(t *testing.T, dir string) {
		dir = filepath.Join(dir, "recommender", "ratings")
		recommended, _ := docs.Starter("recommender")
		e := current(t).startEnsemble(t, porttest.Reserve(t, 2), t.TempDir())
		stored := t.TempDir()
		e.configure(t, sample{"recommender", "items", earlierItems}, stored)

		file := writeFile(t, recommended, t.TempDir(), configFile)
		member := e.server(t, "recommender", clusterName, porttest.Reserve(t, 1), "-f", file)
		expectOwnConfig(t, dial(t, member.ready(t).addr), clusterName, stored)

		data, port := t.TempDir(), porttest.Reserve(t, 1)
		writeFile(t, readFile(t, dir, savedDir, modelFile), data, fmt.Sprintf("%s_%d_recommender_first.jubatus", host, port))
		c := dial(t, current(t).listen(t, "jubarecommender", port, "-f", file, "-d", data).ready(t).addr)
		call[bool](t, c, "load", "", "first")
		expectAnswers(t, c, filepath.Join(dir, savedDir))

		writeFile(t, recommended, dir, configFile)
		expectAnswers(t, openState(t, "recommender", dir), dir)
	})
}
