package up

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"syscall"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
	"github.com/jubatus/jubatus-go/internal/daemon"
	"github.com/jubatus/jubatus-go/internal/errno"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// This file checks a machine's ports before it records anything or uses an invitation.

// endpoint is where a machine will listen.
type endpoint struct {
	bind   string
	port   int
	option string // the option that sets the port
}

// checkPorts returns an error unless a machine can listen on the ports of its agent and its member. hosted is set
// if the machine has had the same slot before.
func checkPorts(ctx context.Context, m *coordination.Machine, hosted bool) error {
	if m.Port == m.CoordPort || m.Port == m.CoordPort+1 {
		return fmt.Errorf("--port %d is one of the two ports of --coord_port %d", m.Port, m.CoordPort)
	}
	endpoints := []endpoint{{agentBind(m), m.Port, "--port"}}
	// The servers of a killed agent continue to host its member.
	if !hosted || takenByPeer(ctx, m) {
		bind := m.Address
		if m.Advertised && !isLocal(ctx, m.Address) {
			bind = daemon.All
		}
		endpoints = append(endpoints, endpoint{bind, m.CoordPort, "--coord_port"}, endpoint{bind, m.CoordPort + 1, "--coord_port"})
	}
	var busy []string
	for _, e := range endpoints {
		switch err := tryListen(e.bind, e.port); {
		case errors.Is(err, syscall.EADDRINUSE):
			busy = append(busy, fmt.Sprintf("%d (%s)", e.port, e.option))
		case err != nil:
			return fmt.Errorf("cannot listen on port %d of %s: %s. Choose another %s or --address", e.port, m.Address, errno.Text(err), e.option)
		}
	}
	if len(busy) == 0 {
		return nil
	}
	return fmt.Errorf("ports of %s are already in use: %s. \"jubatus status\" shows what runs here. "+
		"Each node on a computer needs its own --dir, and its own --port, --coord_port and --gateway_port or its own --address",
		m.Address, strings.Join(busy, ", "))
}

// agentBind returns the address on which a machine's agent listens.
func agentBind(m *coordination.Machine) string {
	if m.Advertised || m.ListensOnAll || isFirst(m.Address) {
		return daemon.All
	}
	return m.Address
}

// takenByPeer reports whether another node of the cluster listens at a machine's slot.
func takenByPeer(ctx context.Context, m *coordination.Machine) bool {
	return tryListen(agentBind(m), m.CoordPort) != nil && len(peersAt(ctx, m, m.Slot())) > 0
}

// peersAt returns the slots, among the given ones, at which other nodes of the machine's cluster answer.
func peersAt(ctx context.Context, m *coordination.Machine, slots ...string) (found []string) {
	certs, err := cert.Open(m.TLS())
	if err != nil {
		return nil
	}
	for i, p := range identify(ctx, certs, slots...) {
		if p.name != "" && p.name != certs.Certificate().Subject.CommonName {
			found = append(found, slots[i])
		}
	}
	return found
}

// listedPort returns the port by which "jubatus stop" finds a machine: that of its gateway, unless another process has it.
func listedPort(m *coordination.Machine) int {
	bind := daemon.All
	if net.ParseIP(m.Address).IsLoopback() {
		bind = agentBind(m)
	}
	if m.Gateway() == 0 || tryListen(bind, m.Gateway()) != nil {
		return m.Port
	}
	return m.Gateway()
}

func tryListen(bind string, port int) error { return errors.Unwrap(daemon.CheckPort(bind, port)) }

// sourceAddress returns the address from which this machine connects to another, or "". It sends no packet there.
func sourceAddress(ctx context.Context, to string) string {
	conn, err := (&net.Dialer{Timeout: askLimit}).DialContext(ctx, "udp", to)
	if err != nil {
		return ""
	}
	defer conn.Close()
	return conn.LocalAddr().(*net.UDPAddr).IP.String()
}
