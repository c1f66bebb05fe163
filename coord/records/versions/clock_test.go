package versions

import (
	"slices"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/internal/activity"
)

// hourly returns the versions 1 to n, which are kept one hour apart after start. wrong gives the clock's error for each.
func hourly(n uint64, wrong func(number uint64) time.Duration) (all []Entry) {
	for number := uint64(1); number <= n; number++ {
		at := start.Add(time.Duration(number)*time.Hour + wrong(number))
		all = append(all, Entry{Version: activity.Version{Number: number, Time: at}})
	}
	return all
}

// wrongFor returns the error of a clock that has an offset for the versions from first to last.
func wrongFor(first, last uint64, offset time.Duration) func(uint64) time.Duration {
	return func(number uint64) time.Duration {
		if first <= number && number <= last {
			return offset
		}
		return 0
	}
}

const year = 365 * day

func TestClockThatWasBehindDeletesNoVersion(t *testing.T) {
	for first, last := range map[uint64]uint64{2: 2, 7: 7, 8: 15} {
		var kept []Entry
		for _, e := range hourly(20, wrongFor(first, last, -50*year)) {
			kept = Default.Retain(append(kept, e), e.Time)
		}
		if len(kept) != 20 {
			t.Errorf("with a wrong clock from version %d to %d, %v remain", first, last, numbers(kept))
		}
	}
}

func TestVersionsWithWrongTimesExpire(t *testing.T) {
	for _, offset := range []time.Duration{-50 * year, year} {
		all := hourly(10, wrongFor(4, 6, offset))
		if kept := Default.Retain(all, start.Add(day)); len(kept) != len(all) {
			t.Errorf("with an offset of %v, %v remain after a day", offset, numbers(kept))
		}
		if kept := Default.Retain(all, start.Add(8*day)); !slices.Equal(numbers(kept), []uint64{10}) {
			t.Errorf("with an offset of %v, %v remain after 8 days", offset, numbers(kept))
		}
	}
}

func TestWrongTimeHidesNoOtherVersion(t *testing.T) {
	for _, offset := range []time.Duration{-50 * year, year} {
		all := hourly(9, wrongFor(5, 5, offset))
		for _, want := range []uint64{2, 3, 7, 9} {
			if e, err := Lineage(nil).At(all, all[want-1].Time); e.Number != want {
				t.Errorf("with an offset of %v, the time of version %d selects %d, %v", offset, want, e.Number, err)
			}
		}
		if found := Lineage(nil).ancestors(all); len(found) != len(all) {
			t.Errorf("with an offset of %v, the ancestors are %v", offset, found)
		}
	}
}

func TestLineageDoesNotDependOnTimesOfEpochs(t *testing.T) {
	all := hourly(5, wrongFor(0, 0, 0))
	for i, epoch := range []uint64{0, 1, 1, 2, 2} {
		all[i].State.Epoch = epoch
	}
	cleared := activity.Replacement{Time: start.Add(day), Cause: Clear, Epoch: 1}
	rolledBack := activity.Replacement{Time: start.Add(day + 1), Cause: Rollback, From: 2, Epoch: 2}
	l := Lineage{{Time: start, Cause: Load}, cleared, rolledBack}

	if e, err := l.Last(all); e.Number != 5 {
		t.Errorf("the last version is %d, %v", e.Number, err)
	}
	if e, err := l.At(all, all[3].Time); e.Number != 4 {
		t.Errorf("the time of version 4 selects %d, %v", e.Number, err)
	}
	if found := l.ancestors(all); len(found) != 3 || !found[2] || !found[4] || !found[5] {
		t.Errorf("the ancestors are %v", found)
	}

	// A rollback in 1970 does not make the versions that it has discarded later ones.
	rolledBack.Time = time.Unix(0, 0)
	l = Lineage{cleared, rolledBack, {Time: start.Add(4 * time.Hour), Cause: Clear, Epoch: 3}}
	if e, err := l.Last(all[:3]); e.Number != 2 {
		t.Errorf("after a rollback and a clear, the last version is %d, %v", e.Number, err)
	}
}

func TestPromotionFromTheFutureIsRedated(t *testing.T) {
	all := hourly(3, wrongFor(0, 0, 0))
	now := all[1].Time.Add(time.Minute)
	promoted := func(at time.Time) Lineage { return Lineage{{Time: at, Cause: Promote}} }

	l := promoted(now.Add(day))
	if !l.Misdated(all[:2], now) {
		t.Error("a promotion from tomorrow keeps its time")
	}
	if found := l.Redated(now).ancestors(all); len(found) != 1 || !found[3] {
		t.Errorf("the ancestors are %v", found)
	}

	if promoted(now.Add(2*time.Second)).Misdated(all[:2], now) {
		t.Error("two seconds between two clocks change a promotion's time")
	}
	if promoted(now).Misdated(all[:2], time.Unix(0, 0)) {
		t.Error("a clock in 1970 changes a promotion's time")
	}
}
