package graph

import (
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Pack implements engine.Engine:
//
//	[{node: [properties, [in-edge…], [out-edge…]]}, {edge: [properties, source, target]}, {known node: 0}, scores, trees]
//
// Properties map text to text; scores and trees are those of an index.
func (g *Graph) Pack(b []byte) []byte {
	b = mpack.AppendArrayHeader(b, 5)
	b = mpack.AppendMapHeader(b, g.nodes.len())
	for _, id := range slices.Sorted(maps.Keys(g.nodes.slots)) {
		b = mpack.AppendUint(b, id)
		b = g.appendNode(b, g.nodes.get(id))
	}
	b = mpack.AppendMapHeader(b, g.edges.len())
	for _, id := range slices.Sorted(maps.Keys(g.edges.slots)) {
		e := g.edges.get(id)
		b = mpack.AppendUint(b, id)
		b = mpack.AppendArrayHeader(b, 3)
		b = e.properties.append(b)
		b = mpack.AppendUint(b, e.source)
		b = mpack.AppendUint(b, e.target)
	}
	b = mpack.AppendMapHeader(b, len(g.global))
	for _, id := range slices.Sorted(maps.Keys(g.global)) {
		b = mpack.AppendUint(b, id)
		b = mpack.AppendUint(b, 0)
	}
	return g.index.append(b)
}

// KeepsOwn implements engine.Keeper.
func (g *Graph) KeepsOwn() {}

// Unpack implements engine.Engine. From a peer's model, it takes only scores
// and trees, because nodes and edges belong to the servers that store them.
func (g *Graph) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	s, x := store{global: map[uint64]struct{}{}}, newIndex()
	d := mpack.Decode(r)
	d.ArrayOf(5)
	if from == engine.FromPeer {
		for range 3 {
			d.Skip()
		}
	} else {
		s.read(d)
	}
	x.read(d)
	if err := d.Err(); err != nil {
		return nil, err
	}
	if g.combine {
		return func() {
			for _, id := range slices.Sorted(slices.Values(s.ids())) {
				if c, _ := s.copyOf(id); g.nodes.get(id) == nil && g.owns(id) {
					g.mergeNode(c)
				}
			}
			g.index = x
		}, nil
	}
	if from == engine.FromPeer {
		return func() {
			g.replace(x)
			g.requeue()
			g.later.apply(&g.index, g.landmarks)
		}, nil
	}
	largest := s.largest()
	return func() {
		// Never reuse an id of the loaded or of the previous model.
		g.nextID = max(g.store.largest(), largest) + 1
		s.changes, s.next = g.changes+1, max(g.next, largest+1)
		if g.peers != nil {
			s.renew(g)
		}
		g.store = s
		g.index = x
		g.later, g.sent = journal{replaced: true}, journal{}
	}, nil
}

// read reads nodes, edges and known nodes. It drops edges from lists if they do
// not exist or do not begin or end at the node.
func (s *store) read(d *mpack.Decoder) {
	type lists struct {
		slot    uint32 // the node's slot
		in, out []uint64
	}
	var nodes []lists
	for range d.Map() {
		id := d.Uint64()
		d.ArrayOf(3)
		p, in, out := readProperties(d), readIDs(d), readIDs(d)
		if d.Err() != nil {
			return
		}
		if s.nodes.get(id) == nil {
			nodes = append(nodes, lists{s.nodes.add(id, node{id: id, properties: p}), in, out})
		}
	}
	for range d.Map() {
		e := edge{id: d.Uint64()}
		d.ArrayOf(3)
		e.properties, e.source, e.target = readProperties(d), d.Uint64(), d.Uint64()
		if d.Err() != nil {
			return
		}
		if s.edges.get(e.id) == nil {
			s.edges.add(e.id, e)
		}
	}
	for _, l := range nodes {
		n := &s.nodes.rows[l.slot]
		for _, id := range l.in {
			if e := s.edges.get(id); e != nil && e.target == n.id && !e.in {
				e.in = true
				n.in = append(n.in, s.edges.slots[id])
			}
		}
		for _, id := range l.out {
			if e := s.edges.get(id); e != nil && e.source == n.id && !e.out {
				e.out = true
				n.out = append(n.out, s.edges.slots[id])
			}
		}
	}
	for slot, e := range s.edges.rows {
		if !e.out {
			s.addUnlisted(e.source, uint32(slot))
		}
		if !e.in {
			s.addUnlisted(e.target, uint32(slot))
		}
	}
	for range d.Map() {
		id := d.Uint64()
		d.Skip()
		if d.Err() != nil {
			return
		}
		s.global[id] = struct{}{}
	}
}

// hasEpochs reports whether servers set aside their data from before a clear or load. A removal of
// everything would then only hit the nodes of servers that have entered the epoch earlier.
func (g *Graph) hasEpochs() bool { return engine.Recorded(g.peers) }

// renew sets the time of all nodes and edges of a loaded model, which replaces
// everything that is older.
func (s *store) renew(g *Graph) {
	at := uint64(g.now().UnixNano())
	g.stamps.Loaded()
	if !g.hasEpochs() {
		g.removed.addAll(g.next, at)
	}
	for i := range s.nodes.rows {
		s.nodes.rows[i].changed = at + 1
	}
	for i := range s.edges.rows {
		s.edges.rows[i].changed = at + 1
	}
}

// State implements engine.Stateful. It keeps the next id, because the newest ids may have been
// removed, and in a cluster the times at which nodes and edges were changed and removed.
func (g *Graph) State(s *engine.State) {
	s.Uint64(&g.nextID)
	if g.peers == nil && !s.Reading() || s.Reading() && !s.More() {
		return
	}
	s.Uint64(&g.next)
	s.Of(&g.removed)
	passChanged(s, &g.nodes, func(n *node) *uint64 { return &n.changed })
	passChanged(s, &g.edges, func(e *edge) *uint64 { return &e.changed })
}

// passChanged saves or restores the time of each row's last change, in the order of their ids.
func passChanged[T any](s *engine.State, t *table[uint64, T], changed func(row *T) *uint64) {
	for _, id := range slices.Sorted(maps.Keys(t.slots)) {
		s.Uint64(changed(t.get(id)))
	}
}
