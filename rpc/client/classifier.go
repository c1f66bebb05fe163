// Code generated from the service table by internal/generate; DO NOT EDIT.

package client

import "context"

// Classifier assigns labels to data, having learned from labeled examples.
type Classifier struct{ Common }

// Classifier returns the methods of classifier servers. The name is that of their cluster;
// a server outside of a cluster accepts any.
func (c *Client) Classifier(name string) Classifier { return Classifier{Common{c, "classifier", name}} }

// Train learns from labeled data.
//
//   - data: the examples
//   - trained: how many examples were learned
func (s Classifier) Train(ctx context.Context, data ...Example) (trained int, err error) {
	e := s.encoder(1)
	encodeList(e, data, (*encoder).example)
	return call(ctx, s.Common, "train", ifNotSent, e, (*decoder).integer)
}

// Classify returns the score of every label for each datum.
//
//   - data: the data to classify
//   - scores: for each datum, the labels and their scores
func (s Classifier) Classify(ctx context.Context, data ...Datum) (scores [][]LabelScore, err error) {
	e := s.encoder(1)
	encodeList(e, data, (*encoder).datum)
	return call(ctx, s.Common, "classify", always, e, func(d *decoder) [][]LabelScore {
		return decodeList(d, func(d *decoder) []LabelScore { return decodeList(d, (*decoder).labelScore) })
	})
}

// Predict classifies a datum whose label will be known later, and keeps it for the method label.
//
//   - data: the datum to classify
//   - prediction: the answer and its id
func (s Classifier) Predict(ctx context.Context, data Datum) (prediction LabelPrediction, err error) {
	e := s.encoder(1)
	e.datum(data)
	return call(ctx, s.Common, "predict", always, e, (*decoder).labelPrediction)
}

// Label sets the right label of a datum given to predict: scores the answer, then learns.
//
//   - id: the id that predict returned, which is valid once, by default for an hour
//   - label: the right label
//   - right: whether the answer was right
func (s Classifier) Label(ctx context.Context, id string, label string) (right bool, err error) {
	e := s.encoder(2)
	e.string(id)
	e.string(label)
	return call(ctx, s.Common, "label", ifNotSent, e, (*decoder).Bool)
}

// Explain returns what speaks for and against each label.
//
//   - data: the datum to classify
//   - explanations: the labels, the best first
func (s Classifier) Explain(ctx context.Context, data Datum) (explanations []LabelExplanation, err error) {
	e := s.encoder(1)
	e.datum(data)
	return call(ctx, s.Common, "explain", always, e, func(d *decoder) []LabelExplanation { return decodeList(d, (*decoder).labelExplanation) })
}

// GetEvaluation returns how good the answers were: the examples of a call are classified before any is learned.
//
//   - evaluation: how good the answers were
func (s Classifier) GetEvaluation(ctx context.Context) (evaluation ClassifierEvaluation, err error) {
	return call(ctx, s.Common, "get_evaluation", always, s.encoder(0), (*decoder).classifierEvaluation)
}

// GetThresholds returns how good it would have been to choose a label from each probability on.
//
//   - label: the label
//   - thresholds: the thresholds in ascending order; none if no recent example has the label
func (s Classifier) GetThresholds(ctx context.Context, label string) (thresholds []Threshold, err error) {
	e := s.encoder(1)
	e.string(label)
	return call(ctx, s.Common, "get_thresholds", always, e, func(d *decoder) []Threshold { return decodeList(d, (*decoder).threshold) })
}

// GetColumns returns what the keys of the data mean to the model; needs edition 2 or later.
//
//   - columns: the columns in the order of their keys
func (s Classifier) GetColumns(ctx context.Context) (columns []Column, err error) {
	return call(ctx, s.Common, "get_columns", always, s.encoder(0), func(d *decoder) []Column { return decodeList(d, (*decoder).column) })
}

// GetExample returns the approximate median of each column of numbers, to show what usual data look like.
//
//   - row: the medians; empty in edition 1, and if the model does not standardize numbers
func (s Classifier) GetExample(ctx context.Context) (row Datum, err error) {
	return call(ctx, s.Common, "get_example", always, s.encoder(0), (*decoder).datum)
}

// GetLabels returns all labels and how often each was trained.
//
//   - labels: the number of examples of each label
func (s Classifier) GetLabels(ctx context.Context) (labels map[string]uint64, err error) {
	return call(ctx, s.Common, "get_labels", always, s.encoder(0), func(d *decoder) map[string]uint64 { return decodeMap(d, (*decoder).Uint64) })
}

// SetLabel adds a label without an example.
//
//   - label: the label
//   - added: whether the label is new
func (s Classifier) SetLabel(ctx context.Context, label string) (added bool, err error) {
	e := s.encoder(1)
	e.string(label)
	return call(ctx, s.Common, "set_label", ifNotSent, e, (*decoder).Bool)
}

// Clear deletes all labels and everything learned.
func (s Classifier) Clear(ctx context.Context) error {
	return s.do(ctx, "clear", ifNotSent, s.encoder(0))
}

// DeleteLabel deletes a label and what was learned about it.
//
//   - label: the label
//   - deleted: whether there was such a label
func (s Classifier) DeleteLabel(ctx context.Context, label string) (deleted bool, err error) {
	e := s.encoder(1)
	e.string(label)
	return call(ctx, s.Common, "delete_label", ifNotSent, e, (*decoder).Bool)
}
