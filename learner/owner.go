package learner

import (
	"context"
	"errors"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/learner/cluster/handover"
	"github.com/jubatus/jubatus-go/learner/cluster/membership"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// This file connects a server with the ring in its cluster's manifest.

// newHandover returns the component that moves the data of keys between this server and others when the ring changes, or
// nil if the manifest assigns no keys to this server.
func (s *Server) newHandover() *handover.Handover {
	c := s.cluster
	if !c.member.Epochs || !s.service.Divided || !s.service.Ring {
		return nil
	}
	copies := 1
	for _, m := range s.service.Methods {
		copies = max(copies, m.Copies)
	}
	var doubles func() bool
	if s.service.Doubles() {
		doubles = func() bool { return s.model.capabilities.Collector != nil }
		s.executor.tally.ringCopies = c.Copies
	}
	return handover.New(handover.Server{
		Member: c.member, Life: s.life, Copies: copies, Doubles: doubles,
		Releases: s.service.Type == "graph" || s.service.Doubles(), Conditional: s.model.methodNeedsOwnerWithAllData,
		Reconcile: s.repair.fetchMissingDataFromPeers, Empty: s.model.isEngineKnownEmpty, Epoch: func() uint64 { return s.model.replica.Current().Epoch },
		Call: c.call, Probe: c.callOnProbeConnection, Ready: func() { c.membership.Status.Report(membership.Collected) }, Log: s.log,
	})
}

// methodNeedsOwnerWithAllData reports whether method may only be executed by a server that owns its key and has all of
// that key's data.
//
// That is only so for remove_node in a graph whose configuration selects edition 1 of the algorithm (see
// docs/editions.md). That edition looks for the vertex's edges in this server's data alone. Later editions ask all
// servers for edges, so any substitute for the owner can record the removal.
func (s *servedModel) methodNeedsOwnerWithAllData(method string) bool {
	return method == "remove_node" && !s.capabilities.ReadsAllServers
}

// handoverCallOf returns the parts of req, a call of m, that the handover needs to decide whether this server is the
// right one to execute the call.
func handoverCallOf(m *service.Method, req *rpc.Request) handover.Call {
	c := handover.Call{Method: m, Relayed: req.Relayed()}
	if c.Relayed {
		r := mpack.NewReader(req.Params)
		// Errors are ignored here, because the handler reports invalid arguments.
		d := mpack.Decode(&r)
		d.Array()
		c.Stamp, c.Stamped = manifest.ReadStamp(d.Raw())
		if m.Routing == service.Hashed {
			c.Key = d.Raw()
		}
	}
	return c
}

// requireOwnership returns a handler that passes a call of m to h only if the manifest lets this server execute it.
// c may be nil.
func (c *cluster) requireOwnership(m *service.Method, h rpc.Handler) rpc.Handler {
	if c == nil || c.handover == nil || m.Routing == service.Broadcast {
		return h
	}
	return func(ctx context.Context, req *rpc.Request, out []byte) (result []byte, err error) {
		call := handoverCallOf(m, req)
		err = c.handover.Execute(ctx, &call, func() (err error) {
			result, err = h(ctx, req, out)
			return err
		})
		return result, convertHandoverRefusal(err)
	}
}

// convertHandoverRefusal returns err as a lifecycle.Refusal if the handover has refused the call, so that it is not
// logged as a failure of this server.
func convertHandoverRefusal(err error) error {
	if err != nil && errors.As(err, new(handover.Refusal)) {
		return lifecycle.Refusal(err.Error())
	}
	return err
}

// registerManifestMethods registers the methods with which proxies and servers follow the manifest.
func (c *cluster) registerManifestMethods(server *rpc.Server) {
	server.HandleUnbounded(manifest.GetMethod, func(_ context.Context, _ *rpc.Request, out []byte) ([]byte, error) {
		return mpack.AppendRaw(out, c.member.Placement().Text()), nil
	})
	if c.handover == nil {
		return
	}
	server.HandleUnbounded(manifest.MissedMethod, func(_ context.Context, _ *rpc.Request, out []byte) ([]byte, error) {
		c.handover.Missed()
		return mpack.AppendBool(out, true), nil
	})
	server.HandleUnbounded(handover.BypassedMethod, func(_ context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		r := mpack.NewReader(req.Params)
		d := mpack.Decode(&r)
		var name, id string
		d.Tuple(&name, &id)
		return mpack.AppendUint(out, c.handover.Bypassed(id)), d.Err()
	})
	server.HandleUnbounded(handover.BarrierMethod, func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		r := mpack.NewReader(req.Params)
		d := mpack.Decode(&r)
		d.ArrayOf(2)
		stamp, _ := manifest.ReadStamp(d.Raw())
		reserve := d.Bool()
		if err := d.Err(); err != nil {
			return nil, err
		}
		result, err := c.handover.Barrier(ctx, stamp, reserve)
		return append(out, result...), convertHandoverRefusal(err)
	})
}
