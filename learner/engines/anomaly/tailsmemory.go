package anomaly

import (
	"fmt"
	"log/slog"
	"strconv"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engines/anomaly/retention"
)

// tailsMemory keeps the tables of tails within the memory limit, and reports what has no room. The model's lock guards it.
type tailsMemory struct {
	budget retention.Budget
	bytes  uint64
	log    *slog.Logger       // may be nil
	known  []retention.Losses // the losses of each table after the previous update
}

func newTailsMemory(budget retention.Budget, log *slog.Logger) tailsMemory {
	return tailsMemory{budget: budget, bytes: retention.DefaultBytes, log: log, known: make([]retention.Losses, len(budget))}
}

// Bound implements engine.Bounded. A full model refuses no call.
func (t *tailsEngine) Bound(bytes uint64) (overflow func() error) {
	t.memory.bytes = bytes
	t.memory.budget.SetBytes(bytes)
	return func() error { return nil }
}

// limit sets the limits for an update. The journal records them after the update's times, so a replay keeps the same
// series whatever the limit is then.
func (m *tailsMemory) limit(c *engine.Call) {
	bytes, err := c.Number(func() (uint64, error) { return m.bytes, nil })
	if err != nil { // the journal is from before release 1.7.0
		bytes = retention.Plain
	}
	m.budget.SetBytes(bytes)
}

// warn logs the first loss of each kind in each table.
func (m *tailsMemory) warn() {
	for i, table := range m.budget {
		before, now := m.known[i], table.Losses()
		m.known[i] = now
		if m.log == nil || table.Name == "" {
			continue
		}

		if before.Refused == 0 && now.Refused > 0 {
			m.log.Warn(fmt.Sprintf("the model is at its memory limit (--max_model) with %d %s. It keeps these, and "+
				"finds no anomalies in further ones until others have gone silent", table.Len(), table.Name))
		}
		if before.Evicted == 0 && now.Evicted > 0 {
			m.log.Warn(fmt.Sprintf("the data have more than %d %s, and the model forgets those that are rare and irregular. "+
				"If a key has ids or irrelevant strings, declare it as ignored", table.Len(), table.Name))
		}
	}
}

func (m *tailsMemory) status(set func(key, value string)) {
	series, others := m.budget[0], m.budget[1:]
	set("max_series", strconv.Itoa(series.IDsWithin(m.bytes)))
	set("dropped_points", strconv.FormatUint(series.Losses().Total(), 10))

	var values uint64
	for _, table := range others {
		if table.Name != "" {
			values += table.Losses().Total()
		}
	}
	set("dropped_values", strconv.FormatUint(values, 10))
}
