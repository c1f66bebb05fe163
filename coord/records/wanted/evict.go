package wanted

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/health"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
)

// A server on a degraded machine cannot leave its cluster by itself. If the model no longer needs the server, and the
// other servers have all its data, the planner evicts it in two steps. First it drops the server from the members in
// the model's manifest, after which the server refuses updates. Then it removes the server from Model.Machines, unless
// a later health report shows that the server accepted an update just before.

// evictionDelay is the time between dropping faulty servers from a model's manifest and removing them from
// Model.Machines. It is longer than a server needs to report that it has an update which no other server has.
const evictionDelay = 3 * time.Second

// Holdings has the manifest, registered servers and health reports of one model. Together, they show whether any of its
// data exist only on one machine.
type Holdings struct {
	Manifest   manifest.Manifest
	Registered manifest.Servers

	Reports health.Reports
}

// offlineMembersOn returns the ids of the model's members that are on machine and have no session.
func (h Holdings) offlineMembersOn(machine Machine) []string {
	elsewhere := func(id string) bool { return !machine.Hosts(h.Manifest.Roster[id].Address) }
	return slices.DeleteFunc(h.Manifest.Away(h.Registered), elsewhere)
}

// countFaultyOfflineMembers counts the model's members that have no session and are on a degraded machine in machines.
func (h Holdings) countFaultyOfflineMembers(machines []Machine) (n int) {
	for _, machine := range machines {
		if machine.Degraded {
			n += len(h.offlineMembersOn(machine))
		}
	}
	return n
}

// Dispensable reports whether the model can lose its unregistered servers on machine, because other servers are known
// to have all their data.
func (h Holdings) Dispensable(machine Machine) bool {
	if h.Manifest.Ring.Copies > 0 {
		return h.Manifest.Covered(h.Registered.Has)
	}

	unknown := h.offlineMembersOn(machine)
	for _, r := range h.Reports.Withdrawn() {
		switch {
		case !machine.Sent(r):
		case h.Reports.Shared(r):
			unknown = slices.DeleteFunc(unknown, func(id string) bool { return id == r.ID })
		case r.Acknowledged != nil:
			// The server has updates that no other server has. So it is indispensable, even if the manifest no longer
			// lists it as a member.
			return false
		}
	}
	return len(unknown) == 0
}

// mayEvict reports whether m can give up its unregistered servers on a degraded machine. A model that shrinks to one server
// cannot wait for their reports, and relies on the second copies of their updates.
func (h Holdings) mayEvict(m Model, machine Machine) bool {
	if h.Dispensable(machine) {
		return true
	}

	// The copies are only certain to be on running servers if no other machine is away, too.
	offline := h.offlineMembersOn(machine)
	othersRun := len(offline) == len(h.Manifest.Away(h.Registered))
	return m.Servers == 1 && othersRun && h.Manifest.CopiedElsewhere(offline)
}

// mayDropOffline reports whether the registered servers have all data of the members without a session.
func (h Holdings) mayDropOffline() bool {
	return h.Manifest.Covered(h.Registered.Has) || h.Manifest.CopiedElsewhere(h.Manifest.Away(h.Registered))
}

// Immovable reports whether m may have data that exist only on machine and cannot be moved off it. The caller must pass
// a degraded machine.
func (h Holdings) Immovable(m Model, machine Machine) bool {
	placed := m.Machines[machine.Name]
	if placed == 0 && len(h.offlineMembersOn(machine)) == 0 {
		return false
	}

	// A faulty server normally unregisters itself, but not if no other machine has a copy of its data. There is no such
	// copy if the model's servers cannot hand over their data, or if they are all on this machine.
	neverWithdraw := m.Fixed() || placed == totalServers(m.Machines)
	return neverWithdraw || !h.Dispensable(machine)
}

