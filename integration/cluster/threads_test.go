package cluster

import (
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// A machine that restarts with more processors uses them for its gateway and for an existing model.
func TestThreadsFollowProcessors(t *testing.T) {
	need.CI(t)
	t.Parallel()
	harness.Setenv(t, "GOMAXPROCS=1")
	m := harness.StartLocalMachine(t)
	harness.ExpectOutput(t, 0, "m answers", "model", "create", "m", "--type", "classifier")
	expectThreads := func(want int) {
		t.Helper()
		for _, call := range [][]string{{m.Gateway, "m", "get_status"}, {"--no-name", m.Gateway, "get_proxy_status"}} {
			var status string
			harness.Until(t, func() string {
				code, stdout, stderr := harness.RunProgram(t, "", "jubatus", append([]string{"call"}, call...)...)
				if code != 0 {
					return fmt.Sprint(call, " fails: ", stderr)
				}
				status = stdout
				return ""
			})
			if !strings.Contains(status, fmt.Sprintf(`"threadnum":"%d"`, want)) {
				t.Errorf("%s does not show %d threads: %s", call, want, status)
			}
		}
	}
	expectThreads(2)

	harness.Signal(t, &harness.Server{Program: m.Program}, syscall.SIGINT)
	m.Exit(t)
	harness.Setenv(t, "GOMAXPROCS=16")
	m.Start(t)
	expectThreads(16)
}
