// Code generated from the service table by internal/generate; DO NOT EDIT.

package client

import "context"

// Recommender recommends items to users, finds similar rows and fills in the values that a row lacks.
type Recommender struct{ Common }

// Recommender returns the methods of recommender servers. The name is that of their cluster;
// a server outside of a cluster accepts any.
func (c *Client) Recommender(name string) Recommender {
	return Recommender{Common{c, "recommender", name}}
}

// ClearRow deletes a row.
//
//   - id: the row's id
func (s Recommender) ClearRow(ctx context.Context, id string) error {
	e := s.encoder(1)
	e.string(id)
	return s.do(ctx, "clear_row", ifNotSent, e)
}

// UpdateRow adds a row, or replaces the given values of one.
//
//   - id: the row's id
//   - row: the row's data
func (s Recommender) UpdateRow(ctx context.Context, id string, row Datum) error {
	e := s.encoder(2)
	e.string(id)
	e.datum(row)
	return s.do(ctx, "update_row", ifNotSent, e)
}

// Clear deletes all rows.
func (s Recommender) Clear(ctx context.Context) error {
	return s.do(ctx, "clear", ifNotSent, s.encoder(0))
}

// RecommendFromID returns the items that a user is most likely to take next; needs the method items.
//
//   - id: the id of the user's row; an unknown user gets the items that are popular now
//   - size: the largest number of items to return
//   - items: the items and their scores, the best first; 0 for those that are only popular
func (s Recommender) RecommendFromID(ctx context.Context, id string, size int) (items []RowScore, err error) {
	e := s.encoder(2)
	e.string(id)
	e.integer(size)
	return call(ctx, s.Common, "recommend_from_id", always, e, func(d *decoder) []RowScore { return decodeList(d, (*decoder).rowScore) })
}

// RecommendFromIDAmong returns the best of some items, like RecommendFromID.
//
//   - id: the id of the user's row; an unknown user gets the items that are popular now
//   - size: the largest number of items to return
//   - items: the items that may be returned, such as those in stock
//   - result: the items and their scores, the best first; 0 for those that are only popular
func (s Recommender) RecommendFromIDAmong(ctx context.Context, id string, size int, items ...string) (result []RowScore, err error) {
	e := s.encoder(3)
	e.string(id)
	e.integer(size)
	encodeList(e, items, (*encoder).string)
	return call(ctx, s.Common, "recommend_from_id_among", always, e, func(d *decoder) []RowScore { return decodeList(d, (*decoder).rowScore) })
}

// RecommendFromIDExcept returns the best items except for some, like RecommendFromID.
//
//   - id: the id of the user's row; an unknown user gets the items that are popular now
//   - size: the largest number of items to return
//   - items: the items that must not be returned
//   - result: the items and their scores, the best first; 0 for those that are only popular
func (s Recommender) RecommendFromIDExcept(ctx context.Context, id string, size int, items ...string) (result []RowScore, err error) {
	e := s.encoder(3)
	e.string(id)
	e.integer(size)
	encodeList(e, items, (*encoder).string)
	return call(ctx, s.Common, "recommend_from_id_except", always, e, func(d *decoder) []RowScore { return decodeList(d, (*decoder).rowScore) })
}

// RecommendFromDatum returns the best further items for a user with some items; needs the method items.
//
//   - row: the user's items
//   - size: the largest number of items to return
//   - items: the items and their scores, the best first; 0 for those that are only popular
func (s Recommender) RecommendFromDatum(ctx context.Context, row Datum, size int) (items []RowScore, err error) {
	e := s.encoder(2)
	e.datum(row)
	e.integer(size)
	return call(ctx, s.Common, "recommend_from_datum", always, e, func(d *decoder) []RowScore { return decodeList(d, (*decoder).rowScore) })
}

