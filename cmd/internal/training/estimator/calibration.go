package estimator

import (
	"context"

	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
	"github.com/jubatus/jubatus-go/learner/feedback/calibration"
	"github.com/jubatus/jubatus-go/rpc/client"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file asks for the thresholds of a classifier and the quantiles of a regression.

// Thresholds returns a classifier's table of thresholds for a label.
func (m *Model) Thresholds(ctx context.Context, label string) (table calibration.Table, err error) {
	all, err := m.Classifier(m.name).GetThresholds(ctx, label)
	for _, x := range all {
		table = append(table, calibration.Threshold(x))
	}
	return table, err
}

// CheckQuantiles returns why a regression has no quantiles at its Levels, or nil.
func (m *Model) CheckQuantiles(ctx context.Context) error {
	_, err := m.Regression(m.name).EstimateQuantiles(ctx, make([]client.Datum, 1), m.Levels...)
	return err
}

// addQuantiles adds the quantiles at Model.Levels to the answers for a batch.
func (m *Model) addQuantiles(ctx context.Context, batch []examples.Example, answers []Answer) error {
	levels := mpack.AppendArrayHeader(nil, len(m.Levels))
	for _, level := range m.Levels {
		levels = mpack.AppendFloat64(levels, level)
	}
	d, err := m.ask(ctx, "estimate_quantiles", batch, levels)
	if err != nil {
		return err
	}

	for i := range answers {
		d.ArrayOf(len(m.Levels))
		for range m.Levels {
			answers[i].Quantiles = append(answers[i].Quantiles, d.Float64())
		}
	}
	return d.Err()
}
