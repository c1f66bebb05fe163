package learn

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/progress"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/cmd/internal/training"
	"github.com/jubatus/jubatus-go/cmd/internal/training/estimator"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
	"github.com/jubatus/jubatus-go/cmd/internal/training/ratings"
	"github.com/jubatus/jubatus-go/cmd/internal/training/report"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/rpc/client"
)

const recommender = "recommender"

var errNoRatings = errors.New("a recommender needs --user COLUMN and --item COLUMN")

// parseRatings reads the options of a recommender, which imply that type.
func (r *run) parseRatings(c *cli.Context) error {
	r.ratings = ratings.Columns{User: c.String("user"), Item: c.String("item"), Rating: c.String("rating"), Zero: c.String("zero")}
	if r.ratings == (ratings.Columns{}) {
		return nil
	}
	r.ratings.Time = c.String("time")
	if r.Type = cmp.Or(r.Type, recommender); r.Type != recommender {
		return errors.New("--user, --item and --rating are for --type recommender")
	}
	if zero := r.ratings.Zero; zero != "" && zero != ratings.Dislike && zero != ratings.Unrated {
		return fmt.Errorf("--zero is dislike or unrated, not %q", zero)
	}
	for _, flag := range []string{"label", "text", "number", "ignore", "weight", "keep_order", "compare", "linear"} {
		if c.IsSet(flag) {
			return fmt.Errorf("--%s is not for a recommender, which learns only --user, --item, --rating and --time", flag)
		}
	}
	return nil
}

// learnRatings is learn for a recommender.
func (r *run) learnRatings(ctx context.Context, existing *estimator.Model) (_ *report.Report, err error) {
	if r.ratings.User == "" || r.ratings.Item == "" {
		return nil, errNoRatings
	}
	candidate, err := r.recommenderCandidate(ctx, existing)
	if err != nil {
		return nil, err
	} else if existing == nil {
		defer candidate.Model.Close()
	}
	rows, err := r.openRatings(r.ratings, r.open)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	r.Rows, r.ratings = examples.Unused(rows.Table), rows.Columns
	r.Rows.FirstRequest = "[" + display.JSON(rows.FirstUser()) + ", 10]"
	p := report.Of(r.file, recommender, r.out, r.diag)
	model := candidate.Model.Recommender(r.name)
	repeats, err := recommendsRepeats(ctx, model)
	if err != nil {
		return nil, err
	}

	before := statusOf(ctx, model)
	held, err := r.teachRatings(ctx, p, candidate.Model, rows, repeats)
	if err != nil {
		return nil, err
	}
	p.ShowRatings(rows)

	if r.test != "" && !p.Interrupted {
		bar := progress.NewBar(r.diag, "testing users", 0)
		score, err := held.Test(ctx, model, repeats, bar.Step)
		bar.Clear()
		if err != nil {
			return nil, fmt.Errorf("--test: %w", err)
		}
		p.ShowRanking(score)
	}
	if err := teachLog(ctx, candidate.Model, held.Log, func() {}); err != nil {
		return nil, err
	}
	p.Warn(r.file, droppedUsers(before, statusOf(ctx, model))...)

	if r.addr == "" {
		err = r.save(ctx, p, candidate)
	}
	if err == nil {
		r.next(r.out, p, candidate)
	}
	return p, err
}

// recommenderCandidate returns the existing model or a new one. It fails unless that recommends items.
func (r *run) recommenderCandidate(ctx context.Context, existing *estimator.Model) (t *training.Candidate, err error) {
	t = &training.Candidate{Model: existing, Config: r.known.Config}
	if existing == nil {
		t.Config = r.configuration(recommender)
		if t.Model, err = estimator.Open(recommender, t.Config, r.known); err != nil {
			return nil, err
		}
	}
	if _, err = t.Model.Recommender(r.name).RecommendFromDatum(ctx, client.Datum{}, 0); err != nil && existing == nil {
		t.Model.Close()
	}
	return t, err
}

// recommendsRepeats reports whether a model's configuration has the parameter "repeats".
func recommendsRepeats(ctx context.Context, model client.Recommender) (bool, error) {
	text, err := model.GetConfig(ctx)
	if err != nil {
		return false, err
	}
	cfg, err := config.Parse([]byte(text))
	if err != nil {
		return false, err
	}

	parameter := config.Read(cfg, "").OptAny("parameter")
	if parameter == nil {
		return false, nil
	}
	repeats, _ := config.Read(parameter, "").OptBool("repeats")
	return repeats, nil
}

func (r *run) openRatings(columns ratings.Columns, open func(dataset.Options, table.Ahead) (*table.Table, error)) (*ratings.Reader, error) {
	input := r.input
	input.Names = []string{r.ratings.User, r.ratings.Item}
	t, err := open(input, ratings.First)
	if err != nil {
		return nil, err
	}
	rows, err := ratings.NewReader(t, columns, r.Choices)
	if err != nil {
		t.Close()
	}
	return rows, err
}

// teachRatings trains a recommender, and returns the ratings for --test.
func (r *run) teachRatings(ctx context.Context, p *report.Report, model *estimator.Model, rows *ratings.Reader, repeats bool) (held ratings.Holdout, err error) {
	share, err := r.testShare()
	if err != nil {
		return held, err
	}

	limit := 1 << 20
	if share > 0 {
		limit = 0
	} else if r.test != "" {
		columns := r.ratings
		columns.Time = "" // the test rows need no order
		tests, err := r.openRatings(columns, func(input dataset.Options, first table.Ahead) (*table.Table, error) {
			return table.Open(r.reading, r.test, r.in, input, first, progress.Bars(r.diag))
		})
		if err == nil {
			defer tests.Close()
			r.Tests = examples.Unused(tests.Table)
			err = tests.Logs(0, func(l ratings.Log) error {
				held.Set = ratings.SetOf(l.Ratings)
				return nil
			})
		}
		if err != nil {
			return held, fmt.Errorf("--test needs a FILE or a share such as 20%%: %w", err)
		}
		p.Warn(r.test, tests.Warnings()...)
	}
	bar := progress.NewBar(r.diag, "learning rows", 0)
	defer bar.Clear()
	err = rows.Logs(limit, func(l ratings.Log) error {
		if err := rows.CheckZeros(l); err != nil {
			return err
		}
		if share > 0 {
			held = l.HoldOut(share, repeats)
		}
		return teachLog(ctx, model, l, bar.Step)
	})
	return held, err
}

// teachLog gives a recommender some ratings, and calls step after each.
func teachLog(ctx context.Context, model *estimator.Model, l ratings.Log, step func()) error {
	pipeline := model.Pipeline()
	err := l.Teach(ctx, pipeline, step)
	return cmp.Or(pipeline.Wait(ctx), err)
}
