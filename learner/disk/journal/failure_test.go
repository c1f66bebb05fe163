package journal

import (
	"errors"
	"os"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/disktest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/internal/clock"
)

// replaceFile makes a Log write to another file, and returns the present one.
func (l *Log) replaceFile(f *os.File) (old *os.File) {
	l.syncing.Lock()
	defer l.syncing.Unlock()
	l.writing.Lock()
	defer l.writing.Unlock()
	old, l.file = l.file, f
	return old
}

func device(t *testing.T, path string) *os.File {
	t.Helper()
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		need.Missing(t, err.Error())
	}
	t.Cleanup(func() { f.Close() })
	return f
}

// While the disk is full, commits fail. When there is space, everything is written.
func TestFullDisk(t *testing.T) {
	for _, s := range []Sync{Process, Second, Always} {
		full := device(t, "/dev/full") // macOS lacks it, and a skipped test must not leave a journal open
		dir := t.TempDir()
		l, err := Open(dir, 1, s)
		if err != nil {
			t.Fatal(err)
		}
		l.Append([]byte("first"))
		if err := l.Commit(); err != nil {
			t.Fatal(err)
		}
		file := l.replaceFile(full)
		for _, record := range []string{"second", "third"} {
			l.Append([]byte(record))
			if err := l.Commit(); !errors.Is(err, syscall.ENOSPC) || !errors.Is(l.Err(), syscall.ENOSPC) || l.Broken() {
				t.Errorf("%s: %v, %v", s, err, l.Err())
			}
		}
		if _, err := l.Cut(); err == nil {
			t.Errorf("%s: began a segment", s)
		}
		l.replaceFile(file)
		poll.Until(t, "the journal is written", func() bool { return l.Err() == nil })
		l.Append([]byte("fourth"))
		if err := errors.Join(l.Commit(), l.Close()); err != nil {
			t.Error(err)
		}
		got, _, err := contents(t, dir, 1)
		if want := []string{"first", "second", "third", "fourth"}; !slices.Equal(got, want) || err != nil {
			t.Errorf("%s: %q, %v", s, got, err)
		}
	}
}

// A journal opens on a full disk, and begins its segment when there is space.
func TestOpenOnFullDisk(t *testing.T) {
	for name, test := range map[string]struct {
		resume func(l *Log) error // what is called first when there is space
		from   uint64
		want   []string
	}{
		"retry":  {func(*Log) error { time.Sleep(2 * retryPeriod); return nil }, 5, []string{"first", "second"}},
		"Commit": {(*Log).Commit, 5, []string{"first", "second"}},
		"Flush":  {(*Log).Flush, 5, []string{"first", "second"}},
		"Cut":    {func(l *Log) error { _, err := l.Cut(); return err }, 5, []string{"first", "second"}},
		"Skip":   {(*Log).Skip, 7, []string{"second"}},
	} {
		for _, s := range []Sync{Process, Second, Always} {
			t.Run(name+"/"+string(s), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					dir := t.TempDir()
					free := disktest.Fill(dir)
					defer free()
					l, err := Open(dir, 5, s)
					if err != nil {
						t.Fatal(err)
					}
					if err := l.Commit(); err != nil || !errors.Is(l.Err(), syscall.ENOSPC) || l.Broken() {
						t.Errorf("without records: %v, %v", err, l.Err())
					}
					l.Append([]byte("first"))
					time.Sleep(time.Minute)
					_, cut := l.Cut()
					for i, err := range []error{cut, l.Commit(), l.Flush(), l.Skip(), l.Err()} {
						if !errors.Is(err, syscall.ENOSPC) {
							t.Errorf("call %d: %v", i, err)
						}
					}
					free()
					if err := errors.Join(test.resume(l), l.Err()); err != nil {
						t.Error(err)
					}
					l.Append([]byte("second"))
					if err := errors.Join(l.Commit(), l.Close()); err != nil {
						t.Error(err)
					}
					if got, _, err := contents(t, dir, test.from); !slices.Equal(got, test.want) || err != nil {
						t.Errorf("%q, %v", got, err)
					}
				})
			})
		}
	}
}

// Closing a journal that never had space fails only if records are lost.
func TestCloseWithoutSegment(t *testing.T) {
	dir := t.TempDir()
	defer disktest.Fill(dir)()
	for _, lost := range []bool{false, true} {
		l, err := Open(dir, 1, Process)
		if err != nil {
			t.Fatal(err)
		}
		if lost {
			l.Append([]byte("first"))
		}
		if err := l.Close(); (err != nil) != lost {
			t.Errorf("with a record: %v: %v", lost, err)
		}
	}
}

