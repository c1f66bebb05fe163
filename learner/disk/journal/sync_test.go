package journal

import (
	"errors"
	"fmt"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/disktest"
	"github.com/jubatus/jubatus-go/internal/files"
)

func succeed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// openLog begins a journal in a directory, and closes it when the test ends.
func openLog(t *testing.T, dir string, s Sync) *Log {
	t.Helper()
	l, err := Open(dir, 1, s)
	succeed(t, err)
	t.Cleanup(func() { succeed(t, l.Close()) })
	return l
}

// Each mode syncs as often as it promises. No mode syncs a journal that has not changed.
func TestNumberOfSyncs(t *testing.T) {
	for mode, want := range map[Sync][]int64{ // after two commits, a second later, an hour later, and after two flushes
		Process: {0, 0, 0, 1},
		Second:  {0, 1, 1, 1},
		Always:  {2, 2, 2, 2},
	} {
		synctest.Test(t, func(t *testing.T) {
			l := openLog(t, t.TempDir(), mode)
			var got []int64
			count := func() {
				synctest.Wait()
				got = append(got, l.Stats().Syncs)
			}

			for range 2 {
				l.Append([]byte("record"))
				succeed(t, l.Commit())
			}
			count()
			time.Sleep(time.Second)
			count()
			time.Sleep(time.Hour)
			count()
			succeed(t, errors.Join(l.Flush(), l.Flush()))
			count()

			if !slices.Equal(got, want) {
				t.Errorf("%s: got %v syncs, want %v", mode, got, want)
			}
		})
	}
}

// A commit on a full disk succeeds only if less important files can be deleted.
func TestDiskFillsUp(t *testing.T) {
	for _, reclaimable := range []bool{false, true} {
		dir := t.TempDir()
		l := openLog(t, dir, Process)
		free := disktest.Fill(dir)
		t.Cleanup(free)

		want := error(syscall.ENOSPC)
		if reclaimable {
			want = nil
			t.Cleanup(files.OnFull(dir, func() bool {
				free()
				return true
			}))
		}

		l.Append([]byte("record"))
		if err := l.Commit(); !errors.Is(err, want) {
			t.Errorf("Commit returns %v, want %v", err, want)
		}
		if committed := l.Committed(); committed != reclaimable {
			t.Errorf("Committed is %t, want %t", committed, reclaimable)
		}
	}
}

func TestNoSpace(t *testing.T) {
	for errno, want := range map[syscall.Errno]bool{
		syscall.ENOSPC: true, syscall.EDQUOT: true, syscall.EFBIG: true, syscall.EIO: false, syscall.EROFS: false,
	} {
		if got := noSpace(fmt.Errorf("write: %w", errno)); got != want {
			t.Errorf("%v: got %t, want %t", errno, got, want)
		}
	}
}
