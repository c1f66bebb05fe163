package durable

import (
	"context"
	"errors"
	"maps"
	"os"
	"runtime"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/learner/disk/checkpoint"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
)

// large is the size of a model whose checkpoints another process writes.
const large = 2 * smallModelBytes

// growHeap keeps a large heap until the test ends, because a model is never taken to be larger than the live heap.
func growHeap(t *testing.T) {
	ballast := make([]byte, large)
	t.Cleanup(func() { runtime.KeepAlive(ballast) })
	runtime.GC()
}

// A large model gets its checkpoint from another process if the journal leads to it. In all other cases, the server copies it.
func TestWriterOfACheckpoint(t *testing.T) {
	growHeap(t)

	for name, test := range map[string]struct {
		prepare       func(*server)
		arrays, fails bool // whether the engine packs arrays, and whether the other process fails
		asked         bool // whether another process is started
	}{
		"a large model":             {prepare: func(*server) {}, asked: true},
		"the other process fails":   {prepare: func(*server) {}, fails: true, asked: true},
		"a model of arrays":         {prepare: func(*server) {}, arrays: true},
		"a small model":             {prepare: func(s *server) { s.pretend(func(c *checkpointInfo) { c.size = 1 }) }},
		"no other process":          {prepare: func(s *server) { s.Checkpoint = nil }},
		"a model of the original":   {prepare: func(s *server) { s.locked(func() { s.Version.Unknown = true }) }},
		"a model without a journal": {prepare: func(s *server) { _ = s.setChangeRefusalReason(syscall.EIO) }},
	} {
		simulate(t, name, func(t *testing.T) {
			asked := false
			s := openServer(t, newDir(t), func(o *Options) {
				o.Checkpoint = func(ctx context.Context, dir string) error {
					asked = true
					if test.fails {
						return errors.New("the process was killed")
					}
					return newServer(t, dir).Replay(ctx)
				}
			})
			s.push("a")
			s.pretend(func(c *checkpointInfo) { c.size = large })
			test.prepare(s)

			succeed(t, s.chooseWriterAndCheckpoint(t.Context(), !test.arrays))

			if asked != test.asked || !s.isLastCheckpointCurrent() {
				t.Errorf("another process is started: %t; the checkpoint is current: %t", asked, s.isLastCheckpointCurrent())
			}
			expectModel(t, s.crash(), "a")
		})
	}
}

// The other process may take its time. It is stopped once its checkpoint would be outdated.
func TestOtherProcessIsStopped(t *testing.T) {
	for name, test := range map[string]struct {
		meanwhile func(s *server, last *checkpointInfo)
		stopped   bool
	}{
		"the server learns":        {func(s *server, _ *checkpointInfo) { s.push("b") }, false},
		"another model is loaded":  {func(s *server, _ *checkpointInfo) { succeed(s.t, s.load("loaded")) }, true},
		"the journal has ended":    {func(s *server, _ *checkpointInfo) { _ = s.setChangeRefusalReason(syscall.EIO) }, true},
		"the journal grows faster": {func(_ *server, last *checkpointInfo) { last.journalBytes -= 2 * maxChildBacklog }, true},
	} {
		simulate(t, name, func(t *testing.T) {
			s := openServer(t, newDir(t))
			s.cancel() // so that only the test writes checkpoints
			s.worker.Wait()
			last := s.last.Load()
			s.Checkpoint = func(ctx context.Context, _ string) error {
				select {
				case <-ctx.Done():
				case <-time.After(time.Minute):
				}
				return nil
			}

			test.meanwhile(s, last)
			if err := s.runChildProcess(t.Context(), last); (err != nil) != test.stopped {
				t.Errorf("the process ends with %v", err)
			}
		})
	}
}

// No other process starts from a checkpoint that a load has superseded.
func TestNoProcessForAReplacedModel(t *testing.T) {
	s := openServer(t, newDir(t))
	before := s.last.Load()
	succeed(t, s.load("loaded"))

	_, err := s.rotateJournalAndLinkForChild(t.Context(), before)
	expectError(t, "part", err, errModelReplaced)
	expectError(t, "adopt", s.checkpointer.adoptChildProcessCheckpoint(checkpointInfo{}, before, time.Now()), errModelReplaced)
}

// A checkpoint waits for the result of a MIX, but not forever, and not while it is the only way to save the model.
func TestCheckpointWaitsForMix(t *testing.T) {
	for name, end := range map[string]func(s *server, cancel func()){
		"the result arrives":    func(s *server, _ func()) { s.mix("+") },
		"the result is overdue": func(*server, func()) { time.Sleep(maxMixWait) },
		"the journal has ended": func(s *server, _ func()) { _ = s.setChangeRefusalReason(syscall.EIO) },
		"the server stops":      func(_ *server, cancel func()) { cancel() },
	} {
		simulate(t, name, func(t *testing.T) {
			s := openServer(t, newDir(t), mixing)
			s.Sent()
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()

			written := background(func() error { return s.chooseWriterAndCheckpoint(ctx, false) })
			if len(written) > 0 {
				t.Fatal("the checkpoint is written in the middle of the MIX")
			}

			end(s, cancel)
			pass(time.Second / 10)
			if len(written) == 0 {
				t.Error("the checkpoint still waits")
			}
			succeed(t, <-written)
		})
	}
}

