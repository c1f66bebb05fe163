package graph

import (
	"errors"
	"fmt"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// exact has the methods of edition 2, in which nodes have names, and paths and centralities are
// computed from the present graph when a client asks. The engines single and member embed it.
type exact struct {
	backend
	damping float64
}

// backend is where a graph is stored: on this server, or on those of a cluster. Its methods lock
// the model themselves.
type backend interface {
	// read calls do with the whole graph, which do must not change.
	read(c *engine.Call, do func(g *network) error) error
	// write stores a record.
	write(c *engine.Call, r record) error
	// change stores the record that decide returns for the whole graph. If decide finds a node or
	// an edge removed already, it returns the tombstone with its error.
	change(c *engine.Call, decide func(g *network) (record, error)) error
	// createNode adds a node with an unused name.
	createNode(c *engine.Call) (name string, err error)
	// createEdge adds an edge with an unused id, and its ends.
	createEdge(c *engine.Call, e record) (id uint64, err error)
	// clear deletes the graph (exclusive lock).
	clear()
}

// maxDamping bounds the iterations of PageRank, whose error shrinks by this factor in each.
const maxDamping = 0.99

// newExact builds a graph of edition 2 from the block "parameter".
func newExact(parameter *config.Value, env engine.Env) (engine.Engine, error) {
	p := config.Read(parameter, ".parameter")
	damping := p.Float("damping_factor")
	p.OptInt("landmark_num") // has no effect on exact paths
	if err := p.Err(); err != nil {
		return nil, err
	}
	if !(0 < damping && damping <= maxDamping) {
		return nil, config.InvalidParameter(fmt.Sprint("0.0 < damping_factor <= ", maxDamping))
	}
	if env.Peers == nil {
		s := &single{graph: newNetwork(false)}
		s.exact = exact{s, damping}
		return s, nil
	}
	m := newMember(env)
	m.exact = exact{m, damping}
	return m, nil
}

// nothingShared is a mixable without content: servers compute all answers from nodes and edges,
// which MIX does not carry. The mixer still needs a mixable to run commits and to cut journals.
var nothingShared = []engine.Mixable{engine.Whole[struct{}]{
	Get:    func() (none struct{}) { return none },
	Set:    func(struct{}) {},
	Add:    func(sum, _ struct{}) struct{} { return sum },
	Append: func(b []byte, _ struct{}) []byte { return mpack.AppendArrayHeader(b, 0) },
	Read:   func(d *mpack.Decoder) (none struct{}) { d.ArrayOf(0); return none },
}}

// Mixables implements engine.Engine.
func (x *exact) Mixables() []engine.Mixable { return nothingShared }

// KeepsOwn implements engine.Keeper.
func (x *exact) KeepsOwn() {}

// Handlers implements engine.Engine.
func (x *exact) Handlers() map[string]engine.Handler {
	handlers := map[string]engine.Handler{
		"create_node": x.handleCreateNode,
		"update_node": acknowledged(x.updateNode),
		"remove_node": acknowledged(x.removeNode),
		"get_node":    x.getNode,

		"create_edge": x.handleCreateEdge,
		"update_edge": acknowledged(x.updateEdge),
		"remove_edge": acknowledged(x.removeEdge),
		"get_edge":    x.getEdge,

		"get_centrality":    x.getCentrality,
		"get_shortest_path": x.getShortestPath,

		"clear": engine.Do0(func() (bool, error) { x.clear(); return true, nil }),

		// Any query can be used at any time. Clients of edition 1 call these methods anyway.
		"add_centrality_query":       acknowledged(checkQuery),
		"remove_centrality_query":    acknowledged(checkQuery),
		"add_shortest_path_query":    acknowledged(checkQuery),
		"remove_shortest_path_query": acknowledged(checkQuery),
		"update_index":               acknowledged(func(*engine.Call) error { return nil }),
	}
	for _, name := range []string{"create_node_here", "remove_global_node", "create_edge_here", "list_nodes_here",
		"list_removed_here", "get_nodes_here", "put_nodes_here", getRecords, putRecords} {
		handlers[name] = notComparable
	}
	return handlers
}

// notComparable is the handler of methods that only servers of another kind of graph call.
func notComparable(*engine.Call) error { return engine.ErrNotComparable }

// acknowledged returns the handler of a method that returns true unless it fails.
func acknowledged(do engine.Handler) engine.Handler {
	return func(c *engine.Call) error {
		if err := do(c); err != nil {
			return err
		}
		c.Out = mpack.AppendBool(c.Out, true)
		return nil
	}
}

func checkQuery(c *engine.Call) error {
	_, err := readQuery(&c.Args)
	return err
}

var (
	errNoName = errors.New("the id of a node must not be empty")
	errNoEnds = errors.New("an edge needs the ids of a source and a target")
)

func (x *exact) handleCreateNode(c *engine.Call) error {
	name, err := x.createNode(c)
	if err == nil {
		c.Out = mpack.AppendRaw(c.Out, name)
	}
	return err
}

func (x *exact) updateNode(c *engine.Call) error {
	d := mpack.Decode(&c.Args)
	r := record{name: d.String(), properties: readProperties(d), live: true}
	if err := d.Err(); err != nil {
		return err
	}
	if r.name == "" {
		return errNoName
	}
	return x.write(c, r)
}

func (x *exact) removeNode(c *engine.Call) error {
	name, err := c.Args.String()
	if err != nil {
		return err
	}
	return x.change(c, func(g *network) (record, error) { return g.nodeRemoval(name) })
}

func (x *exact) getNode(c *engine.Call) error {
	name, err := c.Args.String()
	if err != nil {
		return err
	}
	return x.read(c, func(g *network) error {
		slot, err := g.node(name)
		if err == nil {
			c.Out = g.appendNode(c.Out, &g.nodes.rows[slot])
		}
		return err
	})
}

// Only proxies use the first argument of the methods for edges.

func (x *exact) handleCreateEdge(c *engine.Call) error {
	d := mpack.Decode(&c.Args)
	d.Raw()
	v := readEdgeValue(d)
	if err := d.Err(); err != nil {
		return err
	}
	if len(v.source) == 0 || len(v.target) == 0 {
		return errNoEnds
	}
	id, err := x.createEdge(c, record{name: string(v.source), target: string(v.target), properties: v.properties, live: true})
	if err == nil {
		c.Out = mpack.AppendUint(c.Out, id)
	}
	return err
}

func (x *exact) updateEdge(c *engine.Call) error {
	d := mpack.Decode(&c.Args)
	_, id, v := d.Raw(), d.Uint64(), readEdgeValue(d)
	if err := d.Err(); err != nil {
		return err
	}
	return x.change(c, func(g *network) (record, error) { return g.edgeUpdate(id, v) })
}

func (x *exact) removeEdge(c *engine.Call) error {
	q, err := readEdge(&c.Args)
	if err != nil {
		return err
	}
	return x.change(c, func(g *network) (record, error) { return g.edgeRemoval(q.id) })
}

func (x *exact) getEdge(c *engine.Call) error {
	q, err := readEdge(&c.Args)
	if err != nil {
		return err
	}
	return x.read(c, func(g *network) error {
		e, err := g.edge(q.id)
		if err == nil {
			b := e.properties.append(mpack.AppendArrayHeader(c.Out, 3))
			c.Out = mpack.AppendRaw(mpack.AppendRaw(b, e.name), e.target)
		}
		return err
	})
}

func (x *exact) getCentrality(c *engine.Call) error {
	d := mpack.Decode(&c.Args)
	name, kind, key := d.String(), d.Int32(), mpack.Read(d, readQuery)
	if err := d.Err(); err != nil {
		return err
	}
	if kind != 0 {
		return fmt.Errorf("there is no centrality of type %d: the only type is 0, PageRank", kind)
	}
	return x.read(c, func(g *network) error {
		slot, err := g.node(name)
		if err != nil {
			return err
		}
		score := g.ranks(string(key), x.damping)[slot]
		if score == 0 {
			return fmt.Errorf("the node %.100q lacks a property that the query demands of nodes", name)
		}
		c.Out = mpack.AppendFloat64(c.Out, score)
		return nil
	})
}

func (x *exact) getShortestPath(c *engine.Call) error {
	q, err := readPathRequest(&c.Args)
	if err != nil {
		return err
	}
	selected := parseQuery(string(q.query))
	return x.read(c, func(g *network) error {
		source, err := g.node(string(q.source))
		if err != nil {
			return err
		}
		target, err := g.node(string(q.target))
		if err != nil {
			return err
		}
		path := g.shortestPath(source, target, q.longest, &selected)
		c.Out = mpack.AppendArrayHeader(c.Out, len(path))
		for _, slot := range path {
			c.Out = mpack.AppendRaw(c.Out, g.nodes.rows[slot].name)
		}
		return nil
	})
}
