package model

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/learner/backup"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// This file decides which records the consumers of topics send a model after its rollback. Consumers follow the
// positions stored in the model, so the command only has to change the target's positions.

// positionsLimit is how long a rollback waits for the positions of a model that may be broken.
const positionsLimit = 2 * time.Second

// readPositions returns a server's positions in its topics, and closes the client. Only some types of servers store positions.
func (r *run) readPositions(c *rpc.Client, limit time.Duration) (positions.Map, error) {
	defer c.Close()
	ctx, cancel := context.WithTimeout(r.ctx, limit)
	defer cancel()

	result, err := c.CallArgs(ctx, positions.Get.Name, "")
	if errors.Is(err, rpc.ErrMethodNotFound) {
		return positions.Map{}, nil
	}
	if err != nil {
		return nil, err
	}
	state, err := positions.ReadState(result)
	return state.Positions, err
}

// confirmTarget asks whether to go back, and gives the target the positions at which consumers are to continue.
// consequence is a further line for the question, or empty.
func (r *rollback) confirmTarget(consequence string) error {
	limit := positionsLimit
	if r.options.skipRecords.Value { // skipping needs the positions, so wait longer for them
		limit = listLimit
	}
	present, _ := r.model.positions(limit) // Errors are ignored, because a broken model may need the rollback to start at all.
	skip, err := r.skipsRecords(present)
	if err != nil {
		return err
	}
	if err := r.confirm(fmt.Sprintf("%s goes back to %s. The present model is kept.\n%sGo back?", r.args[0], r.to.what, consequence)); err != nil {
		return err
	}
	if !skip && !present.HasSkipped() {
		return nil
	}

	file, err := r.targetModel()
	if err != nil {
		return err
	}
	if skip {
		// The consumers have continued during the question and the download.
		if present, err = r.model.positions(limit); err != nil {
			return fmt.Errorf("nothing was changed, because it is not known which records the model has learned: %w. "+
				"Try again, or give the consumers --exclude FROM..TO instead", err)
		}
	}

	file, changed, err := file.ChangePositions(func(own positions.Map) positions.Map { return positions.RolledBack(own, present, skip) })
	if changed {
		r.to.file = &file
	}
	return err
}

// skipsRecords reports whether the user wants to discard the records since a rollback's target, instead of learning them again.
func (r *rollback) skipsRecords(present positions.Map) (bool, error) {
	if option := r.options.skipRecords; option.Given || len(present) == 0 {
		return option.Value, nil
	}

	var topics []string
	for _, source := range present.Sources() {
		topics = append(topics, positions.TopicOf(source))
	}
	names := display.Some(slices.Compact(topics))
	if !r.interactive() {
		r.warn("the consumers of " + names + " will send the model all records that the earlier one lacks. " +
			"To discard these, use --skip_records. To leave out only some, first restart the consumers with --exclude FROM..TO")
		return false, nil
	}

	switch r.ask("The model learns from " + names + ". Refill it with the records that the earlier one lacks, or skip them for good? [refill/skip]") {
	case "r", "refill":
		return false, nil
	case "s", "skip":
		return true, nil
	}
	return false, errors.New("nothing was changed; answer refill or skip, or use --skip_records")
}

// targetModel returns the model file of the target.
func (r *rollback) targetModel() (backup.Merged, error) {
	if r.to.file != nil {
		return *r.to.file, nil
	}

	dir, err := os.MkdirTemp("", "jubatus-version-")
	if err != nil {
		return backup.Merged{}, err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // it only uses space

	path := filepath.Join(dir, "version")
	if err := r.model.download(r.to.version, path); err != nil {
		return backup.Merged{}, err
	}
	return r.readModel([]string{path}, r.model.modelType())
}
