package learner

import (
	"context"

	"github.com/jubatus/jubatus-go/learner/cluster/latelabel"
	"github.com/jubatus/jubatus-go/learner/cluster/mirroring"
	"github.com/jubatus/jubatus-go/learner/disk/durable"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/wire"
	"github.com/jubatus/jubatus-go/rpc/wire/attemptid"
)

// This file connects a server with its latelabel.Service.

// setUpLateLabelService creates the service that keeps predictions until their labels arrive, and registers its
// methods.
func (s *Server) setUpLateLabelService() {
	server := latelabel.Server{
		Name: s.opts.Name, Life: s.life, RPC: s.rpcServer, Log: s.log, Handler: s.executor.wrapEngineHandler,
		Commit: s.model.commitJournal, Hasty: s.opts.Sync != durable.Always, Ready: s.acceptsLabels,
	}
	if c := s.cluster; c != nil {
		server.Cluster = &latelabel.Cluster{
			Member: c.member, Wanted: c.Versions.Name != "", Timeout: c.CallTimeout(), Ready: s.admission.checkReady,
			ClockOffset: c.peerClockReader().Offset,
			Call: func(ctx context.Context, addr, method string, params []byte) ([]byte, error) {
				return c.pool.Call(ctx, addr, 0, method, params)
			},
		}
		server.Cluster.Mirroring = &mirroring.Server{
			Member: c.member, Life: s.life, Holders: c.holders, Log: s.log,
			Epoch: func() uint64 { return s.model.replica.Current().Epoch },
			Call: func(ctx context.Context, addr string, argument []byte) error {
				_, err := c.callOn(ctx, mirrorConnection, addr, mirroring.Method, [][]byte{argument})
				return err
			},
		}
	}
	s.lateLabels = latelabel.New(server)

	if label, ok := s.service.Method("label"); ok {
		expired := rpc.Handler(s.lateLabels.HandleExpired)
		s.rpcServer.HandleUnbounded(latelabel.MethodLearnExpired, s.admission.withAdmission(label, &expired))

		discard := rpc.Handler(s.lateLabels.HandleDiscard)
		s.rpcServer.HandleUnbounded(attemptid.Discard.Name, s.admission.withAdmission(&attemptid.Discard, &discard))
	}
	if s.cluster != nil {
		// A stopping server passes its waiting predictions on with this method. Count each call as an update, so that
		// this server, if it is stopping too, either refuses the predictions or passes them on in turn.
		s.rpcServer.HandleUnbounded(latelabel.MethodInherit, s.admission.callTracker.countAsUpdate(s.lateLabels.HandleInherit))
		s.rpcServer.HandleUnbounded(mirroring.Method, s.lateLabels.HandleMirror)
		s.rpcServer.HandleUnbounded(wire.MethodHandOver, s.lateLabels.HandleHandOver)
	}
}

// acceptsLabels reports whether a serving server accepts labels and rewards at present.
func (s *Server) acceptsLabels() bool {
	journalFails := s.model.durable != nil && s.model.durable.RefusesUpdates()
	return !journalFails && s.admission.checkReady() == nil
}

// commitCalls makes all changes of the model and of its waiting predictions durable. The RPC server calls it before it sends
// responses.
func (s *Server) commitCalls() error { return s.lateLabels.Commit() }
