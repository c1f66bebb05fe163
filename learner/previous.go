package learner

import (
	"context"
	"errors"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/cluster/mix"
	"github.com/jubatus/jubatus-go/learner/disk/checkpoint"
	"github.com/jubatus/jubatus-go/learner/disk/durable"
	records "github.com/jubatus/jubatus-go/learner/disk/journal"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/replica"
)

// When a model is replaced, the old one is only preserved as hard links to its checkpoint and journal. This file turns
// these into a model file afterwards, which is archived so that the replacement can be undone.

// setAsideModel is the model that the server had before its last replacement.
type setAsideModel struct {
	replica.Aside

	// report describes the model at the time when it was replaced.
	report versions.Report
}

// previousModels remembers the model that the server had before the last replacement, and converts such replaced models
// to model files.
type previousModels struct {
	opts  *Options
	model *servedModel

	// last is the most recently replaced model. It is nil until the first replacement, and always nil in a standalone
	// server.
	last atomic.Pointer[setAsideModel]

	// convertLock is held while a previous model is converted to a file.
	convertLock wait.Mutex
}

// convertingDir is the subdirectory of a state directory in which a replaced model is converted to a model file.
const convertingDir = "converting"

// lastReplacedInEpoch returns the most recently replaced model if it belongs to epoch, and otherwise an error.
func (m *previousModels) lastReplacedInEpoch(epoch uint64) (*setAsideModel, error) {
	if p := m.last.Load(); p != nil && p.report.Epoch == epoch {
		return p, nil
	}
	return nil, errors.New("it has restarted since the model was replaced, or did not have that model")
}

// readModelFile returns the content of a model file with the replaced model of the given epoch. The caller must call
// release when it no longer needs content. It implements member.Server.Previous.
func (m *previousModels) readModelFile(ctx context.Context, epoch uint64) (content []byte, release func(), err error) {
	p, err := m.lastReplacedInEpoch(epoch)
	if err != nil {
		return nil, nil, err
	}
	err = m.withTempModelFile(ctx, p, func(path string) (err error) {
		content, release, err = files.Map(path)
		return err
	})
	return content, release, err
}

// withTempModelFile converts p to a model file, calls use with its path, and deletes the file.
func (m *previousModels) withTempModelFile(ctx context.Context, p *setAsideModel, use func(path string) error) error {
	if p.Shared {
		return errors.New("the disk was full when the model was replaced")
	}
	if err := m.convertLock.LockContext(ctx); err != nil {
		return err
	}
	defer m.convertLock.Unlock()

	dir := filepath.Join(m.opts.State, convertingDir)
	if err := errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o700)); err != nil {
		return err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // the next conversion deletes what remains

	path, err := m.convertToModelFile(ctx, p.Dir, dir)
	if err != nil {
		return err
	}
	return use(path)
}

// convertToModelFile turns a replaced model into a model file in dir, and returns the file's path. aside is the
// directory that has the model's checkpoint and journal, which are replayed. If aside is "", the file has an empty
// model.
func (m *previousModels) convertToModelFile(ctx context.Context, aside, dir string) (string, error) {
	if aside == "" {
		return m.model.writeEmptyModelFile(filepath.Join(dir, "empty.jubatus"))
	}

	list, err := checkpoint.List(aside)
	if err != nil || len(list) == 0 {
		return "", errors.Join(err, errors.New("the earlier model is no longer in "+aside))
	}
	if err := errors.Join(checkpoint.Link(aside, list[0], dir), records.Link(aside, list[0], math.MaxUint64, dir)); err != nil {
		return "", err
	}

	if child := m.opts.Checkpoint; child != nil {
		err = child(ctx, dir, m.opts.serverID())
	} else {
		err = m.model.replayToCheckpoint(ctx, dir)
	}
	if err != nil {
		return "", err
	}

	if list, err = checkpoint.List(dir); err != nil {
		return "", err
	}
	return checkpoint.ModelPath(dir, list[0]), nil
}

// writeEmptyModelFile writes a model file with an empty model, and returns its path.
func (s *servedModel) writeEmptyModelFile(path string) (string, error) {
	e, err := s.newDetachedEngine()
	if err != nil {
		return "", err
	}

	system := s.newFileMetadata("version")
	// An empty model has the configured columns, and not those that the present model was learned with.
	system.Config = s.configText
	return path, modelfile.Detailed(modelfile.Write(path, files.Private, system, e.Pack(nil)))
}

// replayToCheckpoint applies the journal in dir to the checkpoint in dir. It does in this process what
// Options.Checkpoint does in a child process.
func (s *servedModel) replayToCheckpoint(ctx context.Context, dir string) error {
	e, err := s.newDetachedEngine()
	if err != nil {
		return err
	}
	return durable.New(durable.Options{
		Dir: dir, Service: s.service, Engine: e, Model: new(sync.RWMutex), Config: s.config, Text: s.configText, Now: s.opts.Now,
		Log: slog.New(slog.DiscardHandler), Cluster: s.durable.Cluster, CompatibilityMode: s.opts.CompatibilityMode, Mixing: mix.Replayers,
	}).Replay(ctx)
}

// rememberReplacedModel records that the present model was preserved in aside, and is replaced at the time ended. It
// implements member.Server.Retired.
func (s *Server) rememberReplacedModel(aside replica.Aside, ended time.Time) {
	if r, err := s.modelVersionMetadata(); err == nil && s.model.durable != nil {
		// Subtract a microsecond, so that looking up the model for the time r.Ended finds the old model, and not its
		// successor.
		r.Ended = ended.Add(-time.Microsecond)
		s.previous.last.Store(&setAsideModel{aside, r})
	}
}

// handleVersionReport returns the metadata for archiving a version: that of the present model or, if r asks for it, of
// the model that was replaced last. It handles versions.MethodReport.
func (s *Server) handleVersionReport(_ context.Context, r versions.Request) (versions.Report, error) {
	if !r.Previous || r.Epoch == nil {
		return s.modelVersionMetadata()
	}
	p, err := s.previous.lastReplacedInEpoch(*r.Epoch)
	if err != nil {
		return versions.Report{}, err
	}
	return p.report, nil
}
