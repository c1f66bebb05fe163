package training

import (
	"context"

	"github.com/jubatus/jubatus-go/cmd/internal/training/estimator"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
	"github.com/jubatus/jubatus-go/cmd/internal/training/score"
)

// fewBatches is how many batches a small table is divided into. The rows of a batch share one result, so the last third of
// the table needs several.
const fewBatches = 30

// teach trains a server or a cluster. Asking it about each row would take longer than learning, so the score is from its
// evaluation, in which it predicts each example before it learns it.
func (p *pass) teach(ctx context.Context) error {
	small := p.rows.Whole && len(p.rows.First) < fewBatches*examples.MaxBatch
	flow := p.model.Flow(p.keepOrder || small || p.model.Servers() < 2)
	if small {
		flow.Batch = len(p.rows.First)/fewBatches + 1
	}
	// A cluster's totals wait for the batches of all servers. If each batch asked for them, some servers would be idle.
	period := 1
	if !flow.Ordered {
		period = flow.Tasks
		flow.Tasks++
	}
	before, err := p.model.Totals(ctx)
	if err != nil {
		return err
	}
	e := serverScore{score: p.score, before: before}
	batches := 0
	err = p.rows.Process(flow, func(batch []examples.Example) (examples.Task, error) {
		batch = p.usable(batch)
		batches++
		asks := batches%period == 0 && len(batch) > 0
		var totals estimator.Totals
		call := func() (err error) {
			if len(batch) > 0 {
				err = p.model.Learn(ctx, batch)
			}
			if asks && err == nil {
				totals, err = p.model.Totals(ctx)
			}
			return err
		}
		finish := func(err error) error {
			if err != nil {
				return err
			}
			e.add(batch)
			if asks {
				e.update(totals)
			}
			p.step(p.score.Rows + len(e.unscored) + p.skipped + p.weightless)
			return nil
		}
		return examples.Task{Call: call, Finish: finish}, nil
	})
	if err != nil || len(e.unscored) == 0 {
		return err
	}
	totals, err := p.model.Totals(ctx)
	e.update(totals)
	return err
}

// serverScore adds a server's average quality to a score. The average covers the server's answers to all clients.
type serverScore struct {
	score    *score.Score
	unscored []examples.Truth
	before   estimator.Totals
	latest   estimator.Totals // what the latest update has added
}

// add adds examples that the server has learned.
func (e *serverScore) add(batch []examples.Example) {
	for i := range batch {
		e.unscored = append(e.unscored, batch[i].Truth)
	}
}

// update scores the examples since the previous totals.
func (e *serverScore) update(now estimator.Totals) {
	// Slow methods evaluate only some examples, and the sums of a cluster become smaller when a server ends.
	added := estimator.Totals{Rows: now.Rows - e.before.Rows, Model: now.Model - e.before.Model, Off: now.Off - e.before.Off}
	if added.Rows > 0 && added.Model >= 0 && added.Off >= 0 {
		e.latest = added
	}
	e.before = now
	for _, truth := range e.unscored {
		e.score.Count(truth, e.latest.Model/max(e.latest.Rows, 1), e.latest.Off/max(e.latest.Rows, 1))
	}
	e.unscored = e.unscored[:0]
}
