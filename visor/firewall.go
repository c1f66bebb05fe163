package visor

import (
	"context"
	"net"
	"slices"
	"strconv"

	"github.com/jubatus/jubatus-go/internal/cluster/firewall"
	"github.com/jubatus/jubatus-go/internal/daemon"
)

// reservePorts is a firewall.Reserve. It occupies Run's goroutine, so that no server gets a port meanwhile.
// That takes milliseconds, or a few seconds if packets are dropped. Any goroutine may call it.
func (a *Agent) reservePorts(ctx context.Context, check func(idle, used []int)) {
	a.runOnLoop(ctx, func() {
		used := a.usedPorts()

		var idle []int
		for _, port := range firewall.ServerPorts(a.Port, a.plan.ports.capacity) {
			if slices.Contains(used, port) {
				continue
			}
			listener, err := daemon.Listen(a.Bind, port)
			if err != nil {
				continue // another program has this port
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
	for _, c := range a.plan.children {
		used = append(used, c.Port)
	}

	_, slotPort, _ := net.SplitHostPort(a.Wanted.Machine.Slot) // empty without a slot
	if port, err := strconv.Atoi(slotPort); err == nil {
		used = append(used, port, port+1)
	}
	return used
}
