package journal

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// threeRuns returns a journal whose segments begin with the records 1, 3 and 5. Each has two records.
func threeRuns(t *testing.T) (dir string) {
	t.Helper()
	dir = t.TempDir()
	write(t, dir, 1, "a", "b")
	write(t, dir, 3, "c", "d")
	write(t, dir, 5, "e", "f")
	return dir
}

// firstRecords returns the numbers with which the segments in a directory begin.
func firstRecords(t *testing.T, dir string) (numbers []uint64) {
	t.Helper()
	list, err := segments(dir)
	succeed(t, err)
	for _, s := range list {
		numbers = append(numbers, s.first)
	}
	return numbers
}

// Reading never skips or repeats a record, and never takes the loss of synced records for a torn end.
func TestSegmentsThatDoNotFit(t *testing.T) {
	const oneRecord = headerSize + headSize + 1
	path := func(dir string, first uint64) string { return segmentAt(dir, first).path }

	for name, test := range map[string]struct {
		damage func(dir string) error
		intact int // records before the damage
	}{
		"missing": {func(dir string) error { return os.Remove(path(dir, 3)) }, 2},
		"renamed": {func(dir string) error { return os.Rename(path(dir, 5), path(dir, 3)) }, 2},
		"overlapping": {func(dir string) error {
			write(t, dir, 4, "again")
			return nil
		}, 4},
		"empty in the middle":     {func(dir string) error { return os.Truncate(path(dir, 3), 0) }, 2},
		"shortened in the middle": {func(dir string) error { return os.Truncate(path(dir, 3), oneRecord) }, 3},
		"shortened after a sync":  {func(dir string) error { return os.Truncate(path(dir, 5), oneRecord+1) }, 5},
		"unsynced in the middle": {func(dir string) error {
			_, whole := unsynced(t, "a", "b")
			return errors.Join(os.WriteFile(path(dir, 1), whole[:oneRecord+1], 0o600), os.Remove(path(dir, 3)))
		}, 1},
	} {
		dir := threeRuns(t)
		succeed(t, test.damage(dir))

		got, _, err := contents(t, dir, 1)
		damaged, ok := errors.AsType[*DamagedError](err)
		if !ok || len(got) != test.intact || damaged.Number != uint64(test.intact+1) {
			t.Errorf("%s: got %q and %v, want damage after %d records", name, got, err, test.intact)
		}
	}
}

// Only a restart of the machine explains a wrong checksum in a record that was not synced.
func TestWrongChecksumWithoutRestart(t *testing.T) {
	if currentBoot() == 0 {
		need.Missing(t, "needs the boot id of Linux")
	}

	dir := t.TempDir()
	name, whole := unsynced(t, "first", "second")
	whole[len(whole)-1]++
	succeed(t, os.WriteFile(filepath.Join(dir, name), whole, 0o600))

	if got, _, err := contents(t, dir, 1); !errors.As(err, new(*DamagedError)) {
		t.Errorf("got %q and %v", got, err)
	}
}

func TestOtherFilesAreNoSegments(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"7", "journal-7", "journal-x", "journal-0000000000000007.bak", "journal-0000000000000008"} {
		succeed(t, os.WriteFile(filepath.Join(dir, name), nil, 0o600))
	}

	if got := firstRecords(t, dir); !slices.Equal(got, []uint64{8}) {
		t.Errorf("the segments begin with %v", got)
	}
}

func TestRemoveBeforeKeepsLaterRecords(t *testing.T) {
	dir := threeRuns(t)
	for _, step := range []struct {
		before uint64
		want   []uint64
	}{{2, []uint64{1, 3, 5}}, {3, []uint64{3, 5}}, {4, []uint64{3, 5}}, {100, []uint64{5}}} {
		succeed(t, RemoveBefore(dir, step.before))
		if got := firstRecords(t, dir); !slices.Equal(got, step.want) {
			t.Errorf("before %d: the segments %v remain, want %v", step.before, got, step.want)
		}
	}
}

func TestLink(t *testing.T) {
	dir := threeRuns(t)
	for _, test := range []struct {
		from, until uint64
		want        []uint64
	}{{0, 7, []uint64{1, 3, 5}}, {2, 5, []uint64{1, 3}}, {3, 5, []uint64{3}}, {6, 7, []uint64{5}}} {
		to := t.TempDir()
		succeed(t, Link(dir, test.from, test.until, to))
		if got := firstRecords(t, to); !slices.Equal(got, test.want) {
			t.Errorf("from %d until %d: the segments %v are linked, want %v", test.from, test.until, got, test.want)
		}
	}
}

// A run can have several segments. Only the last segment may lack its header.
func TestRuns(t *testing.T) {
	dir := t.TempDir()
	l := openLog(t, dir, Process)
	l.Append([]byte("a"))
	_, err := l.Cut()
	l.Append([]byte("b"))
	succeed(t, errors.Join(err, l.Flush()))
	write(t, dir, 3, "c")
	succeed(t, os.WriteFile(segmentAt(dir, 4).path, nil, 0o600))

	incarnations, err := look(t, dir).Incarnations()
	succeed(t, err)
	if len(incarnations) != 2 || incarnations[0] != (Incarnation{l.Incarnation(), 1}) || incarnations[1].First != 3 {
		t.Errorf("the runs are %v", incarnations)
	}

	succeed(t, os.Truncate(segmentAt(dir, 3).path, 0))
	if incarnations, err := look(t, dir).Incarnations(); !errors.As(err, new(*DamagedError)) {
		t.Errorf("without a header in the middle: %v, %v", incarnations, err)
	}
}
