package wanted

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// This file decides on which machines the servers of a model run.

const (
	// reconnectGrace is how long a machine may be absent before a newly joined one takes over its servers. All sessions
	// end when the coordination service is down, and it takes a moment until every machine has a new one.
	reconnectGrace = 15 * time.Second
	// newMachineAge is how long a machine counts as newly joined.
	newMachineAge = time.Hour
)

// machineOverview is the planner's view of all machines. Its maps are keyed by the names of machines.
type machineOverview struct {
	// connected lists the machines that have a session.
	connected []Machine

	// serverCount counts the servers of all models on each connected machine.
	serverCount map[string]int

	// maxServers is Machine.MaxServers of each connected machine.
	maxServers map[string]int

	// leaving, degraded and newlyJoined are the sets of the connected machines that are being removed, that have a
	// fault, and that joined less than newMachineAge ago.
	leaving     map[string]bool
	degraded    map[string]bool
	newlyJoined map[string]bool

	// absentFor says for how long each machine that has servers has been without a session.
	absentFor map[string]time.Duration

	// permanentlyLost is the set of the absent machines that the operator has declared permanently lost.
	permanentlyLost map[string]bool

	// replaceAfter is how long a machine may be absent before others take over its servers.
	replaceAfter time.Duration

	// The remaining fields describe the model that is being placed. faultyServers counts, for each machine, that
	// model's servers that cannot register because of a fault.
	faultyServers map[string]int
	// faultyOfflineMembers counts the model's members that have no session and are on degraded machines, even if
	// Model.Machines no longer assigns servers to those machines.
	faultyOfflineMembers int

	// modelOwnsRows is set if the model's rows are partitioned among its servers. A server that leaves must then hand
	// its rows to all other members.
	modelOwnsRows bool
}

// serverCounts counts the servers of one model.
type serverCounts struct {
	registered, active int

	// awayFor maps the id of each member of the model that has no session to how long that has been so.
	awayFor map[string]time.Duration
}

// isAllActive reports whether the model has exactly n servers, all of them active, and no member without a session.
func (c serverCounts) isAllActive(n int) bool {
	return c.registered == n && c.active == n && len(c.awayFor) == 0
}

// countAssignedServers returns how many servers of m are placed on connected machines, and how many of these are on
// machines that are not leaving.
func (f machineOverview) countAssignedServers(m Model) (connected, staying int) {
	for name := range f.serverCount {
		connected += m.Machines[name]
		if !f.leaving[name] {
			staying += m.Machines[name]
		}
	}
	return connected, staying
}

// countWorkingServers returns how many servers of m on connected machines are not kept from registering by a fault, and
// how many of these are on machines that are not leaving.
func (f machineOverview) countWorkingServers(m Model) (connected, staying int) {
	connected, staying = f.countAssignedServers(m)
	for name, n := range f.faultyServers {
		connected -= n
		if !f.leaving[name] {
			staying -= n
		}
	}
	return connected, staying
}

// canSpareSurplusServers reports whether m could do without its surplus servers: all servers that no fault keeps from
// registering are active, and at least m.Servers of them are on machines that are not leaving.
func (f machineOverview) canSpareSurplusServers(m Model, c serverCounts) bool {
	working, staying := f.countWorkingServers(m)
	movable := !m.Fixed() && m.Source == nil
	return movable && staying >= m.Servers && c.registered == working && c.active == working
}

// canRemoveServer reports whether a server of m could hand over its data and leave now. expected is the number of
// servers on absent machines that may still return. If the model's rows are partitioned, the handover needs all members
// to be online. So does a model that keeps only one server, which would otherwise refuse updates for lack of the offline
// holders. For other models, those expected servers and the servers on degraded machines may be offline.
func (f machineOverview) canRemoveServer(m Model, c serverCounts, expected int) bool {
	tolerated := expected + max(totalServers(f.faultyServers), f.faultyOfflineMembers)
	if f.modelOwnsRows || m.Servers == 1 {
		tolerated = 0
	}
	return f.canSpareSurplusServers(m, c) && len(c.awayFor) <= tolerated
}

// machineToRemoveServerFrom returns the machine that should stop a server of m next. It prefers one that is leaving,
// then a degraded one, and then the fullest. ranked lists the machines that stay, from the emptiest to the fullest.
func (f machineOverview) machineToRemoveServerFrom(m Model, ranked []string) string {
	var leaving, degraded, fullest string
	for _, name := range slices.Concat(ranked, slices.Sorted(maps.Keys(f.leaving))) {
		switch {
		case m.Machines[name] <= f.faultyServers[name]:
		case f.leaving[name]:
			leaving = name
		case f.degraded[name]:
			degraded = name
		default:
			fullest = name
		}
	}
	return cmp.Or(leaving, degraded, fullest)
}

// chooseMachineToExportModel returns the machine that should export m to a file, so that the model's surplus servers
// can stop. An export is only necessary if the servers cannot hand over their data; see Model.Fixed. A model has
// surplus servers if some are on machines that are leaving, or are left over from a machine's removal that was
// canceled. The result is "" if there is no surplus, or if not all servers are active yet.
func chooseMachineToExportModel(m Model, f machineOverview, c serverCounts) (machine string) {
	connected, staying := f.countAssignedServers(m)
	if !m.Fixed() || m.Source != nil || staying < m.Servers || connected <= m.Servers || !c.isAllActive(connected) {
		return ""
	}
	for name := range f.serverCount {
		if m.Machines[name] > 0 && !f.leaving[name] {
			machine = max(machine, name)
		}
	}
	return machine
}

