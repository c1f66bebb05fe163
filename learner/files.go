package learner

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/cluster/member"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/disk/packed"
	"github.com/jubatus/jubatus-go/learner/disk/saves"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/export"
	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/learner/replica/positioned"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/wire/optional"
)

// modelFiles manages the files that the method save writes, and load reads.
type modelFiles struct {
	saves.Saver
	opts *Options

	// loadLock allows one load at a time, so that at most two models are in memory.
	loadLock      wait.Mutex
	saved, loaded atomic.Pointer[saveOrLoadRecord]
}

// saveOrLoadRecord describes the last time that a model file was saved or loaded.
type saveOrLoadRecord struct {
	// at is the time in Unix seconds.
	at int64

	// path is the file's path, and id the id that is stored in it.
	path, id string
}

// pathFor returns the path of this node's model file for id, or an error if id is not valid.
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

// lastLoaded returns the path of the last file that the node has loaded, if it has loaded any.
func (m *modelFiles) lastLoaded() (path string, ok bool) {
	if last := m.loaded.Load(); last != nil {
		return last.path, true
	}
	return "", false
}

// findPath returns the path of the model file to load for id. If this node has no such file, but exactly one other node
// has, it returns that node's file: this node may have had another address when it saved the model.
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
func (n *Node) save(c *engine.Call) error {
	id, err := c.Args.String()
	if err != nil {
		return err
	}
	if receive := export.From(c.Context); receive != nil {
		c.Out = mpack.AppendMapHeader(c.Out, 0)
		return n.exportTo(c.Context, id, receive)
	}

	write := func() (string, error) { return n.saveAs(c.Context, id) }
	path, err := member.Save(c.Context, n.membershipProtocol(), id, optional.SaveNumber(c.Args), write)
	if err != nil {
		return err
	}
	c.Out = mpack.AppendRaw(mpack.AppendRaw(mpack.AppendMapHeader(c.Out, 1), n.opts.nodeID()), path)
	return nil
}

// handlePreSaveMixRequest handles optional.MethodShare, by which a proxy asks for a MIX before it saves all servers.
func (n *Node) handlePreSaveMixRequest(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
	if err := n.checkReady(); err != nil {
		return nil, err
	}

	// If the servers do not share their updates promptly, the user has chosen when they mix, with --interval_sec and
	// --interval_count. Respect that, and skip the MIX before the save.
	scheduled := !n.opts.Prompt
	// If the service divides its rows among the servers, each row stays on the servers that own it, so a MIX would not
	// add them to the saved files.
	keepsRows := n.service.Divided && n.service.Ring
	if scheduled || keepsRows {
		return mpack.AppendBool(out, false), nil
	}
	result, err := n.server.Call(ctx, "do_mix", req.Params)
	return append(out, result...), err
}

// saveAs writes the model to this node's file for id, and returns its path.
func (n *Node) saveAs(ctx context.Context, id string) (string, error) {
	path, err := n.files.pathFor(id)
	if err != nil {
		return "", err
	}
	n.log.Info("starting save to " + path)
	var system modelfile.System

	// A load or clear can change the column declarations during the save. The file is then written again, so that its
	// configuration fits its model.
	for current := false; !current; current = system.Config == n.modelConfig() {
		system = n.newFileMetadata(id)
		if err := n.files.Save(ctx, path, system); err != nil {
			return "", err
		}
	}
	n.files.saved.Store(&saveOrLoadRecord{system.Time, path, id})
	n.log.Info("saved to " + path)
	return path, nil
}

// exportTo passes the contents of a model file with the given id to receive, without writing it.
func (n *Node) exportTo(ctx context.Context, id string, receive export.Receiver) error {
	head, model, err := n.packModelWithFileHeader(ctx, id)
	if err != nil {
		return err
	}
	defer model.Release()

	receive(head, model.Bytes)
	return nil
}

// packModelWithFileHeader packs the model in memory, and returns the header and the contents of a model file with the
// given id. The caller must release model.
func (n *Node) packModelWithFileHeader(ctx context.Context, id string) (head []byte, model *packed.Copy, err error) {
	for {
		system := n.newFileMetadata(id)
		if model, err = n.files.Copies.Get(ctx); err != nil {
			return nil, nil, err
		}
		if system.Config == n.modelConfig() {
			return modelfile.Head(system, model.Bytes), model, nil
		}
		// A load or clear has changed the model's configuration meanwhile, so the header would not fit the copy. Try
		// again.
		model.Release()
	}
}

// newFileMetadata returns the metadata for a file with the present model and the given id.
func (n *Node) newFileMetadata(id string) modelfile.System {
	return modelfile.System{Time: n.opts.Now().Unix(), Type: n.opts.Type, ID: id, Config: n.modelConfig()}
}

