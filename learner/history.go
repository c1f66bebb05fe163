package learner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
)

// versionHistory manages the archived versions of a standalone server's model. In a cluster, agents manage them.
type versionHistory struct {
	opts      *Options
	log       *slog.Logger
	model     *servedModel
	files     *modelFiles
	previous  *previousModels
	admission *admission

	// modelVersionMetadata describes the present model.
	modelVersionMetadata func() (versions.Report, error)

	archiver versions.Archiver

	// settings is set before the server serves. Its retention policy does not change afterwards. Its other fields are
	// guarded by the lock that archiver.Begin takes.
	settings versions.Standalone

	// lastReplacement describes the last replacement of the model, such as a load or rollback, with which the present
	// model began.
	lastReplacement atomic.Pointer[activity.Replacement]

	// modelReplaced receives a value when lastReplacement has changed.
	modelReplaced chan struct{}
	exports       exportCopy
}

// standaloneID is the id under which a standalone server stores the versions of its model.
const standaloneID = "model"

// registerVersionMethods registers the methods for versions.
func (s *Server) registerVersionMethods() {
	if s.cluster != nil {
		versions.Handle(s.rpcServer, versions.MethodReport, s.handleVersionReport)
		return
	}
	h := &versionHistory{
		opts: &s.opts, log: s.log, model: s.model, files: s.files, previous: s.previous, admission: s.admission,
		modelVersionMetadata: s.modelVersionMetadata,
		archiver:             versions.Archiver{Store: s.opts.Versions.Store, ID: standaloneID}, modelReplaced: make(chan struct{}, 1),
	}
	h.lastReplacement.Store(new(activity.Replacement))
	s.history = h
	versions.Handle(s.rpcServer, versions.MethodList, h.list)
	versions.Handle(s.rpcServer, versions.MethodKeep, h.archiveForExport)
	versions.Handle(s.rpcServer, versions.MethodRollback, h.rollback)
	versions.Handle(s.rpcServer, versions.MethodCopy, h.copyModel)
	versions.HandleUpload(s.rpcServer, h.appendUploadPart)
	versions.HandleRead(s.rpcServer, func(r versions.Request, part []byte) (int, error) {
		if r.ID != "" {
			return h.exports.read(r.ID, part, r.Offset)
		}
		return h.archiver.Store.Read(standaloneID, r, part)
	})
}

// storedVersions returns the archived versions of the model that are on this server's disk, and the model's lineage: the
// record of when it was replaced, for example by a load or rollback.
func (s *servedModel) storedVersions() ([]versions.Entry, versions.Lineage) {
	v, id := s.opts.Versions, standaloneID
	if v.Store != "" && s.cluster != nil {
		id = v.Store.HistoryOf(v.Name)
	}
	if v.Store == "" || id == "" {
		return nil, nil
	}
	return v.Store.List(id), v.Store.Lineage(id)
}

// archivedVersionNumberAt returns the number of the latest archived version that is an ancestor of the model as it was
// at the time t, or 0 if there is none.
func (s *servedModel) archivedVersionNumberAt(t time.Time) uint64 {
	entries, lineage := s.storedVersions()
	e, _ := lineage.At(entries, t)
	return e.Number
}

// start reads the retention policy, and archives and deletes versions accordingly until stop is called. The state
// directory must be locked.
func (h *versionHistory) start(ctx context.Context) (stop func(), err error) {
	o := h.opts.Versions
	if h.model.durable != nil {
		h.removeStateFiles(uploadPrefix+"*", "*"+stagedFile+"*", convertingDir)
	}
	if o.Store == "" || h.model.durable == nil {
		return func() {}, nil
	}
	if h.settings, err = o.Store.Configure(o.Every, o.For); err != nil {
		return nil, err
	}
	o.Store.Sweep()
	if !h.settings.Keeps() {
		if n := len(o.Store.List(standaloneID)); n > 0 {
			h.log.Warn(fmt.Sprintf("the server keeps no versions anymore, and deletes the %d that it has", n))
		}
		return func() {}, o.Store.Erase(standaloneID)
	}
	h.lastReplacement.Store(new(o.Store.Lineage(standaloneID).Latest()))
	h.log.Info(fmt.Sprintf("the server keeps %s, in %s", h.settings.Policy, o.Store))
	if h.opts.ModelPath != "" && h.model.durable.Fresh() {
		h.archiveInitialModel(ctx)
	}
	return wait.Go(context.WithoutCancel(ctx), func(ctx context.Context) {
		var guard sync.WaitGroup
		defer guard.Wait()
		guard.Go(func() { o.Store.Guard(ctx, h.log) })
		h.runSchedule(ctx)
	}), nil
}

