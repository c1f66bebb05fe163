package learner

import (
	"github.com/jubatus/jubatus-go/internal/statedir"
	"github.com/jubatus/jubatus-go/learner/cluster/unshared"
)

// This file connects a server of a cluster with the unshared.Persister of the data that only this server has.

// newLocalOnlyDataPersister returns the component that persists the data which only this server has. The server must not
// have started yet.
func (s *Server) newLocalOnlyDataPersister() *unshared.Persister {
	o := &s.opts
	path, _ := s.files.pathFor(unshared.SaveID) // the id is valid
	return unshared.New(unshared.Server{
		Member: s.cluster.member, Divided: s.service.Divided, CompatibilityMode: o.CompatibilityMode, Restore: s.cluster.restoreOnZooKeeper,
		State: o.State, ModelPath: o.ModelPath, DataDir: o.DataDir, SavePath: path, Now: o.Now, Log: s.log,
		Model: unshared.Model{
			Complete: func() bool { return s.model.journal.Ready() == nil },
			Fresh:    func() bool { return s.model.durable.Fresh() },
			Updated:  func() bool { return s.executor.updates.Load() > 0 },
			Loaded:   s.files.lastLoaded, Load: s.files.loadInitialModel, Save: s.files.saveAs, Close: s.flushAndCloseStateDir,
		},
	})
}

// useStateDirFromAgent makes the directory that the server's agent has provided the server's state directory, if the server
// uses ZooKeeper and the directory is writable. state is nil if the server has no agent. The function must be called
// before the server starts.
func (s *Server) useStateDirFromAgent(state *statedir.State) {
	if state == nil || s.cluster == nil || !s.opts.CompatibilityMode {
		return
	}
	if s.unshared.UseAgentState(state) {
		s.opts.State = state.Dir
		s.cluster.member.BestEffort = true
	}
}
