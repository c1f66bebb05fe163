package learner

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/disk/saves"
	"github.com/jubatus/jubatus-go/learner/replica"
)

// This file replaces the model of a standalone server that has a state directory, for load and rollback alike. The new
// model is staged while the old one still answers. Then the old one is set aside, the server switches to the new one, and
// the stored list of replacements (versions.Lineage) is updated. Finally, the old model is archived as a version if
// possible. Updates wait only for the switch.

// These files exist in the state directory only during a replacement.
const (
	stagedFile   = "staged.jubatus"
	uploadPrefix = "upload-"
)

// incomingModelFile is a model file that is to take the place of the model.
type incomingModelFile struct {
	path string

	// cause is versions.Load or versions.Rollback.
	cause string

	// sourceVersion is the archived version that a rollback restores. If the model comes from a user's file instead,
	// sourceVersion is zero until that file has been archived as a version.
	sourceVersion activity.Version

	// examples is how many examples the model in a user's file has learned.
	examples uint64
}

// replace replaces the model by that of the file in r. It returns the version that contains the old model, or why there
// is none.
func (h *versionHistory) replace(ctx context.Context, r incomingModelFile) (undo versions.Undo, err error) {
	err = h.withArchiverLock(context.WithoutCancel(ctx), r.cause, func(ctx context.Context) error {
		old := replacedModel{versionHistory: h, base: h.settings.Base}
		if err := h.switchToModelFromFile(ctx, &r, &old.setAsideModel); err != nil {
			return err
		}
		undo = h.archiveReplacedModel(ctx, old, versions.Request{Cause: r.cause, Previous: true, Number: r.sourceVersion.Number})
		return nil
	})
	return undo, err
}

// switchToModelFromFile stages the model in the file of r, switches to it, and describes the replaced model in old. It
// adds the replacement to the stored list of replacements (versions.Lineage) as soon as the new model answers calls,
// even if the new model is not on disk yet.
func (h *versionHistory) switchToModelFromFile(ctx context.Context, r *incomingModelFile, old *setAsideModel) error {
	h.files.loadLock.Lock()
	defer h.files.loadLock.Unlock()
	h.log.Info("starting load from " + r.path)
	f, err := modelfile.ReadSaved(r.path)
	if err != nil {
		return err
	}
	commit, err := h.files.prepareModelFromFile(f, r.path)
	if err != nil {
		return err
	}
	change := replica.Switch{Size: len(f.User), Keep: replica.Previous}
	if h.model.loadsModelUnaltered(f) {
		change.File = filepath.Join(h.opts.State, stagedFile)
		defer os.Remove(change.File) //nolint:errcheck // the file has usually been renamed to a checkpoint
		if err := h.files.writeStagedModel(change.File, f); err != nil {
			return err
		}
	}

	// Only a file that has passed all checks becomes a version.
	if r.cause == versions.Rollback && r.sourceVersion.Number == 0 && h.keepsVersions() {
		r.sourceVersion = h.archiveModelFile(ctx, versions.ModelFile{Path: r.path, Config: f.System.Config, Examples: r.examples})
	}

	change.Before = func() {
		reports, _ := h.Reports(ctx) // Reports fails only while the server is starting
		old.report = reports[0]
		old.report.Ended = time.Now()
	}
	committed := false
	change.Commit = func() {
		commit()
		h.model.replica.Replace(nil, h.model.replica.Version().Cleared())
		committed = true
	}
	old.Aside, err = h.model.durable.Switch(ctx, change)
	if committed {
		h.recordReplacementInLineage(r.cause, r.sourceVersion)
	}
	return err
}

// archiveReplacedModel archives old as a version. If that fails, the directory old.Dir, which holds the old model's
// files, is not deleted.
func (h *versionHistory) archiveReplacedModel(ctx context.Context, old replacedModel, r versions.Request) (undo versions.Undo) {
	if !h.keepsVersions() {
		undo.Lacking = "the server keeps no versions"
	} else if e, _, err := h.archiver.Keep(ctx, old, r); err != nil {
		undo.Lacking = err.Error()
	} else {
		// The old model is archived now, so its directory is no longer needed. If deleting it fails, a later
		// replacement deletes it.
		_ = os.RemoveAll(old.Dir)
		return versions.Undo{Version: e.Version}
	}
	if old.Dir != "" {
		undo.Lacking += ". It is in " + old.Dir + ", of which jubatus journal --output makes a model file"
	}
	if text := "the replaced model is not a version, because " + undo.Lacking; h.keepsVersions() {
		h.log.Warn(text)
	} else {
		h.log.Info(text)
	}
	return undo
}

