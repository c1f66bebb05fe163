package compat

import (
	"math/rand/v2"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

// Anomaly detectors of the latest release and of the working tree copy the model from each other, both lead a MIX, and they
// share their relations. Results keep their released fields unless a call asks for more.
func TestRollingUpgradeOfAnomalies(t *testing.T) {
	t.Parallel()
	old, now := latest.program(t), current(t)
	e := now.startEnsemble(t, porttest.Reserve(t, 2), t.TempDir())
	e.configure(t, sample{"anomaly", "tails", `{"edition": 3, "method": "tails"}`}, t.TempDir())
	reading := func(in, out float64) []any {
		return []any{[]any{}, []any{[]any{"in", in}, []any{"out", out}}, []any{}}
	}

	var servers []*process
	r := rand.New(rand.NewPCG(1, 1))
	for _, p := range []program{now, old, now} {
		with := *e
		with.program = p
		joined := with.server(t, "anomaly", clusterName, porttest.Reserve(t, 1), "--state", t.TempDir())
		mix(t, append(servers, joined)...)

		rows := make([]any, 1000)
		for i := range rows {
			x := r.NormFloat64()
			rows[i] = reading(x, x+r.NormFloat64()/100)
		}
		servers = append([]*process{joined}, servers...)
		call[[]string](t, dial(t, joined.addr), "add_bulk", clusterName, rows)
		mix(t, servers...)
	}

	for i, s := range servers {
		for _, status := range call[map[string]map[string]string](t, dial(t, s.addr), "get_status", clusterName) {
			if status["num_data"] != "3000" {
				t.Errorf("server %d has %s rows", i, status["num_data"])
			}
		}
	}
	for _, s := range servers {
		c := dial(t, s.addr)
		id := call[[]any](t, c, "add", clusterName, reading(0.25, -0.25))[0].(string)
		plain, full := call[map[string][]any](t, c, "get_anomalies", clusterName), call[map[string][]any](t, c, "get_anomalies", clusterName, true)
		if len(plain[id]) != 3 || len(full[id]) != 4 {
			t.Errorf("a broken relation is listed as %v, and with reasons as %v", plain[id], full[id])
		}
	}
}
