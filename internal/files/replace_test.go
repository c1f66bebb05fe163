package files

import (
	"errors"
	"io/fs"
	"os"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// Update writes a file that is missing, even without content, and one whose content differs.
func TestUpdate(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, content := range []string{"", "new"} {
		succeed(t, Update("a", []byte(content)))
		checkFolder(t, content, "a")
	}
}

// CommitAs leaves the file at the first path, and a later Discard does not remove another writer's file with the temporary name.
func TestCommitAs(t *testing.T) {
	t.Chdir(t.TempDir())
	succeed(t, Replace("a", []byte("same")))
	r, err := Create("a", Private)
	succeed(t, err)
	_, err = r.WriteString("same")
	succeed(t, err)

	succeed(t, r.CommitAs("b"))
	succeed(t, os.WriteFile(r.Name(), []byte("same"), Private))
	r.Discard()
	checkFolder(t, "same", "a", "b", r.Name())
}

// A commit that cannot replace its path reports that, and leaves no temporary file.
func TestPathIsADirectory(t *testing.T) {
	t.Chdir(t.TempDir())
	succeed(t, os.Mkdir("a", 0o700))
	var s Set
	succeed(t, s.Add("a", []byte("new")))

	if s.Commit() == nil || Replace("a", []byte("new")) == nil {
		t.Error("a directory is replaced")
	}
	s.Discard()

	succeed(t, os.Remove("a"))
	checkFolder(t, "")
}

// No operation succeeds in a directory that does not exist.
func TestMissingDirectory(t *testing.T) {
	t.Chdir(t.TempDir())
	succeed(t, Replace("a", []byte("old")))
	_, appended := Append("missing/a", Private)
	_, _, mapped := Map("missing/a")

	for name, err := range map[string]error{
		"Replace":            Replace("missing/a", nil),
		"Add":                new(Set).Add("missing/a"),
		"Append":             appended,
		"Map":                mapped,
		"LinkOrCopy from it": LinkOrCopy("missing/a", "b"),
		"LinkOrCopy to it":   LinkOrCopy("a", "missing/b"),
		"Probe":              Probe("missing"),
		"RemoveRemains":      RemoveRemains("missing/a"),
		"SyncDir":            SyncDir("missing"),
	} {
		if !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s returns %v", name, err)
		}
	}
	checkFolder(t, "old", "a")
}

// A file whose content cannot be written replaces nothing.
func TestContentMustBeWritten(t *testing.T) {
	t.Chdir(t.TempDir())
	succeed(t, Replace("a", []byte("old")))
	readOnly, err := os.Open("a")
	succeed(t, err)
	defer readOnly.Close()

	staged := stagedFile{Replacement: &Replacement{File: readOnly}}
	if err := staged.store([][]byte{[]byte("new")}); !errors.Is(err, syscall.EBADF) {
		t.Errorf("a set returns %v", err)
	}
	if err := LinkOrCopy(".", "a"); !errors.Is(err, syscall.EISDIR) {
		t.Errorf("the copy of a directory returns %v", err)
	}
	checkFolder(t, "old", "a")
}

// A sync that the file system refuses is reported.
func TestFailedSyncs(t *testing.T) {
	t.Chdir(t.TempDir())
	succeed(t, os.Symlink(os.DevNull, ".probe")) // which cannot be synced

	if Probe(".") == nil || SyncDir(os.DevNull) == nil {
		t.Error("a sync succeeds")
	}
	succeed(t, Probe("."))
	checkFolder(t, "")
}

// LinkOrCopy links a file if it can, and otherwise copies it over what is at the path.
func TestLinkOrCopy(t *testing.T) {
	t.Chdir(t.TempDir())
	succeed(t, errors.Join(Replace("a", []byte("new")), Replace("copy", []byte("old"))))

	succeed(t, errors.Join(LinkOrCopy("a", "link"), LinkOrCopy("a", "copy")))
	checkFolder(t, "new", "a", "copy", "link")

	original, err := os.Stat("a")
	succeed(t, err)
	if link, err := os.Stat("link"); err != nil || !os.SameFile(original, link) {
		t.Errorf("the file is not linked: %v", err)
	}
}

// Map returns the content of a file, and an error for an empty one.
func TestMap(t *testing.T) {
	t.Chdir(t.TempDir())
	succeed(t, errors.Join(Replace("a", []byte("text")), Replace("empty", nil)))

	content, release, err := Map("a")
	succeed(t, err)
	defer release()
	if string(content) != "text" {
		t.Errorf("got %q", content)
	}

	if _, _, err := Map("empty"); !errors.Is(err, syscall.EINVAL) {
		t.Errorf("for an empty file: %v", err)
	}
}

