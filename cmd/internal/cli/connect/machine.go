package connect

import (
	"context"
	"crypto/tls"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/rpc/access"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// lookLimit is how long a tool looks for an address in this machine's cluster.
const lookLimit = 3 * time.Second

// machineCertificates returns the directory with the certificates of "jubatus up" if any of the addresses needs them.
func machineCertificates(ctx context.Context, addrs []string, hasToken bool) string {
	m := coordination.ThisMachine()
	if m == nil {
		return ""
	}

	// The machine's own gateway is recognized without the coordination service, which may not answer.
	if slices.Contains(addrs, net.JoinHostPort(m.Address, strconv.Itoa(m.Gateway()))) {
		return m.TLS()
	}
	for _, addr := range addrs {
		if dir := loopbackCertificates(m, addr); dir != "" && !hasToken {
			return dir
		}
		if dir := ownCertificates(ctx, m, addr); dir != "" {
			return dir
		}
	}
	return ""
}

// ownCertificates returns the directory with the certificates of "jubatus up" if a
// process of its cluster has the address. Processes on this machine need none if they
// are called at a loopback address.
func ownCertificates(ctx context.Context, m *coordination.Machine, addr string) string {
	host, port, err := net.SplitHostPort(addr)
	if err != nil {
		return ""
	}
	look, cancel := context.WithTimeout(ctx, lookLimit)
	defer cancel()
	ips, err := net.DefaultResolver.LookupHost(look, host)
	if err != nil || slices.ContainsFunc(ips, func(ip string) bool { return net.ParseIP(ip).IsLoopback() }) {
		return ""
	}
	l, err := coordination.Location{Cluster: m.Cluster()}.WithTLS(m.TLS())
	if err != nil {
		return ""
	}
	processes, err := listProcesses(look, l)
	if err != nil && certified(ctx, l.TLS, addr) || slices.ContainsFunc(processes, func(p activity.Process) bool {
		return p.Addr == addr || slices.ContainsFunc(ips, func(ip string) bool { return p.Addr == net.JoinHostPort(ip, port) })
	}) {
		return m.TLS()
	}
	return ""
}

// loopbackCertificates returns the directory with a machine's certificates if addr is its gateway on loopback, and
// the gateway grants no role without a certificate, as in containers. m may be nil.
func loopbackCertificates(m *coordination.Machine, addr string) string {
	if m == nil || addr != m.LocalGateway() && addr != net.JoinHostPort("127.0.0.1", strconv.Itoa(m.Gateway())) {
		return ""
	}
	if options, err := m.Options(); err != nil || !access.RefusesLoopback(options["plain"]) {
		return ""
	}
	return m.TLS()
}

func listProcesses(ctx context.Context, l coordination.Location) ([]activity.Process, error) {
	c, err := coordination.Open(ctx, coordination.Options{Location: l, SessionTimeout: lookLimit})
	if err != nil {
		return nil, err
	}
	defer c.Close() //nolint:errcheck // the session expires
	return wanted.Processes(ctx, c)
}

// certified reports whether the process at an address presents a certificate of the cluster. Servers without TLS
// log the attempt as an error, so certified is only used if the coordination service does not answer.
func certified(ctx context.Context, certs *cert.Folder, addr string) bool {
	const handshakeLimit = 10 * time.Second
	dialer := tls.Dialer{NetDialer: &net.Dialer{Timeout: handshakeLimit}, Config: certs.Client()}
	conn, err := dialer.DialContext(ctx, "tcp", addr)
	if err == nil {
		conn.Close()
	}
	return err == nil
}
