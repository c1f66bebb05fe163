package unshared

import (
	"context"
	"os"
	"path/filepath"

	"github.com/jubatus/jubatus-go/internal/cluster/supervised"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/learner/modelfile"
	"github.com/jubatus/jubatus-go/learner/saves"
)

// This file is about the state directory that a server on ZooKeeper gets from its agent.

// stampFile is the file in such a directory that has the stamp of the saved part from which the model descends.
const stampFile = "unshared-time"

// UseAgentState accepts the directory from the server's agent if it can be written, and reports whether it has done so. It is
// called before the server starts.
func (k *Keeper) UseAgentState(state *supervised.State) bool {
	err := supervised.Prepare(state.Dir)
	if err == nil && isNewState(state.Dir) {
		size, _ := k.file.savedSince(state.Since)
		err = saves.CheckSpace(state.Dir, size)
	}
	if err != nil {
		k.server.Log.Warn("this server keeps its model only in memory, because it cannot use its state directory: " + modelfile.Detailed(err).Error())
		k.abandonState(state.Dir)
		return false
	}

	k.supervised = state
	k.state = state.Dir
	return true
}

// Supervised reports whether the server uses a state directory from its agent.
func (k *Keeper) Supervised() bool { return k.supervised != nil }

// RestoreFailed lets the next process start, although this process cannot restore its model: the directory is damaged, or
// has another configuration.
func (k *Keeper) RestoreFailed(ctx context.Context) {
	if k.supervised == nil || ctx.Err() != nil {
		return
	}

	// The file is older than the directory, so it could bring back what was cleared.
	if _, saved := k.file.savedSince(k.supervised.Since); saved {
		if err := k.file.setAside(); err != nil {
			k.server.Log.Warn(err.Error())
		}
	}
	k.abandonState(k.state)
}

// resumePredecessor begins a new directory with the file that the server's previous process has saved, if there is one.
func (k *Keeper) resumePredecessor() {
	if _, saved := k.file.savedSince(k.supervised.Since); !saved || !isNewState(k.state) {
		return
	}

	if err := k.server.Model.Load(k.file.path); err != nil {
		k.server.Log.Error("this server begins without the data in " + k.file.path + ": " + modelfile.Detailed(err).Error())
		return
	}
	k.rememberPart()
}

// rememberPart records in the state directory that its model descends from the saved part.
func (k *Keeper) rememberPart() {
	if err := files.Replace(filepath.Join(k.state, stampFile), []byte(k.file.stamp())); err != nil {
		k.server.Log.Warn(err.Error()) // the next process sets the saved part aside instead of replacing it
	}
}

// remembersPart reports whether rememberPart has recorded the part that is saved now.
func (k *Keeper) remembersPart() bool {
	stamp, err := os.ReadFile(filepath.Join(k.state, stampFile))
	return err == nil && string(stamp) == k.file.stamp()
}

// abandonState renames a directory that does not have the server's present model, so that no later process continues with it.
func (k *Keeper) abandonState(dir string) {
	if entries, _ := os.ReadDir(dir); len(entries) == 0 {
		return
	}

	to := dir + "." + k.server.Now().UTC().Format(asideTime) + ".old"
	if err := os.Rename(dir, to); err != nil {
		k.server.Log.Warn("cannot set the state directory aside: " + err.Error())
		return
	}
	k.server.Log.Warn("the state directory is set aside in " + to + " until you delete it")
}
