package service

// Arguments and results that several methods have.
var (
	rowID      = entry{"id", "string", "The row's id."}
	rowData    = entry{"row", "datum", "The row's data."}
	likeRow    = entry{"row", "datum", "The datum to compare rows with."}
	likeDatum  = entry{"query", "datum", "The datum to compare rows with."}
	size       = entry{"size", "uint32", "The largest number of rows to return."}
	retNum     = entry{"ret_num", "uint32", "The largest number of rows to return."}
	minScore   = entry{"score", "double", "The lowest similarity to return."}
	rate       = entry{"rate", "float", "The share of all rows to return, above 0 and at most 1."}
	similar    = result{"rows", "[id_with_score]", "The rows and their similarities, the most similar first."}
	near       = result{"rows", "[id_with_score]", "The rows and their distances, the nearest first."}
	allRows    = query("get_all_rows", "Returns the ids of all rows.", nil, result{"ids", "[string]", "The ids."})
	getColumns = query("get_columns", "Returns what the keys of the data mean to the model; needs edition 2.", nil,
		result{"columns", "[column]", "The columns in the order of their keys."})
	clearRow     = deleting(keyedLearn("clear_row", 2, "Deletes a row.", args{rowID}, done, AllAnd))
	outlier      = result{"score", "double", "The row's outlier score: about 1 if it is like the others, larger if not."}
	playerID     = entry{"player_id", "string", "The player: whatever has its own best arm, such as a site or a country."}
	armID        = entry{"arm_id", "string", "The arm's name."}
	keyword      = entry{"keyword", "string", "The keyword."}
	pos          = entry{"pos", "double", "A position that the window covers."}
	burst        = result{"window", "window", "The window; its start is -1 if there is none."}
	bursts       = result{"windows", "{string: window}", "The window of each bursting keyword."}
	point        = entry{"point", "datum", "The datum."}
	nodeID       = entry{"node_id", "string", "The node's id."}
	sourceID     = entry{"node_id", "string", "The id of the node where the edge begins."}
	edgeID       = entry{"edge_id", "uint64", "The edge's id."}
	edgeValue    = entry{"e", "edge", "The edge."}
	graphQuery   = entry{"query", "preset_query", "The part of the graph to analyze."}
	predictionID = entry{"id", "string", "The id that predict returned, which is valid once and for an hour."}
	key          = entry{"key", "string", "The key."}
	features     = result{"features", "[feature]", "The features in order of their names; those of weight 0 are left out."}
)

// The methods with which servers compare the original data of their rows.
var (
	clears   = entry{"clears", "uint64", "How often the caller's model was cleared or replaced."}
	listRows = asked("list_rows_here", "Returns digests of rows on this server.",
		args{clears, {"part", "uint32", "Which part of the rows, from 0."}, {"parts", "uint32", "The number of parts."}},
		result{"rows", "string", "The number of all rows and the digests of this part, encoded."})
	getRows = asked("get_rows_here", "Returns rows with the times of their values, for put_rows_here.",
		args{{"ids", "[string]", "The ids of the rows."}},
		result{"rows", "[string]", "The rows, encoded; those at the end can be left out."})
	putRows = internal("put_rows_here", "Merges rows of another server into those of this one.",
		args{clears, {"rows", "[string]", "The rows, encoded."}}, done)
)