// load handles the method load, which replaces the model with a saved one. If
// it fails, the model is unchanged.
func (n *Node) load(c *engine.Call) error {
	id, err := c.Args.String()
	if err != nil {
		return err
	}
	if err = n.membershipProtocol().LoadSaved(c.Context, id, func() error { return n.loadSavedModelLocally(c.Context, id) }); err == nil {
		c.Out = mpack.AppendBool(c.Out, true)
	}
	return err
}

// loadSavedModelLocally replaces the model of this node alone by that of its file for id. It is used if there is no
// manifest.
func (n *Node) loadSavedModelLocally(ctx context.Context, id string) error {
	path, err := n.files.findPath(id)
	if err != nil {
		return err
	}
	if n.history != nil && n.durable != nil {
		_, err := n.history.replace(ctx, incomingModelFile{path: path, cause: versions.Load})
		return err
	}
	n.files.loadLock.Lock()
	defer n.files.loadLock.Unlock()
	n.log.Info("starting load from " + path)
	f, err := modelfile.ReadSaved(path)
	if err != nil {
		return err
	}
	return n.replaceModelFromFile(f, path, changes.Model.Cleared)
}

// loadBackup replaces the model by the one in file, the content of a model file from a backup. It implements
// mix.Node.Load.
func (n *Node) loadBackup(file []byte, replaced func(before changes.Model) changes.Model) error {
	if err := n.journal.Ready(); err != nil {
		return err
	}
	n.files.loadLock.Lock()
	defer n.files.loadLock.Unlock()
	f, err := modelfile.Parse(file)
	if err == nil {
		err = n.replaceModelFromFile(f, "a backup", replaced)
	}
	if err == nil {
		n.countUpdate(1)
		n.cluster.mixer.Replaced()
	}
	return err
}

// replaceModelFromFile replaces the model by that of f. path names f in the log. replaced returns the new model's
// version, as in mix.Node.Load.
func (n *Node) replaceModelFromFile(f *modelfile.File, path string, replaced func(before changes.Model) changes.Model) error {
	commit, err := n.prepareModelFromFile(f, path)
	if err != nil {
		return err
	}
	replace := func() {
		commit()
		n.replica.Replace(nil, replaced(n.replica.Version()))
	}
	return n.journal.Replace(context.Background(), len(f.User), replace)
}

// prepareModelFromFile checks and decodes the model in f, without changing the node. The returned function commit
// installs that model, and its caller must hold the model's lock. path names f in the log.
func (n *Node) prepareModelFromFile(f *modelfile.File, path string) (commit func(), err error) {
	r, err := n.checkedModelReader(f)
	if err != nil {
		return nil, err
	}
	notFinite := finite.Scan(n.opts.Type, r.Rest())
	replace, err := n.storedEngine.Unpack(&r, engine.FromFile)
	if err != nil {
		return nil, modelfile.Broken(err)
	}
	learned, _ := config.Parse([]byte(f.System.Config)) // cannot fail: checkedModelReader has checked the configuration
	if err := n.checkAddedColumns(f, learned); err != nil {
		return nil, err
	}
	declarations := n.storedEngine.Declarations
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
			n.dropNonFiniteModelValues(path, notFinite)
		}
		if e := n.capabilities.Leftovers; e != nil {
			e.DropLeftovers()
		}
		n.sizeLimiter.noteModelReplaced()
		n.secondCopies.mayBeMissing.Store(true)
		n.files.loaded.Store(&saveOrLoadRecord{n.opts.Now().Unix(), path, id})
		n.log.Info("loaded from " + path)
		declarations.Report(n.log, learned)
	}, nil
}

// checkedModelReader returns a reader for the model in f, or an error if its type or configuration does not fit the node.
func (n *Node) checkedModelReader(f *modelfile.File) (mpack.Reader, error) {
	err := f.CheckType(n.opts.Type)
	if err == nil && !n.isCompatibleConfig(f.System.Config) {
		// Check returns the original Jubatus's message for the mismatch.
		err = f.Check(n.opts.Type, n.configText, n.config)
	}
	if err != nil {
		return mpack.Reader{}, err
	}
	return f.Model()
}

// loadsModelUnaltered reports whether loading f would give the node exactly the model in f. It would not if the
// engine generates ids, because the engine keeps its own id counter, or if f has NaNs or infinities, which are dropped.
func (n *Node) loadsModelUnaltered(f *modelfile.File) bool {
	model, err := f.Model()
	return err == nil && !n.service.IDs && finite.Scan(n.opts.Type, model.Rest()) == nil
}

// loadIntoScratchEngine returns a second engine with the model in f, without changing the node's own. It returns nil if
// loading f would not give the node exactly that model. It implements member.Server.Scratch.
func (n *Node) loadIntoScratchEngine(f *modelfile.File) (engine.Engine, error) {
	r, err := n.checkedModelReader(f)
	if err != nil || !n.loadsModelUnaltered(f) {
		return nil, err
	}
	e, err := n.newEngine(n.config, false)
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
func (n *Node) getConfig(c *engine.Call) error {
	c.Out = mpack.AppendRaw(c.Out, n.modelConfig())
	return nil
}
