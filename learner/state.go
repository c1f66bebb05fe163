package learner

import (
	"context"
	"errors"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/learner/cluster/member"
	"github.com/jubatus/jubatus-go/learner/cluster/mix"
	"github.com/jubatus/jubatus-go/learner/disk/durable"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/edition"
)

// This file connects a server with its state directory, if it has one.

// useDefaultStateOnZooKeeper gives the server its default directory, unless its model has edition 1. Such a model behaves as
// on the original's servers, which may be in the same cluster. The configuration must have been loaded.
func (s *Server) useDefaultStateOnZooKeeper() error {
	if s.opts.ZooKeeperState == nil {
		return nil
	}
	if number, _, _ := edition.Read(s.model.config); number == edition.First { // the engine has accepted the configuration
		return nil
	}

	dir, err := s.opts.ZooKeeperState()
	if err != nil {
		return err
	}
	s.opts.State, s.opts.DefaultState = dir, true
	s.unshared.UseDefaultState(dir)
	s.log.Info("the state directory is " + dir)
	return nil
}

func (s *Server) newStore() *durable.Store {
	o := durable.Options{
		Dir: s.opts.State, Sync: s.opts.Sync, Period: s.opts.CheckpointPeriod, BestEffort: s.opts.AgentState != nil,
		Service: s.service, Engine: s.model.storedEngine, Model: &s.model.RWMutex, Config: s.model.config, Text: s.model.configText,
		Now: s.opts.Now, Log: s.log,
		Build:  func(c *config.Value) (engine.Engine, error) { return s.model.newEngine(c, false) },
		Locked: func() error { return member.Detach(s.opts.State) },
	}
	if c := s.cluster; c != nil {
		o.Cluster, o.CompatibilityMode, o.Version = s.opts.Name, s.opts.CompatibilityMode, &s.model.version
		o.Default, o.ID = s.opts.DefaultState, c.member.Service()
		if s.opts.Mixer == mix.LinearMixer {
			o.Mixing, o.LowWaterMark, o.First = mix.Replayers, c.readRequiredChanges, s.modelVersionForNewStateDir
		}
		// A journal normally keeps its records until other servers have received their changes. Do not do that in a
		// directory that an agent has provided: if there is never a MIX, the journal would grow without limit.
		if s.unshared.Supervised() {
			o.LowWaterMark = nil
		}
		if c.member.Epochs {
			o.Rank, o.Locked = c.member.Rank, c.member.Open
			o.Writes = c.member.Writes
			o.Ring = func() (string, *manifest.Placement) { return c.ServerID(), c.handover.Placement() }
			if o.LowWaterMark != nil && needsHolder(s.model.engine) {
				o.Holders = remoteHolders{c.holders, c}
			}
		}
	}
	o.Arrays = s.model.capabilities.PacksArrays
	if write := s.opts.Checkpoint; write != nil && (s.cluster == nil || o.Mixing != nil) {
		o.Checkpoint = func(ctx context.Context, dir string) error { return write(ctx, dir, s.opts.serverID()) }
	}
	return durable.New(o)
}

// restoreFromStateDir loads the model, and the predictions that wait for labels, from the state directory.
func (s *Server) restoreFromStateDir(ctx context.Context) error {
	if err := s.model.journal.Open(ctx); err != nil || s.model.durable == nil {
		return err
	}
	if s.cluster == nil {
		s.executor.consumers.IdentifyDirectory(s.opts.State)
	}
	return s.lateLabels.Open(ctx, s.opts.State, s.opts.DefaultState)
}

// flushAndCloseStateDir writes all data that are not on disk yet to the state directory, and closes it.
func (s *Server) flushAndCloseStateDir() error {
	err := s.lateLabels.Close()
	return errors.Join(s.model.journal.Close(), err)
}

// readRequiredChanges returns the cluster's low-water mark: the changes that every model of the cluster must contain, and whose
// journal records may therefore be deleted. An outdated result is harmless: the server only keeps more of its journal.
func (c *cluster) readRequiredChanges(ctx context.Context) (changes.LowWaterMark, error) {
	if c.member.Epochs {
		return c.member.Cached().LegacyLowWaterMark(), nil
	}
	f, _, err := mix.ReadLowWaterMark(ctx, c.coordinator, c.Type, c.Name)
	// The server is stopping. Return an empty result without an error, so that it deletes no records.
	if errors.Is(err, coord.ErrClosed) {
		err = nil
	}
	return f, err
}

// modelVersionForNewStateDir returns the version of the model with which the server begins in a new directory.
func (s *Server) modelVersionForNewStateDir(ctx context.Context) (version changes.ModelVersion, err error) {
	if cached := s.cluster.member.Cached(); !cached.Legacy {
		return changes.ModelVersion{Epoch: cached.Epoch.Number}, nil
	}

	if !s.unshared.Supervised() {
		version, err = mix.First(ctx, s.cluster.coordinator, s.opts.Type, s.opts.Name, s.model.configText, s.model.isCompatibleConfig)
	}

	// A server that starts with data of its own must take the epoch from an active server, because the coordination
	// service may not show a recent clear or load. With an older epoch, the server would drop its data as outdated when
	// it joins.
	bringsData := s.files.loaded.Load() != nil || s.repair.mustFetchRowsFromPeers()
	if err == nil && bringsData {
		version.Epoch = max(version.Epoch, s.cluster.membership.ActiveEpoch(ctx))
	}
	return version, err
}
