package learner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/internal/cluster/versions"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/changes"
	"github.com/jubatus/jubatus-go/learner/modelfile"
	"github.com/jubatus/jubatus-go/rpc"
)

// history has the versions of a standalone node. In a cluster, agents keep them.
type history struct {
	n      *Node
	keeper versions.Keeper

	// settings are set before the node serves. Afterwards, the keeper's turn guards all but the policy, which is constant.
	settings versions.Standalone
}

// standaloneID is that of a standalone node's only history.
const standaloneID = "model"

// handleVersions registers the methods for versions.
func (n *Node) handleVersions() {
	if n.cluster != nil {
		versions.Handle(n.server, versions.MethodReport, n.reportModel)
		return
	}
	h := &history{n: n, keeper: versions.Keeper{Store: n.opts.Versions.Store, ID: standaloneID}}
	n.history = h
	versions.Handle(n.server, versions.MethodList, h.list)
	versions.Handle(n.server, versions.MethodKeep, h.export)
	versions.Handle(n.server, versions.MethodRollback, h.rollback)
	versions.HandleRead(n.server, func(r versions.Request) string { return h.keeper.Store.Path(standaloneID, r.Number) })
}

// storedVersions returns the versions that this node's disk has of its model.
func (n *Node) storedVersions() []versions.Entry {
	switch v := n.opts.Versions; {
	case v.Store == "":
		return nil
	case n.cluster == nil:
		return v.Store.List(standaloneID)
	default:
		return v.Store.Of(v.Name)
	}
}

// versionBefore returns the number of the last version that is not from after a time, or 0.
func (n *Node) versionBefore(t time.Time) uint64 {
	e, _ := versions.At(n.storedVersions(), t)
	return e.Number
}

// start reads the policy, and follows it until stop is called. The state directory is locked.
func (h *history) start(ctx context.Context) (stop func(), err error) {
	o := h.n.opts.Versions
	if o.Store == "" || h.n.durable == nil {
		return func() {}, nil
	}
	if h.settings, err = o.Store.Configure(o.Every, o.For); err != nil {
		return nil, err
	}
	o.Store.Sweep()
	if !h.settings.Keeps() {
		return func() {}, o.Store.Erase(standaloneID)
	}
	h.n.log.Info(fmt.Sprintf("the server keeps %s, in %s", h.settings.Policy, o.Store))
	return wait.Go(context.WithoutCancel(ctx), func(ctx context.Context) {
		var guard sync.WaitGroup
		defer guard.Wait()
		guard.Go(func() { o.Store.Guard(ctx, h.n.log) })
		h.schedule(ctx)
	}), nil
}

// schedule keeps the versions that are due, and deletes those that have expired.
func (h *history) schedule(ctx context.Context) {
	for logged := ""; wait.Sleep(ctx, versions.Tick); {
		if !h.keeper.Due(h.settings.Policy, time.Now()) {
			continue
		}
		err := h.during(ctx, versions.Scheduled, func(ctx context.Context) error {
			_, _, err := h.keeper.Keep(ctx, checkpointed{h}, versions.Scheduled)
			return err
		})
		if err == nil {
			logged = ""
		} else if ctx.Err() == nil && !errors.Is(err, versions.ErrInterrupted) && err.Error() != logged {
			logged = err.Error()
			h.n.log.Warn("no version was kept: " + logged)
		}
	}
}

// during calls do with the keeper's turn, and then deletes the versions that the policy no longer keeps.
func (h *history) during(ctx context.Context, cause string, do func(context.Context) error) error {
	ctx, end, err := h.keeper.Begin(ctx, cause)
	if err != nil {
		return err
	}
	defer end()
	err = do(ctx)
	if _, failed := h.keeper.Store.Arrange(standaloneID, h.settings.Policy, nil); failed != nil {
		h.n.log.Warn("old versions remain: " + failed.Error())
	}
	return err
}

// keeps reports whether a serving node has versions of its own. h may be nil.
func (h *history) keeps() bool { return h != nil && h.settings.Keeps() }

// available returns an error unless the node serves and keeps versions.
func (h *history) available() error {
	if err := h.n.ready(); err != nil || h.keeps() {
		return err
	}
	return errors.New("this server keeps no versions: start it with --keep_for 7d")
}

func (h *history) list(context.Context, versions.Request) (versions.Listing, error) {
	if err := h.n.ready(); err != nil {
		return versions.Listing{}, err
	}
	return versions.Listing{Entries: h.n.storedVersions(), Policy: h.settings.Policy}, nil
}

// export handles versions.MethodKeep.
func (h *history) export(ctx context.Context, _ versions.Request) (v versions.Version, err error) {
	if err := h.available(); err != nil {
		return v, err
	}
	err = h.during(ctx, versions.Export, func(ctx context.Context) error {
		e, _, err := h.keeper.Keep(ctx, checkpointed{h}, versions.Export)
		v = e.Version
		return err
	})
	return v, err
}

// keepBefore keeps a version before a method replaces the model. The method works without one, as it does in
// servers that keep none. The caller has the turn.
func (h *history) keepBefore(ctx context.Context, cause string) {
	if _, _, err := h.keeper.Keep(ctx, h, cause); err != nil {
		h.n.log.Warn(fmt.Sprintf("no version was kept before %s: %v", cause, err))
	}
}

