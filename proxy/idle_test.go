package proxy

import (
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
)

// A server with --timeout 1 may be closing a connection that has been idle for almost a second.
func TestIdleConnectionIsReplaced(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		_, client, servers, _ := setup(t, "weight", 1) // a classifier would also get a connection for surveys
		for _, step := range []struct {
			pause       time.Duration
			connections int
		}{{0, 1}, {400 * time.Millisecond, 1}, {400 * time.Millisecond, 1}, {900 * time.Millisecond, 2}} {
			time.Sleep(step.pause)
			answers(t, client, time.Second, "update", "c", []any{})
			if got := int(servers[0].srv.Stats().Accepted); got != step.connections {
				t.Errorf("%d connections after a pause of %v, want %d", got, step.pause, step.connections)
			}
		}
	})
}
