package service

var key = entry{"key", "string", "The key."}

var statService = &Service{
	Type: "stat", Ring: true, Divided: true,
	Doc:   "Keeps the latest values of many keys and computes statistics of them.",
	Usage: "compute statistics of the latest values of keys",
	Methods: []Method{
		keyedLearn("push", 1, "Adds a value to a key.", args{key, {"value", "double", "The value."}}, done, AllAnd),
		open(keyed("sum", 1, "Returns the sum of a key's values.", args{key}, result{"sum", "double", "The sum."})),
		open(keyed("stddev", 1, "Returns the standard deviation of a key's values.", args{key},
			result{"stddev", "double", "The standard deviation of the whole population."})),
		open(keyed("max", 1, "Returns the largest of a key's values.", args{key}, result{"max", "double", "The largest value."})),
		open(keyed("min", 1, "Returns the smallest of a key's values.", args{key}, result{"min", "double", "The smallest value."})),
		open(keyed("entropy", 1, "Returns how evenly the values are distributed over all keys.",
			args{{"key", "string", "Any key: it makes no difference."}},
			result{"entropy", "double", "The entropy, 0 if there is only one key."})),
		open(keyed("moment", 1, "Returns a moment of a key's values about a center.",
			args{key, {"degree", "int32", "The moment's degree, such as 2 for squares."}, {"center", "double", "The center."}},
			result{"moment", "double", "The mean of (value - center) to the power of the degree."})),
		clearMethod("Deletes all keys and values."),
		open(keyed("count", 1, "Returns how many values a key has in the window.", args{key},
			result{"count", "uint64", "The number of values, 0 for an unknown key."})),
		open(keyed("mean", 1, "Returns the mean of a key's values.", args{key}, result{"mean", "double", "The arithmetic mean."})),
		open(keyed("quantile", 1, "Returns a quantile of a key's values.",
			args{key, {"probability", "double", "From 0 to 1, such as 0.5 for the median and 0.95 for the 95th percentile."}},
			result{"quantile", "double", "The quantile, interpolated linearly between the values."})),
		deleting(keyedLearn("remove_key", 1, "Deletes a key with its values.", args{key},
			result{"removed", "bool", "Whether the key had values."}, AllAnd)),
	},
}
