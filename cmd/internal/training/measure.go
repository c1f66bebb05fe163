package training

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
	"github.com/jubatus/jubatus-go/cmd/internal/training/score"
	"github.com/jubatus/jubatus-go/learner/feedback/calibration"
)

// measure trains the model of a candidate with all rows, and tests it. limit is as in a pass.
func (r *Trainer) measure(ctx context.Context, c *Candidate, limit time.Duration) error {
	r.Rows.Reset()
	if examples.Supervised(c.Model.Type) {
		return r.learnAndTest(ctx, c, limit)
	}

	step, end := r.Progress.Begin("learning", r.Rows.Estimate())
	defer end()
	if c.Model.Type == examples.NearestNeighbor {
		return r.store(ctx, c, step)
	}
	return c.observe(ctx, r.Rows, step)
}

// learnAndTest is measure for a model with labels. If the test has rows of the table, the model learns the rest of the table
// after it.
func (r *Trainer) learnAndTest(ctx context.Context, c *Candidate, limit time.Duration) error {
	begin := time.Now()
	defer func() { c.Seconds = time.Since(begin).Seconds() }()

	rows := len(r.Rows.First)
	before := rows
	if r.Tests != nil && r.Tests.HeldOut {
		before = r.Order.Before
	}
	c.Learned = score.New(c.Model.Type)
	learning := &pass{model: c.Model, rows: r.Rows, score: c.Learned, limit: limit, learn: true, keepOrder: r.KeepOrder}
	if err := r.learn(ctx, c, learning, 0, before); err != nil {
		return err
	}

	calibrating, err := r.test(ctx, c, limit)
	if err == nil && before < rows {
		err = r.learn(ctx, c, learning, before, rows)
	}
	switch {
	case err != nil:
		return err
	case c.Learned.Rows == 0 && c.Weightless > 0:
		return errors.New("all rows with a label have the weight 0")
	case c.Learned.Rows == 0:
		return cmp.Or(r.Rows.Stopped, errors.New("no row has a label"))
	}
	return r.calibrate(ctx, c, calibrating)
}

// learn continues a pass with the rows in memory from one index up to another, and with those that are not in memory. Only
// the first of several passes counts for the score.
func (r *Trainer) learn(ctx context.Context, c *Candidate, p *pass, from, to int) error {
	step, end := r.Progress.Begin(strings.TrimSpace("learning "+c.Method), r.Rows.Estimate())
	defer end()
	all := len(r.Rows.First)
	defer r.Rows.Narrow(from, to)()

	p.step = step
	err := p.run(ctx)
	c.Skipped, c.Weightless, c.Warnings = p.skipped, p.weightless, r.Rows.Warnings()
	c.Labels = slices.Collect(maps.Keys(c.Learned.Labels))
	for pass := 1; pass < c.Passes && err == nil; pass++ {
		err = c.Model.Learn(ctx, r.Rows.LabeledInMemory())
	}
	if c.Model.Local != nil && err == nil && settles(to, all) {
		c.Model.Local.Settle()
	}
	return err
}

// settles reports whether a model settles when it has learned some of all rows. Before a test, that gains too little for a
// model with many rows to justify its time.
func settles(learned, all int) bool {
	const many = 50000
	return learned == all || learned < many
}

// test sets the score of a candidate's test, if there is one. The result is nil unless that is also for thresholds or ranges.
func (r *Trainer) test(ctx context.Context, c *Candidate, limit time.Duration) (*calibrationTest, error) {
	if r.Tests == nil || r.Rows.Stopped != nil || c.Learned.Rows == 0 {
		return nil, nil
	}
	configured, err := examples.Configured(c.Model.Type, c.Config)
	known := &examples.Knowledge{}
	if err == nil && r.Tests.Format().Sparse() {
		known, err = c.Model.Knowledge(ctx)
	}
	if err != nil {
		return nil, err
	}

	step, end := r.Progress.Begin(strings.TrimSpace("testing "+c.Method), r.Tests.Estimate())
	defer end()
	r.Tests.Follow(r.Rows, c.Labels, known)
	p := pass{model: c.Model, rows: r.Tests, score: score.New(c.Model.Type), step: step, limit: limit}
	p.calibration = beginCalibration(c.Model, configured)
	p.score.CompareWith(c.Learned.Usual())
	err = p.run(ctx)
	if !r.Tests.HeldOut { // the other rows get their warnings when they are learned
		c.TestWarnings = r.Tests.Warnings()
	}

	onlyWeightless := r.Tests.HeldOut && p.weightless > 0 && p.score.Rows == 0
	switch {
	case r.Tests.Stopped != nil || onlyWeightless: // an interrupted test does not affect the model
		return nil, nil
	case err == nil && p.score.Rows == 0:
		err = r.Tests.Explain(errors.New("no row of the test has a label"))
	}
	c.Tested = p.score
	c.TestedLabels, c.TestedAfter = c.Labels, c.Learned.Rows
	return p.calibration, err
}

// calibrate completes a candidate with its ranges or thresholds. Without a test, these are from the latest learned rows.
func (r *Trainer) calibrate(ctx context.Context, c *Candidate, t *calibrationTest) error {
	rare, hasRare := c.Learned.RareLabel()
	if t == nil {
		if hasRare && c.Tested == nil {
			table, _ := c.Model.Thresholds(ctx, rare) // after an error, as from a model without thresholds, none are shown
			c.Rare = score.NewRare(rare, table)
		}
		return nil
	}

	var later []examples.Example
	if r.Tests.HeldOut && c.Model.Type == "classifier" {
		tested := func(i int) examples.Example { return r.Tests.Convert(r.Tests.First.At(i)) }
		later = laterData(len(r.Tests.First), tested, r.Order.Clock, r.Order.Reach)
	}
	record, err := t.record(ctx, later)
	if err != nil || !hasRare {
		return err
	}

	if c.Rare = score.NewRare(rare, t.thresholds(t.answers, nil).Table(rare)); c.Rare != nil {
		c.Rare.Thresholds = record.(*calibration.Thresholds).Table(rare)
	}
	return nil
}
