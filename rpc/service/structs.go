package service

import "slices"

// StructType is a struct that methods take or return.
type StructType struct {
	Name   string
	Doc    string // one sentence
	Fields []Field
}

// Structs returns all structs, each after those that it contains. The caller
// must not modify them.
func Structs() []StructType { return structs }

func structOf(name, doc string, members ...fieldSpec) StructType {
	return StructType{Name: name, Doc: doc, Fields: toFields(members)}
}

var structs = slices.Concat(learningStructs, banditStructs, anomalyStructs, burstStructs, clusteringStructs, graphStructs, recommenderStructs)

// learningStructs are the structs of classifiers and regressions, and those that several services have.
var learningStructs = []StructType{
	structOf("id_with_score", "A row's id and its score.",
		fieldSpec{"id", "string", "The row's id."},
		fieldSpec{"score", "double", "The row's score, similarity or distance."}),

	structOf("labeled_datum", "A datum and the label it belongs to.",
		fieldSpec{"label", "string", "The label."},
		fieldSpec{"data", "datum", "The datum."}),
	structOf("estimate_result", "A label and its score for a datum.",
		fieldSpec{"label", "string", "The label."},
		fieldSpec{"score", "double", "The score: the larger, the better the label fits."}),

	structOf("scored_datum", "A datum and its target value.",
		fieldSpec{"score", "double", "The value to learn."},
		fieldSpec{"data", "datum", "The datum."}),

	structOf("feature", "A feature of a datum and its weight.",
		fieldSpec{"key", "string", "The feature's name, as the converter builds it."},
		fieldSpec{"value", "double", "The feature's weight."}),

	structOf("value_count", "A frequent value of a column.",
		fieldSpec{"value", "string", "The value."},
		fieldSpec{"count", "uint64", "How often it was learned; too low if the column has more than 32 different values."}),
	structOf("column", "A key of the data, and what the model has learned about its values.",
		fieldSpec{"key", "string", "The key; for an array, without indexes."},
		fieldSpec{"kind", "string", "The kind: number, category, text, time, set, vector, binary or ignored."},
		fieldSpec{"declared", "bool", "Whether the configuration states the kind; otherwise it is that of most values."},
		fieldSpec{"count", "uint64", "How many of the learned data had a value."},
		fieldSpec{"min", "double", "The smallest number, or the earliest time in Unix seconds."},
		fieldSpec{"max", "double", "The largest number, or the latest time in Unix seconds."},
		fieldSpec{"length", "uint32", "The number of elements of the longest vector."},
		fieldSpec{"values", "[value_count]", "The most frequent categories or elements of sets, the most frequent one first."}),

	structOf("label_prediction", "A classified datum whose label is not known yet.",
		fieldSpec{"id", "string", "The id for the method label."},
		fieldSpec{"label", "string", "The label with the best score, empty if there are no labels or no key of the datum is known."},
		fieldSpec{"scores", "[estimate_result]", "All labels and their scores; none if no key of the datum is known."}),
	structOf("value_prediction", "A predicted value that is not known yet.",
		fieldSpec{"id", "string", "The id for the method label."},
		fieldSpec{"value", "double", "The predicted value; NaN if the model is untrained, or knows no key of the datum."}),
	structOf("label_explanation", "The reasons for the score of a label.",
		fieldSpec{"label", "string", "The label."},
		fieldSpec{"score", "double", "The label's score, the sum of what follows."},
		fieldSpec{"features", "[feature]", "With linear methods, what the features contribute to the score, the largest part first."},
		fieldSpec{"neighbors", "[id_with_score]", "With nearest neighbor methods, the label's neighbors and the weights of their votes."}),
	structOf("value_explanation", "The reasons for a predicted value.",
		fieldSpec{"value", "double", "The predicted value, the sum of what follows."},
		fieldSpec{"features", "[feature]", "With linear methods, what the features contribute to the value, the largest part first."},
		fieldSpec{"neighbors", "[id_with_score]", "With nearest neighbor methods, what the neighbors contribute to the value."}),

	structOf("label_quality", "The quality of the answers for one label.",
		fieldSpec{"label", "string", "The label."},
		fieldSpec{"examples", "uint64", "How many examples had this label."},
		fieldSpec{"answers", "uint64", "How often it was the answer."},
		fieldSpec{"right", "uint64", "How often that was right."},
		fieldSpec{"precision", "double", "The share of right ones among the answers."},
		fieldSpec{"recall", "double", "The share of right answers among the examples."}),
	structOf("threshold", "The recent examples for which a label had at least some probability.",
		fieldSpec{"probability", "double", "That probability."},
		fieldSpec{"share", "double", "Their share of all examples."},
		fieldSpec{"precision", "double", "The share of them that had the label."},
		fieldSpec{"recall", "double", "Their share of the examples that had the label."},
		fieldSpec{"examples", "double", "How many they are; earlier ones count less."}),
	structOf("confusion", "A label that was mistaken for another one.",
		fieldSpec{"label", "string", "The right label."},
		fieldSpec{"answer", "string", "The label that was the answer."},
		fieldSpec{"count", "uint64", "How often this happened."}),
	structOf("classifier_window", "The quality of a classifier over its latest examples.",
		fieldSpec{"examples", "uint64", "How many examples there are."},
		fieldSpec{"right", "uint64", "How many were classified correctly."},
		fieldSpec{"accuracy", "double", "The share of right answers."},
		fieldSpec{"log_loss", "double", "The mean log loss of the scores."},
		fieldSpec{"labels", "[label_quality]", "The quality for each label."},
		fieldSpec{"confusion", "[confusion]", "The mistakes, the most frequent one first."}),
	structOf("classifier_point", "The quality of a classifier over successive examples.",
		fieldSpec{"until", "double", "The time of the last one, in Unix seconds."},
		fieldSpec{"examples", "uint64", "How many examples there are."},
		fieldSpec{"right", "uint64", "How many were classified correctly."},
		fieldSpec{"log_loss", "double", "The mean log loss of the scores."},
		fieldSpec{"drifts", "uint64", "How often the answers suddenly became worse."}),
	structOf("classifier_mistake", "An example that was classified wrongly.",
		fieldSpec{"at", "double", "When it was learned, in Unix seconds."},
		fieldSpec{"data", "datum", "The datum, without the end of long texts."},
		fieldSpec{"label", "string", "The right label."},
		fieldSpec{"answer", "string", "The label that was the answer."},
		fieldSpec{"features", "[feature]", "What spoke for the answer, above 0, or for the label, below 0."}),
	structOf("classifier_evaluation", "The quality of a classifier since it started.",
		fieldSpec{"examples", "uint64", "How many examples there are."},
		fieldSpec{"right", "uint64", "How many were classified correctly."},
		fieldSpec{"accuracy", "double", "The share of right answers."},
		fieldSpec{"log_loss", "double", "The mean log loss of the scores."},
		fieldSpec{"labels", "[label_quality]", "The quality for each label."},
		fieldSpec{"confusion", "[confusion]", "The mistakes, the most frequent one first."},
		fieldSpec{"last_500", "classifier_window", "The same for the last 500 examples."},
		fieldSpec{"last_5000", "classifier_window", "The same for the last 5,000 examples."},
		fieldSpec{"curve", "[classifier_point]", "The whole time in up to 240 points."},
		fieldSpec{"drifts", "uint64", "How often the answers suddenly became worse."},
		fieldSpec{"mistakes", "[classifier_mistake]", "The latest mistakes, the newest first."}),

	structOf("regression_window", "The quality of a regression over its latest examples.",
		fieldSpec{"examples", "uint64", "How many examples there are."},
		fieldSpec{"mae", "double", "The mean absolute error."},
		fieldSpec{"rmse", "double", "The root of the mean squared error."}),
	structOf("regression_point", "The quality of a regression over successive examples.",
		fieldSpec{"until", "double", "The time of the last one, in Unix seconds."},
		fieldSpec{"examples", "uint64", "How many examples there are."},
		fieldSpec{"mae", "double", "The mean absolute error."},
		fieldSpec{"rmse", "double", "The root of the mean squared error."},
		fieldSpec{"drifts", "uint64", "How often the predictions suddenly became worse."}),
	structOf("regression_mistake", "An example whose prediction had a large error.",
		fieldSpec{"at", "double", "When it was learned, in Unix seconds."},
		fieldSpec{"data", "datum", "The datum, without the end of long texts."},
		fieldSpec{"value", "double", "The right value."},
		fieldSpec{"answer", "double", "The predicted value."},
		fieldSpec{"features", "[feature]", "What the features contributed to the prediction."}),
	structOf("regression_evaluation", "The quality of a regression since it started.",
		fieldSpec{"examples", "uint64", "How many examples there are."},
		fieldSpec{"mae", "double", "The mean absolute error."},
		fieldSpec{"rmse", "double", "The root of the mean squared error."},
		fieldSpec{"last_500", "regression_window", "The same for the last 500 examples."},
		fieldSpec{"last_5000", "regression_window", "The same for the last 5,000 examples."},
		fieldSpec{"curve", "[regression_point]", "The whole time in up to 240 points."},
		fieldSpec{"drifts", "uint64", "How often the predictions suddenly became worse."},
		fieldSpec{"mistakes", "[regression_mistake]", "The latest large errors, the newest first."}),
}
