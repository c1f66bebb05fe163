package compat

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/jubatus/jubatus-go/internal/testkit/need"
	"github.com/jubatus/jubatus-go/internal/testkit/programtest"
	"github.com/jubatus/jubatus-go/internal/version"
)

// release is one from which a running cluster can be upgraded.
type release struct {
	number    string
	commit    string
	config    string // of the cluster in TestRollingUpgrade
	manifests bool   // whether it supports them
}

// releases has all of them. .ci/api names them, too.
var releases = []release{
	// This method learns few weights, although each update has a label of its own.
	{"1.2.0", "e1f43a6", `{"method": "PA", "converter": {"num_rules": [{"key": "*", "type": "num"}]}}` + "\n", false},
	{"1.3.0", "272f884", `{"edition": 2, "method": "adaptive"}` + "\n", true},
	{"1.4.0", "b36ea00", `{"edition": 3, "method": "adaptive"}` + "\n", true},
	{"1.5.0", "bf45e34e", `{"edition": 3, "method": "adaptive"}` + "\n", true},
	{"1.6.0", "9bcbd4d0", `{"edition": 3, "method": "adaptive"}` + "\n", true},
	{"1.7.0", "77ec528f", `{"edition": 3, "method": "adaptive"}` + "\n", true},
	{"1.8.0", "a828ab2a", `{"edition": 3, "method": "adaptive"}` + "\n", true},
	{"1.9.0", "4312b875", `{"edition": 3, "method": "adaptive"}` + "\n", true},
}

// firstInCI is the earliest release whose program runs in each CI. Building and running the earlier ones takes
// minutes, so that is left to the stage long.
const firstInCI = "1.6.0"

// program returns the release's program, or skips the test if that is left to the stage long.
func (r release) program(t testing.TB) program {
	t.Helper()
	if version.Before(r.number, firstInCI) && os.Getenv("JUBATUS_TEST_OLD_RELEASES") != "1" {
		t.Skip("builds the release " + r.number + "; runs with JUBATUS_TEST_OLD_RELEASES=1")
	}
	return released(t, r.commit)
}

// releasesSince returns the release with a number, and all later ones.
func releasesSince(number string) []release {
	return releases[slices.IndexFunc(releases, func(r release) bool { return r.number == number }):]
}

// eachReleaseSince runs a subtest with the program of each of these releases.
func eachReleaseSince(t *testing.T, number string, test func(t *testing.T, old program)) {
	need.System(t) // it builds the releases
	for _, r := range releasesSince(number) {
		t.Run(r.number, func(t *testing.T) { test(t, r.program(t)) })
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
