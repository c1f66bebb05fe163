package service

var outlierScore = resultSpec{"score", "double", "The row's outlier score: the larger, the more unusual; anomalies of tails begin at 3, and usual rows of lof and light_lof have about 1."}

var anomalyService = &Service{
	Type: "anomaly", Ring: true, IDs: true, Divided: true,
	Doc:   "Detects outliers: data that are unlike all others.",
	Usage: "detect outliers",
	Methods: []Method{
		clearRow,
		// The handler locks the model itself: it generates the id without the lock, and in a cluster it sends the row
		// to other servers.
		markHandlerLocksModel(anyServerWrite("add", "Adds a row under a new id and returns its outlier score.", argSpecs{rowData},
			resultSpec{"row", "id_with_score", "The new id and the row's outlier score."})),
		markHandlerLocksModel(anyServerWrite("add_bulk", "Adds rows under new ids, without returning their scores.",
			argSpecs{{"data", "[datum]", "The rows' data."}},
			resultSpec{"ids", "[string]", "The new ids, in order; a row that could not be added has none."})),
		writeRoutedByKey("update", 2, "Replaces the given values of a row and returns its outlier score.",
			argSpecs{rowID, rowData}, outlierScore, Pass),
		writeRoutedByKey("overwrite", 2, "Replaces a whole row and returns its outlier score.",
			argSpecs{rowID, rowData}, outlierScore, Pass),
		newClearMethod("Deletes all rows."),
		allowQueryRole(anyServerRead("calc_score", "Returns the outlier score of a datum without adding it.",
			argSpecs{{"row", "datum", "The datum."}}, outlierScore)),
		allowQueryRole(anyServerRead("explain", "Returns the outlier score of a datum and the reasons for it, without adding it.",
			argSpecs{{"row", "datum", "The datum."}}, resultSpec{"explanation", "outlier_explanation", "The score and its reasons."})),
		broadcastRead("get_anomalies", "Returns the latest rows that had the score of an anomaly when they were learned.",
			nil, resultSpec{"anomalies", "{string: outlier}", "Up to 50 rows of each server, by their ids."}),
		anyServerRead("get_example", "Returns the latest learned datum with a score below 1, to show what usual data look like.",
			nil, resultSpec{"row", "datum", "The datum without its ignored values; empty except with tails of edition 3."}),
		getAllRows,
		getColumns,
		listRows, getRows, putRows,
	},
}

var anomalyStructs = []StructType{
	structOf("outlier_reason", "A value that makes a row unusual.",
		fieldSpec{"key", "string", "The value's key."},
		fieldSpec{"kind", "string", "How it deviates, such as outlier, jump, gap, relation or pattern."},
		fieldSpec{"value", "double", "The number, the seconds of a gap, or how often a string has occurred; 0 for the role query."},
		fieldSpec{"expected", "double", "What would have been usual instead; 0 for the role query."},
		fieldSpec{"text", "string", "The same as a sentence; empty for the role query."}),
	structOf("outlier", "A row that was unlike the others.",
		fieldSpec{"at", "double", "When it was learned, in Unix seconds."},
		fieldSpec{"score", "double", "Its outlier score at that time."},
		fieldSpec{"data", "datum", "The datum, without the end of long texts."}),
	structOf("outlier_explanation", "Why a row has its outlier score.",
		fieldSpec{"score", "double", "The score, as from calc_score."},
		fieldSpec{"reasons", "[outlier_reason]", "Up to five, the most important first; only with tails from edition 2 on, for scores from 2."}),
}
