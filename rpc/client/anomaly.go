// Code generated from the service table by internal/generate; DO NOT EDIT.

package client

import "context"

// Anomaly detects outliers: data that are unlike all others.
type Anomaly struct{ Common }

// Anomaly returns the methods of anomaly servers. The name is that of their cluster;
// a server outside of a cluster accepts any.
func (c *Client) Anomaly(name string) Anomaly { return Anomaly{Common{c, "anomaly", name}} }

// ClearRow deletes a row.
//
//   - id: the row's id
func (s Anomaly) ClearRow(ctx context.Context, id string) error {
	e := s.encoder(1)
	e.string(id)
	return s.do(ctx, "clear_row", ifNotSent, e)
}

// Add adds a row under a new id and returns its outlier score.
//
//   - row: the row's data
//   - result: the new id and the row's outlier score
func (s Anomaly) Add(ctx context.Context, row Datum) (result RowScore, err error) {
	e := s.encoder(1)
	e.datum(row)
	return call(ctx, s.Common, "add", ifNotSent, e, (*decoder).rowScore)
}

// AddBulk adds rows under new ids, without returning their scores.
//
//   - data: the rows' data
//   - ids: the new ids, in order; a row that could not be added has none
func (s Anomaly) AddBulk(ctx context.Context, data ...Datum) (ids []string, err error) {
	e := s.encoder(1)
	encodeList(e, data, (*encoder).datum)
	return call(ctx, s.Common, "add_bulk", ifNotSent, e, func(d *decoder) []string { return decodeList(d, (*decoder).String) })
}

// Update replaces the given values of a row and returns its outlier score.
//
//   - id: the row's id
//   - row: the row's data
//   - score: the row's outlier score: the larger, the more unusual; anomalies of tails begin at 3, and usual rows of lof and LightLof have about 1
func (s Anomaly) Update(ctx context.Context, id string, row Datum) (score float64, err error) {
	e := s.encoder(2)
	e.string(id)
	e.datum(row)
	return call(ctx, s.Common, "update", ifNotSent, e, (*decoder).Float64)
}

// Overwrite replaces a whole row and returns its outlier score.
//
//   - id: the row's id
//   - row: the row's data
//   - score: the row's outlier score: the larger, the more unusual; anomalies of tails begin at 3, and usual rows of lof and LightLof have about 1
func (s Anomaly) Overwrite(ctx context.Context, id string, row Datum) (score float64, err error) {
	e := s.encoder(2)
	e.string(id)
	e.datum(row)
	return call(ctx, s.Common, "overwrite", ifNotSent, e, (*decoder).Float64)
}

// Clear deletes all rows.
func (s Anomaly) Clear(ctx context.Context) error {
	return s.do(ctx, "clear", ifNotSent, s.encoder(0))
}

// CalcScore returns the outlier score of a datum without adding it.
//
//   - row: the datum
//   - score: the row's outlier score: the larger, the more unusual; anomalies of tails begin at 3, and usual rows of lof and LightLof have about 1
func (s Anomaly) CalcScore(ctx context.Context, row Datum) (score float64, err error) {
	e := s.encoder(1)
	e.datum(row)
	return call(ctx, s.Common, "calc_score", always, e, (*decoder).Float64)
}

// Explain returns the outlier score of a datum and the reasons for it, without adding it.
//
//   - row: the datum
//   - explanation: the score and its reasons
func (s Anomaly) Explain(ctx context.Context, row Datum) (explanation OutlierExplanation, err error) {
	e := s.encoder(1)
	e.datum(row)
	return call(ctx, s.Common, "explain", always, e, (*decoder).outlierExplanation)
}

// GetAnomalies returns the latest rows that had the score of an anomaly when they were learned.
//
//   - anomalies: up to 50 rows of each server, by their ids
func (s Anomaly) GetAnomalies(ctx context.Context) (anomalies map[string]Outlier, err error) {
	return call(ctx, s.Common, "get_anomalies", always, s.encoder(0), func(d *decoder) map[string]Outlier { return decodeMap(d, (*decoder).outlier) })
}

// GetExample returns the latest learned datum with a score below 1, to show what usual data look like.
//
//   - row: the datum without its ignored values; empty except with tails of edition 3
func (s Anomaly) GetExample(ctx context.Context) (row Datum, err error) {
	return call(ctx, s.Common, "get_example", always, s.encoder(0), (*decoder).datum)
}

// GetAllRows returns the ids of all rows.
//
//   - ids: the ids
func (s Anomaly) GetAllRows(ctx context.Context) (ids []string, err error) {
	return call(ctx, s.Common, "get_all_rows", always, s.encoder(0), func(d *decoder) []string { return decodeList(d, (*decoder).String) })
}

// GetColumns returns what the keys of the data mean to the model; needs edition 2 or later.
//
//   - columns: the columns in the order of their keys
func (s Anomaly) GetColumns(ctx context.Context) (columns []Column, err error) {
	return call(ctx, s.Common, "get_columns", always, s.encoder(0), func(d *decoder) []Column { return decodeList(d, (*decoder).column) })
}
