package compat

import (
	"fmt"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

// Both owners of a key of stat get each value once, whichever releases they and the proxy run.
func TestRollingUpgradeOfStat(t *testing.T) {
	t.Parallel()
	const keys = 20
	old := latest.program(t).startEnsemble(t, porttest.Reserve(t, 2), t.TempDir())
	old.configure(t, sample{"stat", "keys", `{"edition": 2, "window_size": 100}`}, t.TempDir())
	now := *old
	now.program = current(t)

	ports := []int{porttest.Reserve(t, 1), porttest.Reserve(t, 1)}
	dirs := []string{t.TempDir(), t.TempDir()}
	var servers []*process
	for i, port := range ports {
		servers = append(servers, old.server(t, "stat", clusterName, port, "--state", dirs[i]))
	}
	startProxy := func(e *ensemble) *process {
		return e.listen(t, "jubastat_proxy", porttest.Reserve(t, 1), e.list, "--coord_slot", "none", "--timeout", 600).ready(t)
	}
	oldProxy, newProxy := startProxy(old), startProxy(&now)

	// Each round adds 1 to all keys through each proxy, and reads their sums back.
	pushed := 0.0
	round := func(when string, proxies ...*process) {
		for _, proxy := range proxies {
			c := dial(t, proxy.addr)
			pushed++
			for i := range keys {
				call[bool](t, c, "push", clusterName, fmt.Sprint(i), 1.0)
				if sum := call[float64](t, c, "sum", clusterName, fmt.Sprint(i)); sum != pushed {
					t.Fatalf("%s, key %d has the sum %v, want %v", when, i, sum, pushed)
				}
			}
		}
	}
	ring := func() manifest.Manifest {
		r := call[string](t, dial(t, servers[0].addr), manifest.GetMethod)
		m, err := manifest.Parse([]byte(r))
		check(t, err)
		return m
	}

	awaitCopies := func() {
		waitUntil(t, "all keys have two copies", func() bool {
			m := ring()
			return m.Ring.Copies == 2 && m.Placement().Len() == 2 && m.Collected(m.Ring.Layout().Since)
		})
	}

	servers[0].ready(t)
	awaitCopies()
	round("before the upgrade", oldProxy, newProxy)

	for i, port := range ports {
		servers[i].stop(t, syscall.SIGTERM)
		round("while a server is away", oldProxy, newProxy)
		servers[i] = now.server(t, "stat", clusterName, port, "--state", dirs[i]).ready(t)
		awaitCopies()
		round("after a server's upgrade", oldProxy, newProxy)
	}

	servers[0].stop(t, syscall.SIGKILL)
	round("after a crash", oldProxy, newProxy)
}
