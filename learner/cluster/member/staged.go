package member

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/learner/cluster/membership"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/disk/saves"
	"github.com/jubatus/jubatus-go/learner/replica"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// staged is a model that waits for the epoch with its marker. It is also a file in the state
// directory, so that a server which crashes after that epoch has begun can finish the load.
type staged struct {
	marker  uint64
	size    int
	commit  func()
	at      time.Time
	settled bool // the file has the model after Settle, so the switch only renames it to a checkpoint
	resumed bool // an earlier process has staged it
}

// stagedExpiry is the time after which a load that has not begun its epoch has failed.
const stagedExpiry = 10 * time.Minute

const stagedPrefix = "staged-"

func (f *follower) stagedPath(marker uint64, settled bool) string {
	name := fmt.Sprint(stagedPrefix, marker)
	if settled {
		name += "-settled"
	}
	return filepath.Join(f.Member.Dir, name+".jubatus")
}

// stage checks a model file and keeps it in place of any other staged model. source is for the log. whole is set unless several
// servers load parts.
func (f *follower) stage(ctx context.Context, marker uint64, file *modelfile.File, source string, whole bool) error {
	if err := f.lock.LockContext(ctx); err != nil {
		return err
	}
	defer f.lock.Unlock()
	if err := f.execute(ctx, membership.Enter); err != nil { // the current epoch may still need the earlier staged model
		return err
	}
	f.unstageExcept(f.onlyCopy(ctx))
	f.Staging.Store(true)
	defer func() { f.Staging.Store(f.staged != nil) }()
	s := &staged{marker: marker, size: len(file.User), at: time.Now()}
	var err error
	if whole {
		if file, s.settled, err = f.settle(ctx, file); err != nil {
			return err
		}
	}
	if s.commit, err = f.Unpack(file, source); err != nil {
		return err
	}
	if err := f.write(s, file); err != nil {
		return err
	}
	f.staged = s
	_ = f.Journal.Flush(ctx) // so that setting the present model aside takes no checkpoint while updates wait
	return nil
}

// onlyCopy returns the path of the present epoch's staged file if no checkpoint can replace that yet, and otherwise "".
// That happens if the disk was full when the epoch began.
func (f *follower) onlyCopy(ctx context.Context) string {
	path, _ := f.stagedFile(f.Member.Cached().Epoch.Marker)
	if path == "" || f.Journal.Flush(ctx) == nil {
		return ""
	}
	return path
}

// settle returns a file with the model of file after Settle. If that cannot be computed before the epoch begins, it returns file
// itself, and settled is false.
func (f *follower) settle(ctx context.Context, file *modelfile.File) (_ *modelfile.File, settled bool, err error) {
	if f.Member.Dir == "" || f.Scratch == nil || !f.keepsRing(ctx) {
		return file, false, nil
	}
	e, err := f.Scratch(file)
	if e == nil || err != nil {
		return file, false, err
	}
	if err := f.SettleScratch(e); err != nil {
		return nil, false, err
	}
	user := mpack.AppendUint(mpack.AppendArrayHeader(make([]byte, 0, len(file.User)+len(file.User)/16), 2), modelfile.UserVersion)
	return &modelfile.File{Program: file.Program, System: file.System, User: e.Pack(user)}, true, nil
}

// keepsRing reports whether the server would own the same keys after a load as now.
func (f *follower) keepsRing(ctx context.Context) bool {
	now := f.Member.Cached()
	if now.Ring.Copies == 0 {
		return !f.Divided || f.Quiesce == nil
	}
	registered, err := f.registered(ctx)
	next := now.Begin(manifest.Epoch{Marker: 1}, true, registered, time.Now())
	return err == nil && len(now.Ring.Layouts) == 1 && next.Ring.Layout().SameOwners(now.Ring.Layout())
}

func (f *follower) write(s *staged, file *modelfile.File) error {
	dir := f.Member.Dir
	if dir == "" {
		return nil
	}
	system, full := file.System, saves.CheckSpace(dir, 2*int64(s.size)) // room for the file and its checkpoint
	if s.settled {
		system = modelfile.System{Time: time.Now().Unix(), Type: system.Type, ID: "checkpoint", Config: f.ConfigFor(system.Config)}
		full = CheckStaging(dir, s.size)
	}
	if full != nil {
		return full
	}
	model, err := file.Model()
	if err == nil {
		err = modelfile.Write(f.stagedPath(s.marker, s.settled), files.Private, system, model.Rest())
	}
	return modelfile.Detailed(err)
}

