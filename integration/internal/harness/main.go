package harness

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/envtest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/programtest"
	"github.com/jubatus/jubatus-go/integration/testkit/race"
)

// Timeout limits the wait for events that should happen immediately.
const Timeout = poll.Limit

// LongScenario is the usual reason why a test does not run with the race detector.
const LongScenario = "shorter tests run the same code with it"

// Scratch is a directory for the whole test run.
var Scratch string

// Main is the TestMain of every suite.
func Main(m *testing.M) {
	code, err := runSuite(m)
	if err != nil {
		fmt.Fprintln(os.Stderr, "integration:", err)
		code = 1
	}
	os.Exit(code)
}

func runSuite(m *testing.M) (code int, err error) {
	if os.Getenv(NetworkVariable) == "" { // in a test's own network, the parent process holds the lock
		endTurn, err := need.AwaitTurn()
		if err != nil {
			return 0, err
		}
		defer endTurn()
	}

	need.Waiting()
	isolated := envtest.Isolate(m)
	Scratch, err = os.MkdirTemp("", "jubatus-integration-")
	if err != nil {
		return 0, fmt.Errorf("make a folder for the program: %w", err)
	}

	code = isolated.Run()
	return code, os.RemoveAll(Scratch)
}

const stateVariable = "XDG_STATE_HOME"

// Environment returns the environment for a test's processes. They keep their state in a directory private to the test,
// because clustered servers resume from that state when their address is reused.
func Environment(t testing.TB) []string {
	name, _, _ := strings.Cut(t.Name(), "/")
	own, _ := variables.Load(name)
	more, _ := own.([]string)
	return slices.Concat(os.Environ(), more, []string{stateVariable + "=" + StateDir(t)})
}

// StateDir returns the state directory of a test's processes, which the test shares with its subtests.
func StateDir(t testing.TB) string {
	name, _, _ := strings.Cut(t.Name(), "/")
	return filepath.Join(Scratch, "state", name)
}

// variables has further entries for the environment, by the name of a test.
var variables sync.Map

// Setenv sets the extra environment entries of the processes that a test starts from now on, replacing earlier ones.
// Unlike t.Setenv, it works in parallel tests.
func Setenv(t testing.TB, entries ...string) {
	variables.Store(t.Name(), entries)
	t.Cleanup(func() { variables.Delete(t.Name()) })
}

// build makes the program once, with the race detector if the tests have it.
var build = sync.OnceValues(func() (string, error) {
	if path := os.Getenv(binaryVariable); path != "" {
		return path, nil
	}
	return programtest.Current(Scratch, race.Enabled)
})

// Binary returns the path of the program. Tests that run it are skipped with -short.
func Binary(t testing.TB) string {
	t.Helper()
	need.Long(t)
	path, err := build()
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// Until waits until missing returns an empty string.
func Until(t testing.TB, missing func() string) {
	t.Helper()
	began := time.Now()
	for {
		asked := time.Now()
		what := missing()
		if what == "" {
			return
		}
		if time.Since(began) > Timeout {
			t.Fatalf("not within %v: %s", Timeout, what)
		}
		poll.Pause(t, time.Since(began), time.Since(asked))
	}
}
