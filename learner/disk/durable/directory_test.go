package durable

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/internal/files"
)

// defaultOf returns the option for a default directory in the cluster with an id.
func defaultOf(id string) func(*Options) {
	return func(o *Options) {
		o.Default = true
		o.ID = id
		o.Rank = storedRank
	}
}

// leaveModel leaves a state directory as a server does that learns a text and stops.
func leaveModel(t *testing.T, dir, text string, change ...func(*Options)) {
	t.Helper()
	s := openServer(t, dir, change...)
	s.push(text)
	s.shutDown()
}

// A server waits for its default directory while another process holds it, but only for a limited time.
func TestWaitForADefaultDirectory(t *testing.T) {
	for name, test := range map[string]struct {
		locked func(dir string) string
		held   time.Duration
		opens  bool
	}{
		"an earlier process ends":    {filepath.Clean, lockTimeout / 2, true},
		"an earlier process stays":   {filepath.Clean, 2 * lockTimeout, false},
		"another server is choosing": {filepath.Dir, lockTimeout / 2, true},
	} {
		simulate(t, name, func(t *testing.T) {
			dir := newDir(t)
			leaveModel(t, dir, "a", defaultOf("id"))
			held, err := lockDir(test.locked(dir), 0)
			succeed(t, err)

			s := newServer(t, dir, defaultOf("id"))
			opened := background(func() error { return s.Open(t.Context()) })
			pass(test.held)
			s.expectText("")
			succeed(t, held.Close())

			if err := <-opened; (err == nil) != test.opens {
				t.Errorf("Open returns %v", err)
			}
			if test.opens {
				s.expectText("a")
			}
		})
	}
}

// A server waits until it can write a default directory. With a directory that the user has chosen, it fails at once.
func TestOpenOnAFullDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		chosen := newServer(t, newDir(t))
		chosen.fill(allFiles)
		failed := background(func() error { return chosen.Open(t.Context()) })
		if len(failed) == 0 {
			t.Fatal("the server waits for a directory that the user has chosen")
		}
		expectError(t, "Open", <-failed, syscall.ENOSPC)

		s := newServer(t, newDir(t), defaultOf("id"))
		free := s.fill(allFiles)
		opened := background(func() error { return s.Open(t.Context()) })
		pass(time.Minute)
		expectError(t, "Ready", s.Ready(), syscall.ENOSPC)
		s.expectFailing("on a full disk", true)

		free()
		succeed(t, <-opened)
		s.expectFailing("with space", false)
	})
}

// A server that is stopped while it waits for its default directory does not open it.
func TestOpenIsCanceled(t *testing.T) {
	for name, obstruct := range map[string]func(*server){
		"a full disk":     func(s *server) { s.fill(allFiles) },
		"another process": func(s *server) { openServer(s.t, s.Dir) },
	} {
		simulate(t, name, func(t *testing.T) {
			s := newServer(t, newDir(t), defaultOf("id"))
			obstruct(s)
			ctx, cancel := context.WithCancel(t.Context())
			opened := background(func() error { return s.Open(ctx) })

			cancel()
			synctest.Wait()
			if len(opened) == 0 || <-opened == nil {
				t.Error("Open does not fail at once")
			}
		})
	}
}

// If the owner of a store rejects the locked directory, nothing in it is read, and the lock is released.
func TestRejectedDirectory(t *testing.T) {
	dir := newDir(t)
	leaveModel(t, dir, "a")
	foreign := errors.New("the directory belongs to another cluster")

	s := newServer(t, dir, func(o *Options) { o.Locked = func() error { return foreign } })
	expectError(t, "Open", s.Open(t.Context()), foreign)

	s.expectText("")
	expectModel(t, dir, "a")
}

// Without a manifest, the id in its lock file says whether a default directory belongs to the cluster.
func TestDirectoryOfACluster(t *testing.T) {
	for name, test := range map[string]struct {
		earlier     func(*Options)
		dir         string // of the earlier server
		want, aside string // the models in the server's directory, and in the one that is set aside
	}{
		"its own, of the cluster":         {defaultOf("id"), "own", "a", ""},
		"its own, of no cluster":          {plain, "own", "a", ""},
		"its own, of another cluster":     {defaultOf("another"), "own", "", "a"},
		"another, of the cluster":         {defaultOf("id"), "other", "a", ""},
		"another, of no cluster":          {plain, "other", "", ""},
		"another, of another cluster":     {defaultOf("another"), "other", "", ""},
		"one that a server has set aside": {defaultOf("id"), "other" + retiredSuffix, "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			folder := t.TempDir()
			leaveModel(t, filepath.Join(folder, test.dir), "a", test.earlier)

			s := openServer(t, filepath.Join(folder, "own"), defaultOf("id"))

			s.expectText(test.want)
			expectModel(t, s.Dir+retiredSuffix, test.aside)
			if id := readClusterID(s.Dir); id != "id" {
				t.Errorf("the directory has the id %q", id)
			}
		})
	}
}

// leaveRanked leaves a directory in a folder whose model is its name, and which was last written some hours ago.
func leaveRanked(t *testing.T, folder, name string, rank Rank, hours time.Duration) {
	t.Helper()
	dir := filepath.Join(folder, name)
	leaveModel(t, dir, name)
	succeed(t, os.WriteFile(filepath.Join(dir, "rank"), []byte{byte(rank)}, 0o600))

	written := time.Now().Add(-hours * time.Hour)
	succeed(t, os.Chtimes(dir, written, written))
}

