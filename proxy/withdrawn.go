package proxy

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/health"
	"github.com/jubatus/jubatus-go/internal/daemon"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// A server that has withdrawn, that is, unregistered itself because of a fault, still accepts connections and may
// answer probes. So a proxy reads the servers' health reports, and treats such a server like one whose process has
// ended.

// healthReadTimeout is the timeout for reading the servers' health reports from the coordination service.
const healthReadTimeout = 5 * time.Second

// watchFaultyServers tracks which servers have unregistered themselves because of a fault, until the proxy is closed.
func (p *Proxy) watchFaultyServers() {
	c := p.opt.Coordinator
	reported := c.Watch(p.ctx, health.Path)
	sessions := c.SessionChanges(p.ctx)
	var retry <-chan time.Time
	for {
		select {
		case <-p.ctx.Done():
			return
		case <-reported:
		case <-sessions:
		case <-retry:
		}

		retry = nil

		// Without a session, the proxy would never learn that faulty servers have recovered, so it stops avoiding them.
		if !c.Session().Valid {
			p.setFaultyServers(nil)
			continue
		}

		ctx, cancel := context.WithTimeout(p.ctx, healthReadTimeout)
		reports, err := health.Read(ctx, c)
		cancel()
		if err != nil {
			retry = time.After(time.Second)
			continue
		}
		p.setFaultyServers(slices.DeleteFunc(reports, func(r health.Report) bool { return r.Withdrawn == "" }))
	}
}

// setFaultyServers marks the servers that have an entry in reports as having unregistered themselves because of a
// fault, and clears that mark on all others.
func (p *Proxy) setFaultyServers(reports health.Reports) {
	for _, r := range *p.faultyServerReports.Swap(&reports) {
		if !reports.Has(r.Server) {
			p.backends.get(r.Server).withdrawn.Store(false)
		}
	}

	for _, r := range reports {
		b := p.backends.get(r.Server)
		known := b.withdrawn.Swap(true)
		if !known && !p.canServeAsLastResort(r) {
			p.closeConnections(b)
		}
	}
}

// closeConnections closes the connections to b, so that the calls which wait for it fail, and other servers can take
// them over.
func (p *Proxy) closeConnections(b *backend) {
	if b.flight.load.Load() == 0 {
		return
	}
	for conn := range uint64(p.maxCallsPerServer()) {
		if client, err := p.pool.Client(b.addr, conn); err == nil {
			// Close in a goroutine, because closing can block.
			p.spawn(client.Close)
		}
	}
}

// maxCallsPerServer returns how many calls of this proxy a server can execute at a time.
func (p *Proxy) maxCallsPerServer() int { return min(p.opt.Threads, daemon.Threads()) }

// canServeAsLastResort reports whether the faulty, unregistered server with the health report r may still get this
// proxy's calls when no other can be reached. It must be on the proxy's own host, have a working disk, and hold the
// entire model rather than a partition. That lets a machine that is cut off from the others keep answering.
func (p *Proxy) canServeAsLastResort(r health.Report) bool {
	table, known := service.Lookup(r.Type)
	return known && !(table.Divided && table.Ring) && r.Server.Host == p.opt.Addr && r.Disk == ""
}

// fallBackToWithdrawnServer returns chosen, which may be nil, if that server can be reached. Otherwise, it returns a
// local server that is not in tried and can still answer although it has unregistered itself; see canServeAsLastResort.
// If there is none, it returns chosen.
func (c *cluster) fallBackToWithdrawnServer(chosen *backend, tried []*backend) *backend {
	if chosen != nil && chosen.healthForRouting() != unreachable {
		return chosen
	}

	for _, r := range c.p.faultyServerReports.Load().Of(c.typ, c.name) {
		if b := c.p.backends.get(r.Server); c.p.canServeAsLastResort(r) && !slices.Contains(tried, b) {
			return b
		}
	}
	return chosen
}

// hasFaultyLocalServer reports whether a server on the proxy's own host has unregistered itself because of a fault. The
// proxy probably has the same fault.
func (p *Proxy) hasFaultyLocalServer() bool {
	return slices.ContainsFunc(*p.faultyServerReports.Load(), func(r health.Report) bool { return r.Server.Host == p.opt.Addr })
}

// isMachinePartitioned reports whether this machine seems to be cut off from the others: a local server has
// unregistered itself because of a fault, and a server on another host cannot be reached.
func (p *Proxy) isMachinePartitioned() bool {
	return p.hasFaultyLocalServer() && p.backends.countOtherUnhealthyHosts(p.opt.Addr) > 0
}

var errCutOff = errors.New(service.NotReady + ": its machine cannot reach all servers; see jubatus cluster check")
