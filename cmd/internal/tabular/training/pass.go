package training

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/tabular/estimator"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/examples"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/score"
)

// pass is one pass over the rows of a table.
//
// To learn, a model in this process predicts and learns one row after the other, unless it can stream.
// Waiting for a server would take longer than that, so it gets many rows together. It
// predicts each before it learns it, too, and keeps the sums.
type pass struct {
	model *estimator.Model
	rows  *examples.Converter
	score *score.Score
	step  func(rows int) // is called with the number of rows that were processed
	limit time.Duration  // ends the pass with an error; 0 for none
	learn bool           // whether to learn the rows after predicting them

	skipped    int              // rows without a label
	weightless int              // rows with the weight 0
	before     estimator.Totals // of a server
	latest     estimator.Totals // what the latest batch has added
}

// run predicts the label of every row, and learns it after that.
func (p *pass) run(ctx context.Context) error {
	if p.learn && p.model.Predicted != nil && p.limit == 0 {
		return p.stream(ctx)
	}
	most, begin := examples.MaxBatch, time.Now()
	if p.learn && !p.model.Remote {
		most = 1
	} else if p.learn {
		if p.rows.Whole { // the rows of a batch share one result, so the last third needs several
			most = min(most, len(p.rows.First)/30+1)
		}
		var err error
		if p.before, err = p.model.Totals(ctx); err != nil {
			return err
		}
	}
	return p.rows.Batches(most, func(batch []examples.Example) error {
		if p.limit > 0 && time.Since(begin) > p.limit {
			return errors.New("took too long")
		}
		labeled := slices.DeleteFunc(batch, func(x examples.Example) bool { return !x.Labeled })
		p.skipped += len(batch) - len(labeled)
		weighty := slices.DeleteFunc(labeled, func(x examples.Example) bool { return x.Weightless })
		p.weightless += len(labeled) - len(weighty)
		return p.process(ctx, weighty)
	})
}

func (p *pass) process(ctx context.Context, batch []examples.Example) error {
	if len(batch) == 0 {
		return ctx.Err()
	}
	if p.learn && p.model.Remote {
		if err := p.teach(ctx, batch); err != nil {
			return err
		}
	} else {
		answers, err := p.model.Answers(ctx, batch)
		if err != nil {
			return err
		}
		for i := range batch {
			p.score.Add(batch[i].Truth, answers[i])
		}
		if p.learn {
			if err := p.model.Learn(ctx, batch); err != nil {
				return err
			}
		}
	}
	p.step(p.score.Rows + p.skipped + p.weightless)
	return nil
}

// teach trains a server, and adds to the score how good its answers were on average.
// These are the answers to all clients.
func (p *pass) teach(ctx context.Context, batch []examples.Example) error {
	if err := p.model.Learn(ctx, batch); err != nil {
		return err
	}
	now, err := p.model.Totals(ctx)
	if err != nil {
		return err
	}
	// Slow methods evaluate only some examples, and the sums of a cluster become smaller
	// when a server ends.
	added := estimator.Totals{Rows: now.Rows - p.before.Rows, Model: now.Model - p.before.Model, Off: now.Off - p.before.Off}
	if added.Rows > 0 && added.Model >= 0 && added.Off >= 0 {
		p.latest = added
	}
	p.before = now
	for i := range batch {
		p.score.Count(batch[i].Truth, p.latest.Model/max(p.latest.Rows, 1), p.latest.Off/max(p.latest.Rows, 1))
	}
	return nil
}

// OddRow is a row, and the score that it had before it was learned.
type OddRow struct {
	File  string  `json:"file,omitempty"` // if there are several
	Line  int     `json:"line"`
	Score float64 `json:"score"`
}

// maxOddRows is how many rows with the highest scores are kept.
const maxOddRows = 5

// observe trains a model that needs no labels. step is as in a pass.
func (t *Trial) observe(ctx context.Context, rows *examples.Converter, step func(int)) error {
	err := rows.Batches(examples.MaxBatch, func(batch []examples.Example) error {
		t.Rows += len(batch)
		if step(t.Rows); t.Model.Type != "anomaly" {
			return t.Model.Learn(ctx, batch)
		}
		for _, x := range batch {
			oddity, err := t.Model.Add(ctx, &x)
			if err != nil {
				return fmt.Errorf("%s: %w", rows.Where(x.Row.Line), err)
			} else if !math.IsNaN(oddity) {
				file, line := rows.Locate(x.Row.Line)
				t.Oddest = append(t.Oddest, OddRow{file, line, min(oddity, math.MaxFloat64)})
			}
		}
		slices.SortStableFunc(t.Oddest, func(x, y OddRow) int { return cmp.Compare(y.Score, x.Score) })
		t.Oddest = t.Oddest[:min(len(t.Oddest), maxOddRows)]
		return nil
	})
	t.Warnings = rows.Warnings()
	return err
}
