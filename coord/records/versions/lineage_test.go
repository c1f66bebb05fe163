package versions

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/internal/activity"
)

func TestLineage(t *testing.T) {
	at := func(minute int) time.Time { return time.Unix(int64(minute)*60, 0) }
	version := func(number, epoch uint64, minute int, after string) Entry {
		return Entry{Version: activity.Version{Number: number, Time: at(minute), After: after}, State: State{Epoch: epoch}}
	}
	entries := []Entry{version(1, 0, 10, ""), version(2, 0, 20, ""), version(3, 1, 30, ""), version(4, 2, 31, Load), version(5, 2, 40, "")}
	var l Lineage
	for _, c := range []struct {
		activity.Replacement
		entries         int
		last, ancestors string
	}{
		{activity.Replacement{Time: at(20), Cause: Rollback, From: 1, Epoch: 1}, 2, "1", "[1]"},
		{activity.Replacement{Time: at(30), Cause: Load, Epoch: 2}, 4, "3", "[4]"},
		{activity.Replacement{Time: at(40), Cause: Clear, Epoch: 3}, 5, "5", "[]"},
		{activity.Replacement{Time: at(50), Cause: Rollback, From: 3, Epoch: 4}, 5, "3", "[1 3]"},
	} {
		l = l.With(c.Replacement).With(c.Replacement)
		last, _ := l.Last(entries[:c.entries])
		ancestors := []uint64{}
		for _, v := range l.Public(entries[:c.entries]) {
			if !v.Discarded {
				ancestors = append(ancestors, v.Number)
			}
		}
		if fmt.Sprint(last.Number) != c.last || fmt.Sprint(ancestors) != c.ancestors {
			t.Errorf("after the %s, the last is %d and the ancestors are %v, want %s and %s", c.Cause, last.Number, ancestors, c.last, c.ancestors)
		}
	}
	for minute, want := range map[int]string{5: "the first is 1", 15: "1", 21: "1", 30: "the load at", 35: "4", 45: ". Version 5 is from before", 55: "3"} {
		e, err := l.At(entries, at(minute))
		if got := fmt.Sprint(e.Number); err == nil && got != want || err != nil && (len(want) == 1 || !strings.Contains(err.Error(), want)) {
			t.Errorf("minute %d selects %s, %v; want %s", minute, got, err, want)
		}
	}
	if got := fmt.Sprint(numbers(l.prioritized(entries))); len(l) != 4 || got != "[1 2 4 5 3]" {
		t.Errorf("after %d replacements, versions are deleted in the order %s", len(l), got)
	}
}

// When the disk is full, a replacement may keep no version.
func TestLastSkipsDiscardedVersions(t *testing.T) {
	entries := []Entry{{Version: activity.Version{Number: 1, Time: time.Unix(10, 0)}}, {Version: activity.Version{Number: 2, Time: time.Unix(20, 0), Cause: Rollback}}}
	toVersion := activity.Replacement{Time: time.Unix(20, 0), Cause: Rollback, From: 1, Epoch: 1}
	toFile := activity.Replacement{Time: time.Unix(20, 0), Cause: Rollback, Epoch: 1}
	cleared := activity.Replacement{Time: time.Unix(30, 0), Cause: Clear, Epoch: 2}

	if e, err := (Lineage{toVersion, cleared}).Last(entries); e.Number != 1 {
		t.Errorf("after a rollback and a clear, the last version is %d, %v; want 1", e.Number, err)
	}
	if e, err := (Lineage{toFile}).Last(entries); err == nil {
		t.Errorf("after a rollback to a file without a version, the last is %d; want an error", e.Number)
	}
}