// RecommendFromDatumAmong returns the best of some items, like RecommendFromDatum.
//
//   - row: the user's items
//   - size: the largest number of items to return
//   - items: the items that may be returned, such as those in stock
//   - result: the items and their scores, the best first; 0 for those that are only popular
func (s Recommender) RecommendFromDatumAmong(ctx context.Context, row Datum, size int, items ...string) (result []RowScore, err error) {
	e := s.encoder(3)
	e.datum(row)
	e.integer(size)
	encodeList(e, items, (*encoder).string)
	return call(ctx, s.Common, "recommend_from_datum_among", always, e, func(d *decoder) []RowScore { return decodeList(d, (*decoder).rowScore) })
}

// RecommendFromDatumExcept returns the best items except for some, like RecommendFromDatum.
//
//   - row: the user's items
//   - size: the largest number of items to return
//   - items: the items that must not be returned
//   - result: the items and their scores, the best first; 0 for those that are only popular
func (s Recommender) RecommendFromDatumExcept(ctx context.Context, row Datum, size int, items ...string) (result []RowScore, err error) {
	e := s.encoder(3)
	e.datum(row)
	e.integer(size)
	encodeList(e, items, (*encoder).string)
	return call(ctx, s.Common, "recommend_from_datum_except", always, e, func(d *decoder) []RowScore { return decodeList(d, (*decoder).rowScore) })
}

// DeleteItem removes an item from all users; needs the method items.
//
//   - item: the item's name
//   - deleted: whether any user had it
func (s Recommender) DeleteItem(ctx context.Context, item string) (deleted bool, err error) {
	e := s.encoder(1)
	e.string(item)
	return call(ctx, s.Common, "delete_item", ifNotSent, e, (*decoder).Bool)
}

// CompleteRowFromID returns a row with the values it lacks filled in from similar rows.
//
//   - id: the row's id
//   - row: the completed data
func (s Recommender) CompleteRowFromID(ctx context.Context, id string) (row Datum, err error) {
	e := s.encoder(1)
	e.string(id)
	return call(ctx, s.Common, "complete_row_from_id", always, e, (*decoder).datum)
}

// CompleteRowFromDatum returns a datum with the values it lacks filled in from similar rows.
//
//   - row: the datum
//   - result: the completed data
func (s Recommender) CompleteRowFromDatum(ctx context.Context, row Datum) (result Datum, err error) {
	e := s.encoder(1)
	e.datum(row)
	return call(ctx, s.Common, "complete_row_from_datum", always, e, (*decoder).datum)
}

// SimilarRowFromID returns the rows most similar to a row.
//
//   - id: the row's id
//   - size: the largest number of rows to return
//   - rows: the rows and their similarities, the most similar first
func (s Recommender) SimilarRowFromID(ctx context.Context, id string, size int) (rows []RowScore, err error) {
	e := s.encoder(2)
	e.string(id)
	e.integer(size)
	return call(ctx, s.Common, "similar_row_from_id", always, e, func(d *decoder) []RowScore { return decodeList(d, (*decoder).rowScore) })
}

// SimilarRowFromIDAndScore returns all rows that are at least so similar to a row.
//
//   - id: the row's id
//   - score: the lowest similarity to return
//   - rows: the rows and their similarities, the most similar first
func (s Recommender) SimilarRowFromIDAndScore(ctx context.Context, id string, score float64) (rows []RowScore, err error) {
	e := s.encoder(2)
	e.string(id)
	e.double(score)
	return call(ctx, s.Common, "similar_row_from_id_and_score", always, e, func(d *decoder) []RowScore { return decodeList(d, (*decoder).rowScore) })
}

// SimilarRowFromIDAndRate returns a share of all rows, those most similar to a row.
//
//   - id: the row's id
//   - rate: the share of all rows to return, above 0 and at most 1
//   - rows: the rows and their similarities, the most similar first
func (s Recommender) SimilarRowFromIDAndRate(ctx context.Context, id string, rate float64) (rows []RowScore, err error) {
	e := s.encoder(2)
	e.string(id)
	e.double(rate)
	return call(ctx, s.Common, "similar_row_from_id_and_rate", always, e, func(d *decoder) []RowScore { return decodeList(d, (*decoder).rowScore) })
}

