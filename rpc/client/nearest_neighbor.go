// Code generated from the service table by internal/generate; DO NOT EDIT.

package client

import "context"

// NearestNeighbor finds the rows most similar to a datum, in little memory.
type NearestNeighbor struct{ Common }

// NearestNeighbor returns the methods of nearest neighbor servers. The name is that of their cluster;
// a server outside of a cluster accepts any.
func (c *Client) NearestNeighbor(name string) NearestNeighbor {
	return NearestNeighbor{Common{c, "nearest_neighbor", name}}
}

// Clear deletes all rows.
func (s NearestNeighbor) Clear(ctx context.Context) error {
	return s.do(ctx, "clear", ifNotSent, s.encoder(0))
}

// SetRow adds or replaces a row.
//
//   - id: the row's id
//   - data: the row's data
func (s NearestNeighbor) SetRow(ctx context.Context, id string, data Datum) error {
	e := s.encoder(2)
	e.string(id)
	e.datum(data)
	return s.do(ctx, "set_row", ifNotSent, e)
}

// ClearRow deletes a row; needs the method euclid or cosine.
//
//   - id: the row's id
//   - deleted: whether there was such a row
func (s NearestNeighbor) ClearRow(ctx context.Context, id string) (deleted bool, err error) {
	e := s.encoder(1)
	e.string(id)
	return call(ctx, s.Common, "clear_row", ifNotSent, e, (*decoder).Bool)
}

// NeighborRowFromID returns the rows nearest to a row, with distances.
//
//   - id: the row's id
//   - size: the largest number of rows to return
//   - rows: the rows and their distances, the nearest first
func (s NearestNeighbor) NeighborRowFromID(ctx context.Context, id string, size int) (rows []RowScore, err error) {
	e := s.encoder(2)
	e.string(id)
	e.integer(size)
	return call(ctx, s.Common, "neighbor_row_from_id", always, e, func(d *decoder) []RowScore { return decodeList(d, (*decoder).rowScore) })
}

// NeighborRowFromDatum returns the rows nearest to a datum, with distances.
//
//   - query: the datum to compare rows with
//   - size: the largest number of rows to return
//   - rows: the rows and their distances, the nearest first
func (s NearestNeighbor) NeighborRowFromDatum(ctx context.Context, query Datum, size int) (rows []RowScore, err error) {
	e := s.encoder(2)
	e.datum(query)
	e.integer(size)
	return call(ctx, s.Common, "neighbor_row_from_datum", always, e, func(d *decoder) []RowScore { return decodeList(d, (*decoder).rowScore) })
}

// SimilarRowFromID returns the rows most similar to a row.
//
//   - id: the row's id
//   - retNum: the largest number of rows to return
//   - rows: the rows and their similarities, the most similar first
func (s NearestNeighbor) SimilarRowFromID(ctx context.Context, id string, retNum int) (rows []RowScore, err error) {
	e := s.encoder(2)
	e.string(id)
	e.integer(retNum)
	return call(ctx, s.Common, "similar_row_from_id", always, e, func(d *decoder) []RowScore { return decodeList(d, (*decoder).rowScore) })
}

// SimilarRowFromDatum returns the rows most similar to a datum.
//
//   - query: the datum to compare rows with
//   - retNum: the largest number of rows to return
//   - rows: the rows and their similarities, the most similar first
func (s NearestNeighbor) SimilarRowFromDatum(ctx context.Context, query Datum, retNum int) (rows []RowScore, err error) {
	e := s.encoder(2)
	e.datum(query)
	e.integer(retNum)
	return call(ctx, s.Common, "similar_row_from_datum", always, e, func(d *decoder) []RowScore { return decodeList(d, (*decoder).rowScore) })
}

// GetAllRows returns the ids of all rows.
//
//   - ids: the ids
func (s NearestNeighbor) GetAllRows(ctx context.Context) (ids []string, err error) {
	return call(ctx, s.Common, "get_all_rows", always, s.encoder(0), func(d *decoder) []string { return decodeList(d, (*decoder).String) })
}

// GetColumns returns what the keys of the data mean to the model; needs edition 2 or later.
//
//   - columns: the columns in the order of their keys
func (s NearestNeighbor) GetColumns(ctx context.Context) (columns []Column, err error) {
	return call(ctx, s.Common, "get_columns", always, s.encoder(0), func(d *decoder) []Column { return decodeList(d, (*decoder).column) })
}
