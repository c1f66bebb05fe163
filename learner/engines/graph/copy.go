package graph

import (
	"cmp"
	"hash/crc64"
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// nodeCopy is a node with its outgoing edges, which one server copies from
// another:
//
//	[id, last change, properties, [[id, last change, properties, target]…]]
//
// A server can have edges of a node but not the node itself, if the servers of the
// node were down when the edges were created. Its properties are nil then.
type nodeCopy struct {
	id, changed uint64
	missing     bool // whether the server has only its edges
	properties  properties
	edges       []edge
}

// copyOf returns a copy of a node, and false if there is neither the node nor an
// edge that begins there.
func (s *store) copyOf(id uint64) (c nodeCopy, ok bool) {
	c.id = id
	var out []uint32
	if n := s.nodes.get(id); n != nil {
		c.changed, c.properties, out = n.changed, n.properties, n.out
	} else {
		c.missing, out = true, s.orphans(id)
	}
	for _, slot := range out {
		c.edges = append(c.edges, s.edges.rows[slot])
	}
	return c, !c.missing || len(out) > 0
}

func (n *nodeCopy) append(b []byte) []byte {
	b = mpack.AppendArrayHeader(b, 4)
	b = mpack.AppendUint(b, n.id)
	b = mpack.AppendUint(b, n.changed)
	if n.missing {
		b = mpack.AppendNil(b)
	} else {
		b = n.properties.append(b)
	}
	b = mpack.AppendArrayHeader(b, len(n.edges))
	for i := range n.edges {
		e := &n.edges[i]
		b = mpack.AppendArrayHeader(b, 4)
		b = mpack.AppendUint(b, e.id)
		b = mpack.AppendUint(b, e.changed)
		b = e.properties.append(b)
		b = mpack.AppendUint(b, e.target)
	}
	return b
}

func readNodeCopy(d *mpack.Decoder) (n nodeCopy) {
	d.ArrayOf(4)
	n.id, n.changed = d.Uint64(), d.Uint64()
	n.properties = mpack.Read(d, func(r *mpack.Reader) (properties, error) {
		if n.missing = r.SkipNil(); n.missing {
			return nil, nil
		}
		return decodeProperties(r)
	})
	n.edges = mpack.List(d, func(d *mpack.Decoder) edge {
		d.ArrayOf(4)
		return edge{id: d.Uint64(), changed: d.Uint64(), properties: readProperties(d), source: n.id, target: d.Uint64()}
	})
	return n
}

// mergeNode merges a copy of a node into the node with this id. Of different
// properties, the latest are kept. A node or an edge that was removed after its
// last change is not added again.
func (g *Graph) mergeNode(c nodeCopy) {
	n := g.nodes.get(c.id)
	switch {
	case c.missing:
	case n == nil && g.removed.after(c.id, c.changed):
		return
	case n == nil:
		g.createNode(c.id)
		n = g.nodes.get(c.id)
		n.properties, n.changed = c.properties, c.changed
		g.listEdges(c.id)
	case supersedes(c.changed, c.properties, n.changed, n.properties):
		g.changes++
		n.properties, n.changed = c.properties, c.changed
	}
	for _, e := range c.edges {
		switch mine := g.edges.get(e.id); {
		case mine == nil && !g.removed.after(e.id, e.changed):
			g.createEdge(e) //nolint:errcheck // it fails if neither end is here
		case mine != nil && supersedes(e.changed, e.properties, mine.changed, mine.properties):
			g.changes++
			mine.properties, mine.changed = e.properties, e.changed
		}
	}
}

// supersedes reports whether the properties theirs, which were set at the time changed, replace those in own. Contents break
// a tie, or servers would keep different copies for good. A time of 0 is unknown, and replaces nothing.
func supersedes(changed uint64, theirs properties, ownChanged uint64, own properties) bool {
	if changed != ownChanged || changed == 0 {
		return changed > ownChanged
	}
	return slices.CompareFunc(theirs, own, func(a, b pair) int {
		return cmp.Or(cmp.Compare(a.key, b.key), cmp.Compare(a.value, b.value))
	}) > 0
}

// edgeRemoved applies the removal of an edge on another server, unless it was
// changed later. Its ends may have been removed, too, and only remained because of
// it.
func (g *Graph) edgeRemoved(id, at uint64) {
	g.removed.add(id, at)
	if e := g.edges.get(id); e != nil && e.changed < at {
		source, target := e.source, e.target
		g.removeEdge(id) //nolint:errcheck // it exists
		g.nodeRemoved(source, g.removed.last(source))
		g.nodeRemoved(target, g.removed.last(target))
	}
}

// nodeRemoved applies the removal of a node on another server, unless it was
// changed later or has edges.
func (g *Graph) nodeRemoved(id, at uint64) {
	if n := g.nodes.get(id); n != nil && n.changed < at && !n.used() {
		g.removeNode(id) //nolint:errcheck // it exists and has no edges
		delete(g.global, id)
	}
}

// removeAll applies a clear or load that the other servers have executed.
func (g *Graph) removeAll(below, at uint64) {
	if below == 0 {
		return
	}
	g.removed.addAll(below, at)
	for _, id := range slices.Sorted(maps.Keys(g.edges.slots)) { // sorted, so that all servers use the same order
		if id < below && g.edges.get(id).changed < at {
			g.removeEdge(id) //nolint:errcheck // it exists
		}
	}
	for _, id := range slices.Sorted(maps.Keys(g.nodes.slots)) {
		if id < below {
			g.nodeRemoved(id, at)
		}
	}
}

var digestTable = crc64.MakeTable(crc64.ECMA)

// digest returns a number that is the same on all servers that have the same
// properties and outgoing edges of a node, or 0 if there is neither the node nor an
// edge that begins there.
func (s *store) digest(id uint64) uint64 {
	var room [256]byte
	sum, out := uint64(0), []uint32(nil)
	if n := s.nodes.get(id); n != nil {
		sum, out = crc64.Checksum(n.properties.append(room[:0]), digestTable), n.out
	} else {
		out = s.orphans(id)
	}
	for _, slot := range out {
		e := &s.edges.rows[slot]
		b := mpack.AppendUint(room[:0], e.id)
		b = mpack.AppendUint(b, e.target)
		sum += crc64.Checksum(e.properties.append(b), digestTable) // a sum does not depend on the order of the edges
	}
	return sum
}