// SimilarRowFromDatum returns the rows most similar to a datum.
//
//   - row: the datum to compare rows with
//   - size: the largest number of rows to return
//   - rows: the rows and their similarities, the most similar first
func (s Recommender) SimilarRowFromDatum(ctx context.Context, row Datum, size int) (rows []RowScore, err error) {
	e := s.encoder(2)
	e.datum(row)
	e.integer(size)
	return call(ctx, s.Common, "similar_row_from_datum", always, e, func(d *decoder) []RowScore { return decodeList(d, (*decoder).rowScore) })
}

// SimilarRowFromDatumAndScore returns all rows that are at least so similar to a datum.
//
//   - row: the datum to compare rows with
//   - score: the lowest similarity to return
//   - rows: the rows and their similarities, the most similar first
func (s Recommender) SimilarRowFromDatumAndScore(ctx context.Context, row Datum, score float64) (rows []RowScore, err error) {
	e := s.encoder(2)
	e.datum(row)
	e.double(score)
	return call(ctx, s.Common, "similar_row_from_datum_and_score", always, e, func(d *decoder) []RowScore { return decodeList(d, (*decoder).rowScore) })
}

// SimilarRowFromDatumAndRate returns a share of all rows, those most similar to a datum.
//
//   - row: the datum to compare rows with
//   - rate: the share of all rows to return, above 0 and at most 1
//   - rows: the rows and their similarities, the most similar first
func (s Recommender) SimilarRowFromDatumAndRate(ctx context.Context, row Datum, rate float64) (rows []RowScore, err error) {
	e := s.encoder(2)
	e.datum(row)
	e.double(rate)
	return call(ctx, s.Common, "similar_row_from_datum_and_rate", always, e, func(d *decoder) []RowScore { return decodeList(d, (*decoder).rowScore) })
}

// DecodeRow returns the data of a row.
//
//   - id: the row's id
//   - row: the row's data
func (s Recommender) DecodeRow(ctx context.Context, id string) (row Datum, err error) {
	e := s.encoder(1)
	e.string(id)
	return call(ctx, s.Common, "decode_row", always, e, (*decoder).datum)
}

// GetAllRows returns the ids of all rows.
//
//   - ids: the ids
func (s Recommender) GetAllRows(ctx context.Context) (ids []string, err error) {
	return call(ctx, s.Common, "get_all_rows", always, s.encoder(0), func(d *decoder) []string { return decodeList(d, (*decoder).String) })
}

// CalcSimilarity returns the similarity of two data.
//
//   - lhs: one datum
//   - rhs: the other datum
//   - similarity: the cosine of the angle between them, 0 if one is empty
func (s Recommender) CalcSimilarity(ctx context.Context, lhs Datum, rhs Datum) (similarity float64, err error) {
	e := s.encoder(2)
	e.datum(lhs)
	e.datum(rhs)
	return call(ctx, s.Common, "calc_similarity", always, e, (*decoder).Float64)
}

// CalcL2Norm returns the norm of a datum.
//
//   - row: the datum
//   - norm: the Euclidean norm of its features
func (s Recommender) CalcL2Norm(ctx context.Context, row Datum) (norm float64, err error) {
	e := s.encoder(1)
	e.datum(row)
	return call(ctx, s.Common, "calc_l2norm", always, e, (*decoder).Float64)
}

// GetColumns returns what the keys of the data mean to the model; needs edition 2 or later.
//
//   - columns: the columns in the order of their keys
func (s Recommender) GetColumns(ctx context.Context) (columns []Column, err error) {
	return call(ctx, s.Common, "get_columns", always, s.encoder(0), func(d *decoder) []Column { return decodeList(d, (*decoder).column) })
}

// GetEvaluation returns how well a sample of the updates was predicted before it was learned; needs the method items.
//
//   - evaluation: how good the answers were
func (s Recommender) GetEvaluation(ctx context.Context) (evaluation RecommenderEvaluation, err error) {
	return call(ctx, s.Common, "get_evaluation", always, s.encoder(0), (*decoder).recommenderEvaluation)
}
