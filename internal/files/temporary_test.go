package files

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func succeed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// unsyncable returns a replacement whose writes succeed, but never reach a disk: it is a pipe under the name of an empty file.
func unsyncable(t *testing.T, path string) *Replacement {
	t.Helper()
	name := temporaryName(path)
	succeed(t, os.WriteFile(name, nil, Private))

	var ends [2]int
	succeed(t, syscall.Pipe(ends[:]))
	r := &Replacement{File: os.NewFile(uintptr(ends[1]), name), path: path}
	t.Cleanup(func() {
		r.Discard()
		syscall.Close(ends[0])
	})
	return r
}

// Content that is not on disk replaces no file, which a power failure would then leave empty.
func TestContentMustBeSynced(t *testing.T) {
	t.Chdir(t.TempDir())
	succeed(t, Replace("a", []byte("old")))
	r := unsyncable(t, "a")
	_, err := r.WriteString("new")
	succeed(t, err)

	if (stagedFile{Replacement: r}).store([][]byte{[]byte("new")}) == nil {
		t.Error("a set accepts a file that was not synced")
	}
	if r.Commit() == nil {
		t.Error("a replacement that was not synced is committed")
	}

	r.Discard()
	checkFolder(t, "old", "a")
}

// RemoveRemains can find a temporary file between its creation and its lock. The writer must then use another one.
func TestClaim(t *testing.T) {
	for name, test := range map[string]struct {
		meanwhile func(path string) error
		want      bool
	}{
		"undisturbed": {func(string) error { return nil }, true},
		"removed":     {removeUnlocked, false},
		"about to be removed": {func(path string) error {
			other, err := os.Open(path)
			t.Cleanup(func() { other.Close() })
			tryLock(other)
			return err
		}, false},
	} {
		f, err := os.Create(temporaryName(filepath.Join(t.TempDir(), "a")))
		succeed(t, err)
		succeed(t, test.meanwhile(f.Name()))

		if got := claim(f); got != test.want {
			t.Errorf("%s: got %t, want %t", name, got, test.want)
		}
		f.Close()
	}
}

func TestRemoveRemainsKeepsSimilarNames(t *testing.T) {
	t.Chdir(t.TempDir())
	similar := []string{".a.5", ".a..tmp"}
	for _, name := range similar {
		succeed(t, os.WriteFile(name, []byte("kept"), Private))
	}

	succeed(t, RemoveRemains("a"))
	checkFolder(t, "kept", similar...)
}

// On a full disk, no file changes, and only an update without a change succeeds.
func TestFullDisk(t *testing.T) {
	t.Chdir(t.TempDir())
	succeed(t, Replace("a", []byte("old")))
	begun, err := Create("b", Private)
	succeed(t, err)

	Fault.Store(new(func(string) error { return syscall.ENOSPC }))
	defer Fault.Store(nil)
	for name, err := range map[string]error{
		"Replace":  Replace("a", []byte("new")),
		"Update":   Update("a", []byte("new")),
		"Add":      new(Set).Add("a", []byte("new")),
		"CommitAs": begun.CommitAs("a"),
	} {
		if !errors.Is(err, syscall.ENOSPC) {
			t.Errorf("%s: %v", name, err)
		}
	}
	succeed(t, Update("a", []byte("old")))

	begun.Discard()
	checkFolder(t, "old", "a")
}
