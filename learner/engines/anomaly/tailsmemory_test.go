package anomaly

import (
	"bytes"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engines/anomaly/tails"
)

// A full model keeps its series, reports the others, and is replayed with the limit that it had.
func TestTailsAtItsMemoryLimit(t *testing.T) {
	const room, surplus, turns = 20, 2, 250
	inEditions(t, func(t *testing.T, cfg string) {
		cluster, nodes := cluster(t, cfg, 1)
		cluster.RingOrder = func(string) []int { return []int{0} }
		e, n := cluster.Engines[0].(*tailsEngine), nodes[0]
		var log strings.Builder
		e.memory.log = slog.New(slog.NewTextHandler(&log, nil))
		overflow := e.Bound(room * 4 << 10)

		r := rand.New(rand.NewPCG(1, 2))
		report := func(series int) {
			var all goldentest.List
			for i := range series {
				all = append(all, datumOf(fmt.Sprint("load", i), r.NormFloat64()))
			}
			n.must("add_bulk", all[1:])
			n.added(all[0])
		}
		for range 20 {
			report(room)
		}
		for turn := range turns {
			report(room + surplus)
			if turn == turns/2 {
				cluster.Mix()
				cluster.Checkpoint()
			}
		}

		// A series that has just raised an alarm by chance scores slightly less than another one needs.
		for i := range room {
			if score := n.must("calc_score", datumOf(fmt.Sprint("load", i), 60.0)).(float64); score < tails.Alarm-0.1 {
				t.Errorf("a jump of series %d scores %.1f", i, score)
			}
		}

		status := map[string]string{}
		e.Status(func(key, value string) { status[key] = value })
		got := fmt.Sprintln(status["num_series"], status["max_series"], status["dropped_points"], overflow())
		if want := fmt.Sprintln(room, room, surplus*turns, nil); got != want {
			t.Errorf("the status has %s, want %s", got, want)
		}
		if strings.Count(log.String(), "--max_model") != 1 {
			t.Errorf("the log has: %s", &log)
		}

		again := cluster.Replay(t, 0) // which has the default limit
		if !bytes.Equal(engine.AppendState(nil, e), engine.AppendState(nil, again)) {
			t.Error("the replay has other series")
		}
	})
}

func TestTailsFollowsEachNumberOfAWideDatum(t *testing.T) {
	const numbers = 1500
	e := goldentest.Build(t, New, `{"edition": 3, "method": "tails"}`, goldentest.Env(false))

	pairs := []goldentest.Value{"at", "2026-03-01T00:00:00Z"}
	for i := range numbers {
		pairs = append(pairs, fmt.Sprint("load", i), 1.0)
	}
	if _, err := goldentest.Direct(e, "add")(goldentest.Append(nil, goldentest.List{datumOf(pairs...)})); err != nil {
		t.Fatal(err)
	}

	status := map[string]string{}
	e.Status(func(key, value string) { status[key] = value })
	if status["num_series"] != fmt.Sprint(numbers) || status["dropped_points"] != "0" {
		t.Errorf("the status is %v", status)
	}
}
