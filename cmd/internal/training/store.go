package training

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
)

var errNothingToStore = errors.New("no row has both an id and a value")

// store gives all rows to a nearest neighbor model. step is as in a pass.
func (r *Trainer) store(ctx context.Context, c *Candidate, step func(int)) error {
	if c.Model.Remote { // a server's own count would include the rows of other clients
		return r.setRows(ctx, c, step)
	}

	before, err := c.Model.StoredRows(ctx)
	if err != nil {
		return err
	}
	if err := r.setRows(ctx, c, step); err != nil {
		return err
	}

	after, err := c.Model.StoredRows(ctx)
	if replaced := before + c.Rows - after; replaced > 0 {
		c.Warnings = append(c.Warnings, "rows that have replaced an earlier one with the same id: "+display.Count(replaced))
	}
	return err
}

// setRows sends the rows that have an id and a value. A row without values would be a neighbor of unrelated rows.
func (r *Trainer) setRows(ctx context.Context, c *Candidate, step func(int)) error {
	firstSkipped := 0
	incomplete := func(x examples.Example) bool { return x.ID == "" || x.Blank() }

	err := r.Rows.Process(c.Model.Flow(true), func(batch []examples.Example) (examples.Task, error) {
		if i := slices.IndexFunc(batch, incomplete); i >= 0 {
			firstSkipped = cmp.Or(firstSkipped, batch[i].Row.Line)
		}
		usable := slices.DeleteFunc(batch, incomplete)
		c.Skipped += len(batch) - len(usable)

		call := func() error { return c.Model.SetRows(ctx, usable) }
		finish := func(err error) error {
			c.Rows += len(usable)
			step(c.Rows + c.Skipped)
			return err
		}
		return examples.Task{Call: call, Finish: finish}, nil
	})

	c.Warnings = r.Rows.Warnings()
	if c.Skipped > 0 {
		c.Warnings = append(c.Warnings, fmt.Sprintf("%s: the row has no id or no value, and was left out%s",
			r.Rows.Where(firstSkipped), display.Likewise(c.Skipped-1)))
	}
	if c.Rows == 0 {
		return cmp.Or(err, r.Rows.Stopped, errNothingToStore)
	}
	return err
}
