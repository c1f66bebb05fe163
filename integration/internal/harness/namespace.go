package harness

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// Environment variables of a test process with its own network: a marker, and
// the path of the program.
const (
	NetworkVariable = "JUBATUS_TEST_NETWORK"
	binaryVariable  = "JUBATUS_TEST_BINARY"
)

// OwnNetwork runs the test again in a process with a network of its own, in
// which the test can add machines. It returns true in that process, and false
// in the first one after that.
func OwnNetwork(t testing.TB) bool {
	t.Helper()
	if os.Getenv(NetworkVariable) != "" {
		RunTool(t, "ip", "link", "set", "lo", "up")
		return true
	}
	need.Long(t)
	need.Tools(t, "ip", "unshare", "nsenter", "sleep", "true")
	isolate := []string{"unshare", "--net", "--mount"}
	if os.Geteuid() != 0 {
		isolate = append(isolate, "--user", "--map-root-user")
	}
	if out, err := exec.Command(isolate[0], append(isolate[1:], "true")...).CombinedOutput(); err != nil {
		need.Missing(t, fmt.Sprintf("network namespaces cannot be made here: %v: %s", err, out))
	}
	var pattern []string
	for _, name := range strings.Split(t.Name(), "/") {
		pattern = append(pattern, "^"+name+"$")
	}
	args := append(isolate[1:], os.Args[0], "-test.run="+strings.Join(pattern, "/"), "-test.v")
	if goal.Measuring(t) {
		args = append(isolate[1:], os.Args[0], "-test.run=^$", "-test.bench="+strings.Join(pattern, "/"), "-test.benchtime=1x")
	}
	cmd := exec.CommandContext(t.Context(), isolate[0], args...)
	cmd.Env = append(os.Environ(), NetworkVariable+"=1", binaryVariable+"="+Binary(t), "no_proxy=*")
	out, err := cmd.CombinedOutput()
	switch {
	case goal.Measuring(t):
		fmt.Printf("\n%s", out)
		if err != nil {
			t.Error(err)
		}
	case err != nil:
		t.Errorf("%v\n%s", err, withoutPassedTests(string(out)))
	case strings.Contains(string(out), "--- SKIP: "+t.Name()+" "):
		t.Skip(string(out))
	default:
		t.Logf("%s", out)
	}
	return false
}

// withoutPassedTests removes from the output of go test -v what the tests that have passed have logged. The reason
// for a failure is then among the first lines, which are all that the summary of CI shows.
func withoutPassedTests(out string) string {
	var kept strings.Builder
	passed := false
	for line := range strings.Lines(out) {
		// Lines such as "=== RUN   name" and "=== NAME  name" say which test the following ones belong to.
		if fields := strings.Fields(line); len(fields) == 3 && fields[0] == "===" {
			passed = strings.Contains(out, "--- PASS: "+fields[2]+" ")
			continue
		}

		if !passed || strings.HasPrefix(strings.TrimSpace(line), "--- ") {
			kept.WriteString(line)
		}
	}
	return kept.String()
}
