// Package unshared keeps the data of a cluster that only one server has, and that the server does not hand over when it stops.
// Such data are the server's part of the model. They stay in a state directory that the user has chosen. Otherwise the stopping
// server saves them to a file, with which a later server at its address can begin.
package unshared

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/absent"
	"github.com/jubatus/jubatus-go/internal/shell"
	"github.com/jubatus/jubatus-go/internal/statedir"
	"github.com/jubatus/jubatus-go/learner/cluster/member"
	"github.com/jubatus/jubatus-go/learner/disk/checkpoint"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
)

// SaveID is the id under which a stopping server saves its part.
const SaveID = "unshared"

// stoppingLimit is how long a stopping server waits for the coordination service, which may be stopping, too.
const stoppingLimit = time.Second

// Server is what a Persister needs of its server, which belongs to a cluster.
type Server struct {
	Member            *member.Member
	Divided           bool // as in service.Service
	CompatibilityMode bool // whether the cluster may have servers of the original

	State     string // the state directory of the options; empty if there is none
	ModelPath string // the file of --model_file; empty if there is none
	DataDir   string // the folder of saved models
	SavePath  string // the file in DataDir for the id SaveID

	// Restore adds a function that the server calls when ZooKeeper may have lost its data.
	Restore func(func(context.Context) error)

	Model Model
	Now   func() time.Time
	Log   *slog.Logger
}

// Model gives access to a server's model. The functions are only called once the server has an engine.
type Model struct {
	// Complete reports whether the model has been restored from the state directory.
	Complete func() bool
	// Fresh reports whether the state directory was new. It is only called if the server has one.
	Fresh func() bool
	// Updated reports whether this process has executed an update.
	Updated func() bool
	// Loaded returns the path of the last file that this process has loaded, if it has loaded any.
	Loaded func() (path string, ok bool)

	// Load gives a starting server the model in a file.
	Load func(path string) error
	// Save writes the model to the file with an id, and returns the file's path.
	Save func(ctx context.Context, id string) (path string, err error)
	// Close writes all that belongs into the state directory, if there is one.
	Close func() error
}

// Persister keeps the part of one server through restarts. Only the goroutine that starts and stops the server changes it.
type Persister struct {
	server Server
	file   file

	state      string          // the state directory in use; empty if there is none
	supervised *statedir.State // nil unless that directory is from the server's agent
}

// New returns the persister for a server that has not started yet.
func New(server Server) *Persister {
	return &Persister{server: server, state: server.State, file: file{path: server.SavePath, dir: server.DataDir, log: server.Log}}
}

// UseDefaultState gives the server a state directory that counts like one of its options. It must be called before Resume.
func (p *Persister) UseDefaultState(dir string) { p.state = dir }

// Resume begins a new state directory with the file that the previous server at this address has saved.
func (p *Persister) Resume() error {
	path := p.server.ModelPath
	switch {
	case p.supervised != nil:
		p.resumePredecessor()
		return nil
	case path == "":
		return nil
	case p.server.Member.Epochs:
		p.server.Log.Warn("--model_file is ignored in this cluster: use jubatus cluster load")
		return nil
	case p.state == "":
		p.server.Log.Warn("--model_file is ignored in a cluster, unless the server also has --state")
		return nil
	case !isNewState(p.state):
		return nil
	}
	return p.server.Model.Load(path)
}

// Announce records where a starting server keeps its part, or warns that it keeps the part only in memory.
func (p *Persister) Announce(ctx context.Context) {
	switch {
	case !p.hasPart(), p.supervised != nil:
	case p.state != "":
		p.recordPart(ctx, p.state)
	default:
		p.server.Log.Warn("each server of this cluster has data that the others lack, and this one keeps them only in memory: " +
			"start it with --state DIR to keep them through restarts")
	}
}

// Report logs and records what becomes of a stopping server's data. It is called after the last MIX, while the server has its
// session.
func (p *Persister) Report() {
	tree := p.server.Member.Store
	ctx, cancel := context.WithTimeout(context.Background(), stoppingLimit)
	defer cancel()
	if !tree.Coordinator.Session().Valid {
		cancel()
	}

	switch {
	case p.hasChosenState() && p.hasPart():
		p.server.Log.Warn("other servers do not take over this one's data: start it again at the same address with --state " + shell.Quote(p.state))
	case p.hasChosenState(), p.hasPart() && !p.hasOwnData():
	case p.hasPart():
		p.recordPart(ctx, p.file.path)
	case tree.Type == "stat" || !p.othersActive(ctx):
		p.server.Log.Warn("no other server is known to have this one's data, so what was not saved is lost. With --state DIR, a server keeps them")
	}
}

