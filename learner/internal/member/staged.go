package member

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/jubatus/jubatus-go/internal/cluster/manifest"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/learner/changes"
	"github.com/jubatus/jubatus-go/learner/internal/membership"
	"github.com/jubatus/jubatus-go/learner/modelfile"
	"github.com/jubatus/jubatus-go/learner/saves"
)

// staged is a model that waits for the epoch with its marker. It is also a file in the state
// directory, so that a server which crashes after that epoch has begun can finish the load.
type staged struct {
	marker  uint64
	size    int
	commit  func()
	at      time.Time
	resumed bool // an earlier process has staged it
}

// stagedExpiry is the time after which a load that has not begun its epoch has failed.
const stagedExpiry = 10 * time.Minute

const stagedPrefix = "staged-"

func (f *follower) stagedPath(marker uint64) string {
	return filepath.Join(f.Member.Dir, fmt.Sprintf(stagedPrefix+"%d.jubatus", marker))
}

// stage checks a model and keeps it in place of any other. source is for the log.
func (f *follower) stage(ctx context.Context, marker uint64, file *modelfile.File, source string) error {
	if err := f.lock.LockContext(ctx); err != nil {
		return err
	}
	defer f.lock.Unlock()
	if err := f.execute(ctx, membership.Enter); err != nil { // an epoch may need the other one
		return err
	}
	f.unstage()
	commit, err := f.Unpack(file, source)
	if err != nil {
		return err
	}
	if dir := f.Member.Dir; dir != "" {
		if err := saves.CheckSpace(dir, 2*int64(len(file.User))); err != nil { // with its checkpoint
			return err
		}
		model, err := file.Model()
		if err == nil {
			err = modelfile.Write(f.stagedPath(marker), files.Private, file.System, model.Rest())
		}
		if err != nil {
			return modelfile.Detailed(err)
		}
	}
	f.staged = &staged{marker, len(file.User), commit, time.Now(), false}
	return nil
}

// stagedFor returns the staged model with a marker, or nil. The caller holds the lock.
func (f *follower) stagedFor(marker uint64) *staged {
	if f.staged != nil && f.staged.marker == marker {
		return f.staged
	}
	path := f.stagedPath(marker)
	if _, err := os.Stat(path); f.Member.Dir == "" || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	file, err := modelfile.Read(path)
	var commit func()
	if err == nil {
		file.System.Config = f.Config // the epoch's, or one that fits it
		commit, err = f.Unpack(file, path)
	}
	if err != nil {
		f.log.Error("the load of " + path + " cannot be finished: " + modelfile.Detailed(err).Error())
		return nil
	}
	return &staged{marker, len(file.User), commit, time.Now(), true}
}

// load replaces the model by a staged one, and reports whether it has. The caller holds the lock
// and the mixer's Exchange.
func (f *follower) load(ctx context.Context, s *staged, epoch manifest.Epoch) (loaded bool) {
	var unsettled error
	err := f.Journal.Replace(ctx, s.size, func() {
		version := changes.Model{Name: s.marker, Clears: epoch.Number, Changes: f.Replica.Version().Changes.Union(changes.Set{s.marker: 1})}
		f.Replica.Replace(s.commit, version)
		if loaded = true; !epoch.Parts {
			unsettled = f.Settle()
		}
	})
	if f.staged = nil; err == nil {
		f.unstage()
	}
	if err := errors.Join(err, unsettled); err != nil {
		f.log.Error("the loaded model: " + err.Error())
	}
	return loaded
}

// sweep drops a staged model that has expired. The manifest has just been followed.
func (f *follower) sweep() {
	f.lock.Lock()
	defer f.lock.Unlock()
	needed := f.stagedPath(f.Member.Cached().Epoch.Marker)
	if _, err := os.Stat(needed); err != nil && (f.staged == nil || time.Since(f.staged.at) >= stagedExpiry) {
		f.unstage()
	}
}

// unstage drops all staged models. The caller holds the lock.
func (f *follower) unstage() {
	f.staged = nil
	dir := f.Member.Dir
	if dir == "" {
		return
	}
	names, _ := fs.Glob(os.DirFS(dir), "*"+stagedPrefix+"*") //nolint:errcheck // the pattern is valid
	for _, name := range names {
		os.Remove(filepath.Join(dir, name)) //nolint:errcheck // the next attempt does it
	}
}