// machineToEvictServersFrom returns a degraded machine whose faulty, unregistered servers of m should be removed from
// the model now.
//
// That is only necessary if the machine is leaving, or if the faulty servers hinder the model's shrinking; see
// hindersShrinking. Otherwise, the faulty servers stay until the fault has ended, because only their health
// reports keep new servers off the machine.
func machineToEvictServersFrom(m Model, f machineOverview, c serverCounts, h Holdings) (_ Machine, found bool) {
	if !f.canSpareSurplusServers(m, c) {
		return Machine{}, false
	}

	for _, machine := range f.connected {
		inTheWay := machine.Degraded && (f.leaving[machine.Name] || f.hindersShrinking(m))
		hasServers := f.faultyServers[machine.Name] > 0 || len(h.offlineMembersOn(machine)) > 0
		if inTheWay && hasServers && h.mayEvict(m, machine) {
			return machine, true
		}
	}
	return Machine{}, false
}

// shouldDropDisconnectedServers reports whether the servers of m on disconnected machines should be dropped from the
// model's manifest now. That is necessary if they hinder the model's shrinking; see hindersShrinking.
// The dropped servers stay in m.Machines, and rejoin if their machines return.
func shouldDropDisconnectedServers(m Model, f machineOverview, c serverCounts, h Holdings) bool {
	absent := 0
	for name, duration := range f.absentFor {
		if duration >= reconnectGrace {
			absent += m.Machines[name]
		}
	}
	onlyAbsent := len(c.awayFor) > 0 && len(c.awayFor) <= absent
	return onlyAbsent && f.canSpareSurplusServers(m, c) && f.hindersShrinking(m) && h.mayDropOffline()
}

// hindersShrinking reports whether members of m that cannot be reached keep it from working with the wanted number of servers.
// A surplus server must hand its rows to all members. And a single server refuses updates as long as another machine has a
// member, which should store their second copies.
func (f machineOverview) hindersShrinking(m Model) bool {
	working, _ := f.countWorkingServers(m)
	return m.Servers == 1 || f.modelOwnsRows && working > m.Servers
}

// advanceEviction takes the next step to drop the servers of m on degraded or absent machines. It drops them only if
// they block a change and other servers have their data. If the result done is true, the planner must make no other
// change to m in this round.
func (p *planner) advanceEviction(ctx context.Context, store manifest.Store, m *Model, f machineOverview, c serverCounts, now time.Time) (done bool, err error) {
	known := p.rosters.byModelID[m.ID]
	h := Holdings{known.manifest, known.servers, p.reports.Of(store.Type, store.Name)}
	since := p.evictionBeganAt[m.ID]
	delete(p.evictionBeganAt, m.ID)

	if shouldDropDisconnectedServers(*m, f, c, h) {
		return true, p.removeMembers(ctx, store, func(latest manifest.Manifest, registered manifest.Servers) []string {
			// Check again with the latest manifest that all data are on registered servers, because another server may
			// have failed since the cached manifest was read.
			if h := (Holdings{latest, registered, h.Reports}); h.mayDropOffline() {
				return latest.Away(registered)
			}
			return nil
		})
	}

	machine, found := machineToEvictServersFrom(*m, f, c, h)
	if !found {
		return false, nil
	}
	if len(h.offlineMembersOn(machine)) > 0 {
		return true, p.removeMembers(ctx, store, func(latest manifest.Manifest, registered manifest.Servers) []string {
			if h := (Holdings{latest, registered, h.Reports}); h.mayEvict(*m, machine) {
				return h.offlineMembersOn(machine)
			}
			return nil
		})
	}

	if since.IsZero() {
		since = now
	}
	if now.Sub(since) < evictionDelay {
		p.evictionBeganAt[m.ID] = since
		return true, nil
	}

	p.Log.Info(fmt.Sprintf("the model %s gives up its servers on the machine %s, whose data the others have", store.Name, machine.Name))
	m.Machines = maps.Clone(m.Machines)
	m.Machines[machine.Name] -= f.faultyServers[machine.Name]
	if m.Machines[machine.Name] == 0 {
		delete(m.Machines, machine.Name)
	}
	return true, nil
}
