package service

var pointArg = fieldSpec{"point", "datum", "The datum."}

var clusteringService = &Service{
	Type: "clustering", Divided: true,
	Doc:   "Finds groups of similar data.",
	Usage: "find groups of similar data",
	Methods: []Method{
		anyServerWrite("push", "Adds points to the clusters.",
			argSpecs{{"points", "[indexed_point]", "The points."}}, doneResult),
		allowQueryRole(anyServerRead("get_revision", "Returns how many times the points have been clustered.", nil,
			resultSpec{"revision", "uint32", "The number of times."})),
		anyServerRead("get_core_members", "Returns the members of each cluster with their data.", nil,
			resultSpec{"clusters", "[[weighted_datum]]", "For each cluster, its members."}),
		anyServerRead("get_core_members_light", "Returns the members of each cluster by their ids.", nil,
			resultSpec{"clusters", "[[weighted_index]]", "For each cluster, its members."}),
		anyServerRead("get_k_center", "Returns the center of each cluster.", nil,
			resultSpec{"centers", "[datum]", "The centers, in the order of the clusters."}),
		allowQueryRole(anyServerRead("get_nearest_cluster", "Returns the number of the cluster nearest to a datum, and its distance.", argSpecs{pointArg},
			resultSpec{"nearest", "cluster_distance", "The cluster and the distance."})),
		anyServerRead("get_nearest_center", "Returns the cluster center nearest to a datum.", argSpecs{pointArg},
			resultSpec{"center", "datum", "The center."}),
		anyServerRead("get_nearest_members", "Returns the members of the cluster nearest to a datum, with their data.",
			argSpecs{pointArg}, resultSpec{"members", "[weighted_datum]", "The members."}),
		allowQueryRole(anyServerRead("get_nearest_members_light", "Returns the members of the cluster nearest to a datum, by their ids.",
			argSpecs{pointArg}, resultSpec{"members", "[weighted_index]", "The members."})),
		getColumns,
		newClearMethod("Deletes all points and clusters."),
	},
}

var clusteringStructs = []StructType{
	structOf("indexed_point", "A datum to cluster, and its id.",
		fieldSpec{"id", "string", "The point's id."},
		fieldSpec{"point", "datum", "The datum."}),
	structOf("cluster_distance", "The cluster of a datum.",
		fieldSpec{"cluster", "uint32", "The cluster's number, from 0: its index in the list of centers."},
		fieldSpec{"distance", "double", "The distance of the datum from the cluster's center."}),
	structOf("weighted_datum", "A member of a cluster.",
		fieldSpec{"weight", "double", "How many points this one represents."},
		fieldSpec{"point", "datum", "The datum."}),
	structOf("weighted_index", "The id of a member of a cluster.",
		fieldSpec{"weight", "double", "How many points this one represents."},
		fieldSpec{"id", "string", "The point's id."}),
}
