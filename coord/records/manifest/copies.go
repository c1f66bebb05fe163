package manifest

import (
	"cmp"
	"maps"
	"slices"
)

// This file has the rule for acknowledging an update: two machines must have it, unless the model has no other machine, or its
// server runs with --copies 1. Members that are away count, so no failure or timeout lifts the rule.

// Holders returns the members that can store a second copy for self. If there are none, one copy is enough. registered supplies
// the machines that the roster lacks.
func (m Manifest) Holders(self Server, registered Servers) (ids []string) {
	if self.OneCopy {
		return nil
	}

	// A member whose disk was replaced has the address of its successor, so calls for it would stay on this machine.
	local := map[string]bool{self.Identity.Addr(): true}
	for id, member := range m.Roster {
		if id != self.ID && m.sharesMachine(id, self, registered) {
			local[member.Address] = true
		}
	}

	for _, id := range slices.Sorted(maps.Keys(m.Roster)) {
		if member := m.Roster[id]; id != self.ID && member.Disk && !local[member.Address] {
			ids = append(ids, id)
		}
	}
	return ids
}

// sharesMachine reports whether a member is on the machine of a server. If its machine is unknown, its host decides.
func (m Manifest) sharesMachine(id string, with Server, registered Servers) bool {
	machine := cmp.Or(m.Ring.Machines[id], m.Roster[id].Machine)
	if i := slices.IndexFunc(registered, func(s Server) bool { return s.ID == id }); i >= 0 {
		machine = cmp.Or(registered[i].Machine, machine)
	}

	if machine == "" {
		return m.Identity(id).Host == with.Identity.Host
	}
	return machine == with.Machine
}

// CopiedElsewhere reports whether the members in ids share a machine, and have given all their acknowledged updates to holders on
// other ones. It is false if there is a ring, whose keys have owners instead; see Covered.
func (m Manifest) CopiedElsewhere(ids []string) bool {
	return m.Ring.Copies == 0 && !slices.ContainsFunc(ids, func(id string) bool {
		member := m.Roster[id]
		return member.OneCopy || member.Machine == "" || member.Machine != m.Roster[ids[0]].Machine
	})
}

// Replicated reports whether an update of a key may be acknowledged once the members at addrs have it.
func (m Manifest) Replicated(addrs ...string) bool {
	var ids []string
	for _, addr := range addrs {
		if id := m.MemberAt(addr); id != "" {
			ids = append(ids, id)
		}
	}

	owners := slices.Collect(maps.Keys(m.Ring.Layout().Tokens))
	switch {
	case m.Ring.Copies < 2, countMachines(m.Ring.Machines, owners) < 2:
		return true
	case len(ids) > 0 && m.Roster[ids[0]].OneCopy:
		return true
	}
	return countMachines(m.Ring.Machines, ids) > 1
}
