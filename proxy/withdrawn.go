package proxy

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/internal/cluster/health"
	"github.com/jubatus/jubatus-go/internal/daemon"
	"github.com/jubatus/jubatus-go/learner/service"
)

// A server that has withdrawn still accepts connections, and may answer probes. So a proxy reads the servers' reports,
// and treats it like one whose process has ended.

// reportsLimit is the timeout for reading the reports.
const reportsLimit = 5 * time.Second

// followWithdrawals keeps the withdrawn servers up to date until the proxy is closed.
func (p *Proxy) followWithdrawals() {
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
		if !c.Session().Valid { // the proxy would not learn of their return
			p.setWithdrawn(nil)
			continue
		}

		ctx, cancel := context.WithTimeout(p.ctx, reportsLimit)
		reports, err := health.Read(ctx, c)
		cancel()
		if err != nil {
			retry = time.After(time.Second)
			continue
		}
		p.setWithdrawn(slices.DeleteFunc(reports, func(r health.Report) bool { return r.Withdrawn == "" }))
	}
}

// setWithdrawn replaces the reports of the servers that have withdrawn.
func (p *Proxy) setWithdrawn(now health.Reports) {
	for _, r := range *p.withdrawn.Swap(&now) {
		if !now.Has(r.Server) {
			p.backends.get(r.Server).withdrawn.Store(false)
		}
	}

	for _, r := range now {
		b := p.backends.get(r.Server)
		known := b.withdrawn.Swap(true)
		if !known && !p.isLastResort(r) {
			p.closeConnections(b)
		}
	}
}

// closeConnections ends the calls that wait for a server, so that others can take them over.
func (p *Proxy) closeConnections(b *backend) {
	if b.flight.load.Load() == 0 {
		return
	}
	for conn := range uint64(p.connsPerServer()) {
		if client, err := p.pool.Client(b.addr, conn); err == nil {
			p.spawn(client.Close) // closing can block
		}
	}
}

// connsPerServer returns how many calls of this proxy a server can execute at a time.
func (p *Proxy) connsPerServer() int { return min(p.opt.Threads, daemon.Threads()) }

// isLastResort reports whether a withdrawn server can answer this proxy's clients, as on a machine that is cut off.
func (p *Proxy) isLastResort(r health.Report) bool {
	table, known := service.Lookup(r.Type)
	return known && !(table.Divided && table.Ring) && r.Server.Host == p.opt.Addr && r.Disk == ""
}

// orLastResort returns the chosen server, which may be nil, unless that cannot be reached and the proxy's own machine
// has a withdrawn one that has not been tried.
func (c *cluster) orLastResort(chosen *backend, tried []*backend) *backend {
	if chosen != nil && chosen.state() != unreachable {
		return chosen
	}

	for _, r := range c.p.withdrawn.Load().Of(c.typ, c.name) {
		if b := c.p.backends.get(r.Server); c.p.isLastResort(r) && !slices.Contains(tried, b) {
			return b
		}
	}
	return chosen
}

// isDegraded reports whether a server on the proxy's own machine has withdrawn. The proxy probably has the same fault.
func (p *Proxy) isDegraded() bool {
	return slices.ContainsFunc(*p.withdrawn.Load(), func(r health.Report) bool { return r.Server.Host == p.opt.Addr })
}

// isCutOff reports whether the proxy shares the fault of such a server: it cannot reach another machine's either.
func (p *Proxy) isCutOff() bool { return p.isDegraded() && p.backends.countFailedHosts(p.opt.Addr) > 0 }

var errCutOff = errors.New(service.NotReady + ": its machine cannot reach all servers; see jubatus cluster check")
