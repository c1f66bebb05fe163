// Package graph stores a graph of nodes and directed edges, both with
// properties. It computes the centrality of nodes (PageRank) and paths between
// nodes, in the part of the graph that a query selects. In a cluster, the hash
// ring assigns each node to two servers by its id, and an edge is stored on the
// servers of its source.
//
// In edition 2, whose files begin with "exact", ids of nodes are any names, and
// answers are computed from the present graph.
//
// In edition 1, ids are numbers. Index runs approximate the scores, and short
// paths through landmarks, for preset queries. MIX shares the results.
package graph

import (
	"log/slog"
	"strconv"
	"time"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/edition"
	"github.com/jubatus/jubatus-go/learner/engine/stamps"
)

// Graph is the engine of the graph service in edition 1.
type Graph struct {
	damping   float64
	landmarks int          // the maximum number of landmarks in a forest
	peers     engine.Peers // nil if standalone
	combine   bool         // see engine.Env.Combine
	now       func() time.Time
	log       *slog.Logger
	mixables  []engine.Mixable

	store
	index
	nextID  uint64 // the next id of a node or an edge; unused in a cluster
	removed removals
	stamps  *stamps.Corrector // nil if standalone

	// Changes by clients before and after the last diff. These fields and the
	// view are used only by MIX and with the model locked for writing.
	sent, later journal
	view        *view
	rejoined    time.Time // when Rejoin was first called
}

// New builds a graph from its configuration. Errors are those of package
// config.
func New(cfg *config.Value, env engine.Env) (engine.Engine, error) {
	ed, cfg, err := edition.Read(cfg)
	if err != nil {
		return nil, err
	}
	o := config.Read(cfg, "")
	name, parameter := o.String("method"), o.Any("parameter")
	if err := o.Err(); err != nil {
		return nil, err
	}
	if name != "graph_wo_index" {
		err := config.RuntimeError("unknown method name: " + name)
		err.Supported = []string{"graph_wo_index"}
		return nil, err
	}
	if ed >= edition.Second {
		return newExact(parameter, env)
	}
	p := config.Read(parameter, ".parameter")
	damping, landmarks := p.Float("damping_factor"), p.Int("landmark_num")
	if err := p.Err(); err != nil {
		return nil, err
	}
	if !(0 < damping && damping < 1) {
		return nil, config.InvalidParameter("0.0 < damping_factor < 1.0")
	}
	if landmarks < 0 {
		return nil, config.InvalidParameter("0 <= landmark_num")
	}
	g := &Graph{
		damping: damping, landmarks: int(landmarks),
		peers: env.Peers, combine: env.Combine, now: env.Now, log: env.Log,
		index: newIndex(),
	}
	if g.log == nil {
		g.log = slog.New(slog.DiscardHandler)
	}
	if g.peers != nil {
		g.stamps = g.newCorrector()
	}
	g.mixables = []engine.Mixable{newShared(g)}
	return g, nil
}

// Status implements engine.Engine.
func (g *Graph) Status(set func(key, value string)) {
	set("local_node_num", strconv.Itoa(g.nodes.len()))
	set("global_node_num", strconv.Itoa(len(g.global)))
	set("local_edge_num", strconv.Itoa(g.edges.len()))
}

// run makes an index run over the nodes of this server. It returns the next
// step of every ranking, not yet normalized, and all forests with shortened
// paths.
func (g *Graph) run() index {
	x := newIndex()
	if len(g.rankings)+len(g.forests) == 0 {
		return x
	}
	if g.view == nil || g.view.changes != g.changes {
		g.view = newView(&g.store)
	}
	for key, r := range g.rankings {
		x.rankings[key] = &ranking{query: r.query, scores: r.step(g.view, &g.store, g.damping)}
	}
	for key, f := range g.forests {
		x.forests[key] = &forest{query: f.query, trees: f.grow(g.view, &g.store)}
	}
	return x
}

// owns reports whether a node belongs here.
func (g *Graph) owns(id uint64) bool {
	return g.peers == nil || g.peers.Owns(strconv.AppendUint(nil, id, 10), replicas)
}

// newNode adds a node.
func (g *Graph) newNode(id uint64) {
	if g.nodes.get(id) == nil {
		g.createNode(id)
		g.nodes.get(id).changed = g.removed.renewed(id)
		g.addLandmark(id)
	}
}

// newEdge adds an edge.
func (g *Graph) newEdge(e edge) error {
	e.changed = g.removed.renewed(e.id)
	return g.createEdge(e)
}

// updateNode replaces the properties of a node.
func (g *Graph) updateNode(q request) error {
	n := g.nodes.get(q.id)
	if n == nil {
		return errUpdateNode
	}
	g.changes++
	n.properties, n.changed = q.properties, q.after(n.changed)
	g.addLandmark(q.id)
	return nil
}

// addLandmark makes a node a landmark of the forests whose queries it matches,
// unless they have enough.
func (g *Graph) addLandmark(id uint64) {
	p := g.nodes.get(id).properties
	for key, f := range g.forests {
		if len(f.trees) < g.landmarks && p.match(f.query.nodes) {
			f.trees = append(f.trees, tree{landmark: id})
			g.later.addLandmark(key, id)
		}
	}
}

// clear deletes everything but the next id.
func (g *Graph) clear() {
	g.store = store{changes: g.changes + 1, next: g.next}
	g.index = newIndex()
	g.later, g.sent = journal{replaced: true}, journal{}
}

func (g *Graph) addRanking(key string) {
	g.rank(key)
	g.later.setRanking(key, true)
}

func (g *Graph) removeRanking(key string) {
	if _, ok := g.rankings[key]; !ok {
		return
	}
	delete(g.rankings, key)
	g.later.setRanking(key, false)
}

func (g *Graph) addForest(key string) {
	g.forest(key)
	g.later.setForest(key, true)
}

func (g *Graph) removeForest(key string) {
	if _, ok := g.forests[key]; !ok {
		return
	}
	delete(g.forests, key)
	g.later.setForest(key, false)
}