// CheckStaging returns an error if a state directory has no room for the File of a replica.Switch. A small one may use the
// space that checkpoints leave free, because the model that it replaces may be what fills the disk.
func CheckStaging(dir string, size int) error {
	if size <= 4<<20 {
		return nil
	}
	return saves.CheckSpace(dir, int64(size))
}

// stagedFile returns the path of the staged file with a marker, or "".
func (f *follower) stagedFile(marker uint64) (path string, settled bool) {
	for _, settled := range []bool{true, false} {
		if path := f.stagedPath(marker, settled); f.Member.Dir != "" && exists(path) {
			return path, settled
		}
	}
	return "", false
}

// has reports whether the server has staged or loaded the model with a marker.
func (f *follower) has(marker uint64) bool {
	f.lock.Lock()
	defer f.lock.Unlock()
	return f.staged != nil && f.staged.marker == marker || f.Replica.Current().Changes.Has(marker, 1)
}

// stagedFor returns the staged model with a marker, or nil. The caller holds the lock.
func (f *follower) stagedFor(marker uint64) *staged {
	if f.staged != nil && f.staged.marker == marker {
		return f.staged
	}
	path, settled := f.stagedFile(marker)
	if path == "" {
		return nil
	}
	file, err := modelfile.Read(path)
	var commit func()
	if err == nil {
		file.System.Config = f.ConfigFor(file.System.Config) // the server's configuration is the epoch's, or fits it
		commit, err = f.Unpack(file, path)
	}
	if err != nil {
		f.log.Error("the load of " + path + " cannot be finished: " + modelfile.Detailed(err).Error())
		return nil
	}
	return &staged{marker: marker, size: len(file.User), commit: commit, at: time.Now(), settled: settled, resumed: true}
}

// load replaces the model by a staged one, and reports whether it has. The caller holds the lock
// and the mixer's Exchange.
func (f *follower) load(ctx context.Context, s *staged, epoch manifest.Epoch) (loaded bool) {
	var unsettled error
	change := replica.Switch{Size: s.size, Commit: func() {
		version := changes.ModelVersion{Name: s.marker, Epoch: epoch.Number, Changes: f.Replica.Version().Changes.Union(changes.VersionVector{s.marker: 1})}
		f.Replica.Replace(s.commit, version)
		loaded = true
		if !epoch.Parts && !s.settled {
			unsettled = f.Settle()
		}
	}}
	if s.settled && !s.resumed { // after a restart, the server may have another configuration than the file
		change.File = f.stagedPath(s.marker, true)
	}
	_, err := replica.SwitcherOf(f.Journal).Switch(ctx, change)
	f.staged = nil
	f.Staging.Store(false)
	if err == nil {
		f.unstage()
	}
	if err := errors.Join(err, unsettled); err != nil {
		f.log.Error("the loaded model: " + err.Error())
	}
	return loaded
}

// sweep drops a staged model that has expired. It must be called right after a pass over the manifest.
func (f *follower) sweep() {
	f.lock.Lock()
	defer f.lock.Unlock()
	if needed, _ := f.stagedFile(f.Member.Cached().Epoch.Marker); needed == "" && (f.staged == nil || time.Since(f.staged.at) >= stagedExpiry) {
		f.unstage()
	}
}

// unstage drops all staged models. The caller holds the lock.
func (f *follower) unstage() { f.unstageExcept("") }

// unstageExcept is like unstage, but keeps the file with a path.
func (f *follower) unstageExcept(kept string) {
	f.staged = nil
	f.Staging.Store(false)
	dir := f.Member.Dir
	if dir == "" {
		return
	}
	names, _ := fs.Glob(os.DirFS(dir), "*"+stagedPrefix+"*") //nolint:errcheck // the pattern is valid
	for _, name := range names {
		if path := filepath.Join(dir, name); path != kept {
			os.Remove(path) //nolint:errcheck // the next cleanup tries again
		}
	}
}
