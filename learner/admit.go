package learner

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// This file lets the node's lifecycle decide about each call, and about readiness.

// callKindOf classifies m, a method of the service s, for example as a query or an update. The kind decides in which
// lifecycle states the node admits calls of m.
func callKindOf(s *service.Service, m *service.Method) lifecycle.Call {
	switch {
	case m.Name == "get_status" || m.Name == "get_config":
		return lifecycle.Status
	case m.Name == "clear" || m.Name == "load" || m.Routing == service.Internal:
		return lifecycle.Control
	case m.Lock == service.Analysis:
		return lifecycle.Query
	case m.Routing == service.Broadcast:
		return lifecycle.Broadcast
	case s.Divided:
		return lifecycle.OwnedUpdate
	}
	return lifecycle.Update
}

// withAdmission returns the RPC handler for m, which delays or refuses a call unless the node's lifecycle and the
// manifest allow it. It passes allowed calls to *to. That is a pointer because the real handler only exists once the
// node has its engine.
func (n *Node) withAdmission(m *service.Method, to *rpc.Handler) rpc.Handler {
	kind := callKindOf(n.service, m)
	// predict counts as an update here, because a leaving node must hand over the predictions that wait for labels.
	counted := n.cluster != nil && (kind >= lifecycle.Update || m.Name == "predict")
	named := n.cluster != nil && m.Routing != service.Internal
	holdable := named && kind != lifecycle.Status
	needsOwner := n.service.Divided && n.service.Ring && kind != lifecycle.Status
	return func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		n.callTracker.countCall()
		// A node that has withdrawn from its cluster because of a fault must refuse forwarded calls itself, because
		// proxies still call the owner of a key after that owner's coordination session has ended.
		if needsOwner && req.Relayed() {
			if err := n.checkNotWithdrawn(); err != nil {
				return nil, err
			}
		}
		if s := n.life.State(); !s.Admits(kind) {
			if err := req.Pause(func() { s = n.life.Await(ctx, kind, req.Conn, req.Relayed()) }); err != nil {
				return nil, err
			}
			if !s.Admits(kind) {
				return nil, n.refusalError(m, s)
			}
		}

		// Check the model name in the call only after waiting for admission, because a starting node does not know the
		// names of the other models yet.
		if named {
			if err := n.names.rejectCallForOtherModel(req, kind); err != nil {
				return nil, err
			}
		}
		if holdable && kind != lifecycle.Control {
			if err := n.cluster.checkNotFenced(ctx, req, kind); err != nil {
				return nil, err
			}
		}

		// The manifest can suspend updates, which is called a hold. get_status confirms a hold once no update is
		// running. Count the call before checking for a hold. Then either get_status sees the call and does not
		// confirm, or the call sees the hold and is refused.
		if holdable && kind != lifecycle.Query {
			n.callTracker.modelChangesInFlight.Add(1)
			defer n.callTracker.modelChangesInFlight.Add(-1)
		}
		if holdable {
			if err := n.checkCallsNotSuspended(kind); err != nil {
				return nil, err
			}
		}

		// Count the call before checking whether the node is leaving. Then either the node's last MIX waits for the
		// call, or the call sees that the node is leaving and is refused.
		if counted {
			n.callTracker.updatesInFlight.Add(1)
			defer n.callTracker.updatesInFlight.Add(-1)
			if n.life.State().Phase >= lifecycle.Leaving {
				return nil, lifecycle.ErrLeaving
			}
		}
		return (*to)(ctx, req, out)
	}
}

var (
	errCallsSuspended = lifecycle.Refusal(service.NotReady + ": its model is being loaded or moved; see jubatus model list")
	errReplacing      = lifecycle.Refusal(outcome.Replacing.Error())
)

// checkCallsNotSuspended returns an error if the manifest suspends calls of the given kind, as it does while the model
// is being loaded or moved.
func (n *Node) checkCallsNotSuspended(kind lifecycle.Call) error {
	if n.cluster == nil {
		return nil
	}
	switch p := n.cluster.member.Placement(); {
	case p.Hold == "", p.Replacing && kind == lifecycle.Query && !n.service.Divided:
		return nil
	case p.Replacing:
		return errReplacing
	}
	return errCallsSuspended
}

// stoppingError returns the error for the calls that arrive while the node closes its connections.
func (n *Node) stoppingError() error {
	if n.opts.Connect != nil {
		// Proxies try another server after this error.
		return lifecycle.ErrLeaving
	}
	return lifecycle.Refusal(service.NotReady + ": it is stopping")
}

// refusalError returns the error for a call of m that the state s does not admit.
func (n *Node) refusalError(m *service.Method, s *lifecycle.State) error {
	switch progress := n.replayProgressError(s); {
	case s.Phase >= lifecycle.Draining:
		return lifecycle.ErrLeaving
	case progress == nil && s.Phase > lifecycle.Restoring && n.checkCallsNotSuspended(lifecycle.Update) == errReplacing:
		return errReplacing
	case progress != nil:
		return lifecycle.Refusal(progress.Error())
	}
	return lifecycle.Refusal(service.NotReady + ": " + cmp.Or(s.Reason, "it answers only queries until it reaches the coordination service"))
}

// replayProgressError returns an error with the progress of the journal's replay if the state s is restoring, and
// otherwise nil. The result is also nil if the replay has just ended.
func (n *Node) replayProgressError(s *lifecycle.State) error {
	if s.Phase != lifecycle.Restoring {
		return nil
	}
	return n.journal.Ready()
}

// hasEngineAndJournal reports whether the node has its engine, its journal and its mixer.
func (n *Node) hasEngineAndJournal() bool { return n.life.State().Phase > lifecycle.Starting }

// checkReady returns nil if the node should receive calls, and otherwise the reason. A node that has only lost its
// coordination session is still ready.
func (n *Node) checkReady() error {
	if err := n.checkNotWithdrawn(); err != nil {
		return err
	}

	s := n.life.State()
	switch progress := n.replayProgressError(s); {
	case progress != nil:
		return progress
	case s.Phase != lifecycle.Serving:
		return fmt.Errorf("%s: %s", service.NotReady, s.Reason)
	case n.checkCallsNotSuspended(lifecycle.Update) != nil:
		return errCallsSuspended
	case n.cluster != nil && !s.Cached && !n.cluster.mixer.Active():
		return errors.New(service.NotReady + ": it is not among the active servers of its cluster yet")
	}
	return nil
}

// checkMayMix returns an error unless the node may take part in a MIX: it must have restored its model, compared its
// data with other nodes if necessary, and reached the coordination service. An earlier MIX could share outdated data,
// or make the node active while it has such data.
func (n *Node) checkMayMix() error {
	if s := n.life.State(); s.Phase < lifecycle.Joining || s.Cached {
		return lifecycle.Refusal(service.NotReady + ": " + cmp.Or(s.Reason, "it has not reached the coordination service"))
	}
	return n.journal.Ready()
}
