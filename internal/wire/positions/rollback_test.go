package positions

import (
	"maps"
	"slices"
	"testing"
)

// refill returns the offsets below 10 that a consumer sends a model.
func refill(m Map, source string) (sent []int64) {
	for offset := m[source].Offset; offset < 10; offset++ {
		if !m.Gaps(source, m[source]).Contain(offset) {
			sent = append(sent, offset)
		}
	}
	return sent
}

func TestSkippedRecordsNeverReturn(t *testing.T) {
	early, good := Map{"a": {Offset: 2}}, Map{"a": {Offset: 4}}
	poisoned := Map{"a": {Offset: 8}, "new": {Offset: 9}}
	if got := RolledBack(good, poisoned, false); !maps.Equal(got, good) {
		t.Errorf("a plain rollback has the positions %v", got)
	}

	model := poisoned
	for i, step := range []struct {
		target Map
		skip   bool
		want   []int64
	}{
		{good, true, []int64{8, 9}},
		{good, false, []int64{8, 9}},
		{early, false, []int64{2, 3, 8, 9}},
		{nil, false, []int64{0, 1, 2, 3, 8, 9}},
		{good, true, []int64{8, 9}}, // This one goes forward.
	} {
		model = RolledBack(step.target, model, step.skip)
		if a, other := refill(model, "a"), refill(model, "new"); !slices.Equal(a, step.want) || len(other) != 1 {
			t.Errorf("after rollback %d, consumers send %v and %v, want %v and [9]", i, a, other, step.want)
		}
	}

	model["a"] = Position{Generation: 1, Offset: 6}
	if got := refill(model, "a"); len(got) != 4 {
		t.Errorf("after --since, consumers send only %v", got)
	}
}
