package graph

import (
	"context"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// nested is an additional last argument that keeps the called server from calling others in turn.
// Other implementations ignore it.
var nested = mpack.AppendBool(nil, true)

// copied is like nested for get_node, which then also returns a nodeCopy.
var copied = mpack.AppendUint(nil, copyWanted)

const copyWanted = 2

// mayAsk reports whether to call other servers for missing nodes and edges. It
// must be called after the method's arguments have been read.
func (g *Graph) mayAsk(c *engine.Call) bool {
	return g.peers != nil && !c.Replaying() && c.Args.Len() == 0
}

// question is a call of a method that only reads.
type question struct {
	method    string
	missing   missing // the error of servers that lack the node or edge
	arguments [][]byte
}

func askNode(q request) question {
	return question{"get_node", errGetNode, [][]byte{mpack.AppendRaw(nil, q.key), nested}}
}

func askCopy(q request) question {
	return question{"get_node", errGetNode, [][]byte{mpack.AppendRaw(nil, q.key), copied}}
}

func askEdge(q request) question {
	return question{"get_edge", errGetEdge, [][]byte{mpack.AppendRaw(nil, q.key), mpack.AppendUint(nil, q.id), nested}}
}

// answerer is the server that answered a question. replica reports whether the
// calling server should have the node, too: whether it is one of the first
// reachable servers in ring order.
type answerer struct {
	engine.Peer
	replica bool
}

// ask calls the other servers of a key. The answer is nil if none has it.
func (g *Graph) ask(ctx context.Context, key []byte, q question) (from answerer, answer []byte) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	owners, err := g.peers.Owners(ctx, key, replicas+1)
	if err != nil {
		return from, nil
	}
	reached, passed := 0, false
	for i, o := range owners {
		if o.Self {
			from.replica, passed = reached < replicas, true
			continue
		}
		if passed && (answer != nil || i >= replicas && reached > 0) {
			break // the last server is only a stand-in for another
		}
		result, err := g.peers.Call(ctx, o, q.method, q.arguments...)
		switch {
		case err == nil:
			reached++
			if answer == nil {
				from.Peer, answer = o, result
			}
		case err.Error() == q.missing.Error():
			reached++
		}
	}
	return from, answer
}

// adoptNode copies a node and its outgoing edges from another server if it is
// missing here and belongs here. Incoming edges are copied with the nodes where
// they begin.
func (g *Graph) adoptNode(c *engine.Call, q request) {
	c.RLock()
	here := g.nodes.get(q.id) != nil
	c.Unlock()
	if here {
		return
	}
	from, answer := g.ask(c.Context, q.key, askCopy(q))
	if answer == nil || !from.replica {
		return
	}
	n, err := g.readAnswer(c, from.Peer, q, answer)
	if err != nil {
		g.log.Debug("cannot take over a node", "node", q.id, "from", from.Addr, "error", err)
		return // a node without some of its edges would be worse than none
	}
	c.Lock()
	defer c.Unlock()
	g.removed.renew(&n)
	c.Instead("put_nodes_here", mpack.AppendRaw(mpack.AppendArrayHeader(nil, 1), n.append(nil)), noNumbers, noNumbers)
	g.mergeNode(n)
	g.noteCopies(c, n)
	g.log.Debug("took over a node", "node", q.id, "from", from.Addr)
}

// readAnswer reads the answer to askCopy. Some servers return only the ids of the
// edges, which readAnswer then gets, too.
func (g *Graph) readAnswer(c *engine.Call, from engine.Peer, q request, answer []byte) (n nodeCopy, err error) {
	r := mpack.NewReader(answer)
	d := mpack.Decode(&r)
	size := d.Array()
	n = nodeCopy{id: q.id, properties: readProperties(d)}
	d.Skip() // the incoming edges
	out := readIDs(d)
	if size == 4 {
		if n = readNodeCopy(d); n.id != q.id {
			d.Fail(errGetNode)
		}
	}
	if err := d.Err(); err != nil || size == 4 {
		return n, err
	}
	for _, id := range out {
		e, err := g.fetchEdge(c, from, request{key: q.key, id: id})
		if err == errGetEdge {
			continue // exists already or was removed in the meantime
		}
		if err != nil {
			return n, err
		}
		n.edges = append(n.edges, e)
	}
	return n, nil
}

// fetchEdge gets an edge from another server.
func (g *Graph) fetchEdge(c *engine.Call, from engine.Peer, q request) (e edge, err error) {
	c.RLock()
	here := g.edges.get(q.id) != nil
	c.Unlock()
	if here {
		return e, errGetEdge
	}
	ask := askEdge(q)
	answer, err := g.peers.Call(c.Context, from, ask.method, ask.arguments...)
	if err != nil {
		if err.Error() == ask.missing.Error() {
			err = ask.missing
		}
		return e, err
	}
	return decodeEdge(answer, q.id)
}

func decodeEdge(answer []byte, id uint64) (edge, error) {
	r := mpack.NewReader(answer)
	d := mpack.Decode(&r)
	v := readEdgeValue(d)
	if err := d.Err(); err != nil {
		return edge{}, err
	}
	return v.edge(id)
}

// adoptEdge copies an edge from another server of its source if it is missing
// here and belongs here. The key must be the id of the source.
func (g *Graph) adoptEdge(c *engine.Call, q request) {
	source, err := parseID(q.key)
	if err != nil {
		return
	}
	c.RLock()
	here := g.edges.get(q.id) != nil
	c.Unlock()
	if here {
		return
	}
	from, answer := g.ask(c.Context, q.key, askEdge(q))
	if answer == nil || !from.replica {
		return
	}
	e, err := decodeEdge(answer, q.id)
	if err != nil || e.source != source {
		return
	}
	g.adoptNode(c, request{key: q.key, id: source}) // including this edge
	c.Lock()
	defer c.Unlock()
	c.Instead("create_edge_here", mpack.AppendUint(nil, q.id), answer)
	if err := g.newEdge(e); err != nil {
		c.Instead("put_nodes_here", noNumbers, noNumbers, noNumbers) // a replay would report the error as a loss
		if err != errEdgeExists {
			g.log.Debug("cannot take over an edge", "edge", q.id, "error", err)
		}
	}
}
