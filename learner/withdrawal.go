package learner

import (
	"github.com/jubatus/jubatus-go/learner/internal/node/watchdog"
	"github.com/jubatus/jubatus-go/learner/service"
	"github.com/jubatus/jubatus-go/rpc"
)

// This file connects a node with the watchdog, which withdraws it from its cluster while it cannot work.

// addWatchdog creates the watchdog of a node that supports manifests.
func (n *Node) addWatchdog() {
	c := n.cluster
	if !c.member.Epochs {
		return
	}

	returning := func() {}
	if c.handover != nil {
		returning = c.handover.Missed
	}
	c.watchdog = watchdog.New(watchdog.Server{
		Member: c.member, Coordinator: c.coordinator, Returning: returning, Log: n.log,
		Client: rpc.ClientOptions{Dial: c.Dial, TLS: c.Access.Certs.Client},
	})
	c.watchdog.Handle(n.server)
}

// withdrawn returns an error while the node has withdrawn from its cluster.
func (n *Node) withdrawn() error {
	if n.cluster == nil {
		return nil
	}
	if cause := n.cluster.watchdog.Withdrawn(); cause != "" {
		return refusedError(service.NotReady + ": it has withdrawn, because " + cause)
	}
	return nil
}
