package cluster

import (
	"fmt"
	"net/http"
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/internal/testkit/need"
	"github.com/jubatus/jubatus-go/internal/testkit/poll"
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
		for _, method := range []string{"get_status", "get_proxy_status"} {
			var status int
			var text string
			poll.Until(t, "the model answers", func() bool {
				status, text = m.Request("/v1/m/"+method, "[]")
				return status == http.StatusOK
			})
			if !strings.Contains(text, fmt.Sprintf(`"threadnum":"%d"`, want)) {
				t.Errorf("%s does not have %d threads: %s", method, want, text)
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
