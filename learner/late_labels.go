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

// This file connects a node with its latelabel.Service.

// setUpLateLabelService creates the service that keeps predictions until their labels arrive, and registers its
// methods.
func (n *Node) setUpLateLabelService() {
	server := latelabel.Server{
		Name: n.opts.Name, Life: n.life, RPC: n.server, Log: n.log, Handler: n.wrapEngineHandler,
		Commit: n.commitJournal, Hasty: n.opts.Sync != durable.Always,
	}
	if c := n.cluster; c != nil {
		server.Cluster = &latelabel.Cluster{
			Member: c.member, Wanted: c.Versions.Name != "", Timeout: c.CallTimeout(), Ready: n.checkReady,
			ClockOffset: c.peerClockReader().Offset,
			Call: func(ctx context.Context, addr, method string, params []byte) ([]byte, error) {
				return c.pool.Call(ctx, addr, 0, method, params)
			},
		}
		server.Cluster.Mirroring = &mirroring.Server{
			Member: c.member, Life: n.life, Holders: c.holders, Log: n.log,
			Epoch: func() uint64 { return n.replica.Current().Clears },
			Call: func(ctx context.Context, addr string, argument []byte) error {
				_, err := c.callOn(ctx, mirrorConnection, addr, mirroring.Method, [][]byte{argument})
				return err
			},
		}
	}
	n.lateLabels = latelabel.New(server)

	if label, ok := n.service.Method("label"); ok {
		expired := rpc.Handler(n.lateLabels.HandleExpired)
		n.server.HandleUnbounded(latelabel.MethodLearnExpired, n.withAdmission(label, &expired))

		discard := rpc.Handler(n.lateLabels.HandleDiscard)
		n.server.HandleUnbounded(attemptid.Discard.Name, n.withAdmission(&attemptid.Discard, &discard))
	}
	if n.cluster != nil {
		// A stopping server passes its waiting predictions on with this method. Count each call as an update, so that
		// this node, if it is stopping too, either refuses the predictions or passes them on in turn.
		n.server.HandleUnbounded(latelabel.MethodInherit, n.callTracker.countAsUpdate(n.lateLabels.HandleInherit))
		n.server.HandleUnbounded(mirroring.Method, n.lateLabels.HandleMirror)
		n.server.HandleUnbounded(wire.MethodHandOver, n.lateLabels.HandleHandOver)
	}
}

// commitCalls makes all changes of the model and of its waiting predictions durable. The RPC server calls it before it sends
// responses.
func (n *Node) commitCalls() error { return n.lateLabels.Commit() }
