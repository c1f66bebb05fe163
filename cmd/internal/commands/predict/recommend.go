package predict

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/display"
	"github.com/jubatus/jubatus-go/cmd/internal/inputs"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/estimator"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/examples"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/ratings"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/table"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// maxTop limits --top.
const maxTop = 1000

func parseTop(c *cli.Context) (int, error) {
	top := c.Int("top")
	if top < 1 || top > maxTop {
		return 0, fmt.Errorf("--top must be from 1 to %d", maxTop)
	}
	return top, nil
}

// recommend writes the rows of a file with the best items for their users.
func recommend(c *cli.Context, model client.Recommender, open opener, input dataset.Options) error {
	name, answers, err := prepareItems(c.Context, c, model)
	if err != nil {
		return err
	}
	input.Names = []string{name}
	input.Encoding.Given = append(input.Encoding.Given, name)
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
	warnings, err := writeItems(c, model, t, column, out)
	display.Warn(c.App.ErrWriter, t.Name, append(warnings, append(t.Notes(), out.warnings()...)...)...)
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

// userColumn returns the column with a name, or else the only one.
func userColumn(c *cli.Context, t *table.Table, name string) (int, error) {
	column, err := examples.Find(t, name)
	if err != nil && (c.IsSet("user") || len(t.Names()) > 1 || t.Endless && len(t.Names()) == 0) {
		return 0, fmt.Errorf("%s: --user COLUMN must name the column with the users: %w", t.Name, t.Explain(err))
	}
	return column, nil
}

// itemValues returns the names of some items, filled up to a number with empty ones.
func itemValues(items []client.RowScore, n int) []any {
	values := make([]any, n)
	for i := range values {
		if values[i] = ""; i < len(items) {
			values[i] = items[i].ID
		}
	}
	return values
}

// writeItems writes all rows. A column has their users.
func writeItems(c *cli.Context, model client.Recommender, t *table.Table, column int, out *output) (warnings []string, err error) {
	strangers, first := 0, 0
	for row, err := range t.All {
		if err != nil {
			return nil, err
		}
		items, err := model.RecommendFromID(c.Context, ratings.Name(row, column), len(out.answers))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", t.Where(row.Line), err)
		}
		if len(items) > 0 && items[0].Score == 0 {
			strangers, first = strangers+1, cmp.Or(first, row.Line)
		}
		if out.write(row, itemValues(items, len(out.answers))); t.Waits() {
			if err := out.flush(); err != nil {
				return nil, err
			}
		}
	}
	if strangers > 0 {
		warnings = []string{t.Where(first) + ": the user is unknown or like no other, and gets the most frequent items" + display.Likewise(strangers-1)}
	}
	return warnings, nil
}
