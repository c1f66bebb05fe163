package service

var (
	nodeID     = entry{"node_id", "string", "The node's id."}
	sourceID   = entry{"node_id", "string", "The id of the node where the edge begins."}
	edgeID     = entry{"edge_id", "uint64", "The edge's id."}
	edgeValue  = entry{"e", "edge", "The edge."}
	graphQuery = entry{"query", "preset_query", "The part of the graph to analyze."}
)

var graphService = &Service{
	Type: "graph", Ring: true, IDs: true, Divided: true,
	Doc:   "Stores a graph, ranks its nodes by centrality and finds shortest paths.",
	Usage: "compute centrality and shortest paths in a graph",
	Methods: []Method{
		unlocked(uncounted(learn("create_node", "Adds a node without properties.", nil,
			result{"node_id", "string", "The new node's id."}))),
		deleting(unlocked(keyedLearn("remove_node", 2, "Deletes a node, which must not have edges.", args{nodeID}, done, Pass))),
		keyedLearn("update_node", 2, "Replaces the properties of a node.",
			args{nodeID, {"property", "{string: string}", "The new properties."}}, done, AllAnd),
		unlocked(uncounted(keyedLearn("create_edge", 1, "Adds an edge between two nodes.", args{sourceID, edgeValue},
			result{"edge_id", "uint64", "The new edge's id."}, Pass))),
		keyedLearn("update_edge", 2, "Replaces the properties of an edge.", args{sourceID, edgeID, edgeValue},
			done, AllAnd),
		deleting(keyedLearn("remove_edge", 2, "Deletes an edge.", args{sourceID, edgeID}, done, AllAnd)),
		query("get_centrality", "Returns how central a node is.",
			args{nodeID, {"centrality_type", "int32", "The kind of centrality: 0, PageRank."}, graphQuery},
			result{"centrality", "double", "The node's centrality; the average over all nodes is 1."}),
		committed("add_centrality_query", "Adds a part of the graph in which get_centrality can rank nodes.",
			args{graphQuery}, done, AllAnd),
		committed("add_shortest_path_query", "Adds a part of the graph in which get_shortest_path can find paths.",
			args{graphQuery}, done, AllAnd),
		deleting(committed("remove_centrality_query", "Removes a part of the graph added by add_centrality_query.",
			args{graphQuery}, done, AllAnd)),
		deleting(committed("remove_shortest_path_query", "Removes a part of the graph added by add_shortest_path_query.",
			args{graphQuery}, done, AllAnd)),
		query("get_shortest_path", "Returns a short path from one node to another.",
			args{{"query", "shortest_path_query", "The path to find."}},
			result{"path", "[string]", "The ids of the nodes on the path, empty if there is none."}),
		everywhere("update_index", "Updates centralities and paths after the graph has changed.", nil, done, AllAnd),
		clearMethod("Deletes all nodes, edges and queries."),
		keyed("get_node", 2, "Returns a node.", args{nodeID}, result{"node", "node", "The node."}),
		keyed("get_edge", 2, "Returns an edge.", args{sourceID, edgeID}, result{"edge", "edge", "The edge."}),
		internal("create_node_here", "Adds a node with a given id on this server.", args{nodeID}, done),
		deleting(internal("remove_global_node", "Deletes a node from this server's list of all nodes.", args{nodeID}, done)),
		internal("create_edge_here", "Adds an edge with a given id on this server.", args{edgeID, edgeValue}, done),
		asked("list_nodes_here", "Returns digests of nodes on this server.",
			args{{"from", "uint64", "Where to begin: 0, or where the last answer ended."}},
			result{"nodes", "[uint64]", "Where it ends, or 0 if nothing follows, and the id and digest of each node."}),
		asked("list_removed_here", "Returns which nodes and edges were removed lately.",
			args{{"from", "uint64", "How many to skip."}},
			result{"removed", "[uint64]", "What clear has removed, the smallest id of a node, and the id and time of each removal."}),
		asked("get_nodes_here", "Returns nodes with their outgoing edges, for put_nodes_here.",
			args{{"ids", "[uint64]", "The ids of the nodes."}},
			result{"nodes", "[string]", "The nodes, encoded; those at the end can be left out."}),
		internal("put_nodes_here", "Merges nodes of another server, and what was removed there, into those of this one.",
			args{{"nodes", "[string]", "The nodes, encoded."},
				{"removed", "[uint64]", "As returned by list_removed_here, without the smallest id."},
				{"stored", "[uint64]", "The ids and digests of nodes that this server can delete, because others store them."}}, done),
	},
}

var graphStructs = []StructType{
	structOf("node", "A node of a graph.",
		entry{"property", "{string: string}", "The node's properties."},
		entry{"in_edges", "[uint64]", "The ids of the edges that end here."},
		entry{"out_edges", "[uint64]", "The ids of the edges that begin here."}),
	structOf("edge", "A directed edge of a graph.",
		entry{"property", "{string: string}", "The edge's properties."},
		entry{"source", "string", "The id of the node where the edge begins."},
		entry{"target", "string", "The id of the node where the edge ends."}),
	structOf("query", "A property that nodes or edges must have.",
		entry{"from_id", "string", "The property's key."},
		entry{"to_id", "string", "The property's value."}),
	structOf("preset_query", "The part of a graph that an analysis covers; without conditions, all of it.",
		entry{"edge_query", "[query]", "The properties that edges must have."},
		entry{"node_query", "[query]", "The properties that nodes must have."}),
	structOf("shortest_path_query", "The two ends of a path to find.",
		entry{"source", "string", "The id of the node where the path begins."},
		entry{"target", "string", "The id of the node where the path ends."},
		entry{"max_hop", "uint32", "The largest number of nodes on the path."},
		entry{"query", "preset_query", "The part of the graph to search; it must have been added before."}),
}