// Without room for a checkpoint, the journal continues. Only that of an agent's directory stops, so that it does not fill the disk.
func TestNoRoomForACheckpoint(t *testing.T) {
	for want, open := range map[string]func(*testing.T) *server{
		"ab": func(t *testing.T) *server { return openServer(t, newDir(t)) },
		"a":  func(t *testing.T) *server { return openSupervised(t) },
	} {
		synctest.Test(t, func(t *testing.T) {
			s := open(t)
			s.push("a")
			s.pretend(func(c *checkpointInfo) { c.size = beyondAnyDisk })

			_, err := s.Snapshot(t.Context())
			if !errors.As(err, new(*modelfile.Error)) {
				t.Errorf("Snapshot returns %v", err)
			}
			s.push("b")
			expectModel(t, s.crash(), want)

			s.pretend(func(c *checkpointInfo) { c.size = 0 })
			s.shutDown()
			expectModel(t, s.Dir, "ab")
		})
	}
}

// A server that stops while another process writes a checkpoint does not begin to copy its large model.
func TestNoCopyAfterAStop(t *testing.T) {
	growHeap(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	s := openServer(t, newDir(t), func(o *Options) {
		o.Checkpoint = func(context.Context, string) error {
			cancel()
			return nil
		}
	})
	s.push("a")
	s.pretend(func(c *checkpointInfo) { c.size = large })

	expectError(t, "next", s.chooseWriterAndCheckpoint(ctx, true), context.Canceled)
	s.expectCheckpoints("after the stop", 1)
}

// The checkpoint of another process counts only if that has succeeded, and the checkpoint is intact and in the state directory.
func TestFailureOfAnotherProcess(t *testing.T) {
	model := func(dir string) string { return checkpoint.ModelPath(dir, 2) }
	for name, afterward := range map[string]func(s *server, dir string) error{
		"it reports an error":   func(*server, string) error { return syscall.EIO },
		"it has written none":   func(_ *server, dir string) error { return os.Remove(model(dir)) },
		"its model is damaged":  func(_ *server, dir string) error { return os.Truncate(model(dir), 1) },
		"its directory is gone": func(_ *server, dir string) error { return os.RemoveAll(dir) },
		"it cannot be linked":   func(s *server, _ string) error { return os.Symlink("nowhere", model(s.Dir)) },
	} {
		t.Run(name, func(t *testing.T) {
			s := openServer(t, newDir(t))
			s.Checkpoint = func(ctx context.Context, dir string) error {
				expectError(t, "Repeat", newServer(t, dir).Replay(ctx), nil)
				return afterward(s, dir)
			}
			s.push("a")

			last := s.last.Load()
			if err := s.checkpointInChildProcess(t.Context(), last, memoryAtLastGC()); err == nil || s.last.Load() != last {
				t.Errorf("checkpoint %d is adopted, with the error %v", s.last.Load().nextRecord, err)
			}
		})
	}
}

// An adopted checkpoint counts with the changes that it has. It ends before a MIX that was open when the journal was cut.
func TestAdoptedCheckpoint(t *testing.T) {
	s := openServer(t, newDir(t), mixing)
	s.Checkpoint = func(ctx context.Context, dir string) error { return newServer(t, dir, mixing).Replay(ctx) }
	mixed := changes.VersionVector{7: 1}
	s.locked(func() { s.Version.Changes = mixed })
	s.checkpointNow()
	s.push("a")
	open := s.journal.Stats().Next
	s.Sent()

	succeed(t, s.checkpointInChildProcess(t.Context(), s.last.Load(), memoryAtLastGC()))
	if next := s.last.Load().nextRecord; next != open || !maps.Equal(s.Kept(), mixed) {
		t.Errorf("checkpoint %d is adopted, and the changes %v are kept", next, s.Kept())
	}
}

// No other process is started if the memory has no room for its copies of the model.
func TestNoMemoryForAnotherProcess(t *testing.T) {
	last := checkpointInfo{size: large, heapBytes: large}
	for limit, want := range map[int64]bool{(1 + childMemoryFactor) * large: true, childMemoryFactor * large: false} {
		if got := last.shouldUseChildProcess(0, memoryUsage{limit: limit, used: large}); got != want {
			t.Errorf("with %d MB: got %t, want %t", limit>>20, got, want)
		}
	}
}
