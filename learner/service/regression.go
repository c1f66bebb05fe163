package service

var regressionService = &Service{
	Type:  "regression",
	Doc:   "Predicts numbers from data, having learned from examples.",
	Usage: "predict a number from data, learned from examples",
	Methods: []Method{
		anyServerWrite("train", "Learns from data whose values are known.",
			argSpecs{{"train_data", "[scored_datum]", "The examples."}},
			resultSpec{"trained", "int32", "How many examples were learned."}),
		allowQueryRole(anyServerRead("estimate", "Predicts the value of each datum.",
			argSpecs{{"estimate_data", "[datum]", "The data."}},
			resultSpec{"values", "[double]", "The predicted values, in order."})),
		allowQueryRole(anyServerRead("predict", "Predicts a value that will be known later, and keeps the datum for the method label.",
			argSpecs{{"data", "datum", "The datum."}},
			resultSpec{"prediction", "value_prediction", "The predicted value and its id."})),
		writeRoutedByID("label", "Sets the right value of a datum given to predict: scores the prediction, then learns.",
			argSpecs{predictionID, {"label", "double", "The right value."}},
			resultSpec{"difference", "double", "The right value minus the predicted one."}),
		allowQueryRole(anyServerRead("explain", "Returns what a predicted value consists of.",
			argSpecs{{"data", "datum", "The datum."}},
			resultSpec{"explanation", "value_explanation", "The value and its parts."})),
		newGetEvaluationMethod("Returns how good the predictions were: the examples of a call are predicted before any is learned.",
			"regression_evaluation"),
		getColumns, getExample,
		newClearMethod("Deletes everything learned."),
	},
}
