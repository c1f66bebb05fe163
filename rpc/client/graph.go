// Code generated from the service table by internal/generate; DO NOT EDIT.

package client

import "context"

// Graph stores a graph, ranks its nodes by centrality and finds shortest paths.
type Graph struct{ Common }

// Graph returns the methods of graph servers. The name is that of their cluster;
// a server outside of a cluster accepts any.
func (c *Client) Graph(name string) Graph { return Graph{Common{c, "graph", name}} }

// CreateNode adds a node without properties.
//
//   - nodeID: the new node's id
func (s Graph) CreateNode(ctx context.Context) (nodeID string, err error) {
	return call(ctx, s.Common, "create_node", ifNotSent, s.encoder(0), (*decoder).String)
}

// RemoveNode deletes a node, which must not have edges.
//
//   - nodeID: the node's id
func (s Graph) RemoveNode(ctx context.Context, nodeID string) error {
	e := s.encoder(1)
	e.string(nodeID)
	return s.do(ctx, "remove_node", ifNotSent, e)
}

// UpdateNode replaces the properties of a node; from edition 2 on, it also creates the node.
//
//   - nodeID: the node's id
//   - properties: the new properties
func (s Graph) UpdateNode(ctx context.Context, nodeID string, properties map[string]string) error {
	e := s.encoder(2)
	e.string(nodeID)
	encodeMap(e, properties, (*encoder).string)
	return s.do(ctx, "update_node", ifNotSent, e)
}

// CreateEdge adds an edge between two nodes; from edition 2 on, it also creates them.
//
//   - nodeID: the id of the node where the edge begins
//   - edge: the edge
//   - edgeID: the new edge's id
func (s Graph) CreateEdge(ctx context.Context, nodeID string, edge Edge) (edgeID uint64, err error) {
	e := s.encoder(2)
	e.string(nodeID)
	e.edge(edge)
	return call(ctx, s.Common, "create_edge", ifNotSent, e, (*decoder).Uint64)
}

// UpdateEdge replaces the properties of an edge.
//
//   - nodeID: the id of the node where the edge begins
//   - edgeID: the edge's id
//   - edge: the edge
func (s Graph) UpdateEdge(ctx context.Context, nodeID string, edgeID uint64, edge Edge) error {
	e := s.encoder(3)
	e.string(nodeID)
	e.uint64(edgeID)
	e.edge(edge)
	return s.do(ctx, "update_edge", ifNotSent, e)
}

// RemoveEdge deletes an edge.
//
//   - nodeID: the id of the node where the edge begins
//   - edgeID: the edge's id
func (s Graph) RemoveEdge(ctx context.Context, nodeID string, edgeID uint64) error {
	e := s.encoder(2)
	e.string(nodeID)
	e.uint64(edgeID)
	return s.do(ctx, "remove_edge", ifNotSent, e)
}

// GetCentrality returns how central a node is.
//
//   - nodeID: the node's id
//   - centralityType: the kind of centrality: 0, PageRank
//   - query: the part of the graph to analyze
//   - centrality: the node's centrality; the average over all nodes is 1
func (s Graph) GetCentrality(ctx context.Context, nodeID string, centralityType int, query GraphQuery) (centrality float64, err error) {
	e := s.encoder(3)
	e.string(nodeID)
	e.integer(centralityType)
	e.graphQuery(query)
	return call(ctx, s.Common, "get_centrality", always, e, (*decoder).Float64)
}

// AddCentralityQuery adds a part of the graph in which GetCentrality can rank nodes; only edition 1 needs that.
//
//   - query: the part of the graph to analyze
func (s Graph) AddCentralityQuery(ctx context.Context, query GraphQuery) error {
	e := s.encoder(1)
	e.graphQuery(query)
	return s.do(ctx, "add_centrality_query", ifNotSent, e)
}

// AddShortestPathQuery adds a part of the graph in which GetShortestPath can find paths; only edition 1 needs that.
//
//   - query: the part of the graph to analyze
func (s Graph) AddShortestPathQuery(ctx context.Context, query GraphQuery) error {
	e := s.encoder(1)
	e.graphQuery(query)
	return s.do(ctx, "add_shortest_path_query", ifNotSent, e)
}

// RemoveCentralityQuery removes a part of the graph added by AddCentralityQuery.
//
//   - query: the part of the graph to analyze
func (s Graph) RemoveCentralityQuery(ctx context.Context, query GraphQuery) error {
	e := s.encoder(1)
	e.graphQuery(query)
	return s.do(ctx, "remove_centrality_query", ifNotSent, e)
}

// RemoveShortestPathQuery removes a part of the graph added by AddShortestPathQuery.
//
//   - query: the part of the graph to analyze
func (s Graph) RemoveShortestPathQuery(ctx context.Context, query GraphQuery) error {
	e := s.encoder(1)
	e.graphQuery(query)
	return s.do(ctx, "remove_shortest_path_query", ifNotSent, e)
}

// GetShortestPath returns a shortest path from one node to another; in edition 1, only a short one.
//
//   - query: the path to find
//   - path: the ids of the nodes on the path, empty if there is none
func (s Graph) GetShortestPath(ctx context.Context, query PathQuery) (path []string, err error) {
	e := s.encoder(1)
	e.pathQuery(query)
	return call(ctx, s.Common, "get_shortest_path", always, e, func(d *decoder) []string { return decodeList(d, (*decoder).String) })
}

// UpdateIndex updates centralities and paths after the graph has changed; only edition 1 needs that.
func (s Graph) UpdateIndex(ctx context.Context) error {
	return s.do(ctx, "update_index", ifNotSent, s.encoder(0))
}

// Clear deletes all nodes, edges and queries.
func (s Graph) Clear(ctx context.Context) error {
	return s.do(ctx, "clear", ifNotSent, s.encoder(0))
}

// GetNode returns a node.
//
//   - nodeID: the node's id
//   - node: the node
func (s Graph) GetNode(ctx context.Context, nodeID string) (node Node, err error) {
	e := s.encoder(1)
	e.string(nodeID)
	return call(ctx, s.Common, "get_node", always, e, (*decoder).node)
}

// GetEdge returns an edge.
//
//   - nodeID: the id of the node where the edge begins
//   - edgeID: the edge's id
//   - edge: the edge
func (s Graph) GetEdge(ctx context.Context, nodeID string, edgeID uint64) (edge Edge, err error) {
	e := s.encoder(2)
	e.string(nodeID)
	e.uint64(edgeID)
	return call(ctx, s.Common, "get_edge", always, e, (*decoder).edge)
}
