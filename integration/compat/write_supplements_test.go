package compat

import (
	"fmt"
	"math"
	"math/rand/v2"
	"path/filepath"
	"syscall"
	"testing"
	"time"
)

// supplement has calls that fill a part of a model, and calls whose results depend on that part.
type supplement struct{ checkpointed, journaled, reads []exchange }

// supplements writes a state directory and a model file for each part that format 6 has added to models.
func (w writer) supplements(t *testing.T, dir string) {
	const zoned = `{"edition": 3, "method": "adaptive", "columns": {"at": {"kind": "time", "zone": "America/New_York"}}}`
	all := map[sample]supplement{
		{"recommender", "timeline", w.recommended(t, "recommender").config}:                             timelineCalls(t),
		{"recommender", "repeats", `{"edition": 3, "method": "items", "parameter": {"repeats": true}}`}: timelineCalls(t),
		{"anomaly", "relations", w.recommended(t, "anomaly").config}:                                    relationCalls(t),
		{"anomaly", "habits", w.recommended(t, "anomaly").config}:                                       habitCalls(t),
		{"regression", "zones", zoned}:                                                                  zoneCalls(t),
		{"bandit", "aged", w.recommended(t, "bandit").config}:                                           agingCalls(t),
	}

	for s, calls := range all {
		t.Run(s.engine+"/"+s.name, func(t *testing.T) {
			dir := filepath.Join(dir, s.engine, s.name)
			server, m := w.withState(t, s, dir)
			for _, e := range calls.checkpointed {
				result[any](t, m, e)
			}
			server.stop(t, syscall.SIGTERM)

			server, m = w.withState(t, s, dir)
			for _, e := range calls.journaled {
				result[any](t, m, e)
			}
			file := saveTo(t, m, filepath.Join(dir, savedDir))
			server.stop(t, syscall.SIGKILL)

			w.recordModel(t, s.engine, file, filepath.Join(dir, savedDir), calls.reads)
			record(t, dir, calls.reads, w.stateOpener(s, dir))
		})
	}
}

// timelineCalls lets users watch episodes in their order, which ratings alone do not show.
func timelineCalls(t testing.TB) (s supplement) {
	const users, episodes = 100, 40
	random := rand.New(rand.NewPCG(1, 1))
	next := random.Perm(users)
	watch := func() exchange {
		user := random.IntN(users)
		next[user] += min(random.IntN(5), 1) // some episodes are watched again
		row := map[string]any{"saw": fmt.Sprint("episode", next[user]%episodes)}
		return newExchange(t, "update_row", "", fmt.Sprint("user", user), datum(row))
	}

	for range 1500 {
		s.checkpointed = append(s.checkpointed, watch())
	}
	for user := range 10 {
		s.journaled = append(s.journaled, watch())
		s.reads = append(s.reads, newExchange(t, "recommend_from_id", "", fmt.Sprint("user", user), 3))
	}
	return s
}

// relationCalls teaches that power follows speed, and a pattern of log lines. The last update is an incident.
func relationCalls(t testing.TB) (s supplement) {
	random := rand.New(rand.NewPCG(1, 1))
	reading := func(method string, speed, power float64, line string) exchange {
		return newExchange(t, method, "", datum(map[string]any{"speed": speed, "power": power, "line": line}))
	}

	for i := range 1200 {
		speed := 50 + 10*random.NormFloat64()
		s.checkpointed = append(s.checkpointed, reading("add", speed, 2*speed+random.NormFloat64(), fmt.Sprintf("job %d has ended well", i)))
	}
	s.checkpointed = append(s.checkpointed, reading("add", 60.5, 80.5, "job 1 has ended well"))
	s.journaled = []exchange{reading("add", 50.5, 101.5, "job 2 has ended well")}
	s.reads = []exchange{
		reading("explain", 40.5, 81.5, "job 3 has ended well"),
		reading("explain", 40.5, 120.5, "job 3 has ended well"),
		reading("explain", 40.5, 81.5, "job 3 was killed twice"),
	}
	return s
}

// hourAfterStart returns a time in a period that includes the start of daylight saving time in New York.
func hourAfterStart(hours int) time.Time {
	return time.Date(2026, time.March, 1, hours, 0, 0, 0, time.UTC)
}

// habitCalls teaches a series with a peak at 3 o'clock each day, and ends just before the next peak.
func habitCalls(t testing.TB) (s supplement) {
	const hours = 20*24 + 3
	random := rand.New(rand.NewPCG(1, 1))
	point := func(method string, hour int, load float64) exchange {
		return newExchange(t, method, "", datum(map[string]any{"at": hourAfterStart(hour).Format(time.RFC3339), "load": load}))
	}

	for hour := range hours {
		load := 20 + random.NormFloat64()
		if hour%24 == 3 {
			load += 70
		}
		s.checkpointed = append(s.checkpointed, point("add", hour, load))
	}
	s.reads = []exchange{point("explain", hours, 90.5), point("explain", hours, 300.5), point("explain", hours+1, 90.5)}
	return s
}

// zoneCalls teaches a target that follows the time of day and a trend. Only the column "at" has a zone.
func zoneCalls(t testing.TB) (s supplement) {
	row := func(hour int, size float64) []any {
		at := hourAfterStart(hour)
		sent := at.In(time.FixedZone("", 9*60*60))
		return datum(map[string]any{"at": at.Format(time.RFC3339), "sent": sent.Format(time.RFC3339), "size": size})
	}

	var examples [][]any
	for hour := range 480 {
		size := float64(hour*37%101) + 0.5
		examples = append(examples, []any{2*size + 30*math.Sin(float64(hour)*math.Pi/12) + 0.001, row(hour, size)})
	}
	s.checkpointed = []exchange{newExchange(t, "train", "", examples)}
	s.reads = []exchange{
		newExchange(t, "estimate", "", []any{row(6, 50.5), row(486, 50.5), row(498, 50.5), row(486, 300.5)}),
		newExchange(t, "get_columns", ""),
	}
	return s
}

// agingCalls rewards two arms until their first evidence has aged. The counts include what has aged away.
func agingCalls(t testing.TB) (s supplement) {
	arms := []string{"news", "sports"}
	for _, arm := range arms {
		s.checkpointed = append(s.checkpointed, newExchange(t, "register_arm", "", arm))
	}

	for i := range 4000 {
		arm := arms[i%2]
		reward := float64(i%4)/4 + 0.125
		visitor := datum(map[string]any{"device": fmt.Sprint("device", i%3)})
		s.checkpointed = append(s.checkpointed,
			newExchange(t, "select_arm", "", "player"),
			newExchange(t, "register_reward", "", "player", arm, reward),
			newExchange(t, "train", "", [][]any{{arm, reward, visitor}}))
	}
	s.reads = []exchange{newExchange(t, "get_arm_info", "", "player"), newExchange(t, "get_arms", "")}
	return s
}
