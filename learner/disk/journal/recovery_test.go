package journal

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/disktest"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/format"
)

func expectRecords(t *testing.T, dir string, from uint64, want ...string) {
	t.Helper()
	if got, _, err := contents(t, dir, from); err != nil || !slices.Equal(got, want) {
		t.Errorf("the records are %q, want %q: %v", got, want, err)
	}
}

// A read that fails leaves the files as they are, and a callback's error ends it.
func TestFailedReadChangesNothing(t *testing.T) {
	dir := t.TempDir()
	name, whole := unsynced(t, "first", "second", "third")
	path, torn := filepath.Join(dir, name), whole[:len(whole)-1]
	succeed(t, os.WriteFile(path, torn, 0o600))

	stop := errors.New("the record cannot be replayed")
	end, err := Read(dir, 1, func(uint64, []byte, Progress) error { return stop })
	if !errors.Is(err, stop) || end.Next != 1 {
		t.Errorf("reading ends at record %d with %v", end.Next, err)
	}

	if after, err := os.ReadFile(path); err != nil || !bytes.Equal(after, torn) {
		t.Errorf("%d of %d bytes are left: %v", len(after), len(torn), err)
	}
}

// A file of another kind is no segment, even if its checksum is right.
func TestHeaderOfAnotherFormat(t *testing.T) {
	b := header{first: 1}.append(nil)[:headerSize-4]
	b[0]++
	b = binary.LittleEndian.AppendUint32(b, crc32.Checksum(b, castagnoli))

	if _, err := readHeader(b); !errors.Is(err, errHeader) {
		t.Errorf("got %v", err)
	}
}

// A length that no record can have is damage, although the file ends before it as after a torn write.
func TestImpossibleLength(t *testing.T) {
	head := binary.LittleEndian.AppendUint64(nil, MaxRecord+1)
	head = binary.LittleEndian.AppendUint32(head, crc32.Checksum(head, castagnoli))

	if size, _, ok := readHead(head); ok {
		t.Errorf("a record of %d bytes is accepted", size)
	}
}

// A segment of a later release is refused as such, and is not taken for a torn end that must be removed.
func TestSegmentOfALaterRelease(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, 1, "a")
	later := []byte(magic)
	later[len(later)-1]++
	succeed(t, os.WriteFile(segmentAt(dir, 2).path, later, 0o600))

	if got, _, err := contents(t, dir, 1); len(got) > 0 || !errors.As(err, new(*format.LaterError)) {
		t.Errorf("got %q and %v", got, err)
	}
}

// If another process deletes segments while a view is opened, the view begins after them and has no gap.
func TestSegmentVanishes(t *testing.T) {
	dir := threeRuns(t)
	vanished := segmentAt(dir, 3).path
	succeed(t, os.Remove(vanished))
	succeed(t, os.Symlink("nowhere", vanished)) // which is listed, but cannot be opened

	v := look(t, dir)
	if v.First() != 5 || v.Begins(1) || !v.Begins(5) {
		t.Errorf("the view has %d segments, from record %d", v.Segments, v.First())
	}
	if first := look(t, t.TempDir()).First(); first != 0 {
		t.Errorf("an empty journal begins with record %d", first)
	}
}

// A segment that cannot be opened is not left out.
func TestSegmentCannotBeOpened(t *testing.T) {
	dir := threeRuns(t)
	loop := segmentAt(dir, 7).path
	succeed(t, os.Symlink(loop, loop))

	if _, err := Look(dir); !errors.Is(err, syscall.ELOOP) {
		t.Errorf("got %v", err)
	}
}

// A directory that cannot be listed or written is not taken for an empty journal, or for a complete copy.
func TestMissingDirectories(t *testing.T) {
	missing := filepath.Join(t.TempDir(), "missing")
	_, _, read := contents(t, missing, 1)

	for name, err := range map[string]error{
		"Read":         read,
		"RemoveBefore": RemoveBefore(missing, 1),
		"Link from it": Link(missing, 0, 7, t.TempDir()),
		"Link to it":   Link(threeRuns(t), 0, 7, missing),
	} {
		if !errors.Is(err, os.ErrNotExist) {
			t.Errorf("%s returns %v", name, err)
		}
	}
}

