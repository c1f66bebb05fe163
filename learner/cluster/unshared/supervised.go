package unshared

import (
	"context"
	"os"
	"path/filepath"

	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/statedir"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/disk/saves"
)

// This file is about the state directory that a server on ZooKeeper gets from its agent.

// stampFile is a file in the agent's state directory. It has the stamp of the saved part from which the model descends.
const stampFile = "unshared-time"

// UseAgentState accepts the directory from the server's agent if it can be written, and reports whether it has done so. It is
// called before the server starts.
func (p *Persister) UseAgentState(state *statedir.State) bool {
	err := statedir.Prepare(state.Dir)
	if err == nil && isNewState(state.Dir) {
		size, _ := p.file.savedSince(state.Since)
		err = saves.CheckSpace(state.Dir, size)
	}
	if err != nil {
		p.server.Log.Warn("this server keeps its model only in memory, because it cannot use its state directory: " + modelfile.Detailed(err).Error())
		p.abandonState(state.Dir)
		return false
	}

	p.supervised = state
	p.state = state.Dir
	return true
}

// Supervised reports whether the server uses a state directory from its agent.
func (p *Persister) Supervised() bool { return p.supervised != nil }

// RestoreFailed sets the agent's state directory aside, so that the next process can start. It is called if this process cannot
// restore its model, because the directory is damaged or has another configuration.
func (p *Persister) RestoreFailed(ctx context.Context) {
	if p.supervised == nil || ctx.Err() != nil {
		return
	}

	// The file is older than the directory, so it could bring back what was cleared.
	if _, saved := p.file.savedSince(p.supervised.Since); saved {
		if err := p.file.setAside(); err != nil {
			p.server.Log.Warn(err.Error())
		}
	}
	p.abandonState(p.state)
}

// resumePredecessor begins a new directory with the file that the server's previous process has saved, if there is one.
func (p *Persister) resumePredecessor() {
	if _, saved := p.file.savedSince(p.supervised.Since); !saved || !isNewState(p.state) {
		return
	}

	if err := p.server.Model.Load(p.file.path); err != nil {
		p.server.Log.Error("this server begins without the data in " + p.file.path + ": " + modelfile.Detailed(err).Error())
		return
	}
	p.rememberPart()
}

// rememberPart records in the state directory that its model descends from the saved part.
func (p *Persister) rememberPart() {
	if err := files.Replace(filepath.Join(p.state, stampFile), []byte(p.file.stamp())); err != nil {
		p.server.Log.Warn(err.Error()) // the next process sets the saved part aside instead of replacing it
	}
}

func (p *Persister) remembersPart() bool {
	stamp, err := os.ReadFile(filepath.Join(p.state, stampFile))
	return err == nil && string(stamp) == p.file.stamp()
}

// abandonState renames a directory that does not have the server's present model, so that no later process continues with it.
func (p *Persister) abandonState(dir string) {
	if entries, _ := os.ReadDir(dir); len(entries) == 0 {
		return
	}

	to := dir + "." + p.server.Now().UTC().Format(asideTime) + ".old"
	if err := os.Rename(dir, to); err != nil {
		p.server.Log.Warn("cannot set the state directory aside: " + err.Error())
		return
	}
	p.server.Log.Warn("the state directory is set aside in " + to + " until you delete it")
}
