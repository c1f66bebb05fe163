package learner

import (
	"context"
	"errors"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/learner/cluster/holders"
	"github.com/jubatus/jubatus-go/learner/disk/copies"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// This file carries the copies of updates between a server and its holder; see package copies.

// methodHold stores a batch of copies. Its arguments are the cluster's name, its type and the batch.
const methodHold = "hold_copies"

// needsHolder reports whether an engine has updates that only one server executes. Rows, graphs and the keys of stat
// have two owners instead.
func needsHolder(e engine.Engine) bool {
	_, ownsRows := e.(engine.Owner)
	_, keepsOwn := e.(engine.Keeper)
	_, deputy := e.(engine.Deputy)
	return deputy || !ownsRows && !keepsOwn
}

// remoteHolders implements copies.Holders.
type remoteHolders struct {
	*holders.Holders
	cluster *cluster
}

// Hold implements copies.Holders.
func (h remoteHolders) Hold(ctx context.Context, addr string, b copies.Batch) (has uint64, err error) {
	args := [][]byte{mpack.AppendRaw(nil, h.cluster.Type), b.Encode()}
	result, err := h.cluster.callOn(ctx, copyConnection, addr, methodHold, args)

	// The connection may have been one to an earlier process. Storing a batch twice does no harm.
	if err != nil && ctx.Err() == nil && !errors.As(err, new(*rpc.RemoteError)) {
		result, err = h.cluster.callOn(ctx, copyConnection, addr, methodHold, args)
	}
	if err != nil {
		return 0, err
	}
	return new(mpack.NewReader(result)).Uint64()
}

var (
	errNoHolder     = lifecycle.Refusal(service.NotReady + ": it cannot store copies of updates")
	errEarlierEpoch = lifecycle.Refusal(service.NotReady + ": the model of these updates was replaced")
)

// handleHold handles methodHold.
func (s *Server) handleHold(_ context.Context, req *rpc.Request, out []byte) ([]byte, error) {
	args := mpack.NewReader(req.Params)
	d := mpack.Decode(&args)
	d.ArrayOf(3)
	name, typ := manifest.Unstamped(d.Raw()), d.Raw()
	if err := d.Err(); err != nil {
		return nil, err
	}
	batch, err := copies.ReadBatch(&args)
	if err != nil {
		return nil, err
	}

	// The address may have belonged to a server of another cluster a moment ago.
	sameCluster := string(name) == s.opts.Name && string(typ) == s.opts.Type
	if !sameCluster || !s.admission.mayHold() {
		return nil, errNoHolder
	}

	// A sender that cannot reach the coordination service must not acknowledge updates that the cluster would set aside.
	if batch.Epoch < s.cluster.member.Placement().Stamp.Epoch {
		return nil, errEarlierEpoch
	}

	has, err := s.model.durable.Hold(batch, s.admission.checkReady)

	// A server that has begun to leave may have looked for copies to share before these arrived.
	if err == nil && !s.admission.mayHold() {
		return nil, errNoHolder
	}
	return mpack.AppendUint(out, has), err
}

// mayHold reports whether the server would share the copies that it stores now. A member does so even if it has to copy the
// cluster's model first.
func (a *admission) mayHold() bool {
	phase := a.life.State().Phase
	member := phase == lifecycle.Serving || phase == lifecycle.Joining && a.cluster.member.Serving()
	return member && a.model.durable != nil && a.model.durable.Holds()
}

var errOwesCopies = errors.New("it has copies of another server's updates, which no MIX has shared")

// checkOwesNothing returns an error if the cluster may need the copies on this server's disk.
func (c *cluster) checkOwesNothing() error {
	if c.state != nil && len(c.state.Owed()) > 0 {
		return errOwesCopies
	}
	return nil
}