// archiveInitialModel archives the model of a new server that has started from a model file, before any update changes
// it. The archived version is a link to the server's checkpoint rather than to the model file, because the user may
// overwrite the model file.
func (h *versionHistory) archiveInitialModel(ctx context.Context) {
	path, err := h.model.durable.Snapshot(ctx)
	if err != nil {
		h.log.Warn(notImportedPrefix + err.Error())
		return
	}

	f := versions.ModelFile{Path: path, Config: h.model.modelConfig()}
	h.model.RLock()
	if e := h.model.capabilities.Counter; e != nil {
		f.Examples = e.Examples()
	}
	h.model.RUnlock()

	if v := h.archiveModelFile(ctx, f); v.Number != 0 {
		h.recordReplacementInLineage(versions.Rollback, v)
	}
}

const notImportedPrefix = "the model file is not kept as a version: "

// archiveModelFile archives f, and returns the new version. After a failure, it only logs the error and returns the
// zero Version, because a full disk must prevent neither a start nor a rollback.
func (h *versionHistory) archiveModelFile(ctx context.Context, f versions.ModelFile) activity.Version {
	v, err := h.archiver.Import(ctx, h, f)
	if err != nil {
		h.log.Warn(notImportedPrefix + err.Error())
	}
	return v
}

// runSchedule archives versions when they are due, and deletes those that have expired, until ctx is done.
func (h *versionHistory) runSchedule(ctx context.Context) {
	for logged := ""; wait.Sleep(ctx, versions.Tick); {
		origin := *h.lastReplacement.Load()
		if !h.archiver.Due(h.settings.Policy, origin, time.Now()) {
			wait.Within(ctx, h.modelReplaced, time.Until(h.archiver.Next(origin))-versions.Tick)
			continue
		}
		err := h.withArchiverLock(ctx, versions.Scheduled, func(ctx context.Context) error {
			_, _, err := h.archiver.Keep(ctx, h, versions.Request{})
			return err
		})
		if err == nil {
			logged = ""
		} else if ctx.Err() == nil && !errors.Is(err, versions.ErrInterrupted) && err.Error() != logged {
			logged = err.Error()
			h.log.Warn("no version was kept: " + logged)
		}
	}
}

// withArchiverLock calls do while no other version is being archived, and then deletes the versions that the policy no
// longer keeps. cause says why do runs.
func (h *versionHistory) withArchiverLock(ctx context.Context, cause string, do func(context.Context) error) error {
	ctx, end, err := h.archiver.Begin(ctx, cause)
	if err != nil {
		return err
	}
	defer end()
	err = do(ctx)
	if !h.keepsVersions() {
		return err
	}
	if _, failed := h.archiver.Store.Arrange(standaloneID, h.settings.Policy, nil); failed != nil {
		h.log.Warn("old versions remain: " + failed.Error())
	}
	return err
}

// keepsVersions reports whether the server itself archives versions of its model. The result is only valid once the server
// serves. h may be nil.
func (h *versionHistory) keepsVersions() bool { return h != nil && h.settings.Keeps() }

// checkVersionsAvailable returns an error unless the server serves and keeps versions.
func (h *versionHistory) checkVersionsAvailable() error {
	if err := h.admission.checkReady(); err != nil || h.keepsVersions() {
		return err
	}
	return errors.New("this server keeps no versions: start it with --keep_for 7d")
}

func (h *versionHistory) list(context.Context, versions.Request) (versions.Listing, error) {
	if err := h.admission.checkReady(); err != nil {
		return versions.Listing{}, err
	}
	if !h.keepsVersions() {
		return versions.Listing{}, nil
	}
	l := h.archiver.Listing()
	l.Policy = h.settings.Policy
	l.Lineage = h.archiver.Store.Lineage(standaloneID)
	return l, nil
}

