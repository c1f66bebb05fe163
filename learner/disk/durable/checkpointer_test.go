package durable

import (
	"context"
	"errors"
	"maps"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/integration/testkit/disktest"
	"github.com/jubatus/jubatus-go/learner/disk/checkpoint"
	"github.com/jubatus/jubatus-go/learner/disk/journal"
)

// newest returns the number of the last checkpoint on disk.
func (s *server) newest() uint64 {
	s.t.Helper()
	list, err := checkpoint.List(s.Dir)
	succeed(s.t, err)
	return list[0]
}

// The updates of other servers get a checkpoint even if the journal has no record of their MIX. An idle model gets none.
func TestCheckpointAfterMix(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openServer(t, newDir(t), inCluster)
		afterPeriod := func() uint64 {
			time.Sleep(2 * checkpointPeriod)
			synctest.Wait()
			return s.newest()
		}

		mixed := changes.VersionVector{7: 1}
		s.locked(func() { s.Version.Changes = mixed })
		written := afterPeriod()
		if origin, err := ReadOrigin(s.Dir, written); err != nil || !maps.Equal(origin.Version.Changes, mixed) {
			t.Errorf("the last checkpoint has the changes %v: %v", origin.Version.Changes, err)
		}

		if next := afterPeriod(); next != written {
			t.Errorf("checkpoint %d follows %d without a change", next, written)
		}
	})
}

func TestCheckpointFromTheFuturePostponesNoLaterOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := newDir(t)
		ahead := openServer(t, dir, func(o *Options) { o.Now = func() time.Time { return time.Now().AddDate(1, 0, 0) } })
		ahead.push("a")
		ahead.shutDown()

		s := openServer(t, dir)
		restored := s.newest()
		s.push("b")
		time.Sleep(2 * checkpointPeriod)
		synctest.Wait()

		if s.newest() == restored {
			t.Errorf("no checkpoint follows number %d", restored)
		}
	})
}

// The checkpoint of another process is adopted only if the journal has led it to the server's present model.
func TestCheckpointOfAnotherProcess(t *testing.T) {
	nothing := func(*server) {}
	load := func(s *server) { succeed(t, s.Replace(t.Context(), 0, func() { s.notes.text = "loaded" })) }
	for name, test := range map[string]struct {
		before, meanwhile func(*server)
		adopted           bool
		want              string
	}{
		"the journal has all changes": {nothing, func(s *server) { s.push("b") }, true, "ab"},
		"a MIX is not in the journal": {func(s *server) { s.locked(func() { s.Version.Name++ }) }, nothing, false, "a"},
		"another model is loaded":     {nothing, load, false, "loaded"},
	} {
		var s *server
		s = openServer(t, newDir(t), func(o *Options) {
			o.Checkpoint = func(ctx context.Context, dir string) error {
				test.meanwhile(s)
				return newServer(t, dir).Replay(ctx)
			}
		})
		s.push("a")
		test.before(s)

		err := s.checkpointInChildProcess(t.Context(), s.last.Load(), memoryAtLastGC())
		const afterFirstCall = 2
		if adopted := s.newest() == afterFirstCall; adopted != test.adopted || (err == nil) != test.adopted {
			t.Errorf("%s: the checkpoint is adopted: %t, with the error %v", name, adopted, err)
		}
		expectModel(t, s.crash(), test.want)
	}
}

// While the disk lacks the present model, the server refuses updates before it executes them. It continues when there is space.
func TestFullDiskStopsLearning(t *testing.T) {
	for want, fail := range map[string]func(*server) error{
		"a, later":      func(s *server) error { return s.tryPush("a", 0) },
		"loaded, later": func(s *server) error { return s.Replace(s.t.Context(), 0, func() { s.notes.text = "loaded" }) },
	} {
		synctest.Test(t, func(t *testing.T) {
			s := openServer(t, newDir(t))
			free := disktest.Fill(s.Dir)
			defer free()

			for i, err := range []error{fail(s), s.tryPush("refused", 0), s.Flush(t.Context())} {
				if !errors.Is(err, syscall.ENOSPC) {
					t.Errorf("%s: call %d returns %v", want, i, err)
				}
			}

			free()
			time.Sleep(2 * retryPeriod)
			s.push(", later")
			expectModel(t, s.crash(), want)
		})
	}
}

// The journal outlasts the checkpoints as long as the server may take a model that lacks its updates.
func TestJournalIsKeptForTheFloor(t *testing.T) {
	const updates = 3
	for name, test := range map[string]struct {
		demanded, mixed uint64 // how many of the updates the low-water mark demands, and MIX has shared
		clears          uint64 // of the low-water mark
		failure         error
		first           uint64 // record that remains
	}{
		"all models have the updates": {demanded: updates, mixed: updates, first: 3},
		"the floor lacks two":         {demanded: 1, mixed: updates, first: 2},
		"the own model lacks two":     {demanded: updates, mixed: 1, first: 2},
		"the floor has another epoch": {demanded: updates, mixed: updates, clears: 1, first: 1},
		"the floor is not known":      {demanded: updates, mixed: updates, failure: context.DeadlineExceeded, first: 1},
	} {
		var s *server
		s = openServer(t, newDir(t), inCluster, func(o *Options) {
			o.LowWaterMark = func(context.Context) (changes.LowWaterMark, error) {
				return changes.LowWaterMark{Epoch: test.clears, Changes: changes.VersionVector{s.incarnationID: test.demanded}}, test.failure
			}
		})
		s.locked(func() { s.Version.Changes = changes.VersionVector{s.incarnationID: test.mixed} })
		for range updates {
			s.push("a")
			s.snapshot()
		}

		v, err := journal.Look(s.Dir)
		succeed(t, err)
		if got := v.First(); got != test.first {
			t.Errorf("%s: the journal begins with record %d, want %d", name, got, test.first)
		}
		v.Close()
	}
}