var services = []*Service{
	{
		Type: "anomaly", Ring: true, IDs: true, Divided: true,
		Doc:   "Detects outliers: data that are unlike all others.",
		Usage: "detect outliers",
		Methods: []Method{
			clearRow,
			// The id is generated without the lock, and in a cluster the row
			// goes to other servers.
			unlocked(learn("add", "Adds a row under a new id and returns its outlier score.", args{rowData},
				result{"row", "id_with_score", "The new id and the row's outlier score."})),
			unlocked(learn("add_bulk", "Adds rows under new ids, without returning their scores.",
				args{{"data", "[datum]", "The rows' data."}},
				result{"ids", "[string]", "The new ids, in order; a row that could not be added has none."})),
			keyedLearn("update", 2, "Replaces the given values of a row and returns its outlier score.",
				args{rowID, rowData}, outlier, Pass),
			keyedLearn("overwrite", 2, "Replaces a whole row and returns its outlier score.",
				args{rowID, rowData}, outlier, Pass),
			clearMethod("Deletes all rows."),
			query("calc_score", "Returns the outlier score of a datum without adding it.",
				args{{"row", "datum", "The datum."}}, outlier),
			collected("get_anomalies", "Returns the latest rows that had the score of an anomaly when they were learned.",
				nil, result{"anomalies", "{string: outlier}", "Up to 50 rows of each server, by their ids."}),
			allRows,
			getColumns,
			listRows, getRows, putRows,
		},
	},
	{
		Type: "bandit", Ring: true,
		Doc:   "Chooses among alternatives and converges on the one with the best rewards.",
		Usage: "choose among alternatives and converge on the best",
		Methods: []Method{
			committed("register_arm", "Adds an arm, an alternative to choose from.", args{armID},
				result{"added", "bool", "Whether the arm is new."}, AllAnd),
			deleting(committed("delete_arm", "Deletes an arm and what is known about it.", args{armID},
				result{"deleted", "bool", "Whether there was such an arm."}, AllAnd)),
			keyedLearn("select_arm", 1, "Chooses an arm for a player.", args{playerID},
				result{"arm_id", "string", "The arm chosen."}, Pass),
			keyedLearn("register_reward", 1, "Reports the reward that an arm brought for a player.",
				args{playerID, armID, {"reward", "double", "The reward."}},
				result{"registered", "bool", "Whether the reward was counted."}, AllAnd),
			keyed("get_arm_info", 1, "Returns what is known about each arm for a player.", args{playerID},
				result{"arms", "{string: arm_info}", "The trials and the weight of each arm."}),
			query("get_arms", "Returns all arms, with the results of all players.", nil,
				result{"arms", "{string: arm_total}", "The trials and the weight of each arm."}),
			deleting(committed("reset", "Deletes what is known about the arms for a player.", args{playerID},
				result{"deleted", "bool", "Whether anything was known."}, AllOr)),
			evaluated("Returns the rewards of all players, in total and over time.", "bandit_evaluation"),
			clearMethod("Deletes all arms and players."),
		},
	},
	{
		Type: "burst", Ring: true,
		Doc:   "Watches a stream of documents for keywords that suddenly become frequent.",
		Usage: "detect keywords that suddenly become frequent",
		Methods: []Method{
			everywhere("add_documents", "Adds documents to the stream.",
				args{{"data", "[document]", "The documents."}},
				result{"added", "int32", "How many documents were counted."}, Pass),
			keyed("get_result", 2, "Returns the newest window of a keyword.", args{keyword}, burst),
			keyed("get_result_at", 2, "Returns the newest window of a keyword that covers a position.",
				args{keyword, pos}, burst),
			collected("get_all_bursted_results", "Returns the newest windows of all keywords that are bursting now.",
				nil, bursts),
			collected("get_all_bursted_results_at", "Returns the windows of all keywords that were bursting at a position.",
				args{pos}, bursts),
			query("get_all_keywords", "Returns all keywords and their parameters.", nil,
				result{"keywords", "[keyword_with_params]", "The keywords."}),
			committed("add_keyword", "Adds a keyword to watch.",
				args{{"keyword", "keyword_with_params", "The keyword and its parameters."}},
				result{"added", "bool", "Whether the keyword is new; a known one keeps its parameters."}, AllAnd),
			deleting(committed("remove_keyword", "Stops watching a keyword and deletes its windows.", args{keyword},
				result{"removed", "bool", "Whether the keyword was watched."}, AllAnd)),
			deleting(committed("remove_all_keywords", "Stops watching all keywords and deletes their windows.", nil, done, AllAnd)),
			clearMethod("Deletes all keywords and windows."),
		},
	},
	{
		Type:  "classifier",
		Doc:   "Assigns labels to data, having learned from labeled examples.",
		Usage: "assign labels to data, learned from examples",
		Methods: []Method{
			learn("train", "Learns from labeled data.",
				args{{"data", "[labeled_datum]", "The examples."}},
				result{"trained", "int32", "How many examples were learned."}),
			query("classify", "Returns the score of every label for each datum.",
				args{{"data", "[datum]", "The data to classify."}},
				result{"scores", "[[estimate_result]]", "For each datum, the labels and their scores."}),
			query("predict", "Classifies a datum whose label will be known later, and keeps it for the method label.",
				args{{"data", "datum", "The datum to classify."}},
				result{"prediction", "label_prediction", "The answer and its id."}),
			issued("label", "Sets the right label of a datum given to predict: scores the answer, then learns.",
				args{predictionID, {"label", "string", "The right label."}},
				result{"right", "bool", "Whether the answer was right."}),
			query("explain", "Returns what speaks for and against each label.",
				args{{"data", "datum", "The datum to classify."}},
				result{"explanations", "[label_explanation]", "The labels, the best first."}),
			evaluated("Returns how good the answers were: every example is classified before it is learned.",
				"classifier_evaluation"),
			getColumns,
			query("get_labels", "Returns all labels and how often each was trained.", nil,
				result{"labels", "{string: uint64}", "The number of examples of each label."}),
			committed("set_label", "Adds a label without an example.",
				args{{"new_label", "string", "The label."}},
				result{"added", "bool", "Whether the label is new."}, AllAnd),
			clearMethod("Deletes all labels and everything learned."),
			deleting(committed("delete_label", "Deletes a label and what was learned about it.",
				args{{"target_label", "string", "The label."}},
				result{"deleted", "bool", "Whether there was such a label."}, AllOr)),
		},
	},
	{
		Type: "clustering", Divided: true,
		Doc:   "Finds groups of similar data.",
		Usage: "find groups of similar data",
		Methods: []Method{
			learn("push", "Adds points; when enough have arrived, all are clustered again.",
				args{{"points", "[indexed_point]", "The points."}}, done),
			query("get_revision", "Returns how many times the points have been clustered.", nil,
				result{"revision", "uint32", "The number of times."}),
			query("get_core_members", "Returns the members of each cluster with their data.", nil,
				result{"clusters", "[[weighted_datum]]", "For each cluster, its members."}),
			query("get_core_members_light", "Returns the members of each cluster by their ids.", nil,
				result{"clusters", "[[weighted_index]]", "For each cluster, its members."}),
			query("get_k_center", "Returns the center of each cluster.", nil,
				result{"centers", "[datum]", "The centers, in the order of the clusters."}),
			query("get_nearest_center", "Returns the cluster center nearest to a datum.", args{point},
				result{"center", "datum", "The center."}),
			query("get_nearest_members", "Returns the members of the cluster nearest to a datum, with their data.",
				args{point}, result{"members", "[weighted_datum]", "The members."}),
			query("get_nearest_members_light", "Returns the members of the cluster nearest to a datum, by their ids.",
				args{point}, result{"members", "[weighted_index]", "The members."}),
			getColumns,
			clearMethod("Deletes all points and clusters."),
		},
	},
	{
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
	},
	{
		Type: "nearest_neighbor", Ring: true,
		Doc:   "Finds the rows most similar to a datum, in little memory.",
		Usage: "find the nearest rows, using little memory",
		Methods: []Method{
			clearMethod("Deletes all rows."),
			keyedLearn("set_row", 1, "Adds or replaces a row.",
				args{rowID, {"d", "datum", "The row's data."}}, done, Pass),
			query("neighbor_row_from_id", "Returns the rows nearest to a row, with distances.", args{rowID, size}, near),
			query("neighbor_row_from_datum", "Returns the rows nearest to a datum, with distances.",
				args{likeDatum, size}, near),
			query("similar_row_from_id", "Returns the rows most similar to a row.", args{rowID, retNum}, similar),
			query("similar_row_from_datum", "Returns the rows most similar to a datum.", args{likeDatum, retNum}, similar),
			allRows,
			getColumns,
		},
	},
	{
		Type: "recommender", Ring: true, Divided: true,
		Doc:   "Finds similar rows and fills in the values that a row lacks.",
		Usage: "find similar rows and fill in missing values",
		Methods: []Method{
			clearRow,
			keyedLearn("update_row", 2, "Adds a row, or replaces the given values of one.", args{rowID, rowData}, done, AllAnd),
			clearMethod("Deletes all rows."),
			keyed("complete_row_from_id", 2, "Returns a row with the values it lacks filled in from similar rows.",
				args{rowID}, result{"row", "datum", "The completed data."}),
			query("complete_row_from_datum", "Returns a datum with the values it lacks filled in from similar rows.",
				args{{"row", "datum", "The datum."}}, result{"row", "datum", "The completed data."}),
			keyed("similar_row_from_id", 2, "Returns the rows most similar to a row.", args{rowID, size}, similar),
			keyed("similar_row_from_id_and_score", 2, "Returns all rows that are at least so similar to a row.",
				args{rowID, minScore}, similar),
			keyed("similar_row_from_id_and_rate", 2, "Returns a share of all rows, those most similar to a row.",
				args{rowID, rate}, similar),
			query("similar_row_from_datum", "Returns the rows most similar to a datum.", args{likeRow, size}, similar),
			query("similar_row_from_datum_and_score", "Returns all rows that are at least so similar to a datum.",
				args{likeRow, minScore}, similar),
			query("similar_row_from_datum_and_rate", "Returns a share of all rows, those most similar to a datum.",
				args{likeRow, rate}, similar),
			keyed("decode_row", 2, "Returns the data of a row.", args{rowID}, result{"row", "datum", "The row's data."}),
			allRows,
			query("calc_similarity", "Returns the similarity of two data.",
				args{{"lhs", "datum", "One datum."}, {"rhs", "datum", "The other datum."}},
				result{"similarity", "double", "The cosine of the angle between them, 0 if one is empty."}),
			query("calc_l2norm", "Returns the norm of a datum.", args{{"row", "datum", "The datum."}},
				result{"norm", "double", "The Euclidean norm of its features."}),
			getColumns,
			listRows, getRows, putRows,
		},
	},
	{
		Type:  "regression",
		Doc:   "Predicts numbers from data, having learned from examples.",
		Usage: "predict a number from data, learned from examples",
		Methods: []Method{
			learn("train", "Learns from data whose values are known.",
				args{{"train_data", "[scored_datum]", "The examples."}},
				result{"trained", "int32", "How many examples were learned."}),
			query("estimate", "Predicts the value of each datum.",
				args{{"estimate_data", "[datum]", "The data."}},
				result{"values", "[double]", "The predicted values, in order."}),
			query("predict", "Predicts a value that will be known later, and keeps the datum for the method label.",
				args{{"data", "datum", "The datum."}},
				result{"prediction", "value_prediction", "The predicted value and its id."}),
			issued("label", "Sets the right value of a datum given to predict: scores the prediction, then learns.",
				args{predictionID, {"label", "double", "The right value."}},
				result{"difference", "double", "The right value minus the predicted one."}),
			query("explain", "Returns what a predicted value consists of.",
				args{{"data", "datum", "The datum."}},
				result{"explanation", "value_explanation", "The value and its parts."}),
			evaluated("Returns how good the predictions were: every example is predicted before it is learned.",
				"regression_evaluation"),
			getColumns,
			clearMethod("Deletes everything learned."),
		},
	},
	{
		Type: "stat", Ring: true, Divided: true,
		Doc:   "Keeps the latest values of many keys and computes statistics of them.",
		Usage: "compute statistics of the latest values of keys",
		Methods: []Method{
			keyedLearn("push", 1, "Adds a value to a key.", args{key, {"value", "double", "The value."}}, done, AllAnd),
			keyed("sum", 1, "Returns the sum of a key's values.", args{key}, result{"sum", "double", "The sum."}),
			keyed("stddev", 1, "Returns the standard deviation of a key's values.", args{key},
				result{"stddev", "double", "The standard deviation of the whole population."}),
			keyed("max", 1, "Returns the largest of a key's values.", args{key}, result{"max", "double", "The largest value."}),
			keyed("min", 1, "Returns the smallest of a key's values.", args{key}, result{"min", "double", "The smallest value."}),
			keyed("entropy", 1, "Returns how evenly the values are distributed over all keys.",
				args{{"key", "string", "Any key: it makes no difference."}},
				result{"entropy", "double", "The entropy, 0 if there is only one key."}),
			keyed("moment", 1, "Returns a moment of a key's values about a center.",
				args{key, {"degree", "int32", "The moment's degree, such as 2 for squares."}, {"center", "double", "The center."}},
				result{"moment", "double", "The mean of (value - center) to the power of the degree."}),
			clearMethod("Deletes all keys and values."),
		},
	},
	{
		Type:  "weight",
		Doc:   "Returns the features that the converter extracts from data, and their weights.",
		Usage: "extract features from data and weight them",
		Methods: []Method{
			uncounted(learn("update", "Counts a datum as a document and returns its features.",
				args{{"d", "datum", "The datum."}}, features)),
			query("calc_weight", "Returns the features of a datum without counting it.",
				args{{"d", "datum", "The datum."}}, features),
			getColumns,
			uncounted(clearMethod("Deletes all counts of documents.")),
		},
	},
}
