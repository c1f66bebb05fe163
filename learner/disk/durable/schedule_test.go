package durable

import (
	"errors"
	"maps"
	"os"
	"runtime/debug"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/learner/disk/checkpoint"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
)

// expectCheckpoints checks the numbers of the checkpoints on disk, the newest first.
func (s *server) expectCheckpoints(when string, want ...uint64) {
	s.t.Helper()
	if got, err := checkpoint.List(s.Dir); err != nil || !slices.Equal(got, want) {
		s.t.Errorf("%s, the checkpoints are %v, want %v: %v", when, got, want, err)
	}
}

// A changed model gets one checkpoint in each period, and the last two are kept. A failed one is tried again after a pause.
func TestScheduleOfCheckpoints(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openServer(t, newDir(t))
		s.push("a")
		pass(checkpointPeriod - time.Second)
		s.expectCheckpoints("within the period", 1)
		pass(time.Second)
		s.expectCheckpoints("after the period", 2, 1)

		s.push("b")
		free := s.fill(checkpointFiles)
		pass(checkpointPeriod)
		free()
		pass(retryPeriod - time.Second)
		s.expectCheckpoints("soon after a failure", 2, 1)
		expectModel(t, s.crash(), "ab")

		pass(time.Second)
		s.expectCheckpoints("after the pause", 3, 2)
		s.snapshot()
		s.shutDown()
		s.expectCheckpoints("without further changes", 3, 2)
	})
}

// A checkpoint waits for a call that is changing the model.
func TestCheckpointWaitsForACall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openServer(t, newDir(t))
		s.push("a")
		succeed(t, s.Begin(paused{}))

		written := background(func() error { return s.chooseWriterAndCheckpoint(t.Context(), false) })
		pass(2 * firstCloseTimeout)
		s.expectCheckpoints("during the call", 1)

		s.End()
		succeed(t, <-written)
		s.expectCheckpoints("after the call", 2, 1)
	})
}

// Close fails only if neither a checkpoint nor the journal has the model.
func TestCloseWithoutACheckpoint(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*server) error
		want   error
	}{
		"the journal has the model": {func(s *server) error { return s.tryPush("a", 0) }, nil},
		"another model was loaded":  {func(s *server) error { return s.load("loaded") }, syscall.ENOSPC},
	} {
		simulate(t, name, func(t *testing.T) {
			s := openServer(t, newDir(t))
			s.fill(checkpointFiles)
			expectError(t, "the change", test.change(s), test.want)

			expectError(t, "Close", s.Close(), test.want)
			s.restored.Store(false)
		})
	}
}

// unpackable is an engine that panics when it packs a model that is not empty.
type unpackable struct{ *notes }

func (u unpackable) Pack(b []byte) []byte {
	if u.text != "" {
		panic("the model cannot be packed")
	}
	return u.notes.Pack(b)
}

// A panic while the model is copied costs only the checkpoint.
func TestPanicInACheckpoint(t *testing.T) {
	panics := func(o *Options) { o.Engine = unpackable{o.Engine.(*notes)} }
	s := openServer(t, newDir(t), panics)
	s.push("a")

	if _, err := s.Snapshot(t.Context()); err == nil {
		t.Error("Snapshot succeeds")
	}
	s.push("b")
	expectModel(t, s.crash(), "ab")

	if newServer(t, s.crash(), panics).Replay(t.Context()) == nil {
		t.Error("another process reports a checkpoint")
	}
	if s.load("loaded") == nil {
		t.Error("a model that cannot be saved is accepted")
	}
	s.expectCheckpoints("in the end", 1)
	succeed(t, s.load(""))
}

// A model whose copy may not fit into the memory gets no checkpoint. Flush reports that if the journal does not lead to it.
func TestNoMemoryForACheckpoint(t *testing.T) {
	const limit = 1 << 30
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(limit))
	s := openServer(t, newDir(t), inCluster)
	s.push("a")
	s.snapshot()
	s.pretend(func(c *checkpointInfo) { c.size = 2 * limit })

	expectError(t, "CheckMemory", s.CheckMemory(), errNoMemoryForCopy)
	succeed(t, s.takeOther(changes.ModelVersion{}))
	expectError(t, "Flush", s.Flush(t.Context()), errNoMemoryForCopy)

	s.shutDown()
	s.expectCheckpoints("in the end", 2, 1)
	expectModel(t, s.Dir, "a", inCluster)
}

