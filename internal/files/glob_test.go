package files

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// As patterns, these names would match nothing, be malformed, or match each other.
func TestGlob(t *testing.T) {
	root := t.TempDir()
	names := []string{"a", "ab", "[a]", "[a", `\a`, `a\`, "a*", "a?", "%s #1 実験"}
	for _, name := range names {
		for _, entry := range []string{"2.wal", "1.wal", "1.tmp"} {
			if err := os.MkdirAll(filepath.Join(root, name, entry), 0o700); err != nil {
				t.Fatal(err)
			}
		}
	}

	for _, name := range names {
		dir := filepath.Join(root, name)
		want := []string{filepath.Join(dir, "1.wal"), filepath.Join(dir, "2.wal")}
		if got := Glob(dir, "*.wal"); !slices.Equal(got, want) {
			t.Errorf("Glob(%q) = %q, want %q", dir, got, want)
		}
	}
	if got := Glob(filepath.Join(root, "*"), "*.wal"); len(got) > 0 {
		t.Errorf("a missing directory has %q", got)
	}
}
