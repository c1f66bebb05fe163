package visor

import (
	"context"
	"net"
	"slices"
	"strconv"

	"github.com/jubatus/jubatus-go/internal/daemon"
	"github.com/jubatus/jubatus-go/visor/firewall"
)

// withIdlePortsReserved implements firewall.Reserve: it listens on the unused ports for servers while the function
// check runs. It occupies Run's goroutine, so that no server gets a port meanwhile. That takes milliseconds, or a few
// seconds if packets are dropped. Any goroutine may call it.
func (a *Agent) withIdlePortsReserved(ctx context.Context, check func(idle, used []int)) {
	a.runOnEventLoop(ctx, func() {
		used := a.usedPorts()

		var idle []int
		for _, port := range firewall.ServerPorts(a.Port, a.scheduler.ports.capacity) {
			if slices.Contains(used, port) {
				continue
			}
			listener, err := daemon.Listen(a.Bind, port)
			if err != nil {
				// Another program has this port, so it is left out of the check.
				continue
			}
			defer listener.Close()
			idle = append(idle, port)
		}

		check(idle, used)
	})
}

// usedPorts returns the ports of the agent, its gateway, its servers, and its member of the coordination service.
func (a *Agent) usedPorts() []int {
	used := []int{a.Port}
	if a.Gateway > 0 {
		used = append(used, a.Gateway)
	}
	for _, c := range a.scheduler.children {
		used = append(used, c.Port)
	}

	// Add the client and peer ports of this machine's etcd member. If it has none, slotPort is empty and no port is
	// added.
	_, slotPort, _ := net.SplitHostPort(a.Wanted.Machine.Slot)
	if port, err := strconv.Atoi(slotPort); err == nil {
		used = append(used, port, port+1)
	}
	return used
}
