package ensemble

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

const tortureRounds = 60

// An ensemble survives all kinds of faults and changes in random order.
func TestTorture(t *testing.T) {
	need.Torture(t)
	if !harness.OwnNetwork(t) {
		return
	}
	x := startSite(t, 3)
	random := rand.New(rand.NewPCG(1, 1))
	anyOf := func() *harness.Machine { return x.Machines[random.IntN(len(x.Machines))] }
	events := []struct {
		name   string
		happen func(t testing.TB)
	}{
		{"killed", func(t testing.TB) {
			m := anyOf()
			x.crash(t, m)
			x.restart(t, m)
		}},
		{"cut off", func(t testing.TB) { x.cutOff(t, anyOf()) }},
		{"deleted", func(t testing.TB) { x.deleted(t, anyOf()) }},
		{"damaged", func(t testing.TB) { x.damaged(t, anyOf(), damages[random.IntN(len(damages))]) }},
		{"replaced", func(t testing.TB) {
			x.replace(t, anyOf())
			x.resume(t, time.Now(), x.Machines...)
		}},
		{"grown and shrunk", func(t testing.TB) {
			x.grow(t, 2)
			x.shrink(t, 2)
		}},
		{"moved", func(t testing.TB) {
			x.halt(t)
			ips := []string{x.Machines[2].IP, x.Address(), x.Machines[0].IP}
			x.Move(t, ips...)
			x.list(x.Machines...)
			x.resume(t, x.boot(x.Machines...), x.Machines...)
		}},
		{"restored", x.restored},
		{"recovered", func(t testing.TB) {
			x.recovered(t)
			x.grow(t, 2)
		}},
	}
	for round := range tortureRounds {
		e := events[random.IntN(len(events))]
		x.scenario(fmt.Sprint(round, " ", e.name), e.happen)
	}
}

// cutOff disconnects a machine until its sessions have expired, and connects it
// again.
func (x *site) cutOff(t testing.TB, m *harness.Machine) {
	t.Helper()
	x.beginLossy(t)
	x.load.disconnect(m)
	harness.Until(t, func() string {
		if addrs := x.servers(t); len(addrs) != len(x.Machines)-1 {
			return fmt.Sprintf("%d active servers, not %s", len(x.Machines)-1, addrs)
		}
		return ""
	})
	harness.RunTool(t, "ip", "link", "set", m.Port, "up")
	x.vote(t, time.Now(), x.Machines...)
	x.back(t, m)
	x.verify(t)
}

// shrink removes the slots of the first machines, and then those.
func (x *site) shrink(t testing.TB, n int) {
	t.Helper()
	gone := slices.Clone(x.Machines[:n])
	x.cluster(t, "remove", gone...)
	x.destroy(t, gone...)
	x.list(x.Machines...)
	x.resume(t, time.Now(), x.Machines...)
}
