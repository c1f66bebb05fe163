package learner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/cluster/member"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/disk/packed"
	"github.com/jubatus/jubatus-go/learner/disk/saves"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/learner/replica/positioned"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/wire/optional"
)

// modelFiles manages the files that the method save writes, and load reads.
type modelFiles struct {
	saves.Saver
	opts  *Options
	log   *slog.Logger
	model *servedModel

	// onLoad is called, with the model locked, when the model has been replaced by that of a file.
	onLoad func()

	// loadLock allows one load at a time, so that at most two models are in memory.
	loadLock      wait.Mutex
	saved, loaded atomic.Pointer[saveOrLoadRecord]
}

func newModelFiles(model *servedModel, onLoad func()) *modelFiles {
	o := model.opts
	pack := func(b []byte) []byte { return model.storedEngine.Pack(b) }
	return &modelFiles{opts: o, log: model.log, model: model, onLoad: onLoad, Saver: saves.Saver{
		Copies: &packed.Copies{Model: &model.RWMutex, Pack: pack},
		Prefix: filepath.Join(o.DataDir, o.serverID()+"_"+o.Type+"_"), Max: o.MaxModels, Mode: o.FileMode,
	}}
}

// saveOrLoadRecord describes the last time that a model file was saved or loaded.
type saveOrLoadRecord struct {
	// at is the time in Unix seconds.
	at int64

	// path is the file's path, and id the id that is stored in it.
	path, id string
}

// pathFor returns the path of this server's model file for id, or an error if id is not valid.
func (m *modelFiles) pathFor(id string) (string, error) {
	if id == "" {
		return "", &modelfile.Error{Text: "empty id is not allowed"}
	}
	for _, c := range []byte(id) {
		if c < 0x20 || c > 0x7e || c == '/' {
			return "", &modelfile.Error{Text: "model ID contains invalid character"}
		}
	}
	return m.Prefix + id + ".jubatus", nil
}

// lastLoaded returns the path of the last file that the server has loaded, if it has loaded any.
func (m *modelFiles) lastLoaded() (path string, ok bool) {
	if last := m.loaded.Load(); last != nil {
		return last.path, true
	}
	return "", false
}

// findPath returns the path of the model file to load for id. If this server has no such file, but exactly one other server
// has, it returns that server's file: this server may have had another address when it saved the model.
func (m *modelFiles) findPath(id string) (string, error) {
	own, err := m.pathFor(id)
	if err != nil {
		return "", err
	}
	if _, err := os.Stat(own); !errors.Is(err, fs.ErrNotExist) {
		return own, nil
	}
	entries, err := os.ReadDir(m.opts.DataDir)
	if err != nil {
		return own, nil //nolint:nilerr // reading the file will fail too, with a clearer error
	}
	var others []string
	for _, e := range entries {
		node, ok := strings.CutSuffix(e.Name(), "_"+m.opts.Type+"_"+id+".jubatus")
		if saved, err := coord.ParseIdentity(node); ok && err == nil && saved.String() == node {
			others = append(others, filepath.Join(m.opts.DataDir, e.Name()))
		}
	}
	switch len(others) {
	case 0:
		return own, nil
	case 1:
		return others[0], nil
	default:
		return "", &modelfile.Error{Text: fmt.Sprintf("%d other servers have saved a model with this id, such as %s: rename the one to load to %s",
			len(others), others[0], own)}
	}
}

// save handles the method save, which writes the model to a file.
func (s *Server) save(c *engine.Call) error {
	id, err := c.Args.String()
	if err != nil {
		return err
	}

	write := func() (string, error) { return s.files.saveAs(c.Context, id) }
	path, err := member.Save(c.Context, s.cluster.membershipProtocol(), id, optional.SaveNumber(c.Args), write)
	if err != nil {
		return err
	}
	c.Out = mpack.AppendRaw(mpack.AppendRaw(mpack.AppendMapHeader(c.Out, 1), s.opts.serverID()), path)
	return nil
}

// handlePreSaveMixRequest handles optional.MethodShare, by which a proxy asks for a MIX before it saves all servers.
func (s *Server) handlePreSaveMixRequest(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
	if err := s.admission.checkReady(); err != nil {
		return nil, err
	}

	// If the servers do not share their updates promptly, the user has chosen when they mix, with --interval_sec and
	// --interval_count. Respect that, and skip the MIX before the save.
	if !s.opts.Prompt {
		return mpack.AppendBool(out, false), nil
	}

	// Rows need the MIX, too: a former owner keeps a removed row until then, and its file would bring that row back.
	result, err := s.rpcServer.Call(ctx, "do_mix", req.Params)
	return append(out, result...), err
}

