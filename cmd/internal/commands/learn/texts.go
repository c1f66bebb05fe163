package learn

import (
	"cmp"
	"errors"
	"regexp"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/progress"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
)

// position matches the ways to name a column of a table without a header.
var position = regexp.MustCompile(`^(column)?\d+$`)

// withTexts returns the options for input that may have texts with labels instead of a table.
func (r *run) withTexts(input dataset.Options) dataset.Options {
	input = r.known.WithTexts(input)
	input.Shuffle = !r.keepOrder

	if r.outcomes != nil || position.MatchString(r.Label) {
		input.Fallback = nil
	}
	if input.Fallback != nil {
		input.Fallback.Lines = false // Plain lines of text have no labels.

		// Unsupervised models would take the labels for an input.
		input.Fallback.OnlyAdvises = !examples.Supervised(cmp.Or(r.Type, r.Server))
	}
	return input
}

// errTestHasTexts makes table.OpenAccepted read the test again.
var errTestHasTexts = errors.New("the test has texts")

// openTestFile opens the file of --test. If the training input was read as texts, so is a test file that looks like texts.
func (r *run) openTestFile(input dataset.Options) (*table.Table, error) {
	input = r.withTexts(input)
	accept := func(t *table.Table) error {
		if r.Rows.Format().Labeled() && !t.Format().Labeled() && input.Fallback.Format() != "" {
			return errTestHasTexts
		}
		return nil
	}
	return table.OpenAccepted(r.reading, []string{r.test}, r.in, input, table.Ahead{Bytes: table.Memory, Beside: true}, progress.Bars(r.diag), accept)
}