// New servers take over the directories of members before those of former members, and of each kind the latest first.
func TestOrderOfDefaultDirectories(t *testing.T) {
	folder := t.TempDir()
	leaveRanked(t, folder, "early", RankEnrolled, 3)
	leaveRanked(t, folder, "late", RankEnrolled, 2)
	leaveRanked(t, folder, "former", RankFormer, 1)

	for _, want := range []string{"late", "early", "former"} {
		s := openServer(t, filepath.Join(folder, "heir of "+want), defaultOf("id"))
		s.expectText(want)
	}
}

// A server that swaps its directory for that of a member loses neither model.
func TestSwapKeepsBothModels(t *testing.T) {
	folder := t.TempDir()
	leaveRanked(t, folder, "own", RankUnknown, 1)
	leaveRanked(t, folder, "other", RankEnrolled, 1)

	s := openServer(t, filepath.Join(folder, "own"), defaultOf("id"))

	s.expectText("other")
	expectModel(t, filepath.Join(folder, "other"), "own")
}

// Of the directories that other clusters have left at one address, the first and the two latest stay.
func TestRetiredDirectories(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := newDir(t)
		for _, id := range []string{"a", "b", "c", "d", "e"} {
			time.Sleep(time.Second) // for another name
			leaveModel(t, dir, id, defaultOf(id))
		}

		later := files.Glob(filepath.Dir(dir), "*"+files.PreviousSuffix+retiredSuffix)
		if len(later) != 2 {
			t.Fatalf("%q are kept", later)
		}
		expectModel(t, dir+retiredSuffix, "a")
		expectModel(t, later[0], "c")
		expectModel(t, later[1], "d")
	})
}

// After a change of the configuration, the user is directed to the latest model of this cluster that fits, at this address if possible.
func TestEarlierModelIsFound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		folder := t.TempDir()
		s := newServer(t, filepath.Join(folder, "own"), defaultOf("id"))
		for _, step := range []struct {
			name   string
			change func(*Options)
			want   string
		}{
			{"b.old", plain, "b.old"},
			{"a.old", plain, "a.old"},
			{"running", plain, "a.old"},
			{"foreign.old", defaultOf("another"), "a.old"},
			{"unfit.old", configured(t, `{"window_size": 2}`), "a.old"},
			{"own.old", plain, "own.old"},
			{"z.old", plain, "own.old"},
		} {
			time.Sleep(time.Second) // for a later checkpoint
			leaveModel(t, filepath.Join(folder, step.name), "a", step.change)
			succeed(t, os.MkdirAll(filepath.Join(folder, "empty.old"), 0o700))

			if got := s.directory.findCompatibleRetiredDir(); got != filepath.Join(folder, step.want) {
				t.Errorf("after %s: got %q, want %s", step.name, got, step.want)
			}
		}
	})
}

// If the directory of another cluster cannot be moved, the server does not start with its model.
func TestForeignDirectoryCannotMove(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := newDir(t)
		leaveModel(t, dir, "foreign", defaultOf("another"))
		leaveModel(t, dir+retiredSuffix, "first")
		leaveModel(t, dir+"."+formatDirTime(time.Now())+files.PreviousSuffix+retiredSuffix, "second")
		leaveModel(t, dir+"-free", "free", defaultOf("id"))

		s := newServer(t, dir, defaultOf("id"))
		expectError(t, "Open", s.tryOpen(t.Context()), fs.ErrExist)

		s.expectText("")
		expectModel(t, dir, "foreign")
		if id := readClusterID(dir); id != "another" {
			t.Errorf("after a failed start and a read, the directory has the id %q", id)
		}
	})
}

// A server that cannot swap its directory continues with its own.
func TestFailedSwap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		folder := t.TempDir()
		leaveRanked(t, folder, "own", RankFormer, 1)
		leaveRanked(t, folder, "other", RankEnrolled, 1)
		leaveModel(t, filepath.Join(folder, "own."+formatDirTime(time.Now())), "obstacle")

		s := openServer(t, filepath.Join(folder, "own"), defaultOf("id"))

		s.expectText("own")
		expectModel(t, filepath.Join(folder, "other"), "other")
	})
}

// The owner of a store also sees the empty directory that replaces one with another configuration, before that gets a model.
func TestNewDirectoryIsReported(t *testing.T) {
	dir := newDir(t)
	leaveModel(t, dir, "a", defaultOf("id"), configured(t, `{"window_size": 2}`))
	var hasModel []bool
	s := newServer(t, dir, defaultOf("id"), func(o *Options) {
		o.Locked = func() error {
			hasModel = append(hasModel, len(files.Glob(dir, checkpointFiles+"*")) > 0)
			return nil
		}
	})

	succeed(t, s.tryOpen(t.Context()))
	if !slices.Equal(hasModel, []bool{true, false}) {
		t.Errorf("the locked directories have a model: %v", hasModel)
	}
}

// Once a model is in memory, Open makes no second attempt, even with a default directory.
func TestNoSecondRestore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := newDir(t)
		leaveModel(t, dir, "a")
		s := newServer(t, dir, defaultOf("id"), inCluster) // which needs a checkpoint for the move
		s.fill(checkpointFiles)

		opened := background(func() error { return s.Open(t.Context()) })
		if len(opened) == 0 {
			t.Fatal("the server waits")
		}
		expectError(t, "Open", <-opened, syscall.ENOSPC)
	})
}
