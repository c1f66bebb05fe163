package graph

import (
	"strconv"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// single is the engine of a standalone server in edition 2.
type single struct {
	exact
	graph *network
	next  uint64 // the id of the next edge or unnamed node
}

func (s *single) read(c *engine.Call, do func(g *network) error) error {
	c.RLock()
	return do(s.graph)
}

func (s *single) write(c *engine.Call, r record) error {
	c.Lock()
	s.store(r)
	return nil
}

func (s *single) change(c *engine.Call, decide func(g *network) (record, error)) error {
	c.Lock()
	r, err := decide(s.graph)
	if err == nil {
		s.store(r)
	}
	return err
}

func (s *single) createNode(c *engine.Call) (name string, err error) {
	c.Lock()
	for name == "" || s.graph.nodes.get(name) != nil {
		name = strconv.FormatUint(s.next, 10)
		s.next++
	}
	s.store(record{name: name, live: true})
	return name, nil
}

func (s *single) createEdge(c *engine.Call, e record) (id uint64, err error) {
	c.Lock()
	e.id = s.next
	s.next++
	for _, r := range e.withEnds() {
		s.store(r)
	}
	return e.id, nil
}

func (s *single) store(r record) {
	old := s.graph.stored(r.key())
	r = r.after(&old, 0)
	s.graph.merge(&r)
}

func (s *single) clear() { s.graph = newNetwork(false) }

// Pack implements engine.Engine.
func (s *single) Pack(b []byte) []byte { return appendModel(b, s.next, s.graph.records()) }

// Unpack implements engine.Engine. Ids of the loaded and of the previous model are never reused.
func (s *single) Unpack(r *mpack.Reader, _ engine.Source) (commit func(), err error) {
	next, list, err := readModel(r)
	if err != nil {
		return nil, err
	}
	g := newNetwork(false)
	for i := range list {
		g.merge(&list[i])
	}
	return func() { s.graph, s.next = g, max(s.next, next) }, nil
}

// Status implements engine.Engine.
func (s *single) Status(set func(key, value string)) {
	set("local_node_num", strconv.Itoa(s.graph.nodes.len()))
	set("global_node_num", strconv.Itoa(s.graph.nodes.len()))
	set("local_edge_num", strconv.Itoa(s.graph.edges.len()))
}
