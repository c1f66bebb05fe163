package graph

import "slices"

// view is the graph in the form that index runs use. The rank of a node is its
// position in ascending order of ids. Ends of edges that are not on this server
// have ranks after all local nodes.
type view struct {
	changes uint64 // store.changes when the view was made

	ids     []uint64 // the ids of the local nodes, ascending
	remote  []uint64 // the ids of edge ends that are not local, ascending
	slots   []uint32 // the slots of the local nodes
	out, in arcs
}

// arcs are the edges of all nodes in one direction. The edges of a node are
// adjacent, in the order of its list.
type arcs struct {
	start []uint32 // index of a node's first edge; the last element is the end
	far   []uint32 // rank of the other end
	edge  []uint32 // slot of the edge
}

func (a *arcs) of(rank uint32) (from, to uint32) { return a.start[rank], a.start[rank+1] }

// size returns the number of ranks.
func (v *view) size() int { return len(v.ids) + len(v.remote) }

// id returns the id of the node with a rank.
func (v *view) id(rank uint32) uint64 {
	if int(rank) < len(v.ids) {
		return v.ids[rank]
	}
	return v.remote[int(rank)-len(v.ids)]
}

// rank returns the rank of a node that is local or at the end of an edge.
func (v *view) rank(id uint64) (uint32, bool) {
	if i, ok := slices.BinarySearch(v.ids, id); ok {
		return uint32(i), true
	}
	i, ok := slices.BinarySearch(v.remote, id)
	return uint32(len(v.ids) + i), ok
}

func newView(s *store) *view {
	v := &view{changes: s.changes, ids: make([]uint64, 0, s.nodes.len())}
	for id := range s.nodes.slots {
		v.ids = append(v.ids, id)
	}
	slices.Sort(v.ids)
	v.slots = make([]uint32, len(v.ids))
	ranks := make([]uint32, len(s.nodes.rows)) // by slot
	for i, id := range v.ids {
		v.slots[i], _ = s.nodes.find(id)
		ranks[v.slots[i]] = uint32(i)
	}
	for _, e := range s.edges.rows {
		if e.out != e.in {
			far := e.source
			if e.out {
				far = e.target
			}
			if _, here := s.nodes.find(far); !here {
				v.remote = append(v.remote, far)
			}
		}
	}
	slices.Sort(v.remote)
	v.remote = slices.Compact(v.remote)
	rankOf := func(id uint64) uint32 {
		if slot, ok := s.nodes.find(id); ok {
			return ranks[slot]
		}
		i, _ := slices.BinarySearch(v.remote, id)
		return uint32(len(v.ids) + i)
	}
	v.out.fill(v, s, func(n *node) []uint32 { return n.out }, func(e *edge) uint64 { return e.target }, rankOf)
	v.in.fill(v, s, func(n *node) []uint32 { return n.in }, func(e *edge) uint64 { return e.source }, rankOf)
	return v
}

func (a *arcs) fill(v *view, s *store, list func(*node) []uint32, far func(*edge) uint64, rank func(uint64) uint32) {
	total := 0
	for _, slot := range v.slots {
		total += len(list(&s.nodes.rows[slot]))
	}
	a.start = make([]uint32, 1, len(v.ids)+1)
	a.far = make([]uint32, 0, total)
	a.edge = make([]uint32, 0, total)
	for _, slot := range v.slots {
		for _, e := range list(&s.nodes.rows[slot]) {
			a.far = append(a.far, rank(far(&s.edges.rows[e])))
			a.edge = append(a.edge, e)
		}
		a.start = append(a.start, uint32(len(a.far)))
	}
}

// selection is the part of a view that a query selects.
type selection struct {
	nodes []bool // by rank; nodes that are not local are always selected
	edges []bool // by slot; nil if the query matches all
}

func (v *view) choose(s *store, q *query) selection {
	c := selection{nodes: make([]bool, v.size())}
	for i := range c.nodes {
		c.nodes[i] = i >= len(v.ids) || s.nodes.rows[v.slots[i]].properties.match(q.nodes)
	}
	if len(q.edges) > 0 {
		c.edges = make([]bool, len(s.edges.rows))
		for i := range c.edges {
			c.edges[i] = s.edges.rows[i].properties.match(q.edges)
		}
	}
	return c
}

func (c *selection) edge(slot uint32) bool { return c.edges == nil || c.edges[slot] }
