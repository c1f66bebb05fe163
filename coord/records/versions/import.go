package versions

import (
	"context"
	"os"
	"time"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/files"
)

// ModelFile describes a file that is to become a version. It is never changed in place, so the version can be a hard link.
type ModelFile struct {
	Path     string
	Config   string
	Examples uint64 // 0 if the model does not count them
}

// Import adds a file to the versions of a model, before a rollback or a start uses it. The caller must have called Begin.
func (a *Archiver) Import(ctx context.Context, m Model, f ModelFile) (activity.Version, error) {
	info, err := os.Stat(f.Path)
	if err != nil {
		return activity.Version{}, err
	}

	// The file may be the wrong one, so it must not displace the newest version.
	newest := lastNumber(a.Store.List(a.ID))
	v := activity.Version{Time: time.Now(), Examples: f.Examples, Size: info.Size(), After: activity.AfterFile}
	err = a.Store.Add(a.ID, func(path string) (_ Entry, err error) {
		if err := a.Store.makeRoom(a.ID, v.Size, newest); err != nil {
			return Entry{}, err
		}
		if err := files.LinkOrCopy(f.Path, path); err != nil {
			return Entry{}, err
		}
		v.Number, err = m.Number(ctx, newest)
		return Entry{Version: v, State: State{Config: f.Config}}, err
	})
	if err != nil {
		return activity.Version{}, err
	}
	return v, nil
}

// lastNumber returns the number of the last entry, or 0 if there is none.
func lastNumber(entries []Entry) uint64 {
	if len(entries) == 0 {
		return 0
	}
	return entries[len(entries)-1].Number
}
