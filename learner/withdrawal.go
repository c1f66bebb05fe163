package learner

import (
	"context"
	"fmt"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/cluster/watchdog"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// This file connects a server with the watchdog, which withdraws it from its cluster while it cannot work.

// setUpWatchdog creates the watchdog, which withdraws the server from its cluster while it cannot work. Only servers that
// support manifests have one.
func (s *Server) setUpWatchdog() {
	c := s.cluster
	if !c.member.Epochs {
		return
	}

	rejoining := func() {
		c.justRejoined.Store(true)
		if c.handover != nil {
			c.handover.Missed()
		}
	}
	c.watchdog = watchdog.New(watchdog.Server{
		Member: c.member, Coordinator: c.coordinator, Rejoining: rejoining, Log: s.log,
		Client: rpc.ClientOptions{Dial: c.Dial, TLS: c.Access.Certs.Client}, Contents: s.model.dataSummaryForWatchdog,
	})
	c.watchdog.Handle(s.rpcServer)
}

// dataSummaryForWatchdog returns the summary of the server's data that the watchdog publishes when it withdraws the server:
// the model's version, the acknowledged updates, and whether predictions wait for labels.
func (s *servedModel) dataSummaryForWatchdog() (c watchdog.Contents) {
	if store := s.capabilities.Waiting; store != nil {
		c.Predictions = store.Size() > 0
	}

	s.RLock()
	defer s.RUnlock()
	c.Model = s.version
	if s.durable != nil {
		c.Acknowledged = s.cluster.member.Writes.Acknowledged(s.durable.Updates())
	}
	return c
}

// checkNotWithdrawn returns an error while the server has withdrawn from its cluster.
func (a *admission) checkNotWithdrawn() error {
	if a.cluster == nil {
		return nil
	}
	if cause := a.cluster.watchdog.Withdrawn(); cause != "" {
		return lifecycle.Refusal(service.NotReady + ": it has withdrawn, because " + cause)
	}
	return nil
}

// checkNotFenced refuses the call req if the server has withdrawn, and its cluster has meanwhile replaced the model, made a
// commit, or forgotten this server.
func (c *cluster) checkNotFenced(ctx context.Context, req *rpc.Request, kind lifecycle.Call) error {
	withdrawn := c.watchdog.Withdrawn() != ""
	if !withdrawn && !c.justRejoined.Load() {
		return nil
	}
	fence := c.membership.Fence
	if !withdrawn && fence.Needless() {
		c.justRejoined.Store(false)
		return nil
	}

	var refusal error
	check := func() { refusal = fence.Check(ctx, c.coordinator.Client().Session(), kind >= lifecycle.Update) }
	if err := req.Pause(check); err != nil {
		return err
	}

	// Refuse the call if the server has shut down its part in the cluster. It can then no longer read the manifest, but
	// may still get calls, because a hung disk can keep it from exiting.
	if wait.Closed(c.stopped) {
		return lifecycle.ErrLeaving
	}
	if refusal != nil {
		return lifecycle.Refusal(fmt.Sprintf("%s: it has withdrawn, and %v; use the gateway of another machine", service.NotReady, refusal))
	}
	return nil
}
