package learn

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
)

// This file decides in which order the rows are learned, and which rows test the model.

// testShare returns the share in --test, or 0 if that has none.
func (r *run) testShare() (float64, error) {
	text, ok := strings.CutSuffix(r.test, "%")
	if !ok {
		return 0, nil
	}
	percent, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	if err != nil || !(percent > 0 && percent < 100) {
		return 0, fmt.Errorf("--test %s: the share must be above 0%% and below 100%%", r.test)
	}
	return percent / 100, nil
}

// arrange puts the rows in training order, and sets those of the test.
func (r *run) arrange() error {
	share, err := r.testShare()
	divides := share > 0 && r.Rows.Stopped == nil
	switch {
	case err != nil:
		return err
	case divides && !r.Rows.Whole:
		return fmt.Errorf("--test %s: %s is larger than the memory for it, so the test needs a FILE of its own", r.test, r.file)
	case divides && len(r.Rows.First) < 2:
		return errors.New("a single row cannot be divided")
	}

	// Rows from a pipe to a server keep their order, because chance decides whether all of them arrive in time.
	pipeToServer := r.Rows.Pipe() && r.addr != ""
	prefersRandomOrder := r.known.Edition >= 3 || r.compare
	shuffles := prefersRandomOrder && !pipeToServer
	r.Order, r.Tests, err = r.Rows.Arrange(examples.Arrangement{
		Keep: r.keepOrder, History: r.hasHistory(), Shuffle: shuffles, Share: share, Forward: shuffles && r.test == ""})

	hasTestFile := r.test != "" && share == 0
	if err == nil && hasTestFile && r.Rows.Stopped == nil {
		err = r.openTests()
	}
	return err
}

// openTests opens the file of --test.
func (r *run) openTests() error {
	t := r.Rows
	input := r.input
	input.Label = "" // The test has the columns of the learned table.
	input.Learned = r.known.Learned()
	if r.known.Kinds {
		maps.Copy(input.Learned, t.Learned())
	}
	if t.Named() {
		input.Names = t.Names()
	}
	if r.outcomes != nil {
		input.Complete = r.outcomes.Completer(r.reading, []string{r.test}, input, true)
	}
	tests, err := r.openTestFile(input)
	if share, number := strconv.ParseFloat(r.test, 64); errors.Is(err, fs.ErrNotExist) && number == nil {
		if share < 1 { // a value below 1 is a fraction, as in scikit-learn
			share *= 100
		}
		return fmt.Errorf("--test: there is no file %s; for a share, write %.6g%%", r.test, share)
	} else if err == nil {
		r.Tests, err = t.ForTest(tests, r.Choices)
	}
	if err != nil {
		return fmt.Errorf("--test: %w", err)
	}
	return nil
}
