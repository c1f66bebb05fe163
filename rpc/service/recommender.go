package service

var (
	userID           = fieldSpec{"id", "string", "The id of the user's row; an unknown user gets the items that are popular now."}
	userItems        = fieldSpec{"row", "datum", "The user's items."}
	allowedItems     = fieldSpec{"items", "[string]", "The items that may be returned, such as those in stock."}
	excludedItems    = fieldSpec{"items", "[string]", "The items that must not be returned."}
	itemCount        = fieldSpec{"size", "uint32", "The largest number of items to return."}
	recommendedItems = resultSpec{"items", "[id_with_score]", "The items and their scores, the best first; 0 for those that are only popular."}
)

var recommenderService = &Service{
	Type: "recommender", Ring: true, Divided: true,
	Doc:   "Recommends items to users, finds similar rows and fills in the values that a row lacks.",
	Usage: "recommend items, find similar rows and fill in missing values",
	Methods: []Method{
		clearRow,
		writeRoutedByKey("update_row", 2, "Adds a row, or replaces the given values of one.", argSpecs{rowID, rowData}, doneResult, AllAnd),
		newClearMethod("Deletes all rows."),
		allowQueryRole(readRoutedByKey("recommend_from_id", 2, "Returns the items that a user is most likely to take next; needs the method items.",
			argSpecs{userID, itemCount}, recommendedItems)),
		allowQueryRole(readRoutedByKey("recommend_from_id_among", 2, "Returns the best of some items, like recommend_from_id.",
			argSpecs{userID, itemCount, allowedItems}, recommendedItems)),
		allowQueryRole(readRoutedByKey("recommend_from_id_except", 2, "Returns the best items except for some, like recommend_from_id.",
			argSpecs{userID, itemCount, excludedItems}, recommendedItems)),
		allowQueryRole(anyServerRead("recommend_from_datum", "Returns the best further items for a user with some items; needs the method items.",
			argSpecs{userItems, itemCount}, recommendedItems)),
		allowQueryRole(anyServerRead("recommend_from_datum_among", "Returns the best of some items, like recommend_from_datum.",
			argSpecs{userItems, itemCount, allowedItems}, recommendedItems)),
		allowQueryRole(anyServerRead("recommend_from_datum_except", "Returns the best items except for some, like recommend_from_datum.",
			argSpecs{userItems, itemCount, excludedItems}, recommendedItems)),
		markAsOnlyDeletingData(reliableBroadcastWrite("delete_item", "Removes an item from all users; needs the method items.",
			argSpecs{{"item", "string", "The item's name."}}, resultSpec{"deleted", "bool", "Whether any user had it."}, AllOr)),
		readRoutedByKey("complete_row_from_id", 2, "Returns a row with the values it lacks filled in from similar rows.",
			argSpecs{rowID}, resultSpec{"row", "datum", "The completed data."}),
		anyServerRead("complete_row_from_datum", "Returns a datum with the values it lacks filled in from similar rows.",
			argSpecs{{"row", "datum", "The datum."}}, resultSpec{"row", "datum", "The completed data."}),
		allowQueryRole(readRoutedByKey("similar_row_from_id", 2, "Returns the rows most similar to a row.", argSpecs{rowID, sizeArg}, similarRows)),
		allowQueryRole(readRoutedByKey("similar_row_from_id_and_score", 2, "Returns all rows that are at least so similar to a row.",
			argSpecs{rowID, minScore}, similarRows)),
		allowQueryRole(readRoutedByKey("similar_row_from_id_and_rate", 2, "Returns a share of all rows, those most similar to a row.",
			argSpecs{rowID, rateArg}, similarRows)),
		allowQueryRole(anyServerRead("similar_row_from_datum", "Returns the rows most similar to a datum.", argSpecs{queryRowArg, sizeArg}, similarRows)),
		allowQueryRole(anyServerRead("similar_row_from_datum_and_score", "Returns all rows that are at least so similar to a datum.",
			argSpecs{queryRowArg, minScore}, similarRows)),
		allowQueryRole(anyServerRead("similar_row_from_datum_and_rate", "Returns a share of all rows, those most similar to a datum.",
			argSpecs{queryRowArg, rateArg}, similarRows)),
		readRoutedByKey("decode_row", 2, "Returns the data of a row.", argSpecs{rowID}, resultSpec{"row", "datum", "The row's data."}),
		getAllRows,
		allowQueryRole(anyServerRead("calc_similarity", "Returns the similarity of two data.",
			argSpecs{{"lhs", "datum", "One datum."}, {"rhs", "datum", "The other datum."}},
			resultSpec{"similarity", "double", "The cosine of the angle between them, 0 if one is empty."})),
		allowQueryRole(anyServerRead("calc_l2norm", "Returns the norm of a datum.", argSpecs{{"row", "datum", "The datum."}},
			resultSpec{"norm", "double", "The Euclidean norm of its features."})),
		getColumns,
		newGetEvaluationMethod("Returns how well a sample of the updates was predicted before it was learned; needs the method items.", "recommender_evaluation"),
		listRows, getRows, putRows,
	},
}

var (
	testedUpdates  = fieldSpec{"examples", "uint64", "How many updates were tested."}
	modelNDCG      = fieldSpec{"ndcg", "double", "The mean nDCG@10 of the recommendations for their items, from 0 to 1."}
	popularityNDCG = fieldSpec{"popularity_ndcg", "double", "The same for the items that were recently most popular."}
)

var recommenderStructs = []StructType{
	structOf("recommender_window", "The latest tested updates.", testedUpdates, modelNDCG, popularityNDCG),
	structOf("recommender_point", "Successive tested updates.",
		fieldSpec{"until", "double", "The time of the last one, in Unix seconds."},
		testedUpdates, modelNDCG, popularityNDCG),
	structOf("recommender_evaluation", "The tested updates since the server started.",
		testedUpdates, modelNDCG, popularityNDCG,
		fieldSpec{"last_500", "recommender_window", "The same for the last 500 tested updates."},
		fieldSpec{"last_5000", "recommender_window", "The same for the last 5,000 tested updates."},
		fieldSpec{"curve", "[recommender_point]", "The whole time in up to 240 points."}),
}