// replaced records that the model has been replaced by one with some examples. The caller has the turn.
func (h *history) replaced(examples uint64) {
	h.settings.Epoch, h.settings.Base = h.settings.Epoch+1, examples
	_ = h.keeper.Store.Record(h.settings) // the next version records it, too
}

// replace is like Journal.Replace for a model with some examples, but first calls keep while updates wait. The caller
// has the turn.
func (h *history) replace(ctx context.Context, size int, examples uint64, keep func() error, commit func()) error {
	committed := false
	err := h.n.durable.ReplaceAfter(ctx, size, keep, func() { commit(); committed = true })
	if committed { // even if it is not on disk yet
		h.replaced(examples)
	}
	return err
}

// beforeClear returns a handler that keeps a version, and then calls that of the method clear.
func (h *history) beforeClear(clear rpc.Handler) rpc.Handler {
	return func(ctx context.Context, req *rpc.Request, out []byte) (result []byte, err error) {
		if !h.keeps() {
			return clear(ctx, req, out)
		}
		err = h.during(ctx, versions.Clear, func(keeping context.Context) (err error) {
			h.keepBefore(keeping, versions.Clear)
			if result, err = clear(ctx, req, out); err == nil {
				h.replaced(0)
			}
			return err
		})
		return result, err
	}
}

// load is like Journal.Replace, and keeps a version with all updates before that.
func (h *history) load(size int, commit func()) error {
	return h.during(context.Background(), versions.Load, func(ctx context.Context) error {
		return h.replace(ctx, size, 0, func() error { h.keepBefore(ctx, versions.Load); return nil }, commit)
	})
}

// rollback handles versions.MethodRollback. Updates wait while the model is kept and replaced.
func (h *history) rollback(ctx context.Context, r versions.Request) (replaced versions.Version, err error) {
	if err := h.available(); err != nil {
		return replaced, err
	}
	n, path := h.n, h.keeper.Store.Path(standaloneID, r.Number)
	n.files.loading.Lock()
	defer n.files.loading.Unlock()
	target, ok := versions.Find(n.storedVersions(), r.Number)
	f, err := modelfile.Read(path)
	if !ok || errors.Is(err, fs.ErrNotExist) {
		return replaced, versions.Missing(r.Number)
	}
	var commit func()
	if err == nil {
		commit, err = n.unpack(f, path)
	}
	if err != nil {
		return replaced, fmt.Errorf("version %d cannot be loaded: %w", r.Number, detailed(err))
	}
	err = h.during(context.WithoutCancel(ctx), versions.Rollback, func(ctx context.Context) error {
		keep := func() error {
			e, _, err := h.keeper.Keep(ctx, h, versions.Rollback)
			if replaced = e.Version; err != nil {
				return fmt.Errorf("nothing was changed, because the present model cannot be kept: %w", err)
			}
			return nil
		}
		return h.replace(ctx, len(f.User), target.Examples, keep, func() {
			commit()
			n.replica.Replace(nil, changes.Model.Cleared(n.replica.Version()))
			n.growth.shrunk.Store(true)
		})
	})
	return replaced, err
}

// Reports implements versions.Model, like the next methods.
func (h *history) Reports(ctx context.Context) ([]versions.Report, error) {
	r, err := h.n.reportModel(ctx, versions.Request{})
	r.Epoch, r.Fresh = h.settings.Epoch, r.Fresh && h.n.opts.ModelPath == ""
	return []versions.Report{r}, err
}

// Save copies the model, during which updates wait.
func (h *history) Save(ctx context.Context, path string, room func(int64) error) (*uint64, error) {
	n := h.n
	r, err := n.reportModel(ctx, versions.Request{})
	if err == nil {
		err = n.durable.CheckMemory()
	}
	if err != nil {
		return nil, err
	}
	model, err := n.files.Copies.Get(ctx)
	if err != nil {
		return nil, err
	}
	defer model.Release()
	if err := room(int64(len(model.Bytes))); err != nil {
		return nil, err
	}
	system := modelfile.System{Time: n.opts.Now().Unix(), Type: n.opts.Type, ID: "version", Config: n.configText}
	return r.Examples, modelfile.Detailed(modelfile.Write(path, files.Private, system, model.Bytes))
}

func (h *history) Base(context.Context, []versions.Entry) uint64 { return h.settings.Base }

func (h *history) Number(_ context.Context, above uint64) (uint64, error) {
	h.settings.Last = max(h.settings.Last, above) + 1
	return h.settings.Last, h.keeper.Store.Record(h.settings)
}

// checkpointed is the model of a standalone node for versions that are links to checkpoints, so that no call waits.
type checkpointed struct{ *history }

// Save implements versions.Model.
func (c checkpointed) Save(ctx context.Context, path string, room func(int64) error) (*uint64, error) {
	r, failed := c.n.reportModel(ctx, versions.Request{})
	from, err := c.n.durable.Snapshot(ctx)
	if err = cmp.Or(failed, err); err != nil {
		return nil, err
	}
	info, err := os.Stat(from)
	if err == nil {
		err = room(info.Size())
	}
	if err == nil && os.Link(from, path) != nil { // some file systems have no links
		return c.history.Save(ctx, path, room)
	}
	return r.Examples, err
}
