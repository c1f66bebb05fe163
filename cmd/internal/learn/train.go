package learn

import (
	"context"
	"errors"
	"slices"
	"time"
)

// Limits of a batch: rows that are sent together.
const (
	maxBatch      = 500
	maxBatchBytes = 1 << 20
)

// errSlow is the reason why training ended early.
var errSlow = errors.New("took too long")

// pass is one pass over the rows of a table.
//
// To learn, a model in this process predicts and learns one row after the other, unless it can stream.
// Waiting for a server would take longer than that, so it gets many rows together. It
// predicts each before it learns it, too, and keeps the sums.
type pass struct {
	model *model
	rows  *converter
	score *score
	step  func(rows int) // is called with the number of rows that were processed
	limit time.Duration  // ends the pass with errSlow; 0 for none
	learn bool           // whether to learn the rows after predicting them

	problems   *problems // of the values
	skipped    int       // rows without a label
	weightless int       // rows with the weight 0
	before     totals    // of a server
	latest     totals    // what the latest batch has added
}

// run predicts the label of every row, and learns it after that.
func (p *pass) run(ctx context.Context) error {
	if p.learn && p.model.predicted != nil && p.limit == 0 {
		return p.stream(ctx)
	}
	most, begin := maxBatch, time.Now()
	if p.learn && !p.model.remote {
		most = 1
	} else if p.learn {
		if p.rows.whole { // the rows of a batch share one result, so the last third needs several
			most = min(most, len(p.rows.ahead)/30+1)
		}
		var err error
		if p.before, err = p.model.totals(ctx); err != nil {
			return err
		}
	}
	return p.rows.batches(most, p.problems, func(batch []example) error {
		if p.limit > 0 && time.Since(begin) > p.limit {
			return errSlow
		}
		labeled := slices.DeleteFunc(batch, func(x example) bool { return !x.labeled })
		p.skipped += len(batch) - len(labeled)
		weighty := slices.DeleteFunc(labeled, func(x example) bool { return x.weightless })
		p.weightless += len(labeled) - len(weighty)
		return p.process(ctx, weighty)
	})
}

// again learns all rows in memory once more.
func (p *pass) again(ctx context.Context) error {
	var all []example
	for _, row := range p.rows.ahead.all {
		if x := p.rows.convert(row, nil); x.labeled {
			all = append(all, x)
		}
	}
	return p.model.learn(ctx, all)
}

func (p *pass) process(ctx context.Context, batch []example) error {
	if len(batch) == 0 {
		return ctx.Err()
	}
	if p.learn && p.model.remote {
		if err := p.teach(ctx, batch); err != nil {
			return err
		}
	} else {
		answers, err := p.model.answers(ctx, batch)
		if err != nil {
			return err
		}
		for i := range batch {
			p.score.add(batch[i].truth, answers[i])
		}
		if p.learn {
			if err := p.model.learn(ctx, batch); err != nil {
				return err
			}
		}
	}
	p.step(p.score.rows + p.skipped + p.weightless)
	return nil
}

// teach trains a server, and adds to the score how good its answers were on average.
// These are the answers to all clients.
func (p *pass) teach(ctx context.Context, batch []example) error {
	if err := p.model.learn(ctx, batch); err != nil {
		return err
	}
	now, err := p.model.totals(ctx)
	if err != nil {
		return err
	}
	// Slow methods evaluate only some examples, and the sums of a cluster become smaller
	// when a server ends.
	if added := now.minus(p.before); added.rows > 0 && added.model >= 0 && added.off >= 0 {
		p.latest = added
	}
	p.before = now
	for i := range batch {
		p.score.count(batch[i].truth, p.latest.model/max(p.latest.rows, 1), p.latest.off/max(p.latest.rows, 1))
	}
	return nil
}
