package learner

import (
	"context"
	"os"

	"github.com/jubatus/jubatus-go/internal/cluster/supervised"
	"github.com/jubatus/jubatus-go/learner/checkpoint"
	"github.com/jubatus/jubatus-go/learner/modelfile"
	"github.com/jubatus/jubatus-go/learner/saves"
)

// This file is about the state directory that a node on ZooKeeper gets from its agent.

// useAgentState makes that the node's directory if it can be written. It is called before the node starts.
func (n *Node) useAgentState(state *supervised.State) {
	if state == nil || n.cluster == nil || !n.opts.Foreign {
		return
	}

	err := supervised.Prepare(state.Dir)
	if err == nil && isNewState(state.Dir) {
		_, size := n.partSavedSince(state.Since)
		err = saves.CheckSpace(state.Dir, size)
	}
	if err != nil {
		n.log.Warn("this server keeps its model only in memory, because it cannot use its state directory: " + modelfile.Detailed(err).Error())
		n.abandonState(state.Dir)
		return
	}

	n.supervised = state
	n.opts.State = state.Dir
	n.cluster.member.BestEffort = true
}

// isNewState reports whether a state directory has no model yet.
func isNewState(dir string) bool {
	list, _ := checkpoint.List(dir) // opening the directory reports any error
	return len(list) == 0
}

// hasChosenState reports whether the node has a state directory that outlasts jubactl's stop.
func (n *Node) hasChosenState() bool { return n.opts.State != "" && n.supervised == nil }

// resumePredecessor begins a new directory with the file that the node's previous process has saved, if there is one.
func (n *Node) resumePredecessor() {
	path, _ := n.partSavedSince(n.supervised.Since)
	if path == "" || !isNewState(n.opts.State) {
		return
	}

	if err := n.loadPart(path); err != nil {
		n.log.Error("this server begins without the data in " + path + ": " + modelfile.Detailed(err).Error())
		return
	}
	n.rememberPart()
}

// restoreFailed lets the next process start, although this one cannot restore its model: the directory is damaged, or
// has another configuration.
func (n *Node) restoreFailed(ctx context.Context) {
	if n.supervised == nil || ctx.Err() != nil {
		return
	}

	// The file is older than the directory, so it could bring back what was cleared.
	if path, _ := n.partSavedSince(n.supervised.Since); path != "" {
		if err := n.setPartAside(); err != nil {
			n.log.Warn(err.Error())
		}
	}
	n.abandonState(n.opts.State)
}

// abandonState renames a directory that does not have the node's present model, so that no later process continues with it.
func (n *Node) abandonState(dir string) {
	if entries, _ := os.ReadDir(dir); len(entries) == 0 {
		return
	}

	to := dir + "." + n.opts.Now().UTC().Format(asideTime) + ".old"
	if err := os.Rename(dir, to); err != nil {
		n.log.Warn("cannot set the state directory aside: " + err.Error())
		return
	}
	n.log.Warn("the state directory is set aside in " + to + " until you delete it")
}

// keepModel writes the model to the disk, after the node's last call.
func (n *Node) keepModel(ctx context.Context) error {
	saved := n.savePart(ctx)
	err := n.closeState()
	if n.supervised == nil {
		return err
	}

	if err != nil {
		n.log.Warn("the state directory lacks the latest updates: " + err.Error())
		if saved { // the next process begins with the file instead
			n.abandonState(n.opts.State)
		}
	}
	return nil
}
