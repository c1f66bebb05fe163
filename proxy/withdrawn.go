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

// healthReadTimeout is the timeout for reading the servers' health reports from the coordination service.
const healthReadTimeout = 5 * time.Second

// followWithdrawals tracks which servers have withdrawn, until the proxy is closed.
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

		// Without a session, the proxy would never learn that withdrawn servers are back, so it stops avoiding them.
		if !c.Session().Valid {
			p.setWithdrawn(nil)
			continue
		}

		ctx, cancel := context.WithTimeout(p.ctx, healthReadTimeout)
		reports, err := health.Read(ctx, c)
		cancel()
		if err != nil {
			retry = time.After(time.Second)
			continue
		}
		p.setWithdrawn(slices.DeleteFunc(reports, func(r health.Report) bool { return r.Withdrawn == "" }))
	}
}

// setWithdrawn marks exactly the servers in the reports now as withdrawn.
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

// closeConnections closes the connections to b, so that the calls which wait for it fail, and other servers can take
// them over.
func (p *Proxy) closeConnections(b *backend) {
	if b.flight.load.Load() == 0 {
		return
	}
	for conn := range uint64(p.connsPerServer()) {
		if client, err := p.pool.Client(b.addr, conn); err == nil {
			// Close in a goroutine, because closing can block.
			p.spawn(client.Close)
		}
	}
}

// connsPerServer returns how many calls of this proxy a server can execute at a time.
func (p *Proxy) connsPerServer() int { return min(p.opt.Threads, daemon.Threads()) }

// isLastResort reports whether the withdrawn server of the report r may still answer this proxy's clients. That holds
// for a server on the proxy's own host that has a whole model and a working disk, as on a machine that is cut off.
func (p *Proxy) isLastResort(r health.Report) bool {
	table, known := service.Lookup(r.Type)
	return known && !(table.Divided && table.Ring) && r.Server.Host == p.opt.Addr && r.Disk == ""
}

// orLastResort returns chosen if that can be reached. Otherwise, it prefers a withdrawn server on the proxy's own host
// that is not in tried. chosen may be nil.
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

// isDegraded reports whether a server on the proxy's own host has withdrawn. The proxy probably has the same fault.
func (p *Proxy) isDegraded() bool {
	return slices.ContainsFunc(*p.withdrawn.Load(), func(r health.Report) bool { return r.Server.Host == p.opt.Addr })
}

// isCutOff reports whether the proxy is degraded, and also cannot reach a server on another host.
func (p *Proxy) isCutOff() bool { return p.isDegraded() && p.backends.countFailedHosts(p.opt.Addr) > 0 }

var errCutOff = errors.New(service.NotReady + ": its machine cannot reach all servers; see jubatus cluster check")
