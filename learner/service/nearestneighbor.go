package service

var nearestNeighborService = &Service{
	Type: "nearest_neighbor", Ring: true,
	Doc:   "Finds the rows most similar to a datum, in little memory.",
	Usage: "find the nearest rows, using little memory",
	Methods: []Method{
		clearMethod("Deletes all rows."),
		keyedLearn("set_row", 1, "Adds or replaces a row.",
			args{rowID, {"d", "datum", "The row's data."}}, done, Pass),
		deleting(keyedLearn("clear_row", 1, "Deletes a row; needs the method euclid or cosine.", args{rowID},
			result{"deleted", "bool", "Whether there was such a row."}, Pass)),
		open(query("neighbor_row_from_id", "Returns the rows nearest to a row, with distances.", args{rowID, size}, near)),
		open(query("neighbor_row_from_datum", "Returns the rows nearest to a datum, with distances.",
			args{likeDatum, size}, near)),
		open(query("similar_row_from_id", "Returns the rows most similar to a row.", args{rowID, retNum}, similar)),
		open(query("similar_row_from_datum", "Returns the rows most similar to a datum.", args{likeDatum, retNum}, similar)),
		allRows,
		getColumns,
	},
}
