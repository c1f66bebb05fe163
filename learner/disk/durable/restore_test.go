package durable

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/learner/disk/checkpoint"
	"github.com/jubatus/jubatus-go/learner/engine"
)

// A call that was recorded in parts is replayed only if it has ended. Otherwise, its client has not been answered.
func TestReplayOfParts(t *testing.T) {
	const ended, interrupted = 1, 2
	s := openServer(t, newDir(t))
	s.push("a")
	succeed(t, errors.Join(s.tryPush("b", ended), s.tryPush("x", interrupted), s.tryPush("c", ended)))
	s.Changed(engine.Change{Call: ended})
	s.push("d")

	expectModel(t, s.crash(), "abcd")
}

func TestDamagedCheckpointIsReplacedByTheJournal(t *testing.T) {
	s := openServer(t, newDir(t))
	s.push("a")
	newest := filepath.Base(s.snapshot())
	s.push("b")

	dir := s.crash()
	succeed(t, os.Truncate(filepath.Join(dir, newest), 1))
	expectModel(t, dir, "ab")
}

// A server does not start with a directory whose updates it would lose or mix up.
func TestRefusedDirectories(t *testing.T) {
	for name, prepare := range map[string]func(running *server) *server{
		"in use":                func(s *server) *server { return newServer(t, s.Dir) },
		"another configuration": func(s *server) *server { return newServer(t, s.crash(), configured(t, `{"window_size": 2}`)) },
		"a crash elsewhere":     func(s *server) *server { return newServer(t, s.crash(), inCluster) },
		"no checkpoint": func(s *server) *server {
			dir := s.crash()
			for _, path := range files.Glob(dir, "checkpoint-*") {
				succeed(t, os.Remove(path))
			}
			return newServer(t, dir)
		},
		"only a damaged checkpoint": func(s *server) *server {
			dir := s.crash()
			succeed(t, os.Truncate(checkpoint.ModelPath(dir, 1), 1))
			return newServer(t, dir)
		},
		"a method that is not recorded": func(s *server) *server {
			s.locked(func() { s.Changed(engine.Change{Method: "sum"}) })
			succeed(t, s.Commit())
			return newServer(t, s.crash())
		},
	} {
		running := openServer(t, newDir(t))
		running.push("a")

		next := prepare(running)
		if next.Open(t.Context()) == nil || next.Ready() == nil {
			t.Errorf("%s: the server starts with the model %q", name, next.notes.text)
		}
	}
}

// A call that fails only in the replay is counted, and its record is kept. No checkpoint replaces that record.
func TestFailedReplay(t *testing.T) {
	s := openServer(t, newDir(t))
	s.push("a", unreplayable, "b")

	if newServer(t, s.crash()).Replay(t.Context()) == nil {
		t.Error("another process writes a checkpoint without the call")
	}

	next := openServer(t, s.crash())
	kept := files.Glob(next.Dir, "unreplayed-*/journal-*")
	if lost := next.restorer.lostCalls.Load(); next.notes.text != "ab" || lost != 1 || len(kept) == 0 {
		t.Errorf("the model is %q, %d calls are lost, and %q are kept", next.notes.text, lost, kept)
	}
}

// A default directory with another configuration is set aside. If that fails, it stays as it is, and the error says why.
func TestDefaultDirectoryOfAnotherConfiguration(t *testing.T) {
	now := time.Now()
	byDefault := func(o *Options) {
		o.Default = true
		o.Now = func() time.Time { return now }
	}
	another := configured(t, `{"window_size": 2}`)

	first := openServer(t, newDir(t), byDefault)
	first.push("a")
	first.shutDown()
	second := openServer(t, first.Dir, byDefault, another)
	second.push("b")
	second.shutDown()
	expectModel(t, first.Dir+retiredSuffix, "a")

	occupied := first.Dir + "." + formatDirTime(now) + files.PreviousSuffix + retiredSuffix
	succeed(t, os.Mkdir(occupied, 0o700))
	if err := newServer(t, first.Dir, byDefault).tryOpen(t.Context()); !errors.Is(err, fs.ErrExist) {
		t.Errorf("without a free name for the directory: %v", err)
	}
	expectModel(t, first.Dir, "b", another)
}

// A server that takes the model of another one repeats exactly those of its updates that this lacks.
func TestTake(t *testing.T) {
	for name, test := range map[string]struct {
		has, clears uint64 // of the other model
		want        string
	}{
		"it has none":    {0, 0, "other:ab"},
		"it has one":     {1, 0, "other:b"},
		"it has both":    {2, 0, "other:"},
		"it was cleared": {0, 1, "other:"},
	} {
		t.Run(name, func(t *testing.T) {
			s := openServer(t, newDir(t), inCluster)
			s.push("a", "b")

			_, err := s.Take(t.Context(), func() {
				s.Model.Lock()
				defer s.Model.Unlock()
				s.notes.text = "other:"
				*s.Version = changes.ModelVersion{Name: 1, Epoch: test.clears, Changes: changes.VersionVector{s.incarnationID: test.has}}
			})
			succeed(t, errors.Join(err, s.Flush(t.Context())))

			expectModel(t, s.crash(), test.want, inCluster)
		})
	}
}

// A model that lacks updates of this server, because their replay has failed, never gets a checkpoint.
func TestInterruptedTake(t *testing.T) {
	s := openServer(t, newDir(t), inCluster)
	s.push("a")
	failure := errors.New("the journal cannot be read")
	_, err := s.journalRecorder.adoptPeerModel(t.Context(),
		func() { s.locked(func() { s.notes.text = "other:" }) },
		func(context.Context) (int, error) { return 0, failure },
	)
	if !errors.Is(err, failure) {
		t.Errorf("adopt returns %v", err)
	}

	_, err = s.Snapshot(t.Context())
	for name, err := range map[string]error{"Snapshot": err, "Flush": s.Flush(t.Context())} {
		if !errors.Is(err, errIncomplete) {
			t.Errorf("%s returns %v", name, err)
		}
	}
	s.shutDown()
	expectModel(t, s.Dir, "a", inCluster)
}