// saveAs writes the model to this server's file for id, and returns its path.
func (m *modelFiles) saveAs(ctx context.Context, id string) (string, error) {
	path, err := m.pathFor(id)
	if err != nil {
		return "", err
	}
	m.log.Info("starting save to " + path)
	var system modelfile.System

	// A load or clear can change the column declarations during the save. The file is then written again, so that its
	// configuration fits its model.
	for current := false; !current; current = system.Config == m.model.modelConfig() {
		system = m.model.newFileMetadata(id)
		if err := m.Save(ctx, path, system); err != nil {
			return "", err
		}
	}
	m.saved.Store(&saveOrLoadRecord{system.Time, path, id})
	m.log.Info("saved to " + path)
	return path, nil
}

// packModelWithFileHeader packs the model in memory, and returns the header and the contents of a model file with the
// given id. The caller must release model.
func (m *modelFiles) packModelWithFileHeader(ctx context.Context, id string) (head []byte, model *packed.Copy, err error) {
	for {
		system := m.model.newFileMetadata(id)
		if model, err = m.Copies.Get(ctx); err != nil {
			return nil, nil, err
		}
		if system.Config == m.model.modelConfig() {
			return modelfile.Head(system, model.Bytes), model, nil
		}
		// A load or clear has changed the model's configuration meanwhile, so the header would not fit the copy. Try
		// again.
		model.Release()
	}
}

// newFileMetadata returns the metadata for a file with the present model and the given id.
func (s *servedModel) newFileMetadata(id string) modelfile.System {
	return modelfile.System{Time: s.opts.Now().Unix(), Type: s.opts.Type, ID: id, Config: s.modelConfig()}
}

// load handles the method load, which replaces the model with a saved one. If
// it fails, the model is unchanged.
func (s *Server) load(c *engine.Call) error {
	id, err := c.Args.String()
	if err != nil {
		return err
	}
	alone := func() error { return s.loadSavedModelLocally(c.Context, id) }
	if err = s.cluster.membershipProtocol().LoadSaved(c.Context, id, c.Relayed, alone); err == nil {
		c.Out = mpack.AppendBool(c.Out, true)
	}
	return err
}

// loadSavedModelLocally replaces the model of this server alone by that of its file for id. It is used if there is no
// manifest.
func (s *Server) loadSavedModelLocally(ctx context.Context, id string) error {
	path, err := s.files.findPath(id)
	if err != nil {
		return err
	}
	if s.history != nil && s.model.durable != nil {
		_, err := s.history.replace(ctx, incomingModelFile{path: path, cause: versions.Load})
		return err
	}
	s.files.loadLock.Lock()
	defer s.files.loadLock.Unlock()
	s.log.Info("starting load from " + path)
	f, err := modelfile.ReadSaved(path)
	if err != nil {
		return err
	}
	return s.files.replaceModelFromFile(f, path, changes.ModelVersion.Cleared)
}

// loadBackup replaces the model by the one in file, the content of a model file from a backup. It implements
// mix.Server.Load.
func (s *Server) loadBackup(file []byte, replaced func(before changes.ModelVersion) changes.ModelVersion) error {
	if err := s.model.journal.Ready(); err != nil {
		return err
	}
	s.files.loadLock.Lock()
	defer s.files.loadLock.Unlock()
	f, err := modelfile.Parse(file)
	if err == nil {
		err = s.files.replaceModelFromFile(f, "a backup", replaced)
	}
	if err == nil {
		s.executor.countUpdate(1)
		s.cluster.mixer.Replaced()
	}
	return err
}

// replaceModelFromFile replaces the model by that of f. path names f in the log. replaced returns the new model's
// version, as in mix.Server.Load.
func (m *modelFiles) replaceModelFromFile(f *modelfile.File, path string, replaced func(before changes.ModelVersion) changes.ModelVersion) error {
	commit, err := m.prepareModelFromFile(f, path)
	if err != nil {
		return err
	}
	replace := func() {
		commit()
		m.model.replica.Replace(nil, replaced(m.model.replica.Version()))
	}
	return m.model.journal.Replace(context.Background(), len(f.User), replace)
}

// prepareModelFromFile checks and decodes the model in f, without changing the server. The returned function commit
// installs that model, and its caller must hold the model's lock. path names f in the log.
func (m *modelFiles) prepareModelFromFile(f *modelfile.File, path string) (commit func(), err error) {
	r, err := m.model.checkedModelReader(f)
	if err != nil {
		return nil, err
	}
	notFinite := finite.Scan(m.opts.Type, r.Rest())
	replace, err := m.model.storedEngine.Unpack(&r, engine.FromFile)
	if err != nil {
		return nil, modelfile.Broken(err)
	}
	learned, _ := config.Parse([]byte(f.System.Config)) // cannot fail: checkedModelReader has checked the configuration
	if err := m.model.checkAddedColumns(f, learned); err != nil {
		return nil, err
	}
	declarations := m.model.storedEngine.Declarations
	own, err := declarations.For(f.System.Config)
	if err != nil {
		return nil, modelfile.Broken(err)
	}

	// Copy the id, so that the closure below does not keep the whole file in memory.
	id := f.System.ID
	return func() {
		replace()
		declarations.Use(own)
		if notFinite != nil {
			m.model.dropNonFiniteModelValues(path, notFinite)
		}
		if e := m.model.capabilities.Leftovers; e != nil {
			e.DropLeftovers()
		}
		m.onLoad()
		m.loaded.Store(&saveOrLoadRecord{m.opts.Now().Unix(), path, id})
		m.log.Info("loaded from " + path)
		declarations.Report(m.log, learned)
	}, nil
}

