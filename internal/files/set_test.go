package files

import (
	"errors"
	"os"
	"path/filepath"
	"sync"
	"testing"
)

// checkFolder fails unless the current directory has exactly some files, which all have one content.
func checkFolder(t *testing.T, content string, names ...string) {
	t.Helper()
	if all, err := filepath.Glob("*"); err != nil || len(all) != len(names) {
		t.Errorf("the folder has %q, want %q: %v", all, names, err)
	}
	for _, name := range names {
		if got, err := os.ReadFile(name); err != nil || string(got) != content {
			t.Errorf("%s has %q, want %q: %v", name, got, content, err)
		}
	}
}

func TestConcurrentSetsDoNotMix(t *testing.T) {
	t.Chdir(t.TempDir())
	var writers sync.WaitGroup
	for i := range byte(6) {
		writers.Go(func() {
			var s Set
			defer s.Discard()
			if err := errors.Join(s.Add("a", []byte{i}), s.Add("b", []byte{i}), s.Commit()); err != nil {
				t.Error(err)
			}
		})
	}
	writers.Wait()

	last, _ := os.ReadFile("a")
	checkFolder(t, string(last), "a", "b")
}

func TestUncommittedSetLeavesOnlyTheEarlierFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	const abandoned = ".a.123.tmp"
	var s Set
	if err := errors.Join(Replace("a", []byte("old")), Replace(abandoned, nil), s.Add("a", []byte("new"))); err != nil {
		t.Fatal(err)
	}

	if unnamed := s.staged[0].link != nil; unnamed {
		checkFolder(t, "old", "a") // as after a kill
	}
	s.Discard()
	checkFolder(t, "old", "a")
}
