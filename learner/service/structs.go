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

func structOf(name, doc string, members ...entry) StructType {
	return StructType{Name: name, Doc: doc, Fields: toFields(members)}
}

var structs = slices.Concat(learningStructs, banditStructs, anomalyStructs, burstStructs, clusteringStructs, graphStructs, recommenderStructs)

// learningStructs are the structs of classifiers and regressions, and those that several services have.
var learningStructs = []StructType{
	structOf("id_with_score", "A row's id and its score.",
		entry{"id", "string", "The row's id."},
		entry{"score", "double", "The row's score, similarity or distance."}),

	structOf("labeled_datum", "A datum and the label it belongs to.",
		entry{"label", "string", "The label."},
		entry{"data", "datum", "The datum."}),
	structOf("estimate_result", "A label and its score for a datum.",
		entry{"label", "string", "The label."},
		entry{"score", "double", "The score: the larger, the better the label fits."}),

	structOf("scored_datum", "A datum and its target value.",
		entry{"score", "double", "The value to learn."},
		entry{"data", "datum", "The datum."}),

	structOf("feature", "A feature of a datum and its weight.",
		entry{"key", "string", "The feature's name, as the converter builds it."},
		entry{"value", "double", "The feature's weight."}),

	structOf("value_count", "A frequent value of a column.",
		entry{"value", "string", "The value."},
		entry{"count", "uint64", "How often it was learned; too low if the column has more than 32 different values."}),
	structOf("column", "A key of the data, and what the model has learned about its values.",
		entry{"key", "string", "The key; for an array, without indexes."},
		entry{"kind", "string", "The kind: number, category, text, time, set, vector, binary or ignored."},
		entry{"declared", "bool", "Whether the configuration states the kind; otherwise it is that of most values."},
		entry{"count", "uint64", "How many of the learned data had a value."},
		entry{"min", "double", "The smallest number, or the earliest time in Unix seconds."},
		entry{"max", "double", "The largest number, or the latest time in Unix seconds."},
		entry{"length", "uint32", "The number of elements of the longest vector."},
		entry{"values", "[value_count]", "The most frequent categories or elements of sets, the most frequent one first."}),

	structOf("label_prediction", "A classified datum whose label is not known yet.",
		entry{"id", "string", "The id for the method label."},
		entry{"label", "string", "The label with the best score, empty if there are no labels or no key of the datum is known."},
		entry{"scores", "[estimate_result]", "All labels and their scores; none if no key of the datum is known."}),
	structOf("value_prediction", "A predicted value that is not known yet.",
		entry{"id", "string", "The id for the method label."},
		entry{"value", "double", "The predicted value; NaN if the model is untrained, or knows no key of the datum."}),
	structOf("label_explanation", "The reasons for the score of a label.",
		entry{"label", "string", "The label."},
		entry{"score", "double", "The label's score, the sum of what follows."},
		entry{"features", "[feature]", "With linear methods, what the features contribute to the score, the largest part first."},
		entry{"neighbors", "[id_with_score]", "With nearest neighbor methods, the label's neighbors and the weights of their votes."}),
	structOf("value_explanation", "The reasons for a predicted value.",
		entry{"value", "double", "The predicted value, the sum of what follows."},
		entry{"features", "[feature]", "With linear methods, what the features contribute to the value, the largest part first."},
		entry{"neighbors", "[id_with_score]", "With nearest neighbor methods, what the neighbors contribute to the value."}),

	structOf("label_quality", "The quality of the answers for one label.",
		entry{"label", "string", "The label."},
		entry{"examples", "uint64", "How many examples had this label."},
		entry{"answers", "uint64", "How often it was the answer."},
		entry{"right", "uint64", "How often that was right."},
		entry{"precision", "double", "The share of right ones among the answers."},
		entry{"recall", "double", "The share of right answers among the examples."}),
	structOf("confusion", "A label that was mistaken for another one.",
		entry{"label", "string", "The right label."},
		entry{"answer", "string", "The label that was the answer."},
		entry{"count", "uint64", "How often this happened."}),
	structOf("classifier_window", "The quality of a classifier over its latest examples.",
		entry{"examples", "uint64", "How many examples there are."},
		entry{"right", "uint64", "How many were classified correctly."},
		entry{"accuracy", "double", "The share of right answers."},
		entry{"log_loss", "double", "The mean log loss of the scores."},
		entry{"labels", "[label_quality]", "The quality for each label."},
		entry{"confusion", "[confusion]", "The mistakes, the most frequent one first."}),
	structOf("classifier_point", "The quality of a classifier over successive examples.",
		entry{"until", "double", "The time of the last one, in Unix seconds."},
		entry{"examples", "uint64", "How many examples there are."},
		entry{"right", "uint64", "How many were classified correctly."},
		entry{"log_loss", "double", "The mean log loss of the scores."},
		entry{"drifts", "uint64", "How often the answers suddenly became worse."}),
	structOf("classifier_mistake", "An example that was classified wrongly.",
		entry{"at", "double", "When it was learned, in Unix seconds."},
		entry{"data", "datum", "The datum, without the end of long texts."},
		entry{"label", "string", "The right label."},
		entry{"answer", "string", "The label that was the answer."},
		entry{"features", "[feature]", "What spoke for the answer, above 0, or for the label, below 0."}),
	structOf("classifier_evaluation", "The quality of a classifier since it started.",
		entry{"examples", "uint64", "How many examples there are."},
		entry{"right", "uint64", "How many were classified correctly."},
		entry{"accuracy", "double", "The share of right answers."},
		entry{"log_loss", "double", "The mean log loss of the scores."},
		entry{"labels", "[label_quality]", "The quality for each label."},
		entry{"confusion", "[confusion]", "The mistakes, the most frequent one first."},
		entry{"last_500", "classifier_window", "The same for the last 500 examples."},
		entry{"last_5000", "classifier_window", "The same for the last 5,000 examples."},
		entry{"curve", "[classifier_point]", "The whole time in up to 240 points."},
		entry{"drifts", "uint64", "How often the answers suddenly became worse."},
		entry{"mistakes", "[classifier_mistake]", "The latest mistakes, the newest first."}),

	structOf("regression_window", "The quality of a regression over its latest examples.",
		entry{"examples", "uint64", "How many examples there are."},
		entry{"mae", "double", "The mean absolute error."},
		entry{"rmse", "double", "The root of the mean squared error."}),
	structOf("regression_point", "The quality of a regression over successive examples.",
		entry{"until", "double", "The time of the last one, in Unix seconds."},
		entry{"examples", "uint64", "How many examples there are."},
		entry{"mae", "double", "The mean absolute error."},
		entry{"rmse", "double", "The root of the mean squared error."},
		entry{"drifts", "uint64", "How often the predictions suddenly became worse."}),
	structOf("regression_mistake", "An example whose prediction had a large error.",
		entry{"at", "double", "When it was learned, in Unix seconds."},
		entry{"data", "datum", "The datum, without the end of long texts."},
		entry{"value", "double", "The right value."},
		entry{"answer", "double", "The predicted value."},
		entry{"features", "[feature]", "What the features contributed to the prediction."}),
	structOf("regression_evaluation", "The quality of a regression since it started.",
		entry{"examples", "uint64", "How many examples there are."},
		entry{"mae", "double", "The mean absolute error."},
		entry{"rmse", "double", "The root of the mean squared error."},
		entry{"last_500", "regression_window", "The same for the last 500 examples."},
		entry{"last_5000", "regression_window", "The same for the last 5,000 examples."},
		entry{"curve", "[regression_point]", "The whole time in up to 240 points."},
		entry{"drifts", "uint64", "How often the predictions suddenly became worse."},
		entry{"mistakes", "[regression_mistake]", "The latest large errors, the newest first."}),
}
