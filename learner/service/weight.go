package service

var features = result{"features", "[feature]", "The features in order of their names; those of weight 0 are left out."}

var weightService = &Service{
	Type:  "weight",
	Doc:   "Returns the features that the converter extracts from data, and their weights.",
	Usage: "extract features from data and weight them",
	Methods: []Method{
		uncounted(learn("update", "Counts a datum as a document and returns its features.",
			args{{"d", "datum", "The datum."}}, features)),
		open(query("calc_weight", "Returns the features of a datum without counting it.",
			args{{"d", "datum", "The datum."}}, features)),
		getColumns,
		uncounted(clearMethod("Deletes all counts of documents.")),
	},
}