// removeSurplusServers removes the surplus servers from m.Machines after the model was exported to a file: those on the
// machines in leaving, and then those on the fullest machines while m has too many.
func (m *Model) removeSurplusServers(leaving map[string]Departure) {
	maps.DeleteFunc(m.Machines, func(machine string, _ int) bool { _, leaves := leaving[machine]; return leaves })
	surplus := -m.Servers
	for _, n := range m.Machines {
		surplus += n
	}
	for range surplus {
		fullest := slices.MaxFunc(slices.Sorted(maps.Keys(m.Machines)), func(a, b string) int { return cmp.Compare(m.Machines[a], m.Machines[b]) })
		if m.Machines[fullest]--; m.Machines[fullest] == 0 {
			delete(m.Machines, fullest)
		}
	}
}

// planServersPerMachine returns how many servers of m each machine should run next.
//
// Missing servers are added at once. A server is removed only while all others that can run are active, so that it can
// hand over its data. A server moves to another machine in two steps: one is added, and later the surplus one is
// removed.
//
// An absent machine whose servers were replaced elsewhere stays in the result until they have been dropped from the
// model's manifest. If the machine returns before that, its servers may have the only copy of the model.
func planServersPerMachine(m Model, f machineOverview, c serverCounts) map[string]int {
	next := maps.Clone(m.Machines)
	if next == nil {
		next = map[string]int{}
	}
	connected, staying := f.countAssignedServers(m)
	expected := 0
	for name, n := range next {
		switch absent, is := f.absentFor[name]; {
		case !is:
		case !f.shouldReplaceMachine(m, c, absent):
			expected += n
		case len(c.awayFor) == 0 && c.active >= m.Servers:
			delete(next, name)
		case f.permanentlyLost[name] && (c.active >= m.Servers || f.usesAbsentMachineNotYetLost(m)):
			// The operator has declared this machine permanently lost, so drop it even while servers on other machines
			// are away. The machine's removal from the cluster still waits until no manifest lists its servers; see
			// planner.areServersRemovedFromManifests.
			delete(next, name)
		}
	}

	load := func(name string) int { return f.serverCount[name] + next[name] - m.Machines[name] }

	// ranked returns the connected machines that are not leaving, emptiest first: sorted by their number of servers of
	// m, and then by their number of servers of all models.
	ranked := func() []string {
		all := slices.SortedFunc(maps.Keys(f.serverCount), func(a, b string) int {
			return cmp.Or(cmp.Compare(next[a], next[b]), cmp.Compare(load(a), load(b)), cmp.Compare(a, b))
		})
		return slices.DeleteFunc(all, func(name string) bool { return f.leaving[name] })
	}

	// emptiest picks the machine for a new server. It takes a degraded one only if no other has room.
	emptiest := func() (string, bool) {
		all := slices.DeleteFunc(ranked(), func(name string) bool { return load(name) >= cmp.Or(f.maxServers[name], DefaultMaxServers) })
		if i := slices.IndexFunc(all, func(name string) bool { return !f.degraded[name] }); i >= 0 {
			return all[i], true
		}
		return append(all, "")[0], len(all) > 0
	}
	for range m.Servers - staying - expected {
		if name, ok := emptiest(); ok {
			next[name]++
		}
	}
	if !f.canRemoveServer(m, c, expected) {
		return next
	}

	all := ranked()
	if working, _ := f.countWorkingServers(m); working > m.Servers {
		name := f.machineToRemoveServerFrom(m, all)
		if next[name]--; next[name] == 0 {
			delete(next, name)
		}
		return next
	}

	complete := expected == 0 && c.isAllActive(connected)

	// Rebalance by adding a server to the emptiest machine. A later round removes the surplus from the fullest.
	if name, ok := emptiest(); ok && complete && next[all[len(all)-1]] > next[name]+1 {
		next[name]++
	}
	return next
}

// usesAbsentMachineNotYetLost reports whether m has servers on an absent machine that the operator has not declared
// permanently lost.
func (f machineOverview) usesAbsentMachineNotYetLost(m Model) bool {
	for name := range f.absentFor {
		if m.Machines[name] > 0 && !f.permanentlyLost[name] {
			return true
		}
	}
	return false
}

// absentForever is the value in machineOverview.absentFor for a machine that will never return.
const absentForever = time.Duration(1<<63 - 1)

// shouldReplaceMachine reports whether the servers of m on a machine that has been away for absentFor should start
// elsewhere. They normally do after f.replaceAfter. They do so earlier if a newly joined machine has no server of m,
// because the new machine is probably meant to replace the absent one.
func (f machineOverview) shouldReplaceMachine(m Model, c serverCounts, absentFor time.Duration) bool {
	switch {
	case m.Fixed():
		// The servers of this model cannot hand over their data, so a new server would start empty. Wait for the absent
		// machine, unless it will never return.
		return absentFor == absentForever
	case absentFor >= f.replaceAfter:
		return true
	case absentFor < reconnectGrace || c.active == 0:
		return false
	}
	for name := range f.newlyJoined {
		if m.Machines[name] == 0 && !f.leaving[name] {
			return true
		}
	}
	return false
}

// supersededAbsentMemberIDs returns the ids of the members that should be dropped from the manifest of m, because they
// have had no session for at least minAway and other servers have taken their place. It returns none if the flag
// uncovered is set, which means that the running servers may lack some of the model's data.
func supersededAbsentMemberIDs(m Model, c serverCounts, uncovered bool, minAway time.Duration) (ids []string) {
	if m.Fixed() || uncovered || c.active < m.Servers {
		return nil
	}
	for _, id := range slices.Sorted(maps.Keys(c.awayFor)) {
		if c.awayFor[id] >= minAway {
			ids = append(ids, id)
		}
	}
	return ids
}
