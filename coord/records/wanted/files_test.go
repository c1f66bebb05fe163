package wanted

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func (f Files) names() (names []string) {
	entries, _ := os.ReadDir(string(f)) // a missing directory has no files
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

// An upload can name only a file in the directory of sources.
func TestAppendRefusesOtherNames(t *testing.T) {
	f := Files(filepath.Join(t.TempDir(), "sources"))
	for _, name := range []string{"", "../A", "A/B", "a", strings.Repeat("A", 65)} {
		if err := f.Append(name, 0, []byte("part"), false); err == nil {
			t.Errorf("%q is accepted", name)
		}
	}

	if _, err := os.Stat(string(f)); err == nil {
		t.Errorf("the directory was created, with %v", f.names())
	}
}

// An upload accepts each part once, and in order.
func TestAppendKeepsTheOrderOfParts(t *testing.T) {
	f := Files(t.TempDir())
	for _, part := range []struct {
		offset   int64
		text     string
		accepted bool
	}{{0, "ab", true}, {0, "ab", false}, {4, "ef", false}, {2, "cd", true}} {
		if err := f.Append("F", part.offset, []byte(part.text), false); (err == nil) != part.accepted {
			t.Errorf("the part at %d: %v", part.offset, err)
		}
	}

	if got, err := os.ReadFile(f.Path("F")); string(got) != "abcd" {
		t.Errorf("the file has %q: %v", got, err)
	}
}

// A sweep spares the files that a model needs, and recent uploads that the record does not have yet.
func TestSweepSparesNeededFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := Files(t.TempDir())
		for name, age := range map[string]time.Duration{"NEEDED": abandonedFileAge, "LOADED": 0, "RECENT": abandonedFileAge - time.Minute, "OLD": abandonedFileAge} {
			succeed(t, f.Append(name, 0, nil, false))
			succeed(t, os.Chtimes(f.Path(name), time.Time{}, time.Now().Add(-age)))
		}

		version := filepath.Join(t.TempDir(), "version")
		succeed(t, os.WriteFile(version, nil, 0o600))
		succeed(t, os.Chtimes(version, time.Time{}, time.Now().Add(-abandonedFileAge)))
		succeed(t, f.Link("LINKED", version))

		f.deleteUnneededFiles([]string{"NEEDED"}, []string{"NEEDED", "LOADED"})
		if got, want := f.names(), []string{"LINKED", "NEEDED", "RECENT"}; !slices.Equal(got, want) {
			t.Errorf("the files %v remain, want %v", got, want)
		}
	})
}
