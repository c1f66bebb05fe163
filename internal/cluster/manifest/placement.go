package manifest

import (
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/coord"
)

// Table finds the owners of keys in one layout.
type Table struct {
	ring *coord.Ring // of identities whose ports are indexes of ids
	ids  []string
}

// Table returns the layout's table.
func (l Layout) Table() Table {
	t := Table{ids: slices.Sorted(maps.Keys(l.Tokens))}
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

// Successors appends the ids of the first n owners for a key, in the order of the ring.
func (t Table) Successors(dst []string, key []byte, n int) []string {
	var memory [4]coord.Identity
	for _, x := range t.ring.Successors(memory[:0], key, n) {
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
	Table // of the present layout
	Stamp Stamp

	history []Table // of Ring.Layouts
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

// Complete reports whether a member has all data of a key: it has owned it ever since it last collected.
func (p *Placement) Complete(id string, key []byte) bool {
	for i, t := range slices.Backward(p.history) {
		if !t.Owns(id, key, p.Ring.Copies) {
			return false
		}
		if p.Ring.Copies == 1 || p.Ring.Layouts[i].Since <= p.Ring.Progress[id].Collected {
			return true
		}
	}
	return false
}
