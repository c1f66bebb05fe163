package predict

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/progress"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/retry"
	"github.com/jubatus/jubatus-go/cmd/internal/commands/internal/inputs"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/cmd/internal/kafka"
	"github.com/jubatus/jubatus-go/cmd/internal/training/estimator"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
	"github.com/jubatus/jubatus-go/cmd/internal/training/ratings"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// consume writes an answer for each record of a topic to another one, until a signal arrives.
func consume(c *cli.Context, model string, topic *kafka.Topic, input dataset.Options, choices examples.Choices) error {
	if c.IsSet("format") && c.String("format") != "json" {
		return errors.New("the answers in a topic are JSON, so --to cannot be combined with --format csv")
	}
	topic.DefaultGroup("predict", cmp.Or(c.String("name"), filepath.Base(model)))
	ctx, stop := inputs.Interruptible(c.Context)
	defer stop()
	a := &answerer{cli: c, where: model, input: input, choices: choices, envelope: envelope{path: input.Record.Path}}
	a.diag = c.App.ErrWriter
	err := topic.Consume(ctx, a, progress.NewLine(c.App.ErrWriter))
	if a.model != nil {
		a.model.Close()
	}
	return err
}

// A consumer checks for skew when it has this many new records, but at most once per period.
const (
	skewRecords = 500
	skewPeriod  = time.Second
)

// answerer is the kafka.Job that adds answers to records.
type answerer struct {
	prediction
	cli      *cli.Context
	where    string // the model's file or address
	input    dataset.Options
	choices  examples.Choices
	envelope envelope
	names    []string  // the names of the answer columns
	warnings []string  // warnings about the model
	scoring  []string  // the warnings of chooseScoring
	compared time.Time // when the records were last checked for skew

	user   string // the column with a recommender's users
	column int    // the index of that column

	batch   []examples.Example // the examples for the next call
	objects [][]byte           // the JSON object of each example in batch
}

// Connect implements kafka.Job.
func (a *answerer) Connect(ctx context.Context) (p kafka.Plan, err error) {
	if a.model == nil {
		if a.model, err = locate(ctx, a.cli, a.where, retry.Policy{}); err != nil {
			return p, err
		}
	}
	if err := checkScoring(a.cli, a.model); err != nil {
		return p, err
	}
	p.Input = a.input
	if a.model.Type == "recommender" {
		a.user, a.names, err = prepareItems(ctx, a.cli, a.model.Recommender(a.cli.String("name")))
		p.Required = []string{a.user}
	} else if a.known, err = knowledge(ctx, a.cli, a.model); err == nil {
		if a.scoring, err = a.chooseScoring(ctx, a.cli); err != nil && a.rows != nil { // not fatal once the consumer runs
			a.scoring, err = []string{err.Error()}, nil
		}
		if a.summary != "" { // a consumer has no end at which to print it
			a.scoring = append(a.scoring, a.summary)
		}
		a.names, p.Optional = a.answerNames(), slices.Concat(a.choices.Text, a.choices.Ignore, []string{a.choices.Label})
		p.Follows = a.known.Kinds && a.model.Remote
		if p.Input.Missing == nil {
			p.Input.Missing = a.known.Missing()
		}
		p.Input.Record.Forms = a.known.Forms()
	}
	if errors.Is(err, estimator.ErrUntrained) && !a.model.Remote {
		err = fmt.Errorf("%s: %v", a.where, err) // not wrapped, because waiting does not help
	}
	return p, err
}

// Begin implements kafka.Job.
func (a *answerer) Begin(first *table.Table, strict bool) (err error) {
	if a.model.Type == "recommender" {
		a.rows = examples.Unused(first)
		a.column, err = userColumn(a.cli, first, a.user)
		return err
	}
	a.choices.Type, a.choices.Strict = a.model.Type, strict
	a.rows, a.warnings, err = examples.ForPrediction(first, a.known, a.choices)
	return err
}

// Positions implements kafka.Job. It returns none, because answering does not change the model.
func (*answerer) Positions(context.Context) (positions.State, error) { return positions.State{}, nil }

// Reset implements kafka.Job.
func (a *answerer) Reset() { a.batch, a.objects = nil, nil }

// Add implements kafka.Job.
func (a *answerer) Add(row dataset.Row, object []byte) (example bool, err error) {
	var x examples.Example
	if a.model.Type != "recommender" {
		x = a.rows.Convert(row)
		x.Err = cmp.Or(x.Err, a.rows.CheckNames(row))
	} else if x.Label = ratings.Name(row, a.column); x.Label == "" {
		return false, errors.New("the record lacks the user")
	}
	if x.Err == nil {
		a.batch, a.objects = append(a.batch, x), append(a.objects, object)
	}
	return true, x.Err
}

// Call implements kafka.Job.
func (a *answerer) Call(ctx context.Context, _ *positions.Request) ([][]byte, error) {
	batch, objects := a.batch, a.objects
	if a.model.Type == "recommender" {
		for i, x := range batch {
			items, err := a.model.Recommender(a.cli.String("name")).RecommendFromID(ctx, x.Label, len(a.names))
			if err != nil {
				return nil, err
			}
			objects[i] = a.envelope.answer(objects[i], a.names, itemValues(items, len(a.names)))
		}
		return objects, nil
	}
	warnings, err := a.calibrate(ctx)
	a.warnings = append(a.warnings, warnings...)
	if err != nil {
		return nil, err
	}
	if err := a.model.Admit(ctx, batch); err != nil {
		return nil, err
	}
	answers, err := a.model.Answers(ctx, batch)
	if err != nil {
		return nil, err
	}
	for i, answer := range answers {
		if a.model.Type == "classifier" && answer.IsEmpty() { // the model has been cleared
			return nil, estimator.ErrUntrained
		}
		a.countBlank(&batch[i], answer)
		a.sampleRow(&batch[i])
		objects[i] = a.envelope.answer(objects[i], a.names, a.answerValues(&batch[i], answer))
	}

	if a.sample.seen >= skewRecords && time.Since(a.compared) >= skewPeriod {
		a.warnOfSkew(ctx)
		a.compared = time.Now()
	}
	return objects, nil
}

// Warnings implements kafka.Job.
func (a *answerer) Warnings() []string {
	return slices.Concat(a.warnings, a.scoring, a.rows.Warnings(), a.blankWarnings())
}
