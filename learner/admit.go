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

// admission decides from the lifecycle and the manifest whether a call may run, and whether the server is ready. It counts the
// calls that it has admitted.
type admission struct {
	service *service.Service
	life    *lifecycle.Lifecycle
	model   *servedModel
	cluster *cluster // nil if the server is standalone

	names       misroutedCallDetector
	callTracker callTracker
}

// callKindOf classifies m, a method of svc, for example as a query or an update. The kind decides in which
// lifecycle states the server admits calls of m.
func callKindOf(svc *service.Service, m *service.Method) lifecycle.Call {
	switch {
	case m.Name == "get_status" || m.Name == "get_config":
		return lifecycle.Status
	case m.Name == "clear" || m.Name == "load" || m.Routing == service.Internal:
		return lifecycle.Control
	case m.Lock == service.Analysis:
		return lifecycle.Query
	case m.Routing == service.Broadcast:
		return lifecycle.Broadcast
	case svc.Divided:
		return lifecycle.OwnedUpdate
	}
	return lifecycle.Update
}

// withAdmission returns the RPC handler for m, which delays or refuses a call unless the server's lifecycle and the
// manifest allow it. It passes allowed calls to *to. That is a pointer because the real handler only exists once the
// server has its engine.
func (a *admission) withAdmission(m *service.Method, to *rpc.Handler) rpc.Handler {
	kind := callKindOf(a.service, m)
	// predict counts as an update here, because a leaving server must hand over the predictions that wait for labels.
	counted := a.cluster != nil && (kind >= lifecycle.Update || m.Name == "predict")
	named := a.cluster != nil && m.Routing != service.Internal
	holdable := named && kind != lifecycle.Status
	needsOwner := a.service.Divided && a.service.Ring && kind != lifecycle.Status
	return func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		a.callTracker.countCall()
		// A server that has withdrawn from its cluster because of a fault must refuse forwarded calls itself, because
		// proxies still call the owner of a key after that owner's coordination session has ended.
		if needsOwner && req.Relayed() {
			if err := a.checkNotWithdrawn(); err != nil {
				return nil, err
			}
		}
		if state := a.life.State(); !state.Admits(kind) {
			if err := req.Pause(func() { state = a.life.Await(ctx, kind, req.Conn, req.Relayed()) }); err != nil {
				return nil, err
			}
			if !state.Admits(kind) {
				return nil, a.refusalError(m, state)
			}
		}

		// Check the model name in the call only after waiting for admission, because a starting server does not know the
		// names of the other models yet.
		if named {
			if err := a.names.rejectCallForOtherModel(req, kind); err != nil {
				return nil, err
			}
		}
		if holdable && kind != lifecycle.Control {
			if err := a.cluster.checkNotFenced(ctx, req, kind); err != nil {
				return nil, err
			}
		}

		// The manifest can suspend updates, which is called a hold. get_status confirms a hold once no update is
		// running. Count the call before checking for a hold. Then either get_status sees the call and does not
		// confirm, or the call sees the hold and is refused.
		if holdable && kind != lifecycle.Query {
			a.callTracker.modelChangesInFlight.Add(1)
			defer a.callTracker.modelChangesInFlight.Add(-1)
		}
		if holdable {
			if err := a.checkCallsNotSuspended(kind); err != nil {
				return nil, err
			}
		}

		// Count the call before checking whether the server is leaving. Then either the server's last MIX waits for the
		// call, or the call sees that the server is leaving and is refused.
		if counted {
			a.callTracker.updatesInFlight.Add(1)
			defer a.callTracker.updatesInFlight.Add(-1)
			if a.life.State().Phase >= lifecycle.Leaving {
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
func (a *admission) checkCallsNotSuspended(kind lifecycle.Call) error {
	if a.cluster == nil {
		return nil
	}
	switch p := a.cluster.member.Placement(); {
	case p.Hold == "", p.Replacing && kind == lifecycle.Query && !a.service.Divided:
		return nil
	case p.Replacing:
		return errReplacing
	}
	return errCallsSuspended
}

// stoppingError returns the error for the calls that arrive while the server closes its connections.
func (a *admission) stoppingError() error {
	if a.cluster != nil {
		// Proxies try another server after this error.
		return lifecycle.ErrLeaving
	}
	return lifecycle.Refusal(service.NotReady + ": it is stopping")
}

// refusalError returns the error for a call of m that the state does not admit.
func (a *admission) refusalError(m *service.Method, state *lifecycle.State) error {
	switch progress := a.replayProgressError(state); {
	case state.Phase >= lifecycle.Draining:
		return lifecycle.ErrLeaving
	case progress == nil && state.Phase > lifecycle.Restoring && a.checkCallsNotSuspended(lifecycle.Update) == errReplacing:
		return errReplacing
	case progress != nil:
		return lifecycle.Refusal(progress.Error())
	}
	return lifecycle.Refusal(service.NotReady + ": " + cmp.Or(state.Reason, "it answers only queries until it reaches the coordination service"))
}

// replayProgressError returns an error with the progress of the journal's replay if the state is restoring, and
// otherwise nil. The result is also nil if the replay has just ended.
func (a *admission) replayProgressError(state *lifecycle.State) error {
	if state.Phase != lifecycle.Restoring {
		return nil
	}
	return a.model.journal.Ready()
}

// hasEngineAndJournal reports whether the server has its engine, its journal and its mixer.
func (a *admission) hasEngineAndJournal() bool { return a.life.State().Phase > lifecycle.Starting }

// checkReady returns nil if the server should receive calls, and otherwise the reason. A server that has only lost its
// coordination session is still ready.
func (a *admission) checkReady() error {
	if err := a.checkNotWithdrawn(); err != nil {
		return err
	}

	state := a.life.State()
	switch progress := a.replayProgressError(state); {
	case progress != nil:
		return progress
	case state.Phase != lifecycle.Serving:
		return fmt.Errorf("%s: %s", service.NotReady, state.Reason)
	case a.checkCallsNotSuspended(lifecycle.Update) != nil:
		return errCallsSuspended
	case a.cluster != nil && !state.Cached && !a.cluster.mixer.Active():
		return errors.New(service.NotReady + ": it is not among the active servers of its cluster yet")
	}
	return nil
}

// checkMayMix returns an error unless the server may take part in a MIX: it must have restored its model, compared its
// data with other servers if necessary, and reached the coordination service. An earlier MIX could share outdated data,
// or make the server active while it has such data.
func (a *admission) checkMayMix() error {
	if state := a.life.State(); state.Phase < lifecycle.Joining || state.Cached {
		return lifecycle.Refusal(service.NotReady + ": " + cmp.Or(state.Reason, "it has not reached the coordination service"))
	}
	return a.model.journal.Ready()
}
