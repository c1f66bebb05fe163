package graph

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
)

// missing is the error for a node or an edge that is not on this server. The
// texts are the original's.
type missing string

func (m missing) Error() string { return string(m) }

const (
	errGetNode    missing = "get_node"
	errUpdateNode missing = "update_node"
	errRemoveNode missing = "remove_node"
	errGetEdge    missing = "get_edge"
	errUpdateEdge missing = "update_edge:eid"
	errRemoveEdge missing = "remove_edge:eid"
)

var (
	errRemoveGlobalNode = errors.New("remove_global_node")
	errEdgeExists       = errors.New("edge_exists")
)

// store contains the nodes and edges of this server, and the ids of all known
// nodes of the cluster.
type store struct {
	nodes   table[uint64, node]
	edges   table[uint64, edge]
	global  map[uint64]struct{}
	changes uint64 // the number of changes, to detect that derived data are outdated
	next    uint64 // larger than all ids that nodes and edges have had

	// unlisted maps the id of a node to the slots of edges that begin or end
	// there but are not in its lists, usually because the node is on another
	// server.
	unlisted map[uint64][]uint32
}

// node is a vertex. Its lists hold slots of edges.
type node struct {
	id         uint64
	changed    uint64 // when it was updated, as in removals; 0 if never, or if standalone
	properties properties
	in, out    []uint32
	refused    bool // whether remove_node has failed here, but may succeed on another server
}

// used reports whether the node has edges.
func (n *node) used() bool { return len(n.in)+len(n.out) > 0 }

// edge is a directed edge. It is listed at each end that existed on this server when the edge was
// created. Other ends may be on other servers or not exist.
type edge struct {
	id, changed    uint64 // changed is as in node
	properties     properties
	source, target uint64
	out, in        bool // whether the edge is listed at its source, and at its target
}

// createNode adds a node without properties and edges unless it exists.
func (s *store) createNode(id uint64) {
	if s.global == nil {
		s.global = map[uint64]struct{}{}
	}
	s.global[id] = struct{}{}
	if s.nodes.get(id) != nil {
		return
	}
	s.changes++
	s.next = max(s.next, id+1)
	s.nodes.add(id, node{id: id})
}

// removeNode removes a node without edges. It stays in the list of known nodes.
func (s *store) removeNode(id uint64) error {
	n := s.nodes.get(id)
	if n == nil {
		return errRemoveNode
	}
	if n.used() {
		return fmt.Errorf("graph_wo_index::remove_node node id=%d cannot be removed because it has edges", id)
	}
	s.changes++
	s.nodes.remove(id)
	return nil
}

// ids returns the ids of all nodes here, and of remote nodes that are sources of local edges.
func (s *store) ids() []uint64 {
	ids := slices.Collect(maps.Keys(s.nodes.slots))
	for id := range s.unlisted {
		if s.nodes.get(id) == nil && len(s.orphans(id)) > 0 {
			ids = append(ids, id)
		}
	}
	return ids
}

// orphans returns the slots of edges that begin at a node that is not here.
func (s *store) orphans(id uint64) (slots []uint32) {
	for _, slot := range s.unlisted[id] {
		if e := &s.edges.rows[slot]; e.source == id && !e.out {
			slots = append(slots, slot)
		}
	}
	return slots
}

// dropNode deletes a node that other servers store, with its outgoing edges.
func (s *store) dropNode(id uint64) {
	for _, slot := range s.orphans(id) {
		s.removeEdge(s.edges.rows[slot].id) //nolint:errcheck // it exists
	}
	n := s.nodes.get(id)
	if n == nil {
		return
	}
	for len(n.out) > 0 {
		s.removeEdge(s.edges.rows[n.out[0]].id) //nolint:errcheck // it exists
	}
	for _, slot := range n.in {
		s.edges.rows[slot].in = false
		s.addUnlisted(id, slot)
	}
	s.changes++
	s.nodes.remove(id)
}

