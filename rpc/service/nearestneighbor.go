package service

var nearestNeighborService = &Service{
	Type: "nearest_neighbor", Ring: true,
	Doc:   "Finds the rows most similar to a datum, in little memory.",
	Usage: "find the nearest rows, using little memory",
	Methods: []Method{
		newClearMethod("Deletes all rows."),
		writeRoutedByKey("set_row", 1, "Adds or replaces a row.",
			argSpecs{rowID, {"d", "datum", "The row's data."}}, doneResult, Pass),
		markAsOnlyDeletingData(writeRoutedByKey("clear_row", 1, "Deletes a row; needs the method euclid or cosine.", argSpecs{rowID},
			resultSpec{"deleted", "bool", "Whether there was such a row."}, Pass)),
		allowQueryRole(anyServerRead("neighbor_row_from_id", "Returns the rows nearest to a row, with distances.", argSpecs{rowID, sizeArg}, nearestRows)),
		allowQueryRole(anyServerRead("neighbor_row_from_datum", "Returns the rows nearest to a datum, with distances.",
			argSpecs{queryDatumArg, sizeArg}, nearestRows)),
		allowQueryRole(anyServerRead("similar_row_from_id", "Returns the rows most similar to a row.", argSpecs{rowID, retNumArg}, similarRows)),
		allowQueryRole(anyServerRead("similar_row_from_datum", "Returns the rows most similar to a datum.", argSpecs{queryDatumArg, retNumArg}, similarRows)),
		getAllRows,
		getColumns,
	},
}
