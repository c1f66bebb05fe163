package training

import (
	"context"
	"slices"

	"github.com/jubatus/jubatus-go/cmd/internal/training/estimator"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
	"github.com/jubatus/jubatus-go/cmd/internal/training/forward"
)

// Fit trains and tests a local model as a Trainer does, with examples that are converted already. k describes its configuration.
func Fit(ctx context.Context, m *estimator.Model, k *examples.Knowledge, all []examples.Example, plan forward.Plan, clock forward.Clock) error {
	learn := func(from, to int) error {
		for batch := range slices.Chunk(plan.Learned[from:to], examples.MaxBatch) {
			if err := m.Learn(ctx, forward.Pick(all, batch)); err != nil {
				return err
			}
		}
		if settles(to, len(all)) {
			m.Local.Settle()
		}
		return nil
	}
	test := beginCalibration(m, k)
	if test == nil || len(plan.Tested) == 0 {
		return learn(0, len(all))
	}
	if err := learn(0, plan.Before); err != nil {
		return err
	}

	tested := forward.Pick(all, plan.Tested)
	for batch := range slices.Chunk(tested, examples.MaxBatch) {
		answers, err := m.Answers(ctx, batch)
		if err != nil {
			return err
		}
		for i, a := range answers {
			test.add(&batch[i], a)
		}
	}

	if err := learn(plan.Before, len(all)); err != nil {
		return err
	}
	_, err := test.record(ctx, laterData(len(tested), func(i int) examples.Example { return tested[i] }, clock, plan.Reach))
	return err
}
