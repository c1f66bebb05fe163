package programs

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/machine/fleet"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/files"
)

// A machine whose host name has a new IP address starts its servers only when the others reach it. Until then, the
// other machines' updates would bypass these servers, which would answer the local gateway with outdated rows, and
// count as back in a rolling restart.

// dnsLimit limits the wait until other machines reach this one. The DNS of Kubernetes caches answers for up to 30 seconds.
const dnsLimit = 45 * time.Second

// addressFile, in the machine's directory, has the IP address at which the others have last reached it.
const addressFile = "last-ip"

// awaitingDNS returns a channel that is closed when servers may start, or nil if they may at once. confirm is to be
// called when the agent is connected. It closes the channel as soon as the other machines reach this one.
func (r *agent) awaitingDNS() (reachable <-chan struct{}, confirm func(context.Context, coord.Coordinator)) {
	file := filepath.Join(r.machineDir(), addressFile)
	last, _ := os.ReadFile(file) // a missing file also means waiting, because caches may still deny that the name exists
	ip, err := defaultAddr()
	if err != nil || ip == string(last) || net.ParseIP(r.addr) != nil {
		return nil, func(context.Context, coord.Coordinator) {}
	}
	r.logger.Info("servers start when the other machines reach this one at its new IP address", "name", r.addr, "ip", ip)
	waiting, end := context.WithTimeout(context.Background(), dnsLimit)
	return waiting.Done(), func(ctx context.Context, c coord.Coordinator) {
		defer end()
		defer context.AfterFunc(ctx, end)()
		err := fleet.Network{Certs: r.certs}.AwaitReachable(waiting, c, coord.Identity{Host: r.addr, Port: r.Port}.Addr())
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			r.logger.Warn("servers start although not all machines have confirmed the new IP address", "error", err)
		}
		if err := files.Replace(file, []byte(ip)); err != nil {
			r.logger.Warn("the IP address cannot be recorded: " + err.Error())
		}
	}
}
