package learner

import (
	"context"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/wire/updateid"
)

// copyDirectUpdates is the layer that gives a second machine the updates of keys that clients send directly to this server. A
// proxy would send those to two servers itself.
func (s *Server) copyDirectUpdates(m *service.Method, local rpc.Handler) rpc.Handler {
	c := s.cluster
	updatesKey := m.Routing == service.Hashed && m.Lock != service.Analysis
	goesToTwoOwners := m.Copies > 1 || m.Doubles
	hasRing := c != nil && c.handover != nil

	// Some engines have a holder, and a graph of edition 2 or later calls the second server itself.
	copiedOtherwise := needsHolder(s.model.engine) || s.model.capabilities.ReadsAllServers
	if !hasRing || !updatesKey || !goesToTwoOwners || copiedOtherwise {
		return local
	}

	self := engine.Peer{Self: true}
	return func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		if req.Relayed() || c.Replicated(self) {
			return local(ctx, req, out)
		}

		// Both servers must get the same tag, or the update would count twice.
		if m.Doubles {
			tag := updateid.New(s.opts.Now())
			tag.Owners = uint8(c.Copies())
			req.Params = tag.AppendTo(nil, req.Params, len(m.Args))
		}
		key, args, err := splitArguments(req.Params)
		if err != nil {
			return nil, err
		}
		if err := engine.CheckSecondMachine(ctx, c, key); err != nil {
			return nil, err
		}

		if out, err = local(ctx, req, out); err != nil {
			return out, err
		}
		paused := req.Pause(func() {
			err = engine.CopyToStandIn(ctx, c, key, self, engine.Peer{}, func(ctx context.Context, to engine.Peer) error {
				_, err := c.Call(ctx, to, m.Name, args...)
				return err
			})
		})
		if paused != nil {
			return nil, engine.ErrUnconfirmed
		}
		return out, err
	}
}

// splitArguments returns the encoded arguments of a call after the cluster's name, and the key that the first one is.
func splitArguments(params []byte) (key []byte, args [][]byte, err error) {
	r := mpack.NewReader(params)
	d := mpack.Decode(&r)
	all := mpack.List(d, func(d *mpack.Decoder) []byte { return mpack.Read(d, (*mpack.Reader).Object) })
	if d.Err() != nil || len(all) < 2 {
		return nil, nil, rpc.ErrArgument
	}
	key, err = new(mpack.NewReader(all[1])).Raw()
	return key, all[1:], err
}