func TestOpenMissingDirectory(t *testing.T) {
	if _, err := Open(t.TempDir()+"/missing", 1, Process); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("got %v", err)
	}
}

// After a failed sync, nothing is safe until the journal begins again.
func TestFailedSync(t *testing.T) {
	for _, s := range []Sync{Process, Second, Always} {
		dir := t.TempDir()
		l, err := Open(dir, 1, s)
		if err != nil {
			t.Fatal(err)
		}
		file := l.replaceFile(device(t, "/dev/null")) // which cannot be synced
		defer file.Close()
		l.Append([]byte("first"))
		if err := l.Commit(); (err != nil) != (s == Always) {
			t.Errorf("%s: %v", s, err)
		}
		if err := l.Flush(); err == nil || !l.Broken() {
			t.Errorf("%s: synced %s", s, os.DevNull)
		}
		l.Append([]byte("second"))
		if l.Commit() == nil || l.Err() == nil {
			t.Errorf("%s: a record was committed after a failed sync", s)
		}
		if err := l.Skip(); err != nil || l.Broken() || l.Err() != nil {
			t.Errorf("%s: %v, %v", s, err, l.Err())
		}
		l.Append([]byte("fourth"))
		if err := errors.Join(l.Commit(), l.Close()); err != nil {
			t.Error(err)
		}
		got, _, err := contents(t, dir, 4)
		if !slices.Equal(got, []string{"fourth"}) || err != nil {
			t.Errorf("%s: %q, %v", s, got, err)
		}
	}
}

// A sync at the same time does not make Commit return earlier.
func TestCommitWaitsForSync(t *testing.T) {
	l, err := Open(t.TempDir(), 1, Always)
	if err != nil {
		t.Fatal(err)
	}
	file := l.replaceFile(device(t, "/dev/null"))
	l.Append([]byte("first"))
	if l.Flush() == nil || l.Commit() == nil {
		t.Error("a record is safe although it was not synced")
	}
	l.replaceFile(file)
	if err := l.Skip(); err != nil {
		t.Fatal(err)
	}
	if err := l.Close(); err != nil {
		t.Error(err)
	}
}

// Second waits for the disk if it cannot sync often enough.
func TestSecondIsBounded(t *testing.T) {
	l, err := Open(t.TempDir(), 1, Second)
	if err != nil {
		t.Fatal(err)
	}
	l.syncing.Lock() // as if a sync took long
	l.Append([]byte("first"))
	if err := l.Commit(); err != nil {
		t.Fatal(err)
	}
	l.unsynced.Store(clock.Monotonic(time.Now().Add(-2 * mostUnsynced)))
	l.Append([]byte("second"))
	committed := make(chan error)
	go func() { committed <- l.Commit() }()
	select {
	case err := <-committed:
		t.Errorf("committed before the first record was synced: %v", err)
	case <-time.After(50 * time.Millisecond):
	}
	l.syncing.Unlock()
	if err := <-committed; err != nil || l.unsynced.Load() != 0 {
		t.Errorf("%v, not synced since %d", err, l.unsynced.Load())
	}
	if err := l.Close(); err != nil {
		t.Error(err)
	}
}

// stopAfterFailedSync leaves a journal with an acknowledged record, and one whose sync has failed. The disk then works again.
func stopAfterFailedSync(t *testing.T) (dir string, disks *disktest.Volatile) {
	dir = t.TempDir()
	disks = disktest.Watch(t, dir)
	l, err := Open(dir, 1, Always)
	succeed(t, err)
	l.Append([]byte("acknowledged"))
	succeed(t, l.Commit())

	defer disks.FailSyncs(dir)()
	l.Append([]byte("failed"))
	if l.Commit() == nil || l.Close() == nil {
		t.Error("the failed sync is not reported")
	}
	return dir, disks
}

// The restart finds the failed record in the kernel's cache, so later records must not lie behind a hole.
func TestRestartAfterFailedSync(t *testing.T) {
	dir, disks := stopAfterFailedSync(t)
	_, end, err := contents(t, dir, 1)
	succeed(t, err)
	write(t, dir, end.Next, "later")

	disks.CutPower(dir)
	if got, _, err := contents(t, dir, 1); !slices.Equal(got, []string{"acknowledged", "failed", "later"}) || err != nil {
		t.Errorf("%q, %v", got, err)
	}
}

// The failed record is damaged although the machine has not started again.
func TestRemountAfterFailedSync(t *testing.T) {
	dir, disks := stopAfterFailedSync(t)
	disks.Remount(dir)
	if got, _, err := contents(t, dir, 1); !slices.Equal(got, []string{"acknowledged"}) || err != nil {
		t.Errorf("%q, %v", got, err)
	}
}