// removeGlobal removes a node from the list of known nodes.
func (s *store) removeGlobal(id uint64) error {
	if _, ok := s.global[id]; !ok {
		return errRemoveGlobalNode
	}
	delete(s.global, id)
	return nil
}

// createEdge adds an edge and lists it at its local ends. At least one end must be on this server.
func (s *store) createEdge(e edge) error {
	if _, ok := s.edges.find(e.id); ok {
		return errEdgeExists
	}
	from, to := s.nodes.get(e.source), s.nodes.get(e.target)
	if from == nil && to == nil {
		return fmt.Errorf("graph_wo_index::create_edge unknown src id=%d tgt id=%d", e.source, e.target)
	}
	s.changes++
	s.next = max(s.next, e.id+1)
	e.out, e.in = from != nil, to != nil
	slot := s.edges.add(e.id, e)
	if e.out {
		from.out = append(from.out, slot)
	} else {
		s.addUnlisted(e.source, slot)
	}
	if e.in {
		to.in = append(to.in, slot)
	} else {
		s.addUnlisted(e.target, slot)
	}
	return nil
}

// addUnlisted records that an edge is not in the lists of an end.
func (s *store) addUnlisted(end uint64, slot uint32) {
	if s.unlisted == nil {
		s.unlisted = map[uint64][]uint32{}
	}
	s.unlisted[end] = append(s.unlisted[end], slot)
}

// removeUnlisted undoes addUnlisted.
func (s *store) removeUnlisted(end uint64, slot uint32) {
	if rest := without(s.unlisted[end], slot); len(rest) > 0 {
		s.unlisted[end] = rest
	} else {
		delete(s.unlisted, end)
	}
}

// listEdges adds to the lists of a node the edges that were created before it.
func (s *store) listEdges(id uint64) {
	n := s.nodes.get(id)
	if n == nil {
		return
	}
	s.changes++
	for _, slot := range s.unlisted[id] {
		e := &s.edges.rows[slot]
		if e.source == id && !e.out {
			e.out = true
			n.out = append(n.out, slot)
		}
		if e.target == id && !e.in {
			e.in = true
			n.in = append(n.in, slot)
		}
	}
	delete(s.unlisted, id)
}

// updateEdge replaces the properties of an edge.
func (s *store) updateEdge(q request) error {
	e := s.edges.get(q.id)
	if e == nil {
		return errUpdateEdge
	}
	s.changes++
	e.properties, e.changed = q.properties, q.after(e.changed)
	return nil
}

// removeEdge removes an edge. In the lists of its ends, the last edge takes its
// place.
func (s *store) removeEdge(id uint64) error {
	slot, ok := s.edges.find(id)
	if !ok {
		return errRemoveEdge
	}
	s.changes++
	e := &s.edges.rows[slot]
	if e.out {
		n := s.nodes.get(e.source)
		n.out = without(n.out, slot)
	} else {
		s.removeUnlisted(e.source, slot)
	}
	if e.in {
		n := s.nodes.get(e.target)
		n.in = without(n.in, slot)
	} else {
		s.removeUnlisted(e.target, slot)
	}
	s.edges.remove(id)
	return nil
}

func without(list []uint32, slot uint32) []uint32 {
	if i := slices.Index(list, slot); i >= 0 {
		last := len(list) - 1
		list[i] = list[last]
		list = list[:last]
	}
	return list
}

// smallest returns the smallest id of a node, or math.MaxUint64 if there is none.
func (s *store) smallest() uint64 {
	id := uint64(math.MaxUint64)
	for n := range s.nodes.slots {
		id = min(id, n)
	}
	return id
}

// largest returns the largest id of a node or an edge, or 0 if there is none.
func (s *store) largest() uint64 {
	var id uint64
	for n := range s.nodes.slots {
		id = max(id, n)
	}
	for e := range s.edges.slots {
		id = max(id, e)
	}
	return id
}
