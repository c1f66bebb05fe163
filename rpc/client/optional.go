package client

import (
	"context"
	"math"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file has the methods that return the optional fields of results. The structs themselves cannot
// have them, because programs may construct or convert those without naming their fields.

// PredictWithProbability is like Predict, and also returns the probability that the label is right.
// That is NaN if there is no label, or the method is not adaptive.
func (s Classifier) PredictWithProbability(ctx context.Context, data Datum) (prediction LabelPrediction, probability float64, err error) {
	e := s.encoder(2)
	e.datum(data)
	e.b = mpack.AppendBool(e.b, true)
	probability = math.NaN()
	prediction, err = call(ctx, s.Common, "predict", always, e, func(d *decoder) LabelPrediction {
		more := d.optional(3)
		v := LabelPrediction{ID: d.String(), Label: d.String(), Scores: decodeList(d, (*decoder).labelScore)}
		if more {
			probability = d.Float64()
		}
		return v
	})
	return prediction, probability, err
}

// GetDropped returns for each column how many values its declaration or the memory limit has dropped. It is empty unless
// the model counts them, as the method adaptive of edition 3 does.
func (s Classifier) GetDropped(ctx context.Context) (map[string]uint64, error) { return s.dropped(ctx) }

// GetDropped is like [Classifier.GetDropped].
func (s Regression) GetDropped(ctx context.Context) (map[string]uint64, error) { return s.dropped(ctx) }

func (s Common) dropped(ctx context.Context) (map[string]uint64, error) {
	e := s.encoder(1)
	e.b = mpack.AppendBool(e.b, true)
	return call(ctx, s, "get_columns", always, e, func(d *decoder) map[string]uint64 {
		const fields = 8
		dropped := map[string]uint64{}
		for n := d.Array(); n > 0 && d.Err() == nil; n-- {
			more, key := d.optional(fields), d.String()
			for range fields - 1 {
				d.Skip()
			}
			if more {
				dropped[key] = d.Uint64()
			}
		}
		return dropped
	})
}

// optional reads the header of a struct with n fields, and reports whether an optional one follows them.
func (d *decoder) optional(n int) bool {
	got := d.Array()
	if got != n && got != n+1 {
		d.Fail(mpack.ErrLength)
	}
	return got > n
}
