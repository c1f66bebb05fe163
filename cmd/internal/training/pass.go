package training

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/training/estimator"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
	"github.com/jubatus/jubatus-go/cmd/internal/training/score"
)

// pass is one pass over the rows of a table. It predicts the label of every row, and may learn the row after that.
type pass struct {
	model       *estimator.Model
	rows        *examples.Converter
	score       *score.Score
	calibration *calibrationTest // nil unless it is a test
	step        func(rows int)   // called with the number of rows that were processed
	limit       time.Duration    // ends the pass with an error; 0 for none
	learn       bool
	keepOrder   bool // whether even the servers of a cluster get one batch after the other

	began      time.Time
	skipped    int // rows without a label
	weightless int // rows with the weight 0
}

func (p *pass) run(ctx context.Context) error {
	p.began = time.Now()
	flow, answer := p.model.Flow(true), p.oneByOne
	switch {
	case !p.learn:
		flow, answer = p.model.Flow(false), p.model.Answers
	case p.model.Remote:
		return p.teach(ctx)
	case p.model.Predicts:
		return p.learnPrepared(ctx, flow)
	default:
		flow.Batch = slowBatch
	}
	return p.rows.Process(flow, func(batch []examples.Example) (examples.Task, error) {
		batch = p.usable(batch)
		var answers []estimator.Answer
		call := func() (err error) {
			if err = p.mayContinue(ctx); err == nil && len(batch) > 0 {
				answers, err = answer(ctx, batch)
			}
			return err
		}
		finish := func(err error) error { return p.count(batch, answers, err) }
		return examples.Task{Call: call, Finish: finish}, nil
	})
}

// learnPrepared trains a model that answers each example while it learns it. The model can use only one
// processor, so the goroutine that reads the rows also prepares them.
func (p *pass) learnPrepared(ctx context.Context, flow examples.Flow) error {
	return p.rows.Process(flow, func(batch []examples.Example) (examples.Task, error) {
		batch = p.usable(batch)
		prepared := p.model.Prepare(batch)
		var answers []estimator.Answer
		call := func() (err error) {
			if err = p.mayContinue(ctx); err == nil && len(batch) > 0 {
				answers, err = prepared.LearnAndAnswer(ctx)
			}
			return err
		}
		finish := func(err error) error {
			prepared.Release()
			return p.count(batch, answers, err)
		}
		return examples.Task{Call: call, Finish: finish}, nil
	})
}

// count scores the answers to a batch unless its call has failed, reports the progress, and returns the call's error.
func (p *pass) count(batch []examples.Example, answers []estimator.Answer, err error) error {
	for i := 0; i < len(batch) && err == nil; i++ {
		p.score.Add(batch[i].Truth, answers[i])
		p.calibration.add(&batch[i], answers[i])
	}
	p.step(p.score.Rows + p.skipped + p.weightless)
	return err
}

// slowBatch is the size of a batch for methods that may take milliseconds for a row, so that a signal ends them soon.
const slowBatch = 32

// usable removes and counts the examples without a label or a weight.
func (p *pass) usable(batch []examples.Example) []examples.Example {
	labeled := slices.DeleteFunc(batch, func(x examples.Example) bool { return !x.Labeled })
	p.skipped += len(batch) - len(labeled)
	weighty := slices.DeleteFunc(labeled, func(x examples.Example) bool { return x.Weightless })
	p.weightless += len(labeled) - len(weighty)
	return weighty
}

// mayContinue returns why the pass must end, or nil.
func (p *pass) mayContinue(ctx context.Context) error {
	if p.limit > 0 && time.Since(p.began) > p.limit {
		return errors.New("took too long")
	}
	return ctx.Err()
}

// oneByOne asks a model about each example, and then trains it with that example.
func (p *pass) oneByOne(ctx context.Context, batch []examples.Example) (all []estimator.Answer, err error) {
	for one := range slices.Chunk(batch, 1) {
		answers, err := p.model.Answers(ctx, one)
		if err == nil {
			err = p.model.Learn(ctx, one)
		}
		if err != nil {
			return nil, err
		}
		all = append(all, answers...)
	}
	return all, nil
}

// OddRow is a row, and the score that it had before it was learned.
type OddRow struct {
	File   string  `json:"file,omitempty"` // set only if there are several files
	Line   int     `json:"line"`
	Score  float64 `json:"score"`
	Reason string  `json:"reason,omitempty"` // set only for an alarm
}

// maxOddRows is how many rows with the highest scores are kept.
const maxOddRows = 5

// observe trains a model that needs no labels, in the order of the rows. step is as in a pass.
func (c *Candidate) observe(ctx context.Context, rows *examples.Converter, step func(int)) error {
	flow := c.Model.Flow(true)
	flow.Tasks = 2 // few tasks, because a signal waits for them, and an anomaly detector may be slow
	err := rows.Process(flow, func(batch []examples.Example) (examples.Task, error) {
		var scores []estimator.Answer
		call := func() (err error) {
			if c.Model.Type != "anomaly" {
				return c.Model.Learn(ctx, batch)
			}
			scores, err = c.Model.AddAll(ctx, batch)
			return err
		}
		finish := func(err error) error {
			if err != nil && c.Model.Type == "anomaly" {
				return fmt.Errorf("%s: %w", rows.Where(batch[len(scores)].Row.Line), err)
			}
			c.Rows += len(batch)
			step(c.Rows)
			c.keepOddest(rows, batch, scores)
			c.Sample.Add(batch[:len(scores)])
			return err
		}
		return examples.Task{Call: call, Finish: finish}, nil
	})
	c.Warnings = rows.Warnings()
	return err
}

// keepOddest updates the rows with the highest scores.
func (c *Candidate) keepOddest(rows *examples.Converter, batch []examples.Example, scores []estimator.Answer) {
	for i, oddity := range scores {
		if !math.IsNaN(oddity.Value) {
			file, line := rows.Locate(batch[i].Row.Line)
			c.Oddest = append(c.Oddest, OddRow{file, line, min(oddity.Value, math.MaxFloat64), oddity.Label})
		}
	}
	slices.SortStableFunc(c.Oddest, func(x, y OddRow) int { return cmp.Compare(y.Score, x.Score) })
	c.Oddest = c.Oddest[:min(len(c.Oddest), maxOddRows)]
}
