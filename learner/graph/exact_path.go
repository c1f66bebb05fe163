package graph

import "slices"

// search is one half of a bidirectional breadth-first search.
type search struct {
	backward bool
	frontier []*vertex
	depth    uint32
	reached  map[*vertex]step
}

// step is how a search has reached a node.
type step struct {
	from  *vertex // nil at the start
	depth uint32
}

func newSearch(start *vertex, backward bool) *search {
	return &search{backward: backward, frontier: []*vertex{start}, reached: map[*vertex]step{start: {}}}
}

// shortestPath returns the nodes of a shortest path in the part of the graph that a query selects,
// or nil if none has at most maxHops edges. 0 means no limit. Names break ties, so the result does
// not depend on the order of edges.
func shortestPath(source, target *vertex, maxHops uint32, q *query) []*vertex {
	if !source.properties.match(q.nodes) || !target.properties.match(q.nodes) {
		return nil
	}
	ahead, back := newSearch(source, false), newSearch(target, true)
	middle := ahead.meets(back)
	for middle == nil {
		if len(ahead.frontier) == 0 || len(back.frontier) == 0 || maxHops > 0 && ahead.depth+back.depth == maxHops {
			return nil
		}
		smaller, other := ahead, back
		if len(back.frontier) < len(ahead.frontier) {
			smaller, other = back, ahead
		}
		smaller.expand(q)
		middle = smaller.meets(other)
	}
	path := ahead.trace(nil, middle)
	slices.Reverse(path)
	return back.trace(path[:len(path)-1], middle)
}

// expand advances the frontier by one edge.
func (s *search) expand(q *query) {
	s.depth++
	var next []*vertex
	for _, v := range s.frontier {
		edges := v.out
		if s.backward {
			edges = v.in
		}
		for _, e := range edges {
			far := e.to
			if s.backward {
				far = e.from
			}
			if !e.properties.match(q.edges) || !far.properties.match(q.nodes) {
				continue
			}
			before, known := s.reached[far]
			if !known {
				next = append(next, far)
			}
			if !known || before.depth == s.depth && v.name < before.from.name {
				s.reached[far] = step{v, s.depth}
			}
		}
	}
	s.frontier = next
}

// meets returns the node with the smallest name in the frontier that the other search has reached, or nil.
func (s *search) meets(other *search) (middle *vertex) {
	for _, v := range s.frontier {
		if _, ok := other.reached[v]; ok && (middle == nil || v.name < middle.name) {
			middle = v
		}
	}
	return middle
}

// trace appends the nodes from one that was reached back to the start.
func (s *search) trace(path []*vertex, v *vertex) []*vertex {
	for ; v != nil; v = s.reached[v].from {
		path = append(path, v)
	}
	return path
}
