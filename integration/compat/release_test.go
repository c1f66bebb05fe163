package compat

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/programtest"
)

// latest is the latest release. A running cluster can be upgraded from it, and what its user docs show must keep working.
// .ci/deploy/run reads this line, too.
var latest = release{number: "1.10.0", commit: "ba03438c"}

type release struct{ number, commit string }

// program returns the release's program. Only CI builds that.
func (r release) program(t testing.TB) program {
	t.Helper()
	need.System(t)
	return released(t, r.commit)
}

func TestLatestReleaseHasItsNumber(t *testing.T) {
	t.Parallel()
	if out := latest.program(t).run(t, "--version"); !strings.Contains(out, " "+latest.number+" ") {
		t.Errorf("the commit %s is not the release %s: %s", latest.commit, latest.number, out)
	}
}

func git(args ...string) ([]byte, error) {
	return exec.Command("git", append([]string{"-C", root}, args...)...).Output()
}

// resolve returns the full name of a commit.
func resolve(t testing.TB, commit string) string {
	t.Helper()
	need.Tools(t, "git")
	name, err := git("rev-parse", "--verify", commit+"^{commit}")
	if err != nil {
		need.Missing(t, "git's history lacks the release "+commit+"; in a shallow clone, run: git fetch --unshallow")
	}
	return strings.TrimSpace(string(name))
}

// checkout returns a temporary directory with the files of a commit.
func checkout(t testing.TB, commit string) string {
	t.Helper()
	archive, err := git("archive", resolve(t, commit))
	check(t, err)
	return untar(t, bytes.NewReader(archive))
}

// building keeps parallel tests from compiling the same release.
var building sync.Mutex

// released returns the program of a commit. It is built once, into the user's cache
// directory.
func released(t testing.TB, commit string) program {
	t.Helper()
	cache, err := os.UserCacheDir()
	if err != nil {
		cache = scratch
	}
	dir := filepath.Join(cache, "jubatus", "program-"+resolve(t, commit))
	path := filepath.Join(dir, "jubatus")

	building.Lock()
	defer building.Unlock()
	if _, err := os.Stat(path); err != nil {
		check(t, os.MkdirAll(dir, 0o700))
		temporary, err := os.MkdirTemp(dir, "build-") // another run of the tests may build it at the same time
		check(t, err)
		defer os.RemoveAll(temporary)
		built := filepath.Join(temporary, "jubatus")
		check(t, programtest.Build(checkout(t, commit), built))
		check(t, os.Rename(built, path))
	}
	return program{path, t.TempDir()}
}
