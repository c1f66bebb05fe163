package cluster

import (
	"errors"
	"syscall"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// If all machines are shut down at once, including the coordination service, no
// process waits long for others.
func TestEverythingStopsAtOnce(t *testing.T) {
	need.System(t)
	everythingStops(t)
}

func BenchmarkGoalEverythingStopsAtOnce(b *testing.B) { everythingStops(b) }

func everythingStops(t testing.TB) {
	if !harness.OwnNetwork(t) {
		return
	}
	x := install(t, coordinations["cluster"])
	x.Configure(t)
	x.Ctl(t, "-c", "start", "-N", "6")
	x.Await(t, 6)
	clients := startTraffic(t, x.Proxies()[0], "tutorial", 2)
	clients.more(t, 50) // there is something to share
	clients.end()
	begin := time.Now()
	for _, m := range x.Machines {
		for _, pid := range m.Processes(t) {
			// An agent that has got its signal may have stopped its children already.
			if err := syscall.Kill(pid, syscall.SIGTERM); err != nil && !errors.Is(err, syscall.ESRCH) {
				t.Error(err)
			}
		}
	}
	for _, m := range x.Machines {
		poll.Until(t, "no process runs at "+m.IP, func() bool { return len(m.Processes(t)) == 0 })
	}
	goal.Time(t, "all processes of three machines stop at once", time.Since(begin), 10*time.Second)
}
