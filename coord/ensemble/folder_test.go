package ensemble

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/internal/files"
)

// patternNames are names of folders that, as patterns, are malformed, match nothing, or match a folder named "a".
var patternNames = []string{"[2027] trials", "[a", "[a]", `\a`, "*", "?"}

// writeDamagedLog gives a folder a write-ahead log that etcd cannot read.
func writeDamagedLog(t *testing.T, f memberFolder) {
	t.Helper()
	dir := filepath.Join(f.dataDir(), "member", "wal")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "0000000000000000-0000000000000000.wal"), []byte("no log"), 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestDataInFolderLikePattern(t *testing.T) {
	for _, name := range patternNames {
		root := t.TempDir()
		f := memberFolder(filepath.Join(root, name))
		writeDamagedLog(t, memberFolder(filepath.Join(root, "a")))
		if err := verifyData(f.dataDir()); f.hasData() || err != nil {
			t.Errorf("%s is empty, but hasData = %v, and verify = %v", name, f.hasData(), err)
		}

		writeDamagedLog(t, f)
		if err := verifyData(f.dataDir()); !f.hasData() || !errors.As(err, new(*damageError)) {
			t.Errorf("%s has a damaged log, but hasData = %v, and verify = %v", name, f.hasData(), err)
		}
	}
}

// A folder keeps the two newest of its own data that were set aside, and leaves those of its neighbor alone.
func TestSetAsideInFolderLikePattern(t *testing.T) {
	setAsideThrice := func(f memberFolder) (newest []string) {
		for second := range int64(3) {
			writeDamagedLog(t, f)
			to, err := f.moveDataAside(time.Unix(second, 0))
			if err != nil {
				t.Fatal(err)
			}
			newest = append(newest, to)
		}
		return newest[1:]
	}

	for _, name := range patternNames {
		root := t.TempDir()
		neighbor, f := memberFolder(filepath.Join(root, "a")), memberFolder(filepath.Join(root, name))
		want := map[memberFolder][]string{neighbor: setAsideThrice(neighbor), f: setAsideThrice(f)}
		for dir, kept := range want {
			if got := files.Glob(string(dir), "*"); !slices.Equal(got, kept) {
				t.Errorf("%s has %q, want %q", dir, got, kept)
			}
		}
	}
}
