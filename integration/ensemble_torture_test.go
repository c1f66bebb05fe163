package integration

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/internal/testkit/need"
)

const tortureRounds = 60

// An ensemble survives all kinds of faults and changes in random order.
func TestTorture(t *testing.T) {
	need.Torture(t)
	if !ownNetwork(t) {
		return
	}
	x := startSite(t, 3)
	random := rand.New(rand.NewPCG(1, 1))
	anyOf := func() *machine { return x.machines[random.IntN(len(x.machines))] }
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
			x.resume(t, time.Now(), x.machines...)
		}},
		{"grown and shrunk", func(t testing.TB) {
			x.grow(t, 2)
			x.shrink(t, 2)
		}},
		{"moved", func(t testing.TB) {
			x.halt(t)
			ips := []string{x.machines[2].ip, x.address(), x.machines[0].ip}
			x.move(t, ips...)
			x.list(x.machines...)
			x.resume(t, x.boot(x.machines...), x.machines...)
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
func (x *site) cutOff(t testing.TB, m *machine) {
	t.Helper()
	x.beginLossy(t)
	x.load.disconnect(m)
	until(t, func() string {
		if addrs := x.servers(t); len(addrs) != len(x.machines)-1 {
			return fmt.Sprintf("%d active servers, not %s", len(x.machines)-1, addrs)
		}
		return ""
	})
	run(t, "ip", "link", "set", m.port, "up")
	x.vote(t, time.Now(), x.machines...)
	x.back(t, m)
	x.verify(t)
}

// shrink removes the slots of the first machines, and then those.
func (x *site) shrink(t testing.TB, n int) {
	t.Helper()
	gone := slices.Clone(x.machines[:n])
	x.cluster(t, "remove", gone...)
	x.destroy(t, gone...)
	x.list(x.machines...)
	x.resume(t, time.Now(), x.machines...)
}