// A checkpoint is not written if it would use up the disk's reserve, even if it is the first one.
func TestCheckpointLeavesTheReserve(t *testing.T) {
	unopened := newServer(t, t.TempDir())
	for _, s := range []*server{openServer(t, newDir(t)), unopened} {
		err := s.writeSnapshot(snapshot{checkpointInfo: checkpointInfo{nextRecord: 7, size: beyondAnyDisk}})
		if !errors.As(err, new(*modelfile.Error)) {
			t.Errorf("write returns %v", err)
		}

		_, err = os.Stat(checkpoint.ModelPath(s.Dir, 7))
		expectError(t, "a look at the checkpoint", err, os.ErrNotExist)
	}
}

// A server reports as kept only the changes that both of its checkpoints have, because it may have to restore the older one.
func TestKept(t *testing.T) {
	s := openServer(t, newDir(t), inCluster)
	for _, step := range []struct {
		mixed uint64
		want  changes.VersionVector
	}{{1, changes.VersionVector{}}, {2, changes.VersionVector{7: 1}}, {3, changes.VersionVector{7: 2}}} {
		s.locked(func() { s.Version.Changes = changes.VersionVector{7: step.mixed} })
		s.snapshot()

		if got := s.Kept(); !maps.Equal(got, step.want) {
			t.Errorf("after %d changes: got %v, want %v", step.mixed, got, step.want)
		}
	}
}

// After a long rest, a change gets its checkpoint at once.
func TestCheckpointAfterARest(t *testing.T) {
	for name, change := range map[string]func(*server){
		"an update":     func(s *server) { s.push("a") },
		"a failed save": func(s *server) { _ = s.setChangeRefusalReason(syscall.EIO) },
	} {
		simulate(t, name, func(t *testing.T) {
			s := openServer(t, newDir(t))
			pass(checkpointPeriod + 2*time.Second)

			change(s)
			pass(2 * time.Second)
			s.expectCheckpoints("two seconds later", 2, 1)
		})
	}
}

// The checkpoint of a model that was taken never overwrites the last one, even if the journal has no record in between.
func TestTakeKeepsTheLastCheckpoint(t *testing.T) {
	s := openServer(t, newDir(t), inCluster)
	succeed(t, s.takeOther(changes.ModelVersion{}))
	succeed(t, s.Flush(t.Context()))

	s.expectCheckpoints("after Take", 2, 1)
}

// A model whose estimated size grows toward the memory limit gets an early checkpoint, while there is still room for one.
func TestEarlyCheckpoint(t *testing.T) {
	const limit = 1 << 40
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(limit))
	s := openServer(t, newDir(t))
	s.cancel() // so that no checkpoint is written
	s.worker.Wait()
	expect := func(when string, estimate int64, want bool) {
		s.pretend(func(c *checkpointInfo) {
			c.heapBytes = 1 // so the model is expected to grow by the factor of the heap's size
			c.size = estimate / measureMemory().used
		})
		if got := s.shouldWriteCheckpoint(time.Now()); got != want {
			t.Errorf("%s: a checkpoint is wanted: %t", when, got)
		}
	}

	expect("without a change", limit/2, false)
	s.push("a")
	expect("far from the limit", limit/100, false)
	expect("near the limit", limit/2, true)
}

// The size of the journal, by which checkpoints become due, counts from the last checkpoint, also across a restart.
func TestSizeOfTheJournal(t *testing.T) {
	size := func(s *server) (bytes string) {
		s.Status(func(key, value string) {
			if key == "journal_bytes" {
				bytes = value
			}
		})
		return bytes
	}

	first := openServer(t, newDir(t))
	first.push("a")
	if got := size(openServer(t, first.crash())); got == "0" {
		t.Error("the records that were replayed do not count")
	}

	first.snapshot()
	if got := size(first); got != "0" {
		t.Errorf("after a checkpoint, the journal has %s bytes", got)
	}
}