// Close writes the model to the disk, after the server's last call. With a directory from the agent, it only logs errors.
func (p *Persister) Close(ctx context.Context) error {
	saved := p.savePart(ctx)
	err := p.server.Model.Close()
	if p.supervised == nil {
		return err
	}

	if err != nil {
		p.server.Log.Warn("the state directory lacks the latest updates: " + err.Error())
		if saved { // the next process begins with the file instead
			p.abandonState(p.state)
		}
	}
	return nil
}

// hasPart reports whether the server has a part of the model that neither MIX nor a handover carries.
func (p *Persister) hasPart() bool { return p.server.Divided && !p.server.Member.Epochs }

// hasChosenState reports whether the user has chosen the state directory, which then outlasts a stop by jubactl.
func (p *Persister) hasChosenState() bool { return p.state != "" && p.supervised == nil }

// hasOwnData reports whether the server, or an earlier process with its directory, may have received data other than by MIX.
func (p *Persister) hasOwnData() bool {
	model := p.server.Model
	if p.supervised != nil {
		if !model.Complete() {
			return false
		}
		if !model.Fresh() || p.descendsFromPart() {
			return true
		}
	}

	_, loaded := model.Loaded()
	return model.Updated() || loaded
}

// recordPart records in the coordination tree that the server's part is in a directory or a file.
func (p *Persister) recordPart(ctx context.Context, path string) {
	if !p.server.CompatibilityMode {
		return
	}

	self := p.server.Member
	store := absent.Store{Coordinator: self.Store.Coordinator, Type: self.Store.Type, Name: self.Store.Name}
	record := func(ctx context.Context) error {
		return store.Record(ctx, absent.Part{Server: self.Identity, Path: path})
	}
	p.server.Restore(record)
	if err := record(ctx); err != nil {
		p.server.Log.Warn(err.Error())
	}
}

// othersActive reports whether another server is known to have a current model. After an error, no server is known.
func (p *Persister) othersActive(ctx context.Context) bool {
	self := p.server.Member
	actives, _ := coord.FetchNodes(ctx, self.Store.Coordinator, coord.ActivesPath(self.Store.Type, self.Store.Name))
	return slices.ContainsFunc(actives, func(id coord.Identity) bool { return id != self.Identity })
}

// savePart saves the part of a server without a lasting state directory, and reports whether it has written the file.
func (p *Persister) savePart(ctx context.Context) (saved bool) {
	if p.hasChosenState() || !p.hasPart() || !p.hasOwnData() {
		return false
	}

	var err error
	if !p.descendsFromPart() {
		err = p.file.setAside()
	}
	if err == nil {
		_, err = p.server.Model.Save(ctx, SaveID)
	}

	switch log := p.server.Log; {
	case err != nil && p.supervised != nil:
		log.Error(fmt.Sprintf("data that only this server has are lost unless its agent restarts it, because it cannot save them: %v", modelfile.Detailed(err)))
	case err != nil:
		log.Error(fmt.Sprintf("data that only this server has are lost, because it has no --state and cannot save them: %v", modelfile.Detailed(err)))
	case p.supervised != nil:
		p.rememberPart()
	default:
		log.Warn("other servers do not take over this one's data. To continue with them, start it at the same address with --state DIR --model_file " +
			shell.Quote(p.file.path))
	}
	return err == nil
}

// descendsFromPart reports whether the server's model descends from the saved part, so that it may replace that file.
func (p *Persister) descendsFromPart() bool {
	if path, loaded := p.server.Model.Loaded(); loaded && path == p.file.path {
		return true
	}
	return p.supervised != nil && p.remembersPart()
}

// isNewState reports whether a state directory has no model yet.
func isNewState(dir string) bool {
	list, _ := checkpoint.List(dir) // opening the directory reports any error
	return len(list) == 0
}
