package graph

import (
	"fmt"
	"slices"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// network is a whole graph of edition 2, with adjacency lists. Their order depends on the history,
// so no answer may depend on it.
type network struct {
	nodes      map[string]*vertex
	edges      map[uint64]*link
	tombstones bool // whether it keeps them, because outdated records may still arrive
	rankings   rankCache
}

// vertex is a node with its edges.
type vertex struct {
	record
	in, out []*link
}

// link is an edge. Unless it is live, it is in no list.
type link struct {
	record
	from, to    *vertex
	outAt, inAt int // its indexes in from.out and to.in
}

func newNetwork(tombstones bool) *network {
	return &network{nodes: map[string]*vertex{}, edges: map[uint64]*link{}, tombstones: tombstones}
}

// exists reports whether the node is part of the graph. An edge keeps its ends there, even if
// another server has removed them while it was created.
func (v *vertex) exists() bool { return v.present() || len(v.in)+len(v.out) > 0 }

// appendValue appends the result of get_node.
func (v *vertex) appendValue(b []byte) []byte {
	b = v.properties.append(mpack.AppendArrayHeader(b, 3))
	for _, list := range [...][]*link{v.in, v.out} {
		ids := make([]uint64, len(list))
		for i, e := range list {
			ids[i] = e.id
		}
		slices.Sort(ids)
		b = appendNumbers(b, ids...)
	}
	return b
}

// node returns a node that exists.
func (g *network) node(name string) (*vertex, error) {
	if v := g.nodes[name]; v != nil && v.exists() {
		return v, nil
	}
	return nil, fmt.Errorf("there is no node %.100q", name)
}

// edge returns an edge that exists.
func (g *network) edge(id uint64) (*link, error) {
	if e := g.edges[id]; e != nil && e.live {
		return e, nil
	}
	return nil, fmt.Errorf("there is no edge %d", id)
}

// stored returns the record with a key, or the zero record.
func (g *network) stored(k recordKey) *record {
	if k.name == "" {
		if e := g.edges[k.id]; e != nil {
			return &e.record
		}
	} else if v := g.nodes[k.name]; v != nil {
		return &v.record
	}
	return new(record)
}

// nodeRemoval is the decision of remove_node; see backend.change.
func (g *network) nodeRemoval(name string) (record, error) {
	v, err := g.node(name)
	if err != nil {
		if removed := g.nodes[name]; removed != nil {
			return removed.record, err
		}
		return record{}, err
	}
	if len(v.in)+len(v.out) > 0 {
		return record{}, fmt.Errorf("the node %.100q still has edges (%d in, %d out): remove them first; get_node lists them",
			name, len(v.in), len(v.out))
	}
	return v.removal(), nil
}

// edgeRemoval is the decision of remove_edge.
func (g *network) edgeRemoval(id uint64) (record, error) {
	e, err := g.edge(id)
	if err != nil {
		return *g.stored(recordKey{id: id}), err
	}
	return e.removal(), nil
}

// edgeUpdate is the decision of update_edge.
func (g *network) edgeUpdate(id uint64, v edgeValue) (record, error) {
	e, err := g.edge(id)
	if err != nil {
		return record{}, err
	}
	if len(v.source) > 0 && string(v.source) != e.name || len(v.target) > 0 && string(v.target) != e.target {
		return record{}, fmt.Errorf("the edge %d leads from %.100q to %.100q, and its ends cannot change: remove it and create another one",
			id, e.name, e.target)
	}
	r := e.record
	r.properties = v.properties
	return r, nil
}

// merge joins a record with what the graph has.
func (g *network) merge(r *record) {
	if !r.isEdge() {
		v := g.vertex(r.name)
		if v.join(r) {
			g.rankings.reset()
		}
		g.prune(v)
		return
	}
	e := g.edges[r.id]
	if e == nil {
		e = new(link)
		g.edges[r.id] = e
	}
	if !e.join(r) {
		return
	}
	g.rankings.reset()
	from, to := e.from, e.to
	if from != nil {
		e.detach()
	}
	if e.live {
		e.attach(g.vertex(e.name), g.vertex(e.target))
	} else if !g.tombstones {
		delete(g.edges, e.id)
	}
	if from != nil {
		g.prune(from)
		g.prune(to)
	}
}

// vertex returns the entry for a name, and adds it if necessary.
func (g *network) vertex(name string) *vertex {
	v := g.nodes[name]
	if v == nil {
		v = &vertex{record: record{name: name}}
		g.nodes[name] = v
	}
	return v
}

// prune deletes the entry of a node that does not exist, unless it is needed as a tombstone.
func (g *network) prune(v *vertex) {
	if !v.exists() && !(g.tombstones && v.tombstone()) {
		delete(g.nodes, v.name)
	}
}

func (e *link) attach(from, to *vertex) {
	e.name, e.target = from.name, to.name // equal strings, whose memory all edges then share
	e.from, e.to, e.outAt, e.inAt = from, to, len(from.out), len(to.in)
	from.out, to.in = append(from.out, e), append(to.in, e)
}

// detach removes an edge from the lists of its ends in constant time: the last edge takes its place.
func (e *link) detach() {
	out, in := e.from.out, e.to.in
	lastOut, lastIn := out[len(out)-1], in[len(in)-1]
	out[e.outAt], lastOut.outAt = lastOut, e.outAt
	in[e.inAt], lastIn.inAt = lastIn, e.inAt
	e.from.out, e.to.in = slices.Delete(out, len(out)-1, len(out)), slices.Delete(in, len(in)-1, len(in))
	e.from, e.to = nil, nil
}

// records returns those of all nodes and edges, in any order.
func (g *network) records() []record {
	list := make([]record, 0, len(g.nodes)+len(g.edges))
	for _, v := range g.nodes {
		if v.changed > 0 || v.linked > 0 {
			list = append(list, v.record)
		}
	}
	for _, e := range g.edges {
		list = append(list, e.record)
	}
	return list
}