// If a segment cannot begin, the last one continues, and no number is left out.
func TestSegmentCannotBegin(t *testing.T) {
	for name, begin := range map[string]func(*Log) error{
		"Skip": (*Log).Skip,
		"Cut": func(l *Log) error {
			_, err := l.Cut()
			return err
		},
	} {
		dir := t.TempDir()
		l := openLog(t, dir, Process)
		l.Append([]byte("a"))
		obstacles := []string{segmentAt(dir, 2).path, segmentAt(dir, 3).path}
		for _, path := range obstacles {
			succeed(t, os.Symlink(os.DevNull, path)) // which cannot be synced
		}

		if begin(l) == nil {
			t.Errorf("%s begins a segment that is not on disk", name)
		}
		if left := firstRecords(t, dir); len(left) != len(obstacles) {
			t.Errorf("%s leaves the segments %v", name, left)
		}

		for _, path := range obstacles {
			succeed(t, os.RemoveAll(path))
		}
		l.Append([]byte("b"))
		succeed(t, l.Commit())
		expectRecords(t, dir, 1, "a", "b")
	}
}

// The records before and after a skip are never read as one journal.
func TestSkipLeavesAGap(t *testing.T) {
	dir := t.TempDir()
	l := openLog(t, dir, Process)
	l.Append([]byte("a"))
	succeed(t, errors.Join(l.Commit(), l.Skip()))
	if next := l.Stats().Next; next != 3 || !l.Committed() {
		t.Errorf("the next record is %d; all are committed: %t", next, l.Committed())
	}
	l.Append([]byte("b"))
	succeed(t, l.Commit())

	if got, _, err := contents(t, dir, 1); len(got) != 1 || !errors.As(err, new(*DamagedError)) {
		t.Errorf("got %q and %v", got, err)
	}
	expectRecords(t, dir, 3, "b")
	if next, err := l.Cut(); next != 4 || err != nil {
		t.Errorf("the next segment begins with record %d: %v", next, err)
	}
}

// A cut without records keeps the open segment, which another directory may have linked.
func TestCutWithoutRecords(t *testing.T) {
	dir := t.TempDir()
	l := openLog(t, dir, Process)
	defer disktest.Fill(dir)()

	if next, err := l.Cut(); next != 1 || err != nil {
		t.Errorf("the next record is %d: %v", next, err)
	}
}

// When a full disk has space again, the journal recovers by itself, and loses no record.
func TestRecoveryFromAFullDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		l := openLog(t, dir, Process)
		l.Append([]byte("a"))
		succeed(t, l.Commit())
		synctest.Wait()

		free := disktest.Fill(dir)
		l.Append([]byte("b"))
		if err := l.Flush(); !errors.Is(err, syscall.ENOSPC) {
			t.Errorf("on a full disk: %v", err)
		}
		l.Append([]byte("c"))

		free()
		time.Sleep(2 * retryPeriod)
		succeed(t, l.Err())
		succeed(t, l.Flush())
		expectRecords(t, dir, 1, "a", "b", "c")
		expectSynced(t, dir)
	})
}

// expectSynced checks that the header of the first segment says that all of it is on disk.
func expectSynced(t *testing.T, dir string) {
	t.Helper()
	whole, err := os.ReadFile(segmentAt(dir, 1).path)
	succeed(t, err)

	if h, err := readHeader(whole); err != nil || h.synced != uint64(len(whole)) {
		t.Errorf("%d of %d bytes are synced: %v", h.synced, len(whole), err)
	}
}

// A cut leaves no record behind that waited for space, and syncs the segment that it ends.
func TestCutAfterAFullDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		l := openLog(t, dir, Process)
		free := disktest.Fill(dir)
		l.Append([]byte("a"))
		if err := l.Commit(); !errors.Is(err, syscall.ENOSPC) {
			t.Errorf("on a full disk: %v", err)
		}
		l.Append([]byte("b"))
		free()

		if next, err := l.Cut(); next != 3 || err != nil {
			t.Errorf("the next record is %d: %v", next, err)
		}
		expectRecords(t, dir, 1, "a", "b")
		expectSynced(t, dir)
	})
}

// Less important files are deleted only for an error that more space would cure.
func TestReclaimByError(t *testing.T) {
	for errno, want := range map[syscall.Errno]bool{syscall.ENOSPC: true, syscall.EDQUOT: true, syscall.EFBIG: false, syscall.EIO: false} {
		synctest.Test(t, func(t *testing.T) {
			dir := t.TempDir()
			l := openLog(t, dir, Process)
			reclaimed := false
			defer files.OnFull(dir, func() bool {
				reclaimed = true
				return false
			})()
			defer files.Fault.Store(files.Fault.Swap(new(func(string) error { return errno })))

			l.Append([]byte("a"))
			if err := l.Commit(); !errors.Is(err, errno) || reclaimed != want {
				t.Errorf("%v: Commit returns %v; files are deleted: %t", errno, err, reclaimed)
			}
		})
	}
}

// With Process, a commit never waits for a sync, however old the unsynced records are.
func TestProcessNeverSyncs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := openLog(t, t.TempDir(), Process)
		for range 2 {
			l.Append([]byte("record"))
			succeed(t, l.Commit())
			time.Sleep(2 * mostUnsynced)
		}

		if syncs := l.Stats().Syncs; syncs != 0 {
			t.Errorf("got %d syncs", syncs)
		}
	})
}

