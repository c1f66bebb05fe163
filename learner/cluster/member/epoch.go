package member

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/coord/records/saverecord"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/cluster/membership"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// replacer begins epochs. Proxies send clear and load to all servers, so a call also succeeds if
// another one has begun the same epoch since it arrived.
type replacer struct {
	*base
	follower  *follower
	committer *committer
	saved     savedFiles

	loaded *atomic.Uint64 // the epoch in which this server has last handled a call of load
}

// Methods implements Protocol.
func (r replacer) Methods() map[string]Handler {
	return map[string]Handler{
		"follow_manifest": r.followManifest, "stage_backup": r.stageBackup,
		"find_saved": r.saved.findSaved, "stage_saved": r.saved.stageSaved,
	}
}

// presentEpoch returns the number of the epoch in the coordination service.
func (r replacer) presentEpoch(ctx context.Context) (uint64, error) {
	if err := r.Status.State().Barred; err != nil {
		return 0, err
	}
	if !r.coordinator.Session().Valid {
		return 0, errors.New("the model can only be replaced while the coordination service can be reached")
	}
	ctx, cancel := context.WithTimeout(ctx, requestLimit)
	defer cancel()
	now, err := r.Member.Read(ctx)
	return now.Epoch.Number, err
}

// begin begins the epoch e, unless another call has begun an equivalent one since the epoch before. staged is as in
// membership.Replacement.
func (r replacer) begin(ctx context.Context, before uint64, e manifest.Epoch, staged func(manifest.Servers) error) error {
	ctx, cancel := context.WithTimeout(ctx, requestLimit)
	defer cancel()
	e.Config = r.Config
	change := membership.Replacement{Epoch: e, Before: before, Disk: r.Disk != nil, Fits: r.Fits, Staged: staged, At: r.Member.Now()}
	_, err := r.Member.Update(ctx, change.Begin)
	refused := errors.Is(err, membership.ErrOtherConfig) || errors.As(err, new(*saverecord.MissingError))
	if err != nil && !refused { // the write may have succeeded, and only its reply been lost
		return fmt.Errorf("%w%s", err, outcome.Partial)
	}
	return err
}

func (r replacer) keep(ctx context.Context, cause string, epoch uint64) {
	if r.Keep != nil {
		r.Keep(ctx, cause, epoch)
	}
}

func exists(path string) bool { _, err := os.Stat(path); return err == nil }

// Clear implements Protocol.
func (r replacer) Clear(ctx context.Context, alone func() error) error {
	if done, err := r.follower.ifLegacy(alone); done {
		return err
	}
	before, err := r.presentEpoch(ctx)
	if err == nil {
		r.keep(ctx, "clear", before)
		err = r.begin(ctx, before, manifest.Epoch{Cause: manifest.Clear}, nil)
	}
	if err != nil {
		return err
	}
	return r.announce(ctx, false)
}

// LoadSaved implements Protocol.
func (r replacer) LoadSaved(ctx context.Context, id string, relayed bool, alone func() error) error {
	if done, err := r.follower.ifLegacy(alone); done {
		return err
	}
	before, err := r.presentEpoch(ctx)
	if err != nil {
		return err
	}

	cause := "load " + id
	late := false
	// The lock keeps servers from mixing or adopting before all have loaded their files.
	err = r.Master.Lead(ctx, func(ctx context.Context) error {
		now, err := r.Member.Read(ctx)
		if err != nil {
			return err
		}
		defer func() { r.loaded.Store(r.Member.Cached().Epoch.Number) }()

		if now.Epoch.Number != before && now.Epoch.Cause == cause {
			return r.announce(ctx, false)
		}
		late = relayed && membership.IsLateLoad(now.Epoch, cause, r.loaded.Load(), r.Member.Now())
		if late {
			return r.announce(ctx, false)
		}

		marker := NewName()
		staged, err := r.saved.stageLatest(ctx, marker, id, relayed)
		parts := staged.files() > 1
		if err == nil {
			_, _ = r.Mix(ctx, nil) // so that each server sets the whole model aside; a failed MIX loses nothing
			err = r.begin(ctx, before, manifest.Epoch{Cause: cause, Marker: marker, Parts: parts}, staged.check)
		}
		if err == nil {
			err = r.announce(ctx, false)
		}
		if err == nil && parts {
			r.committer.Commit(ctx)
		}
		return err
	})
	if err != nil {
		return err
	}
	if err := r.announce(ctx, true); err != nil {
		return err
	}
	if !late { // a late call does not know the replaced epoch
		r.keep(ctx, "load", before)
	}
	return nil
}

