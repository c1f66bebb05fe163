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

func TestRollbackAcrossGenerations(t *testing.T) {
	at := func(generation uint64, offset int64) Map { return Map{"a": {Generation: generation, Offset: offset}} }
	skipped := RolledBack(at(1, 4), at(1, 8), true)
	relearning := at(1, 0)
	relearning.AddGap("a", 1, Gap{4, 8})

	for name, c := range map[string]struct {
		target, present Map
		want            []int64
	}{
		"to before the first --since": {nil, skipped, []int64{0, 1, 2, 3, 8, 9}},
		"there, and forward again":    {at(1, 3), RolledBack(nil, skipped, false), []int64{3, 8, 9}},
		"to after a later --since":    {at(2, 6), skipped, []int64{6, 7, 8, 9}},
		"to before a relearned clear": {at(0, 6), relearning, []int64{6, 7, 8, 9}},
	} {
		if got := refill(RolledBack(c.target, c.present, false), "a"); !slices.Equal(got, c.want) {
			t.Errorf("%s: consumers send %v, want %v", name, got, c.want)
		}
	}
}
