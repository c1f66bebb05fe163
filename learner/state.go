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
	"github.com/jubatus/jubatus-go/learner/disk/replay"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// This file connects a node with its state directory, if it has one.

func (n *Node) newStore() *durable.Store {
	o := durable.Options{
		Dir: n.opts.State, Sync: n.opts.Sync, Period: n.opts.CheckpointPeriod,
		Service: n.service, Engine: n.storedEngine, Model: &n.model, Config: n.config, Text: n.configText,
		Now: n.opts.Now, Log: n.log,
		Build:  func(c *config.Value) (engine.Engine, error) { return n.newEngine(c, false) },
		Locked: func() error { return member.Detach(n.opts.State) },
	}
	if c := n.cluster; c != nil {
		o.Cluster, o.Foreign, o.Shared = n.opts.Name, n.opts.Foreign, &n.version
		o.Default, o.ID = n.opts.DefaultState, c.member.Service()
		if n.opts.Mixer == mix.LinearMixer {
			o.Mixing, o.Floor, o.First = mix.Repeating, c.readRequiredChanges, n.modelVersionForNewStateDir
		}
		// A journal normally keeps its records until other servers have received their changes. Do not do that in a
		// directory that an agent has provided: if there is never a MIX, the journal would grow without limit.
		if n.unshared.Supervised() {
			o.Floor = nil
		}
		if c.member.Epochs {
			o.Rank, o.Locked = c.member.Rank, c.member.Open
			o.Writes = c.member.Writes
			o.Ring = func() (string, *manifest.Placement) { return c.ServerID(), c.handover.Placement() }
			if o.Floor != nil && needsHolder(n.engine) {
				o.Holders = remoteHolders{c.holders, c}
			}
		}
	}
	o.Arrays = n.capabilities.PacksArrays
	if write := n.opts.Checkpoint; write != nil && (n.cluster == nil || o.Mixing != nil) {
		o.Checkpoint = func(ctx context.Context, dir string) error { return write(ctx, dir, n.opts.nodeID()) }
	}
	return durable.New(o)
}

// restoreFromStateDir loads the model, and the predictions that wait for labels, from the state directory.
func (n *Node) restoreFromStateDir(ctx context.Context) error {
	if err := n.journal.Open(ctx); err != nil || n.durable == nil {
		return err
	}
	if n.cluster == nil {
		n.consumers.IdentifyDirectory(n.opts.State)
	}
	return n.lateLabels.Open(ctx, n.opts.State, n.opts.DefaultState)
}

// flushAndCloseStateDir writes all data that are not on disk yet to the state directory, and closes it.
func (n *Node) flushAndCloseStateDir() error {
	err := n.lateLabels.Close()
	return errors.Join(n.journal.Close(), err)
}

// readRequiredChanges returns the cluster's floor: the changes that every model of the cluster must contain, and whose
// journal records may therefore be deleted. An outdated result is harmless: the node only keeps more of its journal.
func (c *cluster) readRequiredChanges(ctx context.Context) (changes.Floor, error) {
	if c.member.Epochs {
		return c.member.Cached().LegacyFloor(), nil
	}
	f, _, err := mix.ReadFloor(ctx, c.coordinator, c.Type, c.Name)
	// The node is stopping. Return an empty result without an error, so that it deletes no records.
	if errors.Is(err, coord.ErrClosed) {
		err = nil
	}
	return f, err
}

// modelVersionForNewStateDir returns the version of the model with which the node begins in a new directory.
func (n *Node) modelVersionForNewStateDir(ctx context.Context) (version changes.Model, err error) {
	if cached := n.cluster.member.Cached(); !cached.Legacy {
		return changes.Model{Clears: cached.Epoch.Number}, nil
	}

	if !n.unshared.Supervised() {
		version, err = mix.First(ctx, n.cluster.coordinator, n.opts.Type, n.opts.Name, n.configText, n.isCompatibleConfig)
	}

	// A node that starts with data of its own must take the epoch from an active server, because the coordination
	// service may not show a recent clear or load. With an older epoch, the node would drop its data as outdated when
	// it joins.
	bringsData := n.files.loaded.Load() != nil || n.mustFetchRowsFromPeers()
	if err == nil && bringsData {
		version.Clears = max(version.Clears, n.cluster.membership.ActiveEpoch(ctx))
	}
	return version, err
}

// isCompatibleConfig reports whether the node can use a model that was learned with the configuration text config.
func (n *Node) isCompatibleConfig(config string) bool {
	return config == n.configText || durable.Keeps(n.opts.Type, config, n.config)
}

// journaledHandler returns the RPC handler for m, which the engine's handler h implements. If the node has a state
// directory, the changes of a call are journaled before it is answered.
func (n *Node) journaledHandler(m *service.Method, h engine.Handler) rpc.Handler {
	if !durable.Records(m) {
		return n.retryIfColumnsChanged(n.wrapEngineHandler(m, h))
	}
	if n.durable == nil {
		if m.Name == "clear" {
			h = n.wrapClearToBeginEpoch(h)
		}
		return n.wrapEngineHandler(m, n.consumers.Advancing(m, h, h))
	}
	handle := n.wrapEngineHandler(m, n.consumers.Advancing(m, h, func(c *engine.Call) error {
		return replay.Record(n.durable, m.Name, n.durable.NextCall(), c, h)
	}))
	return func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		if err := n.durable.Begin(req); err != nil {
			return nil, err
		}
		defer n.durable.End()
		req.Commit()
		return handle(ctx, req, out)
	}
}

// wrapClearToBeginEpoch wraps h, the engine's handler of clear, so that a successful clear also begins a new epoch of
// the model. It is for nodes without a state directory.
func (n *Node) wrapClearToBeginEpoch(h engine.Handler) engine.Handler {
	return func(c *engine.Call) error {
		err := h(c)
		if err == nil {
			// The handler has locked the model, which stays locked until the call ends.
			n.replica.Cleared(n.replica.NextEpoch())
		}
		return err
	}
}

// commitJournal makes all changes so far durable, in a cluster also on a second machine.
func (n *Node) commitJournal() error {
	if n.durable == nil {
		return nil
	}
	return n.durable.CommitWithCopy()
}
