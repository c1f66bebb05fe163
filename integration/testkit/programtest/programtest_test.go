package programtest

import (
	"errors"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
)

// A folder that outlasts the command would give later runs an outdated program.
func TestOnlyTheWorkFolderIsShared(t *testing.T) {
	for executable, want := range map[string]string{
		"/tmp/go-build123/b001/server.test":       "/tmp/go-build123",
		"/home/a/.cache/go-build/b1/server.test":  "scratch",
		"/home/a/jubatus/integration/server.test": "scratch",
	} {
		if got := sharedFolder(executable, "scratch"); got != want {
			t.Errorf("%s: got %s, want %s", executable, got, want)
		}
	}
}

func TestCreateOnce(t *testing.T) {
	path := filepath.Join(t.TempDir(), "program", "jubatus")
	interrupted := errors.New("interrupted")
	err := createOnce(path, func(temporary string) error {
		return errors.Join(os.WriteFile(temporary, []byte("partial"), 0o600), interrupted)
	})
	if !errors.Is(err, interrupted) {
		t.Fatalf("a failed build returns %v", err)
	}

	var builds atomic.Int32
	build := func(temporary string) error {
		builds.Add(1)
		return os.WriteFile(temporary, []byte("complete"), 0o600)
	}

	var packages sync.WaitGroup
	for range 8 {
		packages.Go(func() {
			if err := createOnce(path, build); err != nil {
				t.Error(err)
			}
			if text, err := os.ReadFile(path); string(text) != "complete" {
				t.Errorf("the file has %q, %v", text, err)
			}
		})
	}
	packages.Wait()

	if builds.Load() != 1 {
		t.Errorf("%d builds, want 1", builds.Load())
	}
}