// checkedModelReader returns a reader for the model in f, or an error if its type or configuration does not fit the server.
func (s *servedModel) checkedModelReader(f *modelfile.File) (mpack.Reader, error) {
	err := f.CheckType(s.opts.Type)
	if err == nil && !s.isCompatibleConfig(f.System.Config) {
		// Check returns the original Jubatus's message for the mismatch.
		err = f.Check(s.opts.Type, s.configText, s.config)
	}
	if err != nil {
		return mpack.Reader{}, err
	}
	return f.Model()
}

// loadsModelUnaltered reports whether loading f would give the server exactly the model in f. It would not if the
// engine generates ids, because the engine keeps its own id counter, or if f has NaNs or infinities, which are dropped.
func (s *servedModel) loadsModelUnaltered(f *modelfile.File) bool {
	model, err := f.Model()
	return err == nil && !s.service.IDs && finite.Scan(s.opts.Type, model.Rest()) == nil
}

// loadIntoScratchEngine returns a second engine with the model in f, without changing the server's own. It returns nil if
// loading f would not give the server exactly that model. It implements member.Server.Scratch.
func (s *servedModel) loadIntoScratchEngine(f *modelfile.File) (engine.Engine, error) {
	r, err := s.checkedModelReader(f)
	if err != nil || !s.loadsModelUnaltered(f) {
		return nil, err
	}
	e, err := s.newEngine(s.config, false)
	if err != nil {
		return nil, err
	}
	e = positioned.Wrap(e)
	commit, err := e.Unpack(&r, engine.FromFile)
	if err != nil {
		return nil, modelfile.Broken(err)
	}
	commit()
	return e, nil
}

// getConfig handles the method get_config, which returns the text of the configuration with the model's column
// declarations.
func (s *Server) getConfig(c *engine.Call) error {
	c.Out = mpack.AppendRaw(c.Out, s.model.modelConfig())
	return nil
}

// startFromModelFile builds the engine with the model in the file at path. It has the file's configuration if the
// given one is empty.
func (m *modelFiles) startFromModelFile(path, configuration string) error {
	m.log.Info("starting load from " + path)
	f, err := modelfile.Read(path)
	if err != nil {
		return err
	}
	if err := m.model.buildEngine(cmp.Or(configuration, f.System.Config), path, false); err != nil {
		return err
	}
	commit, err := m.prepareModelFromFile(f, path)
	if err != nil {
		return err
	}
	// No lock is needed, because nothing else uses the model yet.
	m.model.replica.Replace(commit, changes.ModelVersion{}.Cleared())
	m.model.warnIfPartialModel(path)
	return nil
}

// warnIfPartialModel logs a warning if the model that a standalone server has loaded from path is only one server's part
// of a cluster's model.
func (s *servedModel) warnIfPartialModel(path string) {
	if s.capabilities.Coverer == nil {
		return
	}
	if stored, total := s.capabilities.Coverer.Coverage(); stored < total {
		s.log.Warn(fmt.Sprintf("%s is only a part of a cluster's model, with the data of %d of its %d entries. "+
			"jubatus cluster backup and extract write all of it", path, stored, total))
	}
}

// loadInitialModel gives a starting server the model in the file at path.
func (m *modelFiles) loadInitialModel(path string) error {
	f, err := modelfile.Read(path)
	if err != nil {
		return err
	}
	commit, err := m.prepareModelFromFile(f, path)
	if err == nil {
		// No lock is needed, because nothing else uses the model yet.
		m.model.replica.Replace(commit, changes.ModelVersion{})
	}
	return err
}

func (m *modelFiles) writeStagedModel(path string, f *modelfile.File) error {
	model, err := f.Model()
	if err == nil {
		err = member.CheckStaging(m.opts.State, len(f.User))
	}
	if err != nil {
		return err
	}

	system := m.model.newFileMetadata("checkpoint")
	system.Config = m.model.configForLoadedModel(f.System.Config)
	if err := modelfile.Write(path, files.Private, system, model.Rest()); err != nil {
		// If the disk is full, report that, because it is clearer than the error of the write.
		return cmp.Or(saves.CheckSpace(m.opts.State, int64(len(f.User))), err)
	}
	return nil
}