// replacedModel is the model that a standalone server had before a replacement. It implements versions.Model.
type replacedModel struct {
	*versionHistory
	setAsideModel
	base uint64
}

func (r replacedModel) Reports(context.Context) ([]versions.Report, error) {
	return []versions.Report{r.report}, nil
}

func (r replacedModel) Save(ctx context.Context, path string, room func(int64) error) (*uint64, error) {
	return r.report.Examples, r.previous.withTempModelFile(ctx, &r.setAsideModel, func(from string) error { return linkOrCopyModelFile(from, path, room) })
}

func (r replacedModel) Base([]versions.Entry, uint64) uint64 { return r.base }

// rollback replaces the model by the archived version r.Number or, if r.ID is set, by the file that was uploaded under
// that id. The result says how to undo the replacement. It handles versions.MethodRollback.
func (h *versionHistory) rollback(ctx context.Context, r versions.Request) (versions.Undo, error) {
	if r.ID != "" {
		path := h.uploadPath(r.ID)
		defer os.Remove(path) //nolint:errcheck // the next start deletes what remains
		if err := h.checkAcceptsModelUploads(); err != nil {
			return versions.Undo{}, err
		}
		from, _ := versions.Find(h.archiver.Store.List(standaloneID), r.Number) // from is zero for a user's file
		undo, err := h.replace(ctx, incomingModelFile{path: path, cause: versions.Rollback, sourceVersion: from.Version, examples: r.Examples})
		return undo, withErrorDetails(err)
	}
	if err := h.checkVersionsAvailable(); err != nil {
		return versions.Undo{}, err
	}
	target, ok := versions.Find(h.archiver.Store.List(standaloneID), r.Number)
	if !ok {
		return versions.Undo{}, versions.Missing(r.Number)
	}
	undo, err := h.replace(ctx, incomingModelFile{path: h.archiver.Store.Path(standaloneID, r.Number), cause: versions.Rollback, sourceVersion: target.Version})
	if err != nil {
		return undo, fmt.Errorf("version %d cannot be loaded: %w", r.Number, withErrorDetails(err))
	}
	return undo, nil
}

// checkAcceptsModelUploads returns an error unless the server serves, and can keep the model that a file would replace.
func (h *versionHistory) checkAcceptsModelUploads() error {
	if err := h.admission.checkReady(); err != nil || h.model.durable != nil {
		return err
	}
	return errors.New("this server has no state directory: start it with the file instead")
}

func (h *versionHistory) uploadPath(id string) string {
	return filepath.Join(h.opts.State, uploadPrefix+id)
}

// appendUploadPart appends part to the model file that a command is uploading under id, and returns the id. An empty id
// begins a new upload. It handles versions.MethodUpload.
func (h *versionHistory) appendUploadPart(id string, part []byte) (string, error) {
	if err := h.checkAcceptsModelUploads(); err != nil {
		return "", err
	}
	flags := os.O_WRONLY | os.O_APPEND
	if id == "" {
		// A new upload begins, so delete those that interrupted commands have left.
		h.removeStateFiles(uploadPrefix + "*")
		id, flags = rand.Text(), flags|os.O_CREATE
	}
	if err := saves.CheckSpace(h.opts.State, int64(len(part))); err != nil {
		h.removeStateFiles(uploadPrefix + "*")
		return "", err
	}
	f, err := os.OpenFile(h.uploadPath(id), flags, files.Private)
	if errors.Is(err, fs.ErrNotExist) {
		return "", errors.New("another command has sent a file meanwhile")
	}
	if err != nil {
		return "", err
	}
	_, err = f.Write(part)
	return id, errors.Join(err, f.Close())
}

// removeStateFiles deletes the entries of the state directory that match any of patterns.
func (h *versionHistory) removeStateFiles(patterns ...string) {
	for _, pattern := range patterns {
		names, _ := fs.Glob(os.DirFS(h.opts.State), pattern) // the patterns are valid
		for _, name := range names {
			// A failure is ignored, because a leftover file only wastes space.
			_ = os.RemoveAll(filepath.Join(h.opts.State, name))
		}
	}
}
