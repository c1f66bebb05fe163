package graph

import "slices"

// search is one half of a bidirectional breadth-first search.
type search struct {
	*network
	backward bool
	frontier []uint32
	depth    uint32
	reached  map[uint32]step
}

// step is how a search has reached a node.
type step struct {
	from  uint32 // the slot of the previous node, unless depth is 0
	depth uint32
}

func (g *network) newSearch(start uint32, backward bool) *search {
	return &search{network: g, backward: backward, frontier: []uint32{start}, reached: map[uint32]step{start: {}}}
}

// shortestPath returns the slots of the nodes of a shortest path in the part of the graph that a query selects,
// or nil if none has at most maxHops edges. 0 means no limit. Names break ties, so the result does
// not depend on the order of edges.
func (g *network) shortestPath(source, target uint32, maxHops uint32, q *query) []uint32 {
	if !g.nodes.rows[source].properties.match(q.nodes) || !g.nodes.rows[target].properties.match(q.nodes) {
		return nil
	}
	ahead, back := g.newSearch(source, false), g.newSearch(target, true)
	middle, met := ahead.meets(back)
	for !met {
		if len(ahead.frontier) == 0 || len(back.frontier) == 0 || maxHops > 0 && ahead.depth+back.depth == maxHops {
			return nil
		}
		smaller, other := ahead, back
		if len(back.frontier) < len(ahead.frontier) {
			smaller, other = back, ahead
		}
		smaller.expand(q)
		middle, met = smaller.meets(other)
	}
	path := ahead.trace(nil, middle)
	slices.Reverse(path)
	return back.trace(path[:len(path)-1], middle)
}

// expand advances the frontier by one edge.
func (s *search) expand(q *query) {
	s.depth++
	var next []uint32
	for _, v := range s.frontier {
		edges := s.nodes.rows[v].out
		if s.backward {
			edges = s.nodes.rows[v].in
		}
		for _, slot := range edges {
			e := &s.edges.rows[slot]
			far := e.to
			if s.backward {
				far = e.from
			}
			if !e.properties.match(q.edges) || len(q.nodes) > 0 && !s.nodes.rows[far].properties.match(q.nodes) {
				continue
			}
			before, known := s.reached[far]
			if !known {
				next = append(next, far)
			}
			if !known || before.depth == s.depth && s.precedes(v, before.from) {
				s.reached[far] = step{v, s.depth}
			}
		}
	}
	s.frontier = next
}

// meets returns the node with the smallest name in the frontier that the other search has reached, if any.
func (s *search) meets(other *search) (middle uint32, met bool) {
	for _, v := range s.frontier {
		if _, ok := other.reached[v]; ok && (!met || s.precedes(v, middle)) {
			middle, met = v, true
		}
	}
	return middle, met
}

// precedes reports whether the node in slot a has a smaller name than the node in slot b.
func (g *network) precedes(a, b uint32) bool { return g.nodes.rows[a].name < g.nodes.rows[b].name }

// trace appends the nodes from v, which the search has reached, back to the start.
func (s *search) trace(path []uint32, v uint32) []uint32 {
	for ; s.reached[v].depth > 0; v = s.reached[v].from {
		path = append(path, v)
	}
	return append(path, v)
}
