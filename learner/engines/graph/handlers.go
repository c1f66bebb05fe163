package graph

import (
	"errors"
	"fmt"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Handlers implements engine.Engine.
func (g *Graph) Handlers() map[string]engine.Handler {
	return map[string]engine.Handler{
		"create_node": g.handleCreateNode,
		"update_node": g.change(readNodeUpdate, g.updateNode, g.adoptNode),
		"remove_node": g.handleRemoveNode,
		"get_node":    g.get(readNodeQuestion, g.findNode, askNode),

		"create_edge": g.handleCreateEdge,
		"update_edge": g.change(readEdgeUpdate, g.updateEdge, g.adoptEdge),
		"remove_edge": g.change(readEdge, g.removeEdgeHere, g.adoptEdge),
		"get_edge":    g.get(readEdge, g.findEdge, askEdge),

		"add_centrality_query":       changeQuery(g.addRanking),
		"remove_centrality_query":    changeQuery(g.removeRanking),
		"get_centrality":             engine.Do(readCentralityRequest, g.centrality),
		"add_shortest_path_query":    changeQuery(g.addForest),
		"remove_shortest_path_query": changeQuery(g.removeForest),
		"get_shortest_path":          g.handleGetShortestPath,

		"update_index": engine.Do0(g.updateIndex),
		"clear":        g.handleClear,

		"create_node_here":   engine.Do(readNode, g.createNodeHere),
		"remove_global_node": g.handleRemoveGlobalNode,
		"create_edge_here":   engine.Do(readNewEdge, g.createEdgeHere),
		"list_nodes_here":    engine.Append1(g.listNodes),
		"list_removed_here":  engine.Append1(g.listRemoved),
		"get_nodes_here":     g.getNodes,
		"put_nodes_here":     g.handlePutNodes,
		getRecords:           notComparable,
		putRecords:           notComparable,
	}
}

// Errors with the original's texts.
var (
	errCentrality        = errors.New("centrality")
	errUnknownCentrality = errors.New("unknown_centrality_type")
	errPathSource        = errors.New("shortest_path:src")
	errPathTarget        = errors.New("shortest_path:tgt")
	errUnknownQuery      = errors.New("unknown_query")
	errNotStandalone     = errors.New("manual mix is available only in standalone mode.") //nolint:staticcheck // the original's text
)

func (g *Graph) findNode(b []byte, q request) ([]byte, error) {
	n := g.nodes.get(q.id)
	if n == nil {
		return nil, errGetNode
	}
	if q.copied {
		whole, _ := g.copyOf(q.id)
		return whole.append(g.appendNodeFields(mpack.AppendArrayHeader(b, 4), n)), nil
	}
	return g.appendNode(b, n), nil
}

func (g *Graph) findEdge(b []byte, q request) ([]byte, error) {
	e := g.edges.get(q.id)
	if e == nil {
		return nil, errGetEdge
	}
	return e.append(b), nil
}

// changeQuery returns the handler of a method whose only argument is a preset
// query.
func changeQuery(do func(key string)) engine.Handler {
	return engine.Do(readQuery, func(key []byte) (bool, error) {
		do(string(key))
		return true, nil
	})
}

type centralityRequest struct {
	node  uint64
	query []byte
}

func readCentralityRequest(r *mpack.Reader) (q centralityRequest, err error) {
	d := mpack.Decode(r)
	key, kind := d.Raw(), d.Int32()
	q.query = mpack.Read(d, readQuery)
	if err := d.Err(); err != nil {
		return q, err
	}
	if q.node, err = parseID(key); err == nil && kind != 0 {
		err = fmt.Errorf("unknown centrality type: %d", kind)
	}
	return q, err
}

func (g *Graph) centrality(q centralityRequest) (float64, error) {
	r := g.rankings[string(q.query)]
	if r == nil {
		return 0, errUnknownCentrality
	}
	value, ok := r.of(q.node)
	if !ok {
		return 0, errCentrality
	}
	return value, nil
}

// pathRequest is [source, target, longest, query]. Missing elements at the end
// are empty.
type pathRequest struct {
	source, target []byte
	longest        uint32
	query          []byte
}

func readPathRequest(r *mpack.Reader) (pathRequest, error) {
	d := mpack.Decode(r)
	var q pathRequest
	n := d.Array()
	if n > 0 {
		q.source = d.Raw()
	}
	if n > 1 {
		q.target = d.Raw()
	}
	if n > 2 {
		q.longest = d.Uint32()
	}
	if n > 3 {
		q.query = mpack.Read(d, readQuery)
	} else {
		q.query = []byte("\x92\x90\x90") // the query that matches everything
	}
	for range n - 4 {
		d.Skip()
	}
	return q, d.Err()
}

func (g *Graph) handleGetShortestPath(c *engine.Call) error {
	q, err := readPathRequest(&c.Args)
	if err != nil {
		return err
	}
	source, err := parseID(q.source)
	if err != nil {
		return err
	}
	target, err := parseID(q.target)
	if err != nil {
		return err
	}
	c.Acquire()
	if !g.exists(c, request{key: q.source, id: source}, q.query) {
		return errPathSource
	}
	if !g.exists(c, request{key: q.target, id: target}, q.query) {
		return errPathTarget
	}
	f := g.forests[string(q.query)]
	if f == nil {
		return errUnknownQuery
	}
	var room [64]uint64
	path := f.path(room[:0], source, target, uint64(q.longest))
	c.Out = mpack.AppendArrayHeader(c.Out, len(path))
	for _, id := range path {
		c.Out = appendID(c.Out, id)
	}
	return nil
}

// updateIndex makes an index run. In a cluster, MIX does this instead.
func (g *Graph) updateIndex() (bool, error) {
	if g.peers != nil {
		return false, errNotStandalone
	}
	g.replace(g.run())
	return true, nil
}

func (g *Graph) createNodeHere(q request) (bool, error) {
	g.newNode(q.id)
	return true, nil
}

// handleRemoveGlobalNode removes a node from the list of all nodes. Another server
// has removed it.
func (g *Graph) handleRemoveGlobalNode(c *engine.Call) error {
	q, err := readNode(&c.Args)
	if err != nil {
		return err
	}
	c.Acquire()
	if at := g.time(c); at > 0 {
		g.removed.add(q.id, at)
		switch n := g.nodes.get(q.id); {
		case n == nil:
		case n.used(): // the edges are outdated, unless remove_node has failed here
			if decided(c, func() bool { return n.refused }) {
				n.changed, n.refused = max(n.changed, at+1), false
			}
		case decided(c, func() bool { return !g.peers.Owns(q.key, replicas) }):
			// The node is only here because one of its owners was down. Its owners receive their own calls to remove it.
			g.nodeRemoved(q.id, at)
		}
	}
	if err := g.removeGlobal(q.id); err != nil {
		return err
	}
	c.Out = mpack.AppendBool(c.Out, true)
	return nil
}

// decided is like c.Number for a condition.
func decided(c *engine.Call, holds func() bool) bool {
	n, err := c.Number(func() (uint64, error) {
		if holds() {
			return 1, nil
		}
		return 0, nil
	})
	return err == nil && n == 1
}

// handleClear deletes everything but the next id. In a cluster without a manifest, it first records
// the clear for servers that are down.
func (g *Graph) handleClear(c *engine.Call) error {
	if g.peers != nil && !c.Replaying() && !g.hasEpochs() {
		c.Lock()
		below, at := g.next, uint64(g.now().UnixNano())
		c.Instead("put_nodes_here", noNumbers, appendNumbers(nil, below, at), noNumbers)
		g.removeAll(below, at)
		g.stamps.Note(c, at, g.now())
		c.Unlock()
	}
	c.Lock()
	g.clear()
	c.Out = mpack.AppendBool(c.Out, true)
	return nil
}

// readNewEdge reads the id and the value of an edge.
func readNewEdge(r *mpack.Reader) (edge, error) {
	d := mpack.Decode(r)
	id, v := d.Uint64(), readEdgeValue(d)
	if err := d.Err(); err != nil {
		return edge{}, err
	}
	return v.edge(id)
}

func (g *Graph) createEdgeHere(e edge) (bool, error) { return true, g.newEdge(e) }
