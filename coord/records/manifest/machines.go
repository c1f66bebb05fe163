package manifest

import (
	"maps"
	"slices"
)

// This file places the copies of each key on different machines, and decides whether a set of members still has all data.

// Located reports whether the ring records the machines of its members. From then on, every new layout
// puts the owners of a key on different machines, if its owners are on several.
func (r Ring) Located() bool { return len(r.Machines) > 0 }

// Locate records the machines of all members, and begins a new layout if that changes the owners of keys. It changes nothing
// while the machine of any member is unknown, for example because that member is offline.
func (m Manifest) Locate(registered Servers) Manifest {
	if m.Ring.Copies < 2 {
		return m
	}

	machines := make(map[string]string, len(m.Roster))
	for _, s := range registered {
		if s.Machine == "" {
			return m
		}
		// The session of an earlier process can outlast a server's move to another address.
		if m.Roster[s.ID].Address == s.Identity.Addr() {
			machines[s.ID] = s.Machine
		}
	}
	if len(machines) < len(m.Roster) {
		return m
	}

	m.Ring.Machines = machines
	present := m.Ring.Layout()
	if maps.Equal(present.Machines, m.Ring.layoutMachines(present.Tokens)) {
		return m
	}
	return m.withLayout(present.Tokens)
}

// withMachine records the machine of a server that is being admitted, if the ring is located.
func (m Manifest) withMachine(s Server) Manifest {
	if !m.Ring.Located() || s.Machine == "" {
		return m
	}

	// A machine that has lost its disk joins under a new name. Calls for its former members reach its
	// new servers, which have their addresses, so all of them count as one machine.
	formerNames := map[string]bool{}
	for id, member := range m.Roster {
		if id != s.ID && member.Address == s.Identity.Addr() {
			formerNames[m.Ring.Machines[id]] = true
		}
	}

	machines := maps.Clone(m.Ring.Machines)
	for id, name := range machines {
		if formerNames[name] {
			machines[id] = s.Machine
		}
	}
	machines[s.ID] = s.Machine

	m.Ring.Machines = machines
	return m
}

// layoutMachines returns Layout.Machines for the owners in tokens. It is nil if all share one machine, or if each has its own:
// machines then affect no key's owners, and earlier releases can still read the layout.
func (r Ring) layoutMachines(tokens map[string]string) map[string]string {
	machines := make(map[string]string, len(tokens))
	for id := range tokens {
		machines[id] = r.Machines[id]
	}

	count := countMachines(machines, slices.Collect(maps.Keys(tokens)))
	if count < 2 || count == len(tokens) {
		return nil
	}
	return machines
}

// countMachines returns the number of distinct machines of the members in ids.
func countMachines(machines map[string]string, ids []string) int {
	names := map[string]bool{}
	for _, id := range ids {
		names[machines[id]] = true
	}
	return len(names)
}

// Covered reports whether the available members have a copy of every key's data. That can be so if one
// member is missing, or the members of one machine.
//
// The data from before the oldest layout are on its owners, because no server drops any until all have
// collected under a later one. Each later update is on the owners of the layout by which it was routed, or
// on stand-ins on as many machines. Only an update for which no second machine was reachable is not covered.
func (m Manifest) Covered(available func(id string) bool) bool {
	missing := slices.DeleteFunc(slices.Collect(maps.Keys(m.Roster)), available)
	if len(missing) == 0 {
		return true
	}
	if m.Ring.Copies < 2 || len(m.Ring.Layouts) == 0 {
		return false
	}
	if len(missing) > 1 && !m.survivesMachine(missing) {
		return false
	}

	for i, layout := range m.Ring.Layouts {
		var lacking []string
		for id := range layout.Tokens {
			uncollected := i == 0 && m.Owner(id) && m.Ring.Progress[id].Collected < layout.Since
			if uncollected || !m.Has(id) || !available(id) {
				lacking = append(lacking, id)
			}
		}
		if !layout.tolerates(lacking) {
			return false
		}
	}
	return true
}

// Dispensable reports whether a partitioned model keeps all its data without the members in ids. Without a ring, that is only
// certain for a single member.
func (m Manifest) Dispensable(ids []string) bool {
	if m.Ring.Copies == 0 {
		return len(ids) <= 1
	}
	return m.Covered(func(id string) bool { return !slices.Contains(ids, id) })
}

// survivesMachine reports whether the missing members are all on one machine that cannot have accepted updates alone. It may have
// done so if there is only one other machine, whose owners were all offline and have not collected since.
func (m Manifest) survivesMachine(missing []string) bool {
	if !m.Ring.Located() || countMachines(m.Ring.Machines, missing) > 1 {
		return false
	}

	lost := m.Ring.Machines[missing[0]]
	var rejoined []string
	for id, progress := range m.Ring.Progress {
		if m.Ring.Machines[id] == lost || progress.Collected == 0 {
			continue
		}
		if progress.Collected >= progress.Rejoined && progress.Bypassed == 0 {
			return true
		}
		rejoined = append(rejoined, id)
	}
	return countMachines(m.Ring.Machines, rejoined) > 1
}

// tolerates reports whether every key has an owner besides the lacking ones.
func (l Layout) tolerates(lacking []string) bool {
	switch {
	case len(lacking) == len(l.Tokens):
		return false
	case len(lacking) <= 1:
		return true
	default:
		return l.spread() && countMachines(l.Machines, lacking) == 1
	}
}

// spread reports whether the owners of keys depend on their machines.
func (l Layout) spread() bool { return len(l.Machines) > 0 }
