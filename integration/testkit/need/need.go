// Package need decides which tests run. CONTRIBUTING.md describes the levels.
package need

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/race"
	"github.com/jubatus/jubatus-go/internal/files"
)

// All reports whether this is CI's run, in which no test may be skipped because
// something is not installed.
func All() bool { return os.Getenv("JUBATUS_TEST_ALL") == "1" }

// Torturing reports whether the longest scenarios run, too.
func Torturing() bool { return os.Getenv("JUBATUS_TORTURE") == "1" }

// Missing skips a test because something is not installed. In CI, the test fails.
func Missing(t testing.TB, what string) {
	t.Helper()
	if All() {
		t.Fatal(what)
	}
	t.Skip(what)
}

// Tools requires programs on the PATH. That includes those of POSIX, such as sh and sleep.
func Tools(t testing.TB, names ...string) {
	t.Helper()
	var missing, packages []string
	for _, name := range names {
		if _, err := exec.LookPath(name); err != nil {
			missing, packages = append(missing, name), append(packages, debianPackage(name))
		}
	}
	if len(missing) > 0 {
		slices.Sort(packages)
		Missing(t, fmt.Sprintf("install %s (Debian: apt install %s)", strings.Join(missing, ", "), strings.Join(slices.Compact(packages), " ")))
	}
}

// debianPackage returns the name of the package that has a program.
func debianPackage(program string) string {
	switch program {
	case "cat", "cut", "ls", "mkdir", "paste", "rm", "seq", "sleep", "tail", "tee", "tr", "true", "truncate", "uniq":
		return "coreutils"
	case "nsenter", "unshare":
		return "util-linux"
	}
	return cmp.Or(map[string]string{
		"etcd": "etcd-server", "etcdctl": "etcd-client", "ip": "iproute2", "nginx": "nginx-light", "node": "nodejs",
		"promtool": "prometheus", "script": "bsdutils", "sh": "dash", "java": "default-jre-headless", "qemu-aarch64": "qemu-user",
	}[program], program)
}

// Shell requires bash and the programs that commands in the documentation use.
func Shell(t testing.TB) {
	t.Helper()
	Tools(t, "bash", "cat", "curl", "cut", "grep", "ls", "mkdir", "paste", "sed", "seq", "sleep", "tail", "tee", "uniq")
}

// VowpalWabbit requires a Python interpreter that has the module vowpalwabbit, and returns it:
// JUBATUS_VW_PYTHON, or by default python3.
func VowpalWabbit(t testing.TB) string {
	t.Helper()
	python := cmp.Or(os.Getenv("JUBATUS_VW_PYTHON"), "python3")
	if exec.Command(python, "-c", "import vowpalwabbit").Run() != nil {
		Missing(t, "install the Python module vowpalwabbit, or set JUBATUS_VW_PYTHON to an interpreter that has it")
	}
	return python
}

// Downloaded requires a folder that .ci/install downloads to the user's cache, and returns its path.
func Downloaded(t testing.TB, name string) string {
	t.Helper()
	cache := cmp.Or(os.Getenv("XDG_CACHE_HOME"), filepath.Join(os.Getenv("HOME"), ".cache"))
	path := filepath.Join(cache, "jubatus-test", name)
	if _, err := os.Stat(path); err != nil {
		Missing(t, path+" is missing; install it with .ci/install system")
	}
	return path
}

// File returns the path of a file in the repository.
func File(t testing.TB, name string) string { return filepath.Join(root(t), name) }

func root(t testing.TB) string {
	t.Helper()
	dir, err := Root()
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// Root returns the root of the repository.
func Root() (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", err
	}

	for {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir, nil
		}
		if filepath.Dir(dir) == dir {
			return "", errors.New("the test does not run inside the repository")
		}
		dir = filepath.Dir(dir)
	}
}

// Long skips a test that takes seconds if the flag -short is set.
func Long(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("takes seconds; runs without -short")
	}
}

// NoRace skips a test under the race detector, and gives the reason.
func NoRace(t testing.TB, why string) {
	t.Helper()
	if race.Enabled {
		t.Skip("runs without the race detector: " + why)
	}
}

// CI skips a test that is too slow for a plain go test. Unlike with System, it may also run in the stage race.
func CI(t testing.TB) {
	t.Helper()
	Long(t)
	if !All() && !Torturing() {
		t.Skip("takes long; runs with JUBATUS_TEST_ALL=1")
	}
}

// System is like CI for a test that only runs in the stage system or long, without the race detector.
func System(t testing.TB) {
	t.Helper()
	NoRace(t, "shorter tests run the same code with it")
	CI(t)
}

// Sequential marks a test that computes for seconds in one goroutine. It is skipped with
// -short, and under the race detector, which could find nothing.
func Sequential(t testing.TB) {
	t.Helper()
	Long(t)
	NoRace(t, "the test makes no concurrent calls")
}

// Torture skips a scenario that is too slow for CI.
func Torture(t testing.TB) {
	t.Helper()
	if !Torturing() {
		t.Skip("takes minutes; runs with JUBATUS_TORTURE=1")
	}
}

// AwaitTurn makes the packages whose TestMain calls it run one at a time, if long scenarios are enabled. These keep
// the processors busy with dozens of processes, so two packages would make each other's commands time out.
func AwaitTurn() (end func(), err error) {
	if !All() && !Torturing() {
		return func() {}, nil
	}

	dir, err := Root()
	if err != nil {
		return nil, err
	}
	// Locking a file of the repository leaves nothing behind. It cannot be go.mod, which the go command locks.
	shared, err := os.Open(filepath.Join(dir, "Taskfile.yml"))
	if err != nil {
		return nil, err
	}

	if err := files.Lock(shared, files.Exclusive); err != nil {
		shared.Close()
		return nil, fmt.Errorf("wait for other tests: %w", err)
	}
	return func() { shared.Close() }, nil
}

// Waiting lets three times as many tests run in parallel as there are processors, unless the flag
// -parallel is set. TestMain calls it if the package's tests mostly wait for processes.
func Waiting() { parallel(3) }

// Idling is like Waiting for tests that mostly wait for timeouts. Twice as many run in parallel, except in CI,
// where the processors are busy anyway.
func Idling() {
	if All() {
		Waiting()
	} else {
		parallel(6)
	}
}

func parallel(perProcessor int) {
	if err := flag.Set("test.parallel", strconv.Itoa(perProcessor*runtime.GOMAXPROCS(0))); err != nil {
		panic(err) // package testing defines the flag
	}
}
