// Code generated from the service table by internal/generate; DO NOT EDIT.

package client

import "context"

// Weight returns the features that the converter extracts from data, and their weights.
type Weight struct{ Common }

// Weight returns the methods of weight servers. The name is that of their cluster;
// a server outside of a cluster accepts any.
func (c *Client) Weight(name string) Weight { return Weight{Common{c, "weight", name}} }

// Update counts a datum as a document and returns its features.
//
//   - data: the datum
//   - features: the features in order of their names; those of weight 0 are left out
func (s Weight) Update(ctx context.Context, data Datum) (features []Feature, err error) {
	e := s.encoder(1)
	e.datum(data)
	return call(ctx, s.Common, "update", ifNotSent, e, func(d *decoder) []Feature { return decodeList(d, (*decoder).feature) })
}

// CalcWeight returns the features of a datum without counting it.
//
//   - data: the datum
//   - features: the features in order of their names; those of weight 0 are left out
func (s Weight) CalcWeight(ctx context.Context, data Datum) (features []Feature, err error) {
	e := s.encoder(1)
	e.datum(data)
	return call(ctx, s.Common, "calc_weight", always, e, func(d *decoder) []Feature { return decodeList(d, (*decoder).feature) })
}

// GetColumns returns what the keys of the data mean to the model; needs edition 2 or later.
//
//   - columns: the columns in the order of their keys
func (s Weight) GetColumns(ctx context.Context) (columns []Column, err error) {
	return call(ctx, s.Common, "get_columns", always, s.encoder(0), func(d *decoder) []Column { return decodeList(d, (*decoder).column) })
}

// Clear deletes all counts of documents.
func (s Weight) Clear(ctx context.Context) error {
	return s.do(ctx, "clear", ifNotSent, s.encoder(0))
}
