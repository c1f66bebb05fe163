package connect

import (
	"context"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/coordination"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/activity"
)

// lookLimit is how long a tool looks for an address in this machine's cluster.
const lookLimit = 3 * time.Second

// ownCertificates returns the directory with the certificates of "jubatus up" if a
// process of its cluster has the address. Processes on this machine need none if they
// are called at a loopback address.
func ownCertificates(ctx context.Context, addr string) string {
	m := coordination.ThisMachine()
	host, port, err := net.SplitHostPort(addr)
	if m == nil || err != nil {
		return ""
	}
	if host == m.Address && port == strconv.Itoa(m.Gateway()) { // which needs no coordination service
		return m.TLS()
	}
	ctx, cancel := context.WithTimeout(ctx, lookLimit)
	defer cancel()
	ips, err := net.DefaultResolver.LookupHost(ctx, host)
	if err != nil || slices.ContainsFunc(ips, func(ip string) bool { return net.ParseIP(ip).IsLoopback() }) {
		return ""
	}
	l, err := coordination.Location{Cluster: m.Cluster()}.WithTLS(m.TLS())
	if err != nil {
		return ""
	}
	c, err := coordination.Open(ctx, coordination.Options{Location: l, SessionTimeout: lookLimit})
	if err != nil {
		return ""
	}
	defer c.Close() //nolint:errcheck // the session expires
	processes, err := coord.Processes(ctx, c)
	if err != nil || !slices.ContainsFunc(processes, func(p activity.Process) bool {
		return p.Addr == addr || slices.ContainsFunc(ips, func(ip string) bool { return p.Addr == net.JoinHostPort(ip, port) })
	}) {
		return ""
	}
	return m.TLS()
}
