package wanted

import (
	"cmp"
	"maps"
	"slices"
)

// This file gives further servers to models without a fixed number, so that each has its copies once there are machines for them.

// UsualServers is the number of servers up to which an automatic model grows.
const UsualServers = 3

// growModels returns the new entries of the automatic models that get further servers. It raises f.serverCount by these.
// All other servers must have been placed, or they could lose their room.
func growModels(r Record, f machineOverview) map[string]*Model {
	grown := map[string]*Model{}
	room := r.Room(f.connected)
	for _, name := range slices.Sorted(maps.Keys(r.Models)) {
		m := r.Models[name]
		if !f.canGrow(m) {
			continue
		}

		vacant := f.machinesWithRoomFor(m)
		missing := min(len(m.Machines)+len(vacant), UsualServers) - m.Servers
		added := min(missing, len(vacant), room)
		if added <= 0 {
			continue
		}

		m.Servers += added
		m.Machines = maps.Clone(m.Machines)
		for _, machine := range vacant[:added] {
			m.Machines[machine] = 1
			f.serverCount[machine]++
		}
		room -= added
		grown[name] = &m
	}
	return grown
}

// canGrow reports whether m is automatic, and new servers could copy it now. While one of its machines is away or leaving,
// a new machine may be meant to replace that one.
func (f machineOverview) canGrow(m Model) bool {
	changing := m.Paused() || m.Source != nil || m.Fallback != nil
	_, staying := f.countAssignedServers(m)
	settled := staying == m.Servers && staying == totalServers(m.Machines)
	return m.Automatic && !m.Fixed() && !changing && settled
}

// machinesWithRoomFor returns the healthy machines that stay and could run their first server of m, the emptiest first.
func (f machineOverview) machinesWithRoomFor(m Model) (names []string) {
	for _, machine := range f.connected {
		name := machine.Name
		usable := !f.leaving[name] && !f.degraded[name]
		if usable && m.Machines[name] == 0 && f.serverCount[name] < machine.Capacity() {
			names = append(names, name)
		}
	}
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(f.serverCount[a], f.serverCount[b]) })
	return names
}
