// Code generated from the service table by internal/generate; DO NOT EDIT.

package client

import "context"

// Regression predicts numbers from data, having learned from examples.
type Regression struct{ Common }

// Regression returns the methods of regression servers. The name is that of their cluster;
// a server outside of a cluster accepts any.
func (c *Client) Regression(name string) Regression { return Regression{Common{c, "regression", name}} }

// Train learns from data whose values are known.
//
//   - trainData: the examples
//   - trained: how many examples were learned
func (s Regression) Train(ctx context.Context, trainData ...Observation) (trained int, err error) {
	e := s.encoder(1)
	encodeList(e, trainData, (*encoder).observation)
	return call(ctx, s.Common, "train", ifNotSent, e, (*decoder).integer)
}

// Estimate predicts the value of each datum.
//
//   - estimateData: the data
//   - values: the predicted values, in order
func (s Regression) Estimate(ctx context.Context, estimateData ...Datum) (values []float64, err error) {
	e := s.encoder(1)
	encodeList(e, estimateData, (*encoder).datum)
	return call(ctx, s.Common, "estimate", always, e, func(d *decoder) []float64 { return decodeList(d, (*decoder).Float64) })
}

// EstimateQuantiles predicts quantiles of the value of each datum, from the errors of recent predictions.
//
//   - data: the data
//   - levels: up to 100 numbers between 0 and 1, such as 0.05 and 0.95
//   - quantiles: for each datum and level, the number that the value stays below with that probability
func (s Regression) EstimateQuantiles(ctx context.Context, data []Datum, levels ...float64) (quantiles [][]float64, err error) {
	e := s.encoder(2)
	encodeList(e, data, (*encoder).datum)
	encodeList(e, levels, (*encoder).double)
	return call(ctx, s.Common, "estimate_quantiles", always, e, func(d *decoder) [][]float64 {
		return decodeList(d, func(d *decoder) []float64 { return decodeList(d, (*decoder).Float64) })
	})
}

// Predict predicts a value that will be known later, and keeps the datum for the method label.
//
//   - data: the datum
//   - prediction: the predicted value and its id
func (s Regression) Predict(ctx context.Context, data Datum) (prediction ValuePrediction, err error) {
	e := s.encoder(1)
	e.datum(data)
	return call(ctx, s.Common, "predict", always, e, (*decoder).valuePrediction)
}

// Label sets the right value of a datum given to predict: scores the prediction, then learns.
//
//   - id: the id that predict returned, which is valid once, by default for an hour
//   - label: the right value
//   - difference: the right value minus the predicted one
func (s Regression) Label(ctx context.Context, id string, label float64) (difference float64, err error) {
	e := s.encoder(2)
	e.string(id)
	e.double(label)
	return call(ctx, s.Common, "label", ifNotSent, e, (*decoder).Float64)
}

// Explain returns what a predicted value consists of.
//
//   - data: the datum
//   - explanation: the value and its parts
func (s Regression) Explain(ctx context.Context, data Datum) (explanation ValueExplanation, err error) {
	e := s.encoder(1)
	e.datum(data)
	return call(ctx, s.Common, "explain", always, e, (*decoder).valueExplanation)
}

// GetEvaluation returns how good the predictions were: the examples of a call are predicted before any is learned.
//
//   - evaluation: how good the answers were
func (s Regression) GetEvaluation(ctx context.Context) (evaluation RegressionEvaluation, err error) {
	return call(ctx, s.Common, "get_evaluation", always, s.encoder(0), (*decoder).regressionEvaluation)
}

// GetColumns returns what the keys of the data mean to the model; needs edition 2 or later.
//
//   - columns: the columns in the order of their keys
func (s Regression) GetColumns(ctx context.Context) (columns []Column, err error) {
	return call(ctx, s.Common, "get_columns", always, s.encoder(0), func(d *decoder) []Column { return decodeList(d, (*decoder).column) })
}

// GetExample returns the approximate median of each column of numbers, to show what usual data look like.
//
//   - row: the medians; empty in edition 1, and if the model does not standardize numbers
func (s Regression) GetExample(ctx context.Context) (row Datum, err error) {
	return call(ctx, s.Common, "get_example", always, s.encoder(0), (*decoder).datum)
}

// Clear deletes everything learned.
func (s Regression) Clear(ctx context.Context) error {
	return s.do(ctx, "clear", ifNotSent, s.encoder(0))
}
