package mix

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/learner/changes"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// versionError is the error for a model from a cluster with another protocol.
type versionError struct{ got uint64 }

func (e *versionError) Error() string {
	return fmt.Sprintf("MIX protocol version mismatch detected, going down; expected %d, got %d", protocol, e.got)
}

// catchUp copies the model of another node, if there is one, and mixes to find
// out whether that model is the latest. This node is the master.
func (m *linear) catchUp(ctx context.Context) error {
	err := m.adopt(ctx)
	if !errors.Is(err, errFloor) {
		return err
	}
	if err := m.lowerFloor(ctx); err != nil {
		return err
	}
	return m.adopt(ctx)
}

// adopt is catchUp with the present floor.
func (m *linear) adopt(ctx context.Context) error {
	if m.state().stuck == nil {
		m.Log.Info("start to get model from other server")
	}
	list, err := m.nodes(ctx)
	if err != nil {
		return err
	}
	actives, err := coord.FetchNodes(ctx, m.Coordinator, coord.ActivesPath(m.Type, m.Name))
	if err != nil {
		return err
	}
	from := donors(list, actives, m.Self, rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64())))
	if len(from) == 0 {
		if err := m.mayStart(ctx); err != nil {
			return err
		}
		m.Log.Info("no other server available, I become active")
		m.setSync(func(s syncState) syncState { return s.transferred(false) })
		return m.mix(ctx)
	}
	below, failure := 0, errors.New("no server has a model to give")
	for _, donor := range from {
		if err := m.certain(ctx); err != nil {
			return err
		}
		err := m.transfer(ctx, donor)
		if err == nil || errors.Is(err, errNotNewer) {
			return m.mix(ctx)
		}
		var version *versionError
		if errors.As(err, &version) {
			m.Log.Error(version.Error())
			m.cancel()
			m.Shutdown()
			return err
		}
		switch {
		case errors.Is(err, errFloor):
			below++
		case errors.Is(err, errEpoch):
			failure = err
		default:
			m.Log.Warn(fmt.Sprintf("get_model failed (%v): %s", err, donor.Addr()))
		}
	}
	if below == len(from) {
		return errFloor
	}
	return failure
}

// errNotNewer is the error for another node's model if this node's is as new, for example
// because it is from its state directory.
var errNotNewer = errors.New("the model of this server is as new")

// transfer replaces this node's model with that of another node.
func (m *linear) transfer(ctx context.Context, from coord.Identity) (err error) {
	defer catch(&err)
	pool := m.newPool()
	defer pool.Close()
	model, err := m.transfers.call(ctx, pool, from.Addr(), "get_model", compactDiff, nil)
	if errors.Is(err, rpc.ErrMethodNotFound) {
		var result []byte
		if result, err = pool.Call(ctx, from.Addr(), 0, "get_model", ignored); err == nil {
			model, err = parseModel(result)
		}
	}
	if err != nil {
		return err
	}
	m.Log.Info(fmt.Sprintf("got model(serialized data) %d from server[%s] ", len(model), from.Addr()))
	described, model, err := readModel(model)
	if err != nil {
		return err
	}
	r := mpack.NewReader(model)
	commit, err := m.Engine.Unpack(&r, engine.FromPeer)
	if err != nil {
		return err
	}
	m.exchange.Lock()
	defer m.exchange.Unlock()
	a, err := m.mayTake(ctx, described)
	if err != nil {
		return err
	}
	if own := m.replica.Current(); !a.Legacy && !described.Covers(changes.Floor{Clears: own.Clears, Changes: own.Changes}) {
		// After a MIX that has reached only some servers, the others replay what they have contributed.
		m.setAside(ctx, !a.Admits(own), true, "the cluster's model lacks changes that this server has received")
	}
	return m.take(ctx, described, commit)
}

// hasModel reports whether this node's model is one of the cluster's, although perhaps an older
// one.
func (m *linear) hasModel() bool { return m.state().joined }

// take replaces the model by calling commit. If the new one has a description, this node's changes
// that it lacks are made again, as far as the node keeps them.
func (m *linear) take(ctx context.Context, described *changes.Model, commit func()) error {
	replaced := false
	replace := func() {
		m.change(func() {
			if replaced = true; described == nil {
				described = &changes.Model{Changes: m.journal.Own(), Foreign: true}
			}
			m.replica.Replace(commit, *described)
		})
	}
	m.sent = nil
	m.counter.reset()
	m.inherited.Store(true)
	// Until all is replayed, the model is none of the cluster's.
	m.setSync(func(syncState) syncState { return syncState{} })
	replayed, err := m.journal.Take(ctx, replace)
	if replayed > 0 {
		m.Log.Info(fmt.Sprintf("replayed %d changes that the model of the other server lacks", replayed))
		m.counter.updated(uint64(replayed))
	}
	if err != nil && replaced { // the model lacks changes, so it must not take part in a MIX
		m.change(func() { m.replica.Invalidate(newName()) })
	}
	if err != nil {
		return err
	}
	m.setSync(func(s syncState) syncState { return s.transferred(true) })
	return nil
}

// parseModel returns the model in a result of get_model.
func parseModel(result []byte) ([]byte, error) {
	r := mpack.NewReader(result)
	if err := r.Tuple(2); err != nil {
		return nil, err
	}
	version, err := r.Uint64()
	if err != nil {
		return nil, err
	}
	if version != protocol {
		return nil, &versionError{version}
	}
	return r.Raw()
}
