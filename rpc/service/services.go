package service

// Arguments and results that several methods have.
var (
	rowID         = fieldSpec{"id", "string", "The row's id."}
	rowData       = fieldSpec{"row", "datum", "The row's data."}
	queryRowArg   = fieldSpec{"row", "datum", "The datum to compare rows with."}
	queryDatumArg = fieldSpec{"query", "datum", "The datum to compare rows with."}
	sizeArg       = fieldSpec{"size", "uint32", "The largest number of rows to return."}
	retNumArg     = fieldSpec{"ret_num", "uint32", "The largest number of rows to return."}
	minScore      = fieldSpec{"score", "double", "The lowest similarity to return."}
	rateArg       = fieldSpec{"rate", "float", "The share of all rows to return, above 0 and at most 1."}
	similarRows   = resultSpec{"rows", "[id_with_score]", "The rows and their similarities, the most similar first."}
	nearestRows   = resultSpec{"rows", "[id_with_score]", "The rows and their distances, the nearest first."}
	getAllRows    = anyServerRead("get_all_rows", "Returns the ids of all rows.", nil, resultSpec{"ids", "[string]", "The ids."})
	getColumns    = allowQueryRole(anyServerRead("get_columns", "Returns what the keys of the data mean to the model; needs edition 2 or later.", nil,
		resultSpec{"columns", "[column]", "The columns in the order of their keys."}))
	getExample = anyServerRead("get_example", "Returns the approximate median of each column of numbers, to show what usual data look like.",
		nil, resultSpec{"row", "datum", "The medians; empty in edition 1, and if the model does not standardize numbers."})
	clearRow     = markAsOnlyDeletingData(writeRoutedByKey("clear_row", 2, "Deletes a row.", argSpecs{rowID}, doneResult, AllAnd))
	predictionID = fieldSpec{"id", "string", "The id that predict returned, which is valid once, by default for an hour."}
)

// Servers call these methods on each other to compare their copies of rows. The rows are compared in the form in which
// clients have sent them.
var (
	clearsArg = fieldSpec{"clears", "uint64", "How often the caller's model was cleared or replaced."}
	listRows  = internalReadMethod("list_rows_here", "Returns digests of rows on this server.",
		argSpecs{clearsArg, {"part", "uint32", "Which part of the rows, from 0."}, {"parts", "uint32", "The number of parts."}},
		resultSpec{"rows", "string", "The number of all rows and the digests of this part, encoded."})
	getRows = internalReadMethod("get_rows_here", "Returns rows with the times of their values, for put_rows_here.",
		argSpecs{{"ids", "[string]", "The ids of the rows."}},
		resultSpec{"rows", "[string]", "The rows, encoded; those at the end can be left out."})
	putRows = internalWriteMethod("put_rows_here", "Merges rows of another server into those of this one.",
		argSpecs{clearsArg, {"rows", "[string]", "The rows, encoded."}}, doneResult)
)

var services = []*Service{
	anomalyService, banditService, burstService, classifierService, clusteringService, graphService,
	nearestNeighborService, recommenderService, regressionService, statService, weightService,
}