// Reading removes a torn end of each kind, so that the journal continues after its last complete record.
func TestKindsOfTornEnds(t *testing.T) {
	name, whole := unsynced(t, "a", "b")
	const second = headerSize + headSize + 1 // the offset of that record
	for kind, test := range map[string]struct {
		content []byte
		want    []string
	}{
		"an empty file":       {nil, nil},
		"a part of a header":  {whole[:headerSize-1], nil},
		"only zeros":          {make([]byte, 2*headerSize), nil},
		"a part of a head":    {whole[:second+1], []string{"a"}},
		"a head without data": {whole[:second+headSize], []string{"a"}},
	} {
		t.Run(kind, func(t *testing.T) {
			dir := t.TempDir()
			succeed(t, os.WriteFile(filepath.Join(dir, name), test.content, 0o600))
			expectRecords(t, dir, 1, test.want...)

			write(t, dir, uint64(len(test.want)+1), "more")
			expectRecords(t, dir, 1, append(test.want, "more")...)
		})
	}
}

// An incomplete record is damage if another segment follows, even if the numbers of the records fit.
func TestTornEndInTheMiddle(t *testing.T) {
	dir := t.TempDir()
	name, whole := unsynced(t, "a", "b")
	succeed(t, os.WriteFile(filepath.Join(dir, name), whole[:len(whole)-1], 0o600))
	write(t, dir, 2, "c")

	if got, _, err := contents(t, dir, 1); !errors.As(err, new(*DamagedError)) {
		t.Errorf("got %q and %v", got, err)
	}
}

// An error of the disk is not taken for a torn end or for damage, and a segment that cannot be deleted keeps the later ones.
func TestUnreadableSegment(t *testing.T) {
	dir := t.TempDir()
	succeed(t, os.MkdirAll(filepath.Join(segmentAt(dir, 1).path, "entry"), 0o700))

	_, _, read := contents(t, dir, 1)
	_, listed := look(t, dir).Incarnations()
	if !errors.Is(read, syscall.EISDIR) || !errors.Is(listed, syscall.EISDIR) {
		t.Errorf("Read returns %v, and Runs returns %v", read, listed)
	}

	write(t, dir, 2, "a")
	write(t, dir, 3, "b")
	if err := RemoveBefore(dir, 3); err == nil || len(firstRecords(t, dir)) != 3 {
		t.Errorf("the segments %v remain, with the error %v", firstRecords(t, dir), err)
	}
}

// The run that has written the last segment is listed, too.
func TestLastRun(t *testing.T) {
	if incarnations, err := look(t, threeRuns(t)).Incarnations(); err != nil || len(incarnations) != 3 {
		t.Errorf("the runs are %v: %v", incarnations, err)
	}
}

// A journal is continued only after its last segment has been synced, and a segment counts only after its directory has been.
func TestSyncsBeforeAJournalContinues(t *testing.T) {
	dir := t.TempDir()
	onlyFiles := dir + "/missing/.." // The paths of its files are cleaned, but the directory itself cannot be opened.
	if _, err := Open(onlyFiles, 1, Process); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("without a sync of the directory, Open returns %v", err)
	}

	succeed(t, os.Symlink(os.DevNull, segmentAt(dir, 1).path))
	if _, _, err := contents(t, dir, 1); err == nil {
		t.Error("Read succeeds without a sync of the last segment")
	}
}

// A failed sync is reported by all later calls, including Close.
func TestFailedSyncIsReported(t *testing.T) {
	dir := t.TempDir()
	l, err := Open(dir, 1, Process)
	succeed(t, err)
	defer l.replaceFile(device(t, os.DevNull)).Close()
	l.Append([]byte("a"))

	failure := l.Flush()
	for name, err := range map[string]error{"Err": l.Err(), "Close": l.Close()} {
		if failure == nil || !errors.Is(err, failure) {
			t.Errorf("after the error %v, %s returns %v", failure, name, err)
		}
	}
}

// With Second, a commit syncs if the regular syncs are late, and only then.
func TestLateSync(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := openLog(t, t.TempDir(), Process)
		synctest.Wait()
		l.sync = Second // without its regular syncs

		for _, step := range []struct {
			pause time.Duration
			syncs int64
		}{{0, 0}, {mostUnsynced, 0}, {time.Millisecond, 1}, {time.Hour, 1}} {
			time.Sleep(step.pause)
			l.Append([]byte("record"))
			succeed(t, l.Commit())

			if got := l.Stats().Syncs; got != step.syncs {
				t.Errorf("after a pause of %v: got %d syncs, want %d", step.pause, got, step.syncs)
			}
		}
	})
}