// If one file of a set cannot get its name, no file of the set replaces an earlier one.
func TestSetIsLinkedBeforeItReplaces(t *testing.T) {
	t.Chdir(t.TempDir())
	succeed(t, errors.Join(Replace("a", []byte("old")), Replace("b", []byte("old"))))
	var s Set
	succeed(t, errors.Join(s.Add("a", []byte("new")), s.Add("b", []byte("new"))))
	s.staged[1].link = func() error { return syscall.ENOSPC }

	if err := s.Commit(); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("got %v", err)
	}
	s.Discard()
	checkFolder(t, "old", "a", "b")
}

// A set is committed on a file system on which its files have names from the start.
func TestSetOfNamedFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	r, err := Create("a", Private)
	succeed(t, err)
	s := Set{staged: []stagedFile{{Replacement: r}}}

	succeed(t, s.Commit())
	checkFolder(t, "", "a")
}

// A set waits while a reader has locked its directory, but not forever.
func TestSetWaitsForTheLock(t *testing.T) {
	t.Chdir(t.TempDir())
	succeed(t, Replace("a", []byte("old")))
	synctest.Test(t, func(t *testing.T) {
		var s Set
		defer s.Discard()
		succeed(t, s.Add("a", []byte("new")))
		defer LockSets(".")()
		committed := make(chan error, 1)
		go func() { committed <- s.Commit() }()

		time.Sleep(time.Second)
		if got, err := os.ReadFile("a"); err != nil || string(got) != "old" {
			t.Errorf("under the lock, the file has %q: %v", got, err)
		}

		succeed(t, <-committed)
		checkFolder(t, "new", "a")
	})
}

// MkdirAll creates private parents, accepts a directory that exists, and reports a file in the way.
func TestMkdirAll(t *testing.T) {
	t.Chdir(t.TempDir())
	succeed(t, errors.Join(MkdirAll("a/b"), MkdirAll("a/b"), Replace("file", nil)))

	if info, err := os.Stat("a"); err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("the parent is %v: %v", info, err)
	}
	if err := MkdirAll("file/a"); !errors.Is(err, syscall.ENOTDIR) {
		t.Errorf("below a file: %v", err)
	}
}

// withoutDescriptors calls do while the process can open no file or directory.
func withoutDescriptors(t *testing.T, do func() error) error {
	var limit syscall.Rlimit
	succeed(t, syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit))
	succeed(t, syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Max: limit.Max}))
	defer func() { succeed(t, syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit)) }()

	return do()
}

// A new name counts only once its directory has been synced.
func TestDirectoryMustBeSynced(t *testing.T) {
	t.Chdir(t.TempDir())
	succeed(t, Replace("a", nil))
	r, err := Create("b", Private)
	succeed(t, err)
	var s Set
	succeed(t, s.Add("c"))

	for name, commit := range map[string]func() error{
		"a replacement": r.Commit,
		"a set":         s.Commit,
		"a link":        func() error { return LinkOrCopy("a", "d") },
	} {
		if err := withoutDescriptors(t, commit); !errors.Is(err, syscall.EMFILE) {
			t.Errorf("%s: got %v", name, err)
		}
	}
	checkFolder(t, "", "a", "b", "c", "d")
}

// A file is not public if any directory above it is private.
func TestPublicFileBelowAPrivateDirectory(t *testing.T) {
	t.Chdir(t.TempDir())
	succeed(t, errors.Join(os.MkdirAll("private/public", 0o700), Replace("private/public/a", nil)))
	succeed(t, errors.Join(os.Chmod("private/public", 0o755), os.Chmod("private/public/a", 0o644)))

	if _, err := ReadPublic("private/public/a", 1); err == nil {
		t.Error("the file is read")
	}
}

// RemoveRemains reports a temporary file that it cannot remove, but not one that another process has just removed.
func TestRemainsThatCannotBeRemoved(t *testing.T) {
	t.Chdir(t.TempDir())
	succeed(t, os.MkdirAll(".a.5.tmp/entry", 0o700))

	if err := RemoveRemains("a"); !errors.Is(err, fs.ErrExist) {
		t.Errorf("got %v", err)
	}
	succeed(t, removeUnlocked(".a.6.tmp"))
}
