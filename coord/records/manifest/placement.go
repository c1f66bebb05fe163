package manifest

import (
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/spread"
)

// Table finds the owners of keys in one layout.
type Table struct {
	ring     *coord.Ring // the Port of each identity in it is an index into ids
	ids      []string
	machines map[string]string // see Layout.Machines
}

// Table returns the layout's table.
func (l Layout) Table() Table {
	t := Table{ids: slices.Sorted(maps.Keys(l.Tokens)), machines: l.Machines}
	entries := map[string]coord.Identity{}
	for i, id := range t.ids {
		place, ok := parseAddress(l.Tokens[id])
		if !ok {
			place = coord.Identity{Host: l.Tokens[id]}
		}
		for _, hash := range coord.VirtualNodes(place) {
			entries[hash] = coord.Identity{Port: i}
		}
	}
	t.ring = coord.NewRing(entries)
	return t
}

// Len returns the number of owners.
func (t Table) Len() int { return len(t.ids) }

// Successors appends the ids of the first n owners for a key, in the order of the ring. If the layout
// has machines, the first owner of each machine precedes all others.
func (t Table) Successors(dst []string, key []byte, n int) []string {
	var memory [16]coord.Identity
	owners := t.ring.Successors(memory[:0], key, n)

	if n > 1 && len(t.machines) > 0 {
		machine := func(x coord.Identity) string { return t.machines[t.ids[x.Port]] }
		separate := len(owners) == 2 && machine(owners[0]) != machine(owners[1])
		if !separate { // most calls need not walk the whole ring
			all := t.ring.Successors(memory[:0], key, t.Len())
			spread.ByMachine(all, machine)
			owners = all[:len(owners)]
		}
	}

	for _, x := range owners {
		dst = append(dst, t.ids[x.Port])
	}
	return dst
}

// Owns reports whether a server is among the first n owners for a key.
func (t Table) Owns(id string, key []byte, n int) bool {
	var memory [4]string
	return slices.Contains(t.Successors(memory[:0], key, n), id)
}

// Placement is a manifest that is prepared for routing calls. It is immutable.
type Placement struct {
	Manifest
	Table // the table of the current layout
	Stamp Stamp

	history []Table // one table for each of Ring.Layouts
}

// Placement returns the manifest's placement.
func (m Manifest) Placement() *Placement {
	p := &Placement{Manifest: m, Table: m.Ring.Layout().Table(), Stamp: m.stamp()}
	for _, l := range m.Ring.Layouts {
		p.history = append(p.history, l.Table())
	}
	return p
}

// Identity returns the last address of a member.
func (m Manifest) Identity(id string) coord.Identity {
	identity, _ := parseAddress(m.Roster[id].Address)
	return identity
}

// MemberAt returns the id of the member with an address, or "". If several have it, the one that rejoined last is chosen.
func (m Manifest) MemberAt(address string) (latest string) {
	for id, member := range m.Roster {
		if member.Address != address {
			continue
		}
		if latest == "" || m.Ring.Progress[id].Rejoined > m.Ring.Progress[latest].Rejoined {
			latest = id
		}
	}
	return latest
}

// MachineAt returns the machine of the member with an address, or "" if that is not recorded.
func (m Manifest) MachineAt(address string) string { return m.Ring.Machines[m.MemberAt(address)] }

// Complete reports whether a member has all data of a key: it has owned the key ever since its last anti-entropy round.
func (p *Placement) Complete(id string, key []byte) bool {
	return p.OwnedSince(id, key, p.Ring.Progress[id].Collected)
}

// OwnedSince reports whether a member has owned a key under a version of the ring and all later ones.
func (p *Placement) OwnedSince(id string, key []byte, version uint64) bool {
	for i, t := range slices.Backward(p.history) {
		if !t.Owns(id, key, p.Ring.Copies) {
			return false
		}
		if p.Ring.Copies == 1 || p.Ring.Layouts[i].Since <= version {
			return true
		}
	}
	return false
}
