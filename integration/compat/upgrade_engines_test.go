package compat

import (
	"reflect"
	"strconv"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

// startBesideRelease starts a cluster with a server of the latest release and one of the working tree.
func startBesideRelease(t *testing.T, s sample) (old, now *process) {
	e := latest.program(t).startEnsemble(t, porttest.Reserve(t, 2), t.TempDir())
	e.configure(t, s, t.TempDir())
	old = e.server(t, s.engine, clusterName, porttest.Reserve(t, 1), "--state", t.TempDir())

	upgraded := *e
	upgraded.program = current(t)
	now = upgraded.server(t, s.engine, clusterName, porttest.Reserve(t, 1), "--state", t.TempDir())
	mix(t, old, now)
	return old, now
}

// Each release learns the best arm for one kind of visitor, and gets that for the other by MIX.
func TestRollingUpgradeOfBandit(t *testing.T) {
	t.Parallel()
	old, now := startBesideRelease(t, sample{"bandit", "adaptive", `{"edition": 3, "method": "adaptive"}`})
	servers := map[string]caller{"old": dial(t, old.addr), "new": dial(t, now.addr)} // by the arm that is best in their logs
	visitor := func(likes string) []any { return []any{[][]string{{"likes", likes}}, []any{}, []any{}} }
	for _, c := range servers {
		call[bool](t, c, "register_arm", clusterName, "old")
		call[bool](t, c, "register_arm", clusterName, "new")
	}

	for _, masterFirst := range [][]*process{{old, now}, {now, old}} {
		for best, c := range servers {
			var rows [][]any
			for i := range 6000 {
				arm := []string{"old", "new"}[i%2]
				rows = append(rows, []any{arm, map[bool]float64{true: 1001.5, false: 1000.5}[arm == best], visitor(best)})
			}
			call[int](t, c, "train", clusterName, rows)
		}
		mix(t, masterFirst...)
	}

	for release, c := range servers {
		arms := call[map[string][]float64](t, c, "get_arms", clusterName)
		if len(arms) != 2 || arms["old"][0] != 12_000 || arms["new"][0] != 12_000 {
			t.Errorf("the %s release has the arms %v, want two with 12,000 trials", release, arms)
		}
		for best := range servers {
			choice := call[[]any](t, c, "choose", clusterName, visitor(best))
			probability := choice[2].(float64)
			if choice[1] != best {
				probability = 1 - probability
			}
			if probability < 0.95 {
				t.Errorf("the %s release chooses the best arm %q with the probability %.2f", release, best, probability)
			}
		}
	}
}

// A server of the release gets the deletions of a later one by MIX.
func TestRollingUpgradeDeletesNeighbors(t *testing.T) {
	t.Parallel()
	old, now := startBesideRelease(t, sample{"nearest_neighbor", "euclid", `{"edition": 3, "method": "euclid"}`})
	for _, id := range []string{"kept", "deleted"} {
		call[bool](t, dial(t, old.addr), "set_row", clusterName, id, []any{[]any{}, [][]any{{"x", 1.5}}, []any{}})
	}
	mix(t, old, now)
	call[bool](t, dial(t, now.addr), "clear_row", clusterName, "deleted")
	mix(t, old, now)

	if rows := call[[]string](t, dial(t, old.addr), "get_all_rows", clusterName); len(rows) != 1 || rows[0] != "kept" {
		t.Errorf("the release has the rows %v", rows)
	}
}

// Only one release learns a stream whose prices rise. Whichever leads MIX, both then give the same answers.
func TestReleasesAnswerAlike(t *testing.T) {
	t.Parallel()
	house := func(i int) []any {
		return []any{[]any{}, [][]any{{"area", 30 + float64(i*i%1709)/10}, {"age", float64(i * 7 % 53)}}, []any{}}
	}
	price := func(i int) any { return float64(300 * (300 + i*i%1709) * (1 + i/2800)) }
	for engine, x := range map[string]struct {
		parameter, update, query string
		head                     func(i int) any
		question                 any
	}{
		"regression": {`{}`, "train", "estimate", price, []any{house(5)}},
		"clustering": {`{"k": 3}`, "push", "get_nearest_center", func(i int) any { return strconv.Itoa(i) }, house(5)},
	} {
		t.Run(engine, func(t *testing.T) {
			old, now := startBesideRelease(t, sample{engine, "adaptive", `{"edition": 3, "method": "adaptive", "parameter": ` + x.parameter + `}`})
			for round, turn := range []struct{ learner, leader, other *process }{{now, now, old}, {now, old, now}, {old, now, old}, {old, old, now}} {
				var rows [][]any
				for i := 1500 * round; i < 1500*(round+1); i++ {
					rows = append(rows, []any{x.head(i), house(i)})
				}
				call[any](t, dial(t, turn.learner.addr), x.update, clusterName, rows)
				mix(t, turn.leader, turn.other)

				want := call[any](t, dial(t, old.addr), x.query, clusterName, x.question)
				if got := call[any](t, dial(t, now.addr), x.query, clusterName, x.question); !reflect.DeepEqual(got, want) {
					t.Errorf("after round %d, the new server answers %v, and the old one %v", round, got, want)
				}
			}
		})
	}
}
