package predict

import (
	"cmp"
	"errors"
	"fmt"
	"io"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/display"
	"github.com/jubatus/jubatus-go/cmd/internal/examples"
	"github.com/jubatus/jubatus-go/cmd/internal/ratings"
	"github.com/jubatus/jubatus-go/cmd/internal/table"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// maxTop limits --top.
const maxTop = 1000

// recommend writes the rows of a file with the best items for their users.
func recommend(c *cli.Context, model client.Recommender, file string, input dataset.Options) error {
	top := c.Int("top")
	if top < 1 || top > maxTop {
		return fmt.Errorf("--top must be from 1 to %d", maxTop)
	}
	if some, err := model.RecommendFromDatum(c.Context, client.Datum{}, 1); err != nil || len(some) == 0 {
		return cmp.Or(err, errors.New("the model has not learned anything yet"))
	}
	status, err := model.GetStatus(c.Context)
	if err != nil {
		return err
	}
	name := c.String("user")
	for _, values := range status {
		name = cmp.Or(name, ratings.UserColumn(values["last_loaded_id"]))
	}
	input.Names = []string{name}
	reading, stop := table.Interruptible(c.Context)
	defer stop()
	t, err := table.Open(reading, file, c.App.Reader, input, firstToPredict, io.Discard)
	if err != nil {
		return err
	}
	defer t.Close()
	column, err := examples.Find(t, name)
	if err != nil && (c.IsSet("user") || len(t.Names()) > 1) {
		return fmt.Errorf("%s: --user COLUMN must name the column with the users: %w", file, t.Explain(err))
	}
	answers := make([]string, top)
	for i := range answers {
		answers[i] = fmt.Sprint("item_", i+1)
	}
	out := newOutput(c.App.Writer, c.String("format"), examples.Unused(t), answers)
	warnings, err := writeItems(c, model, t, column, out)
	display.Warn(c.App.ErrWriter, file, append(warnings, append(t.Notes(), out.warnings()...)...)...)
	if err = cmp.Or(err, out.flush()); err == nil && !errors.Is(t.Stopped, table.ErrInterrupted) {
		err = t.Stopped
	}
	if err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	return nil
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
		values := make([]any, len(out.answers))
		for i := range values {
			if values[i] = ""; i < len(items) {
				values[i] = items[i].ID
			}
		}
		if out.write(row, values); t.Waits() {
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
