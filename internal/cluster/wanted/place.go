package wanted

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// This file decides on which machines the servers of a model run.

const (
	// reconnectGrace is how long a machine may be absent before a new one takes its place. Sessions end
	// when the coordination service is away, and it takes a moment until all have new ones.
	reconnectGrace = 15 * time.Second
	// newMachineAge is how long a machine counts as new.
	newMachineAge = time.Hour
)

// fleet is what is known about the machines.
type fleet struct {
	connected    []Machine
	load         map[string]int           // of the connected ones: servers of all models
	maxServers   map[string]int           // of the connected ones, as in Machine
	leaving      map[string]bool          // connected ones that are being removed
	degraded     map[string]bool          // connected ones, as in Machine
	newlyJoined  map[string]bool          // connected ones that have joined lately
	absentFor    map[string]time.Duration // the others that have servers, and for how long
	gone         map[string]bool          // absent ones that the operator has given up
	replaceAfter time.Duration

	// These concern the model that is being placed.
	excused map[string]int // see Model.Excused
	// withdrawn counts the members on degraded machines that are away, even if they are no longer placed there.
	withdrawn int
	ownsRows  bool // whether its servers own rows, which they hand to all other members when they leave
}

// census is what is known about the servers of a model.
type census struct {
	registered, active int
	awayFor            map[string]time.Duration // members of the roster without a session by id, and for how long
}

// isSteady reports whether the model has exactly n servers, which are all active.
func (c census) isSteady(n int) bool {
	return c.registered == n && c.active == n && len(c.awayFor) == 0
}

// countPlaced returns how many servers of a model belong on the connected machines, and on those that stay.
func (f fleet) countPlaced(m Model) (connected, staying int) {
	for name := range f.load {
		connected += m.Machines[name]
		if !f.leaving[name] {
			staying += m.Machines[name]
		}
	}
	return connected, staying
}

// countWorking is like placed, but leaves out the servers that are excused.
func (f fleet) countWorking(m Model) (connected, staying int) {
	connected, staying = f.countPlaced(m)
	for name, n := range f.excused {
		connected -= n
		if !f.leaving[name] {
			staying -= n
		}
	}
	return connected, staying
}

// hasEnoughServers reports whether the working servers of a model are all active, and enough of them stay, so that others may go.
func (f fleet) hasEnoughServers(m Model, c census) bool {
	working, staying := f.countWorking(m)
	movable := !m.Fixed() && m.Source == nil
	return movable && staying >= m.Servers && c.registered == working && c.active == working
}

// mayShrink reports whether a server of a model could hand over what it has now. expected is the number of those on absent
// machines. These and those of degraded machines are not needed for that, unless they own rows.
func (f fleet) mayShrink(m Model, c census, expected int) bool {
	tolerated := expected + max(totalServers(f.excused), f.withdrawn)
	if f.ownsRows {
		tolerated = 0
	}
	return f.hasEnoughServers(m, c) && len(c.awayFor) <= tolerated
}

// machineToShrink returns the machine that is to stop a server of a model next. ranked are those that stay, from the emptiest to the fullest.
func (f fleet) machineToShrink(m Model, ranked []string) string {
	var leaving, degraded, fullest string
	for _, name := range slices.Concat(ranked, slices.Sorted(maps.Keys(f.leaving))) {
		switch {
		case m.Machines[name] <= f.excused[name]:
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

// chooseExporter returns the machine that is to move a fixed model off its surplus servers, or "". These are on machines
// that are leaving, or remain from a cancelled removal. That begins when all servers are active.
func chooseExporter(m Model, f fleet, c census) (machine string) {
	connected, staying := f.countPlaced(m)
	if !m.Fixed() || m.Source != nil || staying < m.Servers || connected <= m.Servers || !c.isSteady(connected) {
		return ""
	}
	for name := range f.load {
		if m.Machines[name] > 0 && !f.leaving[name] {
			machine = max(machine, name)
		}
	}
	return machine
}

// dropSurplus removes the servers of an exported model from the machines that are leaving, and then from
// the fullest ones while it has too many.
func (m *Model) dropSurplus(leaving map[string]Departure) {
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

// placeServers returns the next numbers of a model's servers on each machine.
//
// Missing servers are added at once. One is removed only while all others that can run are active, so that it can hand
// over what it has, and a server moves by adding one first, as from a machine that is leaving. A machine that was replaced stays in the result
// until the roster has forgotten its servers: if it returns, these may have the only copy of the model.
func placeServers(m Model, f fleet, c census) map[string]int {
	next := maps.Clone(m.Machines)
	if next == nil {
		next = map[string]int{}
	}
	connected, staying := f.countPlaced(m)
	expected := 0
	for name, n := range next {
		switch absent, is := f.absentFor[name]; {
		case !is:
		case !f.shouldReplace(m, c, absent):
			expected += n
		case len(c.awayFor) == 0 && c.active >= m.Servers:
			delete(next, name)
		case f.gone[name] && (c.active >= m.Servers || f.awaitsAbsentMachine(m)):
			// A removal does not wait for the servers of other machines. planner.forgotten waits for its own.
			delete(next, name)
		}
	}
	// ranked returns the connected machines that stay, from the emptiest to the fullest.
	load := func(name string) int { return f.load[name] + next[name] - m.Machines[name] }
	ranked := func() []string {
		all := slices.SortedFunc(maps.Keys(f.load), func(a, b string) int {
			return cmp.Or(cmp.Compare(next[a], next[b]), cmp.Compare(load(a), load(b)), cmp.Compare(a, b))
		})
		return slices.DeleteFunc(all, func(name string) bool { return f.leaving[name] })
	}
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
	if !f.mayShrink(m, c, expected) {
		return next
	}

	all := ranked()
	if working, _ := f.countWorking(m); working > m.Servers {
		name := f.machineToShrink(m, all)
		if next[name]--; next[name] == 0 {
			delete(next, name)
		}
		return next
	}

	complete := expected == 0 && c.isSteady(connected)
	if name, ok := emptiest(); ok && complete && next[all[len(all)-1]] > next[name]+1 {
		next[name]++
	}
	return next
}

// awaitsAbsentMachine reports whether a model has servers on an absent machine that has not been given up.
func (f fleet) awaitsAbsentMachine(m Model) bool {
	for name := range f.absentFor {
		if m.Machines[name] > 0 && !f.gone[name] {
			return true
		}
	}
	return false
}

// absentForever is the absence of a machine that was removed from the cluster.
const absentForever = time.Duration(1<<63 - 1)

// shouldReplace reports whether the servers of a machine that has been absent for a time are started elsewhere.
// A new machine without a server of the model is taken for the replacement.
func (f fleet) shouldReplace(m Model, c census, absent time.Duration) bool {
	switch {
	case m.Fixed():
		return absent == absentForever
	case absent >= f.replaceAfter:
		return true
	case absent < reconnectGrace || c.active == 0:
		return false
	}
	for name := range f.newlyJoined {
		if m.Machines[name] == 0 && !f.leaving[name] {
			return true
		}
	}
	return false
}

// replacedMembers returns the members of a model's roster that have been replaced. uncovered is set if the running
// servers may lack some of its data.
func replacedMembers(m Model, c census, uncovered bool, after time.Duration) (ids []string) {
	if m.Fixed() || uncovered || c.active < m.Servers {
		return nil
	}
	for _, id := range slices.Sorted(maps.Keys(c.awayFor)) {
		if c.awayFor[id] >= after {
			ids = append(ids, id)
		}
	}
	return ids
}
