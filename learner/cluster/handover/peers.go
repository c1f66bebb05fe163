package handover

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/internal/spread"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// Owners is engine.Peers.Owners for a recorded ring. If n exceeds the number of copies, members that own nothing come last: they
// may still have data.
//
// For a client's call, the next owners on the ring stand in for those that are not running. Anti-entropy gets the true owners,
// and those that do not take part in the pass have no address.
func (h *Handover) Owners(ctx context.Context, p *manifest.Placement, view *coord.Ring, key []byte, n int) (owners []engine.Peer) {
	x := passOf(ctx)
	var running []coord.Identity
	wanted := p.Len()
	if x != nil {
		p = x.Placement
		wanted = min(n, p.Len())
	} else {
		running = h.running.list(ctx, h.Member.Store, p, view)
	}
	ids := p.Successors(nil, key, wanted)
	if n > h.copies() {
		ids = append(ids, slices.DeleteFunc(slices.Sorted(maps.Keys(p.Roster)), p.Owner)...)
	}
	for i, id := range ids {
		if i == n && len(owners) == n { // no owner needs a stand-in
			return owners
		}

		at := p.Identity(id)
		reached := at == h.Member.Identity || slices.Contains(running, at)
		if x != nil {
			i := slices.IndexFunc(x.members, func(s manifest.Server) bool { return s.ID == id })
			if reached = i >= 0; reached {
				at = x.members[i].Identity
			}
		}
		peer := engine.Peer{ID: at.String(), Addr: at.Addr(), Self: at == h.Member.Identity}
		switch {
		case reached && !slices.Contains(owners, peer):
			owners = append(owners, peer)
		case x != nil && n <= h.copies():
			owners = append(owners, engine.Peer{ID: id})
		}
	}

	if x == nil && len(p.Ring.Layout().Machines) > 0 { // a stand-in must not share the other owner's machine either
		spread.ByMachine(owners, func(peer engine.Peer) string { return p.MachineAt(peer.Addr) })
	}
	return owners[:min(n, len(owners))]
}

// Owns is engine.Peers.Owns for a recorded ring.
func (h *Handover) Owns(p *manifest.Placement, key []byte, n int) bool {
	return p.Owns(h.Member.Server().ID, key, n)
}

// Stamp returns the stamp for a call to another server.
func (h *Handover) Stamp(ctx context.Context) manifest.Stamp {
	if x := passOf(ctx); x != nil {
		return x.Stamp
	}
	return manifest.Stamp{Epoch: h.Epoch()}
}

// Called records the outcome of a call to another server, and returns the error for the engine.
func (h *Handover) Called(ctx context.Context, m *service.Method, result []byte, err error) error {
	var remote *rpc.RemoteError
	lost := err != nil && m != nil && m.Lock != service.Analysis &&
		(!errors.As(err, &remote) || outcome.Has(err, outcome.NotLearning))
	if x := passOf(ctx); x != nil {
		h.received.Add(uint64(len(result)))
		if lost && remote != nil && !x.releasing {
			return nil // that server collects for itself when its disk has space again
		}
	} else if lost && h.Placement() != nil { // a server that is not ready runs anti-entropy anyway
		h.doubt.Store(true)
		h.signal()
		if !rpc.NotSent(err) {
			return fmt.Errorf("%w%s", err, outcome.Partial)
		}
	}
	return err
}
