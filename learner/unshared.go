package learner

import (
	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/internal/statedir"
	"github.com/jubatus/jubatus-go/learner/cluster/unshared"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
)

// This file connects a node of a cluster with the unshared.Persister of the data that only this node has.

// newLocalOnlyDataPersister returns the component that persists the data which only this server has. The node must not
// have started yet.
func (n *Node) newLocalOnlyDataPersister() *unshared.Persister {
	o := &n.opts
	path, _ := n.files.pathFor(unshared.SaveID) // the id is valid
	return unshared.New(unshared.Server{
		Member: n.cluster.member, Divided: n.service.Divided, Foreign: o.Foreign, Restore: n.cluster.restoreOnZooKeeper,
		State: o.State, ModelPath: o.ModelPath, DataDir: o.DataDir, SavePath: path, Now: o.Now, Log: n.log,
		Model: unshared.Model{
			Complete: func() bool { return n.journal.Ready() == nil },
			Fresh:    func() bool { return n.durable.Fresh() },
			Updated:  func() bool { return n.updates.Load() > 0 },
			Loaded:   n.files.lastLoaded, Load: n.loadInitialModel, Save: n.saveAs, Close: n.flushAndCloseStateDir,
		},
	})
}

// useStateDirFromAgent makes the directory that the node's agent has provided the node's state directory, if the node
// uses ZooKeeper and the directory is writable. state is nil if the node has no agent. The function must be called
// before the node starts.
func (n *Node) useStateDirFromAgent(state *statedir.State) {
	if state == nil || n.cluster == nil || !n.opts.Foreign {
		return
	}
	if n.unshared.UseAgentState(state) {
		n.opts.State = state.Dir
		n.cluster.member.BestEffort = true
	}
}

// loadInitialModel gives a starting node the model in the file at path.
func (n *Node) loadInitialModel(path string) error {
	f, err := modelfile.Read(path)
	if err != nil {
		return err
	}
	commit, err := n.prepareModelFromFile(f, path)
	if err == nil {
		// No lock is needed, because nothing else uses the model yet.
		n.replica.Replace(commit, changes.Model{})
	}
	return err
}