// archiveForExport archives the present model as a version, which a command then downloads. It handles
// versions.MethodKeep.
func (h *versionHistory) archiveForExport(ctx context.Context, _ versions.Request) (v activity.Version, err error) {
	if err := h.checkVersionsAvailable(); err != nil {
		return v, err
	}
	err = h.withArchiverLock(ctx, versions.Export, func(ctx context.Context) error {
		e, _, err := h.archiver.Keep(ctx, h, versions.Request{Cause: versions.Export})
		v = e.Version
		return err
	})
	return v, err
}

// recordReplacementInLineage records in the lineage, the stored list of the model's replacements, that the model was
// replaced for the given cause. from is the archived version that was loaded, or the zero Version. No other version may
// be archived meanwhile; see withArchiverLock.
func (h *versionHistory) recordReplacementInLineage(cause string, from activity.Version) {
	if !h.keepsVersions() {
		return
	}
	h.settings.Epoch++
	h.settings.Base = from.Examples
	r, store := activity.Replacement{Time: time.Now(), Cause: cause, From: from.Number, Epoch: h.settings.Epoch}, h.archiver.Store
	h.lastReplacement.Store(&r)
	wait.Wake(h.modelReplaced)
	if err := errors.Join(store.Record(h.settings), store.SetLineage(standaloneID, store.Lineage(standaloneID).With(r))); err != nil {
		h.log.Warn("a later rollback by time may select a version from before this " + cause + ": " + err.Error())
	}
}

// archiveBeforeClear returns a handler that archives a version, and then calls the handler clear. The model is cleared
// even if archiving fails, just as in servers that keep no versions.
func (h *versionHistory) archiveBeforeClear(clear rpc.Handler) rpc.Handler {
	return func(ctx context.Context, req *rpc.Request, out []byte) (result []byte, err error) {
		if !h.keepsVersions() {
			return clear(ctx, req, out)
		}
		err = h.withArchiverLock(ctx, versions.Clear, func(keeping context.Context) (err error) {
			if _, _, err := h.archiver.Keep(keeping, h, versions.Request{Cause: versions.Clear}); err != nil {
				h.log.Warn("no version was kept before clear: " + err.Error())
			}
			if result, err = clear(ctx, req, out); err == nil {
				h.recordReplacementInLineage(versions.Clear, activity.Version{})
			}
			return err
		})
		return result, err
	}
}

// Reports implements versions.Model.
func (h *versionHistory) Reports(context.Context) ([]versions.Report, error) {
	r, err := h.modelVersionMetadata()
	r.Epoch, r.Fresh = h.settings.Epoch, r.Fresh && h.opts.ModelPath == ""
	return []versions.Report{r}, err
}

// Save implements versions.Model. It links a checkpoint file to path instead of packing the model, so that clients'
// calls hardly wait.
func (h *versionHistory) Save(ctx context.Context, path string, room func(int64) error) (*uint64, error) {
	r, failed := h.modelVersionMetadata()
	from, err := h.model.durable.Snapshot(ctx)
	if err = cmp.Or(failed, err); err != nil {
		return nil, err
	}
	return r.Examples, linkOrCopyModelFile(from, path, room)
}

// linkOrCopyModelFile links or copies the model file at the path from to path. It first calls checkSpace with the
// file's size, and returns the error if the disk has no room for it.
func linkOrCopyModelFile(from, path string, checkSpace func(size int64) error) error {
	info, err := os.Stat(from)
	if err == nil {
		err = checkSpace(info.Size())
	}
	if err != nil {
		return err
	}
	return files.LinkOrCopy(from, path)
}

func (h *versionHistory) Base([]versions.Entry, uint64) uint64 { return h.settings.Base }

func (h *versionHistory) Number(_ context.Context, above uint64) (uint64, error) {
	h.settings.Last = max(h.settings.Last, above) + 1
	return h.settings.Last, h.archiver.Store.Record(h.settings)
}
