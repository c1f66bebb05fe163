package service

var featuresResult = resultSpec{"features", "[feature]", "The features in order of their names; those of weight 0 are left out."}

var weightService = &Service{
	Type:  "weight",
	Doc:   "Returns the features that the converter extracts from data, and their weights.",
	Usage: "extract features from data and weight them",
	Methods: []Method{
		notCountedAsUpdate(anyServerWrite("update", "Counts a datum as a document and returns its features.",
			argSpecs{{"d", "datum", "The datum."}}, featuresResult)),
		allowQueryRole(anyServerRead("calc_weight", "Returns the features of a datum without counting it.",
			argSpecs{{"d", "datum", "The datum."}}, featuresResult)),
		getColumns,
		notCountedAsUpdate(newClearMethod("Deletes all counts of documents.")),
	},
}
