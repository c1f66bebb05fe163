package service

var keyArg = fieldSpec{"key", "string", "The key."}

var statService = &Service{
	Type: "stat", Ring: true, Divided: true,
	Doc:   "Keeps the latest values of many keys and computes statistics of them.",
	Usage: "compute statistics of the latest values of keys",
	Methods: markAsDoubling([]Method{
		writeRoutedByKey("push", 1, "Adds a value to a key.", argSpecs{keyArg, {"value", "double", "The value."}}, doneResult, AllAnd),
		allowQueryRole(readRoutedByKey("sum", 1, "Returns the sum of a key's values.", argSpecs{keyArg}, resultSpec{"sum", "double", "The sum."})),
		allowQueryRole(readRoutedByKey("stddev", 1, "Returns the standard deviation of a key's values.", argSpecs{keyArg},
			resultSpec{"stddev", "double", "The standard deviation of the whole population."})),
		allowQueryRole(readRoutedByKey("max", 1, "Returns the largest of a key's values.", argSpecs{keyArg}, resultSpec{"max", "double", "The largest value."})),
		allowQueryRole(readRoutedByKey("min", 1, "Returns the smallest of a key's values.", argSpecs{keyArg}, resultSpec{"min", "double", "The smallest value."})),
		allowQueryRole(readRoutedByKey("entropy", 1, "Returns how evenly the values are distributed over all keys.",
			argSpecs{{"key", "string", "Any key: it makes no difference."}},
			resultSpec{"entropy", "double", "The entropy, 0 if there is only one key."})),
		allowQueryRole(readRoutedByKey("moment", 1, "Returns a moment of a key's values about a center.",
			argSpecs{keyArg, {"degree", "int32", "The moment's degree, such as 2 for squares."}, {"center", "double", "The center."}},
			resultSpec{"moment", "double", "The mean of (value - center) to the power of the degree."})),
		newClearMethod("Deletes all keys and values."),
		allowQueryRole(readRoutedByKey("count", 1, "Returns how many values a key has in the window.", argSpecs{keyArg},
			resultSpec{"count", "uint64", "The number of values, 0 for an unknown key."})),
		allowQueryRole(readRoutedByKey("mean", 1, "Returns the mean of a key's values.", argSpecs{keyArg}, resultSpec{"mean", "double", "The arithmetic mean."})),
		allowQueryRole(readRoutedByKey("quantile", 1, "Returns a quantile of a key's values.",
			argSpecs{keyArg, {"probability", "double", "From 0 to 1, such as 0.5 for the median and 0.95 for the 95th percentile."}},
			resultSpec{"quantile", "double", "The quantile, interpolated linearly between the values."})),
		markAsOnlyDeletingData(writeRoutedByKey("remove_key", 1, "Deletes a key with its values.", argSpecs{keyArg},
			resultSpec{"removed", "bool", "Whether the key had values."}, AllOr)),
		internalReadMethod("list_keys_here", "Returns digests of the keys on this server.",
			argSpecs{{"part", "uint32", "Which part of the keys, from 0."}, {"parts", "uint32", "The number of parts."}},
			resultSpec{"keys", "string", "The number of all keys and the digests of this part, encoded."}),
		internalReadMethod("get_keys_here", "Returns this server's copies of keys.", argSpecs{{"keys", "[string]", "The keys."}},
			resultSpec{"copies", "string", "The copies, encoded; those at the end can be left out."}),
		internalWriteMethod("put_keys_here", "Replaces this server's copies of keys.",
			argSpecs{{"copies", "string", "The copies, encoded."}}, doneResult),
	}),
}
