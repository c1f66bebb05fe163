package service

var (
	keywordArg    = fieldSpec{"keyword", "string", "The keyword."}
	positionArg   = fieldSpec{"pos", "double", "A position that the window covers."}
	windowResult  = resultSpec{"window", "window", "The window; its start is -1 if there is none."}
	windowsResult = resultSpec{"windows", "{string: window}", "The window of each bursting keyword."}
)

var burstService = &Service{
	Type: "burst", Ring: true,
	Doc:   "Watches a stream of documents for keywords that suddenly become frequent.",
	Usage: "detect keywords that suddenly become frequent",
	Methods: []Method{
		broadcastWrite("add_documents", "Adds documents to the stream.",
			argSpecs{{"data", "[document]", "The documents."}},
			resultSpec{"added", "int32", "How many documents were counted."}, Pass),
		onlyForProxies(anyServerWrite("count_documents", "Adds documents on one server, which proxies prefer to add_documents for the method baseline.",
			argSpecs{{"data", "[document]", "The documents."}},
			resultSpec{"added", "int32", "How many documents were counted."})),
		allowQueryRole(readRoutedByKey("get_result", 2, "Returns the newest window of a keyword.", argSpecs{keywordArg}, windowResult)),
		allowQueryRole(readRoutedByKey("get_result_at", 2, "Returns the newest window of a keyword that covers a position.",
			argSpecs{keywordArg, positionArg}, windowResult)),
		allowQueryRole(broadcastRead("get_all_bursted_results", "Returns the newest windows of all keywords that are bursting now.",
			nil, windowsResult)),
		allowQueryRole(broadcastRead("get_all_bursted_results_at", "Returns the windows of all keywords that were bursting at a position.",
			argSpecs{positionArg}, windowsResult)),
		allowQueryRole(anyServerRead("get_all_keywords", "Returns all keywords and their parameters.", nil,
			resultSpec{"keywords", "[keyword_with_params]", "The keywords."})),
		reliableBroadcastWrite("add_keyword", "Adds a keyword to watch.",
			argSpecs{{"keyword", "keyword_with_params", "The keyword and its parameters."}},
			resultSpec{"added", "bool", "Whether the keyword is new; a known one keeps its parameters."}, AllAnd),
		markAsOnlyDeletingData(reliableBroadcastWrite("remove_keyword", "Stops watching a keyword and deletes its windows.", argSpecs{keywordArg},
			resultSpec{"removed", "bool", "Whether the keyword was watched."}, AllAnd)),
		markAsOnlyDeletingData(reliableBroadcastWrite("remove_all_keywords", "Stops watching all keywords and deletes their windows.", nil, doneResult, AllAnd)),
		newClearMethod("Deletes all keywords and windows."),
	},
}

var burstStructs = []StructType{
	structOf("keyword_with_params", "A keyword to watch, and when it counts as bursting.",
		fieldSpec{"keyword", "string", "The keyword."},
		fieldSpec{"scaling_param", "double", "How many times more frequent the keyword is in a burst, above 1."},
		fieldSpec{"gamma", "double", "The cost of entering a burst, above 0: the larger, the fewer bursts."}),
	structOf("batch", "The documents of one interval.",
		fieldSpec{"all_data_count", "int32", "How many documents there are."},
		fieldSpec{"relevant_data_count", "int32", "How many of them contain the keyword."},
		fieldSpec{"burst_weight", "double", "How strong the burst is; 0 if there is none."}),
	structOf("window", "Successive batches of documents.",
		fieldSpec{"start_pos", "double", "The position where the first batch begins, or -1 if there is no window."},
		fieldSpec{"batches", "[batch]", "The batches in order."}),
	structOf("document", "A text at a position in the stream.",
		fieldSpec{"pos", "double", "The document's position, such as its time."},
		fieldSpec{"text", "string", "The document's text."}),
}
