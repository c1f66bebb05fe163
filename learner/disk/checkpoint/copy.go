package checkpoint

import (
	"fmt"
	"io"
	"os"

	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
)

// Info describes a checkpoint.
type Info struct {
	Next uint64 // number of the first record that it does not contain
	Size int64  // the size of the model file
	modelfile.System
}

// Describe describes a checkpoint without reading its model.
func Describe(dir string, next uint64) (Info, error) {
	file, err := os.Stat(path(dir, next, models))
	if err != nil {
		return Info{}, err
	}
	system, err := modelfile.Describe(path(dir, next, models))
	if err != nil {
		return Info{}, fmt.Errorf("read %s: %w", path(dir, next, models), modelfile.Detailed(err))
	}
	return Info{next, file.Size(), system}, nil
}

// Config returns the configuration of the newest readable checkpoint whose model has the type typ, or false if there is none.
func Config(dir, typ string) (text string, ok bool) {
	list, _ := List(dir) //nolint:errcheck // a directory that cannot be listed has no readable checkpoint
	for _, next := range list {
		if info, err := Describe(dir, next); err == nil && info.Type == typ {
			return info.Config, true
		}
	}
	return "", false
}

// Check returns an error if a checkpoint is damaged. It needs little memory.
func Check(dir string, next uint64) error {
	if _, err := readState(dir, next); err != nil {
		return fmt.Errorf("read %s: %w", path(dir, next, states), err)
	}
	if _, err := modelfile.Copy(io.Discard, path(dir, next, models)); err != nil {
		return fmt.Errorf("read %s: %w", path(dir, next, models), modelfile.Detailed(err))
	}
	return nil
}

// Copy copies a checkpoint to another directory, unless it is damaged. It needs little memory.
func Copy(dir string, next uint64, to string) error {
	state, err := readState(dir, next)
	if err == nil {
		err = files.Replace(path(to, next, states), state)
	}
	if err != nil {
		return fmt.Errorf("copy %s: %w", path(dir, next, states), err)
	}
	model, err := files.Create(path(to, next, models), files.Private)
	if err == nil {
		defer model.Discard()
		_, err = modelfile.Copy(model, path(dir, next, models))
	}
	if err == nil {
		err = model.Commit()
	}
	if err != nil {
		return fmt.Errorf("copy %s: %w", path(dir, next, models), modelfile.Detailed(err))
	}
	return nil
}

// Link adds a checkpoint to another directory of the same file system, without copying it.
func Link(dir string, next uint64, to string) error {
	for _, kind := range []string{states, models} { // in the order of Write
		if err := os.Link(path(dir, next, kind), path(to, next, kind)); err != nil {
			return fmt.Errorf("link a checkpoint: %w", err)
		}
	}
	return files.SyncDir(to)
}
