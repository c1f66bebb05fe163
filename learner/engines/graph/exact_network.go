package graph

import (
	"fmt"
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// network is a whole graph of edition 2, with adjacency lists. Nodes and edges refer to each other
// by their slots, which the garbage collector need not follow. Slots and the order of lists depend on
// the history, so no answer may depend on them.
type network struct {
	nodes table[string, vertex]
	edges table[uint64, link]
	// removed has the tombstones of edges. It is nil if no outdated records can arrive, and nodes then have none either.
	removed  map[uint64]record
	rankings rankCache
}

// vertex is a node with the slots of its edges.
type vertex struct {
	record
	in, out []uint32
}

// link is an edge that exists.
type link struct {
	id, changed uint64
	properties  properties
	from, to    uint32 // the slots of its ends
	outAt, inAt uint32 // the edge's indexes in the edge lists of from and to
}

func newNetwork(tombstones bool) *network {
	g := new(network)
	if tombstones {
		g.removed = map[uint64]record{}
	}
	return g
}

// exists reports whether the node is part of the graph. An edge keeps its ends in the graph, even
// if another server has removed them while it was created.
func (v *vertex) exists() bool { return v.present() || len(v.in)+len(v.out) > 0 }

// appendNode appends the result of get_node.
func (g *network) appendNode(b []byte, v *vertex) []byte {
	b = v.properties.append(mpack.AppendArrayHeader(b, 3))
	for _, slots := range [...][]uint32{v.in, v.out} {
		ids := make([]uint64, len(slots))
		for i, slot := range slots {
			ids[i] = g.edges.rows[slot].id
		}
		slices.Sort(ids)
		b = appendNumbers(b, ids...)
	}
	return b
}

// node returns the slot of a node that exists.
func (g *network) node(name string) (uint32, error) {
	if slot, ok := g.nodes.find(name); ok && g.nodes.rows[slot].exists() {
		return slot, nil
	}
	return 0, fmt.Errorf("there is no node %.100q", name)
}

// edge returns the record of an edge. For a missing edge, it returns the tombstone or the zero record.
func (g *network) edge(id uint64) (record, error) {
	r := g.stored(recordKey{id: id})
	if !r.live {
		return r, fmt.Errorf("there is no edge %d", id)
	}
	return r, nil
}

// stored returns the record with a key, or the zero record.
func (g *network) stored(k recordKey) record {
	if k.name != "" {
		if v := g.nodes.get(k.name); v != nil {
			return v.record
		}
		return record{}
	}
	e := g.edges.get(k.id)
	if e == nil {
		return g.removed[k.id]
	}
	return record{
		name: g.nodes.rows[e.from].name, target: g.nodes.rows[e.to].name,
		id: e.id, changed: e.changed, live: true, properties: e.properties,
	}
}

// nodeRemoval returns the record that remove_node stores; see backend.change.
func (g *network) nodeRemoval(name string) (record, error) {
	slot, err := g.node(name)
	if err != nil {
		if removed := g.nodes.get(name); removed != nil {
			return removed.record, err
		}
		return record{}, err
	}
	v := &g.nodes.rows[slot]
	if len(v.in)+len(v.out) > 0 {
		return record{}, fmt.Errorf("the node %.100q still has edges (%d in, %d out): remove them first; get_node lists them",
			name, len(v.in), len(v.out))
	}
	return v.removal(), nil
}

// edgeRemoval returns the record that remove_edge stores.
func (g *network) edgeRemoval(id uint64) (record, error) {
	e, err := g.edge(id)
	return e.removal(), err
}

// edgeUpdate returns the record that update_edge stores.
func (g *network) edgeUpdate(id uint64, v edgeValue) (record, error) {
	e, err := g.edge(id)
	if err != nil {
		return record{}, err
	}
	if len(v.source) > 0 && string(v.source) != e.name || len(v.target) > 0 && string(v.target) != e.target {
		return record{}, fmt.Errorf("the edge %d leads from %.100q to %.100q, and its ends cannot change: remove it and create another one",
			id, e.name, e.target)
	}
	e.properties = v.properties
	return e, nil
}

// merge joins a record with what the graph has.
func (g *network) merge(r *record) {
	if !r.isEdge() {
		slot := g.vertex(r.name)
		if g.nodes.rows[slot].join(r) {
			g.rankings.reset()
		}
		g.prune(slot)
		return
	}
	e := g.stored(r.key())
	existed := e.live
	if !e.join(r) {
		return
	}
	g.rankings.reset()
	if existed {
		g.detach(e.id)
	}
	if e.live {
		g.attach(&e)
	} else if g.removed != nil {
		g.removed[e.id] = e
	}
}

// vertex returns the slot for a name, and adds it if necessary.
func (g *network) vertex(name string) uint32 {
	if slot, ok := g.nodes.find(name); ok {
		return slot
	}
	return g.nodes.add(name, vertex{record: record{name: name}})
}

// prune frees the slot of a node that does not exist, unless it is needed as a tombstone.
func (g *network) prune(slot uint32) {
	if v := &g.nodes.rows[slot]; !v.exists() && (g.removed == nil || !v.tombstone()) {
		g.nodes.remove(v.name)
	}
}

// attach adds an edge.
func (g *network) attach(r *record) {
	e := link{id: r.id, changed: r.changed, properties: r.properties, from: g.vertex(r.name), to: g.vertex(r.target)}
	from, to := &g.nodes.rows[e.from], &g.nodes.rows[e.to]
	e.outAt, e.inAt = uint32(len(from.out)), uint32(len(to.in))
	slot := g.edges.add(e.id, e)
	from.out, to.in = append(from.out, slot), append(to.in, slot)
}

// detach deletes an edge in constant time: in the lists of its ends, the last edge takes its place.
func (g *network) detach(id uint64) {
	e := *g.edges.get(id)
	from, to := &g.nodes.rows[e.from], &g.nodes.rows[e.to]
	lastOut, lastIn := from.out[len(from.out)-1], to.in[len(to.in)-1]
	from.out[e.outAt], g.edges.rows[lastOut].outAt = lastOut, e.outAt
	to.in[e.inAt], g.edges.rows[lastIn].inAt = lastIn, e.inAt
	from.out, to.in = from.out[:len(from.out)-1], to.in[:len(to.in)-1]
	g.edges.remove(id)
	g.prune(e.from)
	if e.to != e.from {
		g.prune(e.to)
	}
}

// records returns the records of all nodes and edges, in any order.
func (g *network) records() []record {
	list := make([]record, 0, g.nodes.len()+g.edges.len())
	for i := range g.nodes.rows {
		if v := &g.nodes.rows[i]; v.changed > 0 || v.linked > 0 {
			list = append(list, v.record)
		}
	}
	for id := range g.edges.slots {
		list = append(list, g.stored(recordKey{id: id}))
	}
	return slices.AppendSeq(list, maps.Values(g.removed))
}
