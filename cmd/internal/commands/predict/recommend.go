package predict

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/commands/internal/inputs"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/cmd/internal/training/estimator"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
	"github.com/jubatus/jubatus-go/cmd/internal/training/ratings"
	"github.com/jubatus/jubatus-go/rpc/client"
)

const maxTop = 1000

func parseTop(c *cli.Context) (int, error) {
	top := c.Int("top")
	if top < 1 || top > maxTop {
		return 0, fmt.Errorf("--top must be from 1 to %d", maxTop)
	}
	return top, nil
}

// recommend writes the rows of a file with the best items for their users.
func recommend(c *cli.Context, m *estimator.Model, open opener, input dataset.Options) error {
	model := m.Recommender(c.String("name"))
	name, answers, err := prepareItems(c.Context, c, model)
	if err != nil {
		return err
	}
	input.Names = []string{name}
	reading, stop := inputs.Interruptible(c.Context)
	defer stop()

	var column int
	t, err := open(reading, input, func(t *table.Table) (err error) {
		column, err = userColumn(c, t, name)
		return err
	})
	if err != nil {
		return err
	}
	defer t.Close()

	out := newOutput(c.App.Writer, c.String("format"), examples.Unused(t), answers)
	r := &recommendation{model: model, out: out}
	warnings, err := r.run(c.Context, m.PredictionFlow(), column)
	display.Warn(c.App.ErrWriter, t.Name, slices.Concat(warnings, t.Notes(), out.warnings())...)
	if err = cmp.Or(err, out.flush()); err == nil && !errors.Is(t.Stopped, table.ErrInterrupted) {
		err = t.Stopped
	}
	if err != nil {
		return fmt.Errorf("%s: %w", t.Name, err)
	}
	return nil
}

// prepareItems checks a recommender, and returns the name of the column with the users, if it is known, and the names of the answers.
func prepareItems(ctx context.Context, c *cli.Context, model client.Recommender) (user string, answers []string, err error) {
	top, err := parseTop(c)
	if err != nil {
		return "", nil, err
	}
	if some, err := model.RecommendFromDatum(ctx, client.Datum{}, 1); err != nil || len(some) == 0 {
		return "", nil, cmp.Or(err, estimator.ErrUntrained)
	}
	status, err := model.GetStatus(ctx)
	user = c.String("user")
	for _, values := range status {
		user = cmp.Or(user, ratings.UserColumn(values["last_loaded_id"]))
	}
	for i := range top {
		answers = append(answers, fmt.Sprint("item_", i+1))
	}
	return user, answers, err
}

// userColumn returns the index of the named column, or else of the table's only column.
func userColumn(c *cli.Context, t *table.Table, name string) (int, error) {
	column, err := examples.Find(t, name)
	if err != nil && (c.IsSet("user") || len(t.Names()) > 1 || t.Endless && len(t.Names()) == 0) {
		return 0, fmt.Errorf("%s: --user COLUMN must name the column with the users: %w", t.Name, t.Explain(err))
	}
	return column, nil
}

// itemValues returns the names of the items, padded to n with empty strings.
func itemValues(items []client.RowScore, n int) []any {
	values := make([]any, n)
	for i := range values {
		values[i] = ""
		if i < len(items) {
			values[i] = items[i].ID
		}
	}
	return values
}

// recommendation is one execution of the command for a recommender.
type recommendation struct {
	model client.Recommender
	out   *output

	strangers, firstStranger int // the rows that get the most frequent items, and the line of the first
}

// run writes all rows with their items. column is the index of the column with the users.
func (r *recommendation) run(ctx context.Context, flow examples.Flow, column int) (warnings []string, err error) {
	rows := r.out.rows
	user := func(row dataset.Row) string { return ratings.Name(row, column) }
	err = rows.ProcessIDs(flow, user, func(batch []examples.Example) (examples.Task, error) {
		var lists [][]client.RowScore
		call := func() (err error) {
			lists, err = r.ask(ctx, batch)
			return err
		}
		finish := func(err error) error {
			r.write(batch, lists)
			if err != nil {
				return fmt.Errorf("%s: %w", rows.Where(batch[len(lists)].Row.Line), err)
			}
			return r.out.flush()
		}
		return examples.Task{Call: call, Finish: finish}, nil
	})
	if err != nil || r.strangers == 0 {
		return nil, err
	}

	const warning = ": the user is unknown or like no other, and gets the most frequent items"
	return []string{rows.Where(r.firstStranger) + warning + display.Likewise(r.strangers-1)}, nil
}

// ask returns the items for each user. After an error, it returns the lists so far. It may be called concurrently.
func (r *recommendation) ask(ctx context.Context, users []examples.Example) (lists [][]client.RowScore, err error) {
	for i := range users {
		items, err := r.model.RecommendFromID(ctx, users[i].ID, len(r.out.answers))
		if err != nil {
			return lists, err
		}
		lists = append(lists, items)
	}
	return lists, nil
}

// write writes the rows that have lists of items.
func (r *recommendation) write(users []examples.Example, lists [][]client.RowScore) {
	for i, items := range lists {
		row := users[i].Row
		if len(items) > 0 && items[0].Score == 0 {
			r.strangers++
			r.firstStranger = cmp.Or(r.firstStranger, row.Line)
		}
		r.out.write(row, itemValues(items, len(r.out.answers)))
	}
}