// stageBackup handles the method stage_backup, whose argument is a marker followed by a model file.
func (r replacer) stageBackup(argument []byte, working func()) ([]byte, error) {
	args := mpack.NewReader(argument)
	marker, err := args.Uint64()
	if err != nil {
		return nil, err
	}
	working()
	return nil, r.stageContent(marker, args.Rest())
}

// stageContent stages a model file. Without content, it only checks that it has been staged before.
func (r replacer) stageContent(marker uint64, content []byte) error {
	switch {
	case !r.Life.State().Admits(lifecycle.Control):
		return errors.New("the server is starting")
	case len(content) == 0 && r.follower.has(marker):
		return nil
	case len(content) == 0:
		return errors.New("the server no longer has the staged model")
	}
	file, err := modelfile.Parse(content)
	if err != nil {
		return err
	}
	return r.follower.stage(r.Context, marker, file, "a backup", true)
}

// LoadBackup implements Protocol.
func (r replacer) LoadBackup(marker uint64, content []byte, alone func() error) error {
	if done, err := r.follower.ifLegacy(alone); done {
		return err
	}
	err := r.stageContent(marker, content)
	if err == nil {
		err = r.begin(r.Context, 0, manifest.Epoch{Cause: manifest.Backup, Marker: marker}, nil)
	}
	if err == nil {
		err = r.follower.pass(r.Context, membership.Follow)
	}
	return err
}

// announce returns when every server has entered the current epoch or lost its session. With serving, it also gives each
// server up to lifecycle.Patience to begin serving the new model.
func (r replacer) announce(ctx context.Context, serving bool) error {
	ctx, cancel := context.WithTimeout(ctx, r.Limit+2*r.coordinator.Session().Timeout)
	call, hangUp := r.Dial()
	var calls sync.WaitGroup
	defer func() {
		cancel()
		hangUp()
		calls.Wait()
	}()
	argument := mpack.AppendBool(nil, serving)
	nodes := r.watchNodes(ctx)
	waiting, err := r.others(ctx)
	if err != nil {
		return fmt.Errorf("%w other servers may not know that yet: %w", outcome.PartlyReplaced, err)
	}
	entered := make(chan manifest.Server, len(waiting))
	for _, s := range waiting {
		calls.Go(func() {
			if notify(ctx, call, s.Identity.Addr(), argument) {
				entered <- s
			}
		})
	}
	if _, err := r.followManifest(argument, func() {}); err != nil {
		return fmt.Errorf("%w not on this server yet: %w", outcome.PartlyReplaced, err)
	}
	for len(waiting) > 0 {
		select {
		case done := <-entered:
			waiting = membership.Awaited(waiting, manifest.Servers{done}, waiting)
		case <-nodes:
			if left, err := r.others(ctx); err == nil {
				waiting = membership.Awaited(waiting, nil, left)
			}
		case <-ctx.Done():
			return fmt.Errorf("%w the server %s has not confirmed that: %w", outcome.PartlyReplaced, waiting[0].Identity.Addr(), ctx.Err())
		}
	}
	return nil
}

// watchTime is how long a server may take to see a new manifest by itself. One whose port refuses connections
// has usually ended, but it may also run behind a firewall.
const watchTime = 500 * time.Millisecond

// notify makes the server at addr follow the manifest, retrying until ctx ends. A process that has exited or is just starting
// needs no notice, because it reads the manifest before it serves.
func notify(ctx context.Context, call Caller, addr string, argument []byte) bool {
	for {
		_, err := call(ctx, addr, "follow_manifest", argument)
		if err == nil || errors.Is(err, rpc.ErrMethodNotFound) {
			return true
		}
		if errors.Is(err, syscall.ECONNREFUSED) {
			return wait.Sleep(ctx, watchTime)
		}
		if !wait.Sleep(ctx, failurePause) {
			return false
		}
	}
}

// followManifest handles the method follow_manifest. Its result is the server's id, or empty if it is starting or stopping.
func (r replacer) followManifest(argument []byte, working func()) ([]byte, error) {
	args := mpack.NewReader(argument)
	serving, err := args.Bool()
	if err != nil {
		return nil, err
	}
	life := r.Life
	switch s := life.State(); {
	case s.Cached:
		return nil, coord.ErrNoSession
	case !s.Admits(lifecycle.Control) || s.Phase == lifecycle.Stopping || r.Context.Err() != nil:
		return nil, nil
	}
	err = r.follower.pass(r.Context, membership.Enter)
	working()
	if err == nil && serving {
		life.Until(r.Context, func(s *lifecycle.State) bool { return s.Phase >= lifecycle.Serving })
	}
	if r.Status.State().Barred != nil { // a barred server answers no calls, so it need not enter the epoch
		err = nil
	}
	return []byte(r.Member.Server().ID), err
}
