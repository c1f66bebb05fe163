package compat

import (
	"fmt"
	"math"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/internal/testkit/goal"
)

// BenchmarkGoalItemsMemory compares the live heap of a recommender with that of release 1.6.0, which stored each rating in
// an index, too. Both resume a model with 200,000 events of 10,000 users.
func BenchmarkGoalItemsMemory(b *testing.B) {
	const events, users, items = 200_000, 10_000, 10_000
	old := released(b, releasesSince("1.6.0")[0].commit)
	w := workload{engine: "recommender", update: func(s step) []httpCall {
		item := fmt.Sprint("item", int(math.Pow(items, s.Float64())))
		return []httpCall{post("update_row", fmt.Sprint("user", s.IntN(users)), object{item: 1})}
	}}

	m := storedModel{workload: w, dir: b.TempDir(), config: w.configOf(b, old), limit: ampleLimit}
	s := m.start(b, old, m.config, m.dir)
	s.mustLearn(b, w.updates(0, events))
	s.stop(b, syscall.SIGKILL)

	goal.AtMost(b, "memory of items / that of 1.6.0", m.measure(b, current(b), m.dir)/m.measure(b, old, m.dir), 0.75)
}
