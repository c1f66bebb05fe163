package mix

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/learner/cluster/membership"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/replica/declarations"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// protocolVersionError is the error for a model from a server that uses another version of the MIX protocol.
type protocolVersionError struct{ got uint64 }

func (e *protocolVersionError) Error() string {
	return fmt.Sprintf("MIX protocol version mismatch detected, going down; expected %d, got %d", protocolVersion, e.got)
}

// catchUp copies the model of another server, if there is one, and mixes to find out whether that model is the latest.
// The caller must hold the master lock.
func (m *linearMixer) catchUp(ctx context.Context) error {
	err := m.tryCopyModelFromPeers(ctx)
	if !errors.Is(err, membership.ErrLowWaterMark) {
		return err
	}
	if err := m.server.LowWaterMark.Lower(ctx); err != nil {
		return err
	}
	return m.tryCopyModelFromPeers(ctx)
}

// tryCopyModelFromPeers is one attempt of catchUp. It tries the other servers in turn, and returns membership.ErrLowWaterMark if
// all their models lack changes that the cluster requires of every model.
func (m *linearMixer) tryCopyModelFromPeers(ctx context.Context) error {
	if !m.server.Status.State().Stuck {
		m.Log.Info("start to get model from other server")
	}
	list, err := m.master.listServers(ctx)
	if err != nil {
		return err
	}
	actives, err := coord.FetchNodes(ctx, m.Coordinator, coord.ActivesPath(m.Type, m.Name))
	if err != nil {
		return err
	}
	from := peersInModelFetchOrder(list, actives, m.Self, rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64())))
	if len(from) == 0 {
		if err := m.server.LowWaterMark.Start(ctx); err != nil {
			return err
		}
		m.Log.Info("no other server available, I become active")
		m.server.Status.Report(membership.Alone)
		return m.mix(ctx)
	}
	below, failure := 0, errors.New("no server has a model to give")
	for _, donor := range from {
		if err := m.master.checkStillMaster(ctx); err != nil {
			return err
		}
		err := m.copyModelFrom(ctx, donor)
		if err == nil || errors.Is(err, membership.ErrNotNewer) {
			return m.mix(ctx)
		}
		switch version, mismatch := errors.AsType[*protocolVersionError](err); {
		case mismatch:
			m.Log.Error(version.Error())
			m.cancel()
			m.Shutdown()
			return err
		case errors.Is(err, membership.ErrLowWaterMark):
			below++
		case errors.Is(err, membership.ErrEpoch):
			failure = err
		default:
			m.Log.Warn(fmt.Sprintf("get_model failed (%v): %s", err, donor.Addr()))
		}
	}
	if below == len(from) {
		return membership.ErrLowWaterMark
	}
	return failure
}

// copyModelFrom replaces this server's model by that of the server from.
func (m *linearMixer) copyModelFrom(ctx context.Context, from coord.Identity) (err error) {
	defer recoverAsError(&err)
	pool := m.newPool()
	defer pool.Close()
	model, err := m.transfers.fetchVersionedDiffOrModel(ctx, pool, from.Addr(), "get_model", nil, unwrapGetModelResult)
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
	own, err := m.fetchPeerColumnDeclarations(ctx, pool, from)
	if err != nil {
		return fmt.Errorf("get the model's declarations: %w", err)
	}
	return m.participant.installPeerModel(ctx, described, func() {
		commit()
		m.participant.stored.Declarations.Use(own)
	})
}

// fetchPeerColumnDeclarations fetches the column declarations of the model that was just copied from another server. If
// that server has replaced its model since, they may not fit the copy. That is harmless, because the copy is then
// outdated and will be replaced, too.
func (m *linearMixer) fetchPeerColumnDeclarations(ctx context.Context, pool *rpc.Pool, from coord.Identity) (*declarations.Config, error) {
	state := m.participant.stored.Declarations
	if !state.Variable() {
		return state.Given(), nil
	}

	result, err := pool.Call(ctx, from.Addr(), 0, "get_config", mpack.AppendRaw(mpack.AppendArrayHeader(nil, 1), m.Name))
	if err != nil {
		return nil, err
	}
	r := mpack.NewReader(result)
	learned, err := r.String()
	if err != nil {
		return nil, err
	}
	return state.For(learned)
}

// fetchEpochFromActivePeer returns the epoch of an active server's model, or 0 if none reports it. It fetches the whole
// model, because no other call reports the epoch without side effects.
func (m *linearMixer) fetchEpochFromActivePeer(ctx context.Context) uint64 {
	actives, err := coord.FetchNodes(ctx, m.Coordinator, coord.ActivesPath(m.Type, m.Name))
	if err != nil {
		m.Log.Warn("the epoch of the cluster's model is not known: " + err.Error())
	}

	pool := m.newPool()
	defer pool.Close()
	for _, id := range otherServers(actives, m.Self) {
		model, err := m.transfers.call(ctx, pool, id.Addr(), "get_model", compactDiff, nil)
		if err != nil {
			// The server has stopped, or runs the original Jubatus, so try the next one.
			continue
		}
		if described, _, err := readModel(model); err == nil && described != nil {
			return described.Epoch
		}
	}
	return 0
}

// unwrapGetModelResult returns the packed model in result, a result of the original Jubatus's get_model.
func unwrapGetModelResult(result []byte) ([]byte, error) {
	r := mpack.NewReader(result)
	if err := r.Tuple(2); err != nil {
		return nil, err
	}
	version, err := r.Uint64()
	if err != nil {
		return nil, err
	}
	if version != protocolVersion {
		return nil, &protocolVersionError{version}
	}
	return r.Raw()
}

// peersInModelFetchOrder returns the servers other than self in the order in which to ask them for their model. Those in
// actives come first, because they have the latest model. Within each group, the order is random.
func peersInModelFetchOrder(nodes, actives []coord.Identity, self coord.Identity, random *rand.Rand) []coord.Identity {
	all := otherServers(nodes, self)
	random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	rank := func(id coord.Identity) int {
		if slices.Contains(actives, id) {
			return 0
		}
		return 1
	}
	slices.SortStableFunc(all, func(a, b coord.Identity) int { return rank(a) - rank(b) })
	return all
}
