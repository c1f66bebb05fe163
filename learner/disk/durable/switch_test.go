package durable

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/learner/disk/checkpoint"
	"github.com/jubatus/jubatus-go/learner/disk/journal"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/replica"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// A replacement that is refused leaves the model, and the server continues to learn.
func TestRefusedReplacement(t *testing.T) {
	for name, test := range map[string]struct {
		size   int
		before error
	}{
		"the disk has no room":    {size: beyondAnyDisk},
		"the preparation objects": {before: errors.New("the manifest has changed")},
	} {
		t.Run(name, func(t *testing.T) {
			s := openServer(t, newDir(t))
			s.push("a")

			err := s.ReplaceAfter(t.Context(), test.size, func() error { return test.before }, func() { s.notes.text = "loaded" })
			if err == nil {
				t.Error("the model is replaced")
			}

			s.push("b")
			s.expectText("ab")
			expectModel(t, s.crash(), "ab")
		})
	}
}

// staged writes a model file into the state directory, and returns the switch to it.
func (s *server) staged(text string) replica.Switch {
	path := filepath.Join(s.Dir, "staged")
	system := modelfile.System{Type: s.Service.Type, Config: s.Text}
	succeed(s.t, modelfile.Write(path, files.Private, system, mpack.AppendRaw(nil, text)))
	return replica.Switch{File: path, Commit: func() { s.notes.text = text }}
}

// A file in the state directory becomes the checkpoint, so the switch needs no room for a copy.
func TestSwitchToAFile(t *testing.T) {
	s := openServer(t, newDir(t))
	s.push("old")
	to := s.staged("new")
	to.Size = beyondAnyDisk
	var last string
	to.Before = func() { last = s.notes.text }

	aside, err := s.Switch(t.Context(), to)
	succeed(t, err)
	s.push("er")

	if last != "old" || aside != (replica.Aside{}) {
		t.Errorf("Before sees %q, and %+v is set aside", last, aside)
	}
	_, err = os.Stat(to.File)
	expectError(t, "a look at the staged file", err, fs.ErrNotExist)
	expectModel(t, s.crash(), "newer")

	aside, err = s.Retire(t.Context(), replica.Brief)
	succeed(t, err)
	expectModel(t, aside.Dir, "newer")
}

// If the file cannot become a checkpoint, the server refuses updates until it has saved the new model in another way.
func TestFailedSwitchToAFile(t *testing.T) {
	for _, failure := range []error{fs.ErrNotExist, syscall.ENOSPC} {
		synctest.Test(t, func(t *testing.T) {
			s := openServer(t, newDir(t))
			to := s.staged("new")
			free := s.fill(checkpointFiles)
			if errors.Is(failure, fs.ErrNotExist) {
				succeed(t, os.Remove(to.File))
			}

			_, err := s.Switch(t.Context(), to)
			expectError(t, "Switch", err, failure)
			expectError(t, "an update", s.tryPush("refused", 0), failure)

			free()
			succeed(t, s.Flush(t.Context()))
			s.push("er")
			expectModel(t, s.crash(), "newer")
		})
	}
}

// If the checkpoint of a loaded model is damaged, the later updates are never replayed on the model before the load.
func TestJournalDoesNotCrossALoad(t *testing.T) {
	for name, load := range map[string]func(*server) error{
		"from memory": func(s *server) error { return s.load("new") },
		"from a file": func(s *server) error {
			_, err := s.Switch(t.Context(), s.staged("new"))
			return err
		},
	} {
		s := openServer(t, newDir(t))
		s.push("old")
		succeed(t, load(s))
		s.push("er")

		dir := s.crash()
		succeed(t, os.Truncate(checkpoint.ModelPath(dir, s.newest()), 1))
		if err := newServer(t, dir).Open(t.Context()); !errors.As(err, new(*journal.DamagedError)) {
			t.Errorf("%s: Open returns %v", name, err)
		}
	}
}

// A model that is set aside has all that the server has in memory, even if that is not in the journal.
func TestAsideHasTheUnsavedModel(t *testing.T) {
	for name, setAside := range map[string]func(*server) (replica.Aside, error){
		"Retire": func(s *server) (replica.Aside, error) { return s.Retire(s.t.Context(), replica.Brief) },
		"Switch": func(s *server) (replica.Aside, error) {
			return s.Switch(s.t.Context(), replica.Switch{Keep: replica.Brief, Commit: func() {}})
		},
	} {
		simulate(t, name, func(t *testing.T) {
			s := openServer(t, newDir(t), mixing)
			s.mix("")
			free := s.fill(checkpointFiles)
			expectError(t, "the load", s.load("loaded"), syscall.ENOSPC)
			free()

			aside, err := setAside(s)
			succeed(t, err)
			if aside.Shared {
				t.Error("the journal is reported as shared")
			}
			expectModel(t, aside.Dir, "loaded", mixing)
		})
	}
}

// On a full disk, the model is still set aside, and the caller learns that both models share a segment of the journal.
func TestAsideOnAFullDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openServer(t, newDir(t))
		s.push("a")
		s.fill(journalFiles)

		aside, err := s.Retire(t.Context(), replica.Previous)
		succeed(t, err)
		if !aside.Shared {
			t.Error("the journal is not reported as shared")
		}
		expectModel(t, aside.Dir, "a")
	})
}

// A switch succeeds although the old model cannot be set aside, and reports that no separate copy exists.
func TestSwitchWithoutAnAside(t *testing.T) {
	s := openServer(t, newDir(t))
	s.push("old")
	succeed(t, os.Remove(checkpoint.ModelPath(s.Dir, 1)))

	aside, err := s.Switch(t.Context(), replica.Switch{Keep: replica.Previous, Commit: func() { s.notes.text = "new" }})
	succeed(t, err)

	if aside != (replica.Aside{Shared: true}) {
		t.Errorf("got %+v", aside)
	}
	expectModel(t, s.crash(), "new")
}

// A model that has only learned from a MIX is set aside, too. One that is kept briefly displaces only its own kind.
func TestBriefAsides(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openServer(t, newDir(t))
		s.locked(func() { s.Version.Name = 1 })

		for _, keep := range []replica.Retention{replica.Previous, replica.Brief, replica.Brief} {
			time.Sleep(time.Second) // for another name
			_, err := s.Retire(t.Context(), keep)
			succeed(t, err)
		}

		previous, brief := files.Glob(s.Dir, "previous-*"), files.Glob(s.Dir, "brief-*")
		if len(previous) != 1 || len(brief) != 1 {
			t.Errorf("%q and %q are kept", previous, brief)
		}
	})
}

func TestAsidesFromTheFutureDisplaceNoLaterOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var ahead atomic.Int64
		s := openServer(t, newDir(t), func(o *Options) {
			o.Now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
		})
		s.locked(func() { s.Version.Name = 1 })

		var dirs []string
		for _, offset := range []time.Duration{time.Hour, time.Hour, 0, 0} {
			time.Sleep(time.Second) // for another name
			ahead.Store(int64(offset))
			aside, err := s.Retire(t.Context(), replica.Previous)
			succeed(t, err)
			dirs = append(dirs, aside.Dir)
		}

		if kept := files.Glob(s.Dir, "previous-*"); !slices.Equal(kept, dirs[2:]) {
			t.Errorf("%q are kept, want the last two of %q", kept, dirs)
		}
	})
}
