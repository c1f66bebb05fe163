package membership

import (
	"errors"
	"fmt"

	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// State is all that decides whether a server with the linear mixer serves.
type State struct {
	// Joined is set once the server has had the cluster's model or was its first server. Until then it is
	// never current, even if it accepts a diff, because parts of a model without a version accept every diff.
	Joined      bool
	Current     bool   // the server's model is the cluster's latest; otherwise, it must copy one
	Missed      bool   // the server has lost a session, and may have missed rounds of MIX
	Inherited   bool   // the model is from disk or a peer, and may have changes that no journal has
	Admitted    bool   // the server is in the roster, or the cluster has no roster
	Confirmed   string // the session in which the server last read the manifest while registered
	Unconfirmed bool   // the current session differs from Confirmed
	Switching   bool   // the server is entering another epoch
	Collecting  bool   // the server does not have the data of its keys yet
	Draining    bool   // the server is stopping, and must not become active again
	Stuck       bool   // no running server has an admissible model
	Barred      error  // why the model must not even take part in a MIX, or nil
}

// The reasons for which a server refuses calls, or a step of the protocol fails.
var (
	ErrLowWaterMark = fmt.Errorf("%w, so they do not answer calls yet: "+
		"start its other servers, too, which have it on their disks. If these are lost, run jubatus cluster forget --accept_loss, "+
		"or start one server with --accept_loss: the cluster then continues with what is left, which can be nothing", outcome.BelowLowWaterMark)
	ErrEpoch        = errors.New("the cluster has begun another epoch")
	ErrForeign      = errors.New("its model belongs to another cluster with the same name")
	ErrOtherConfig  = errors.New("the cluster has another configuration now: restart this server")
	ErrNotCurrent   = errors.New("it is getting the cluster's model")
	ErrNotNewer     = errors.New("the model of this server is as new")
	ErrUnregistered = errors.New("this server is not registered at present")
	ErrOnlyDisk     = errors.New("no other server with a state directory is running")
	ErrOwner        = errors.New("it has been given keys again")
	ErrRemoved      = errors.New("it was removed before it could share everything")
	ErrReplaced     = errors.New("its model was cleared or replaced meanwhile")
	ErrMissedCommit = errors.New("it has missed a change that all servers must have")
	ErrForgotten    = errors.New("the cluster has removed it meanwhile, so it accepts no updates")

	errNotAdmitted = errors.New("it is being added to the cluster's roster")
	errUnconfirmed = errors.New("it has lost its session, and is checking whether its model is still the cluster's")
)

// Listed reports whether the server should be in the list of active servers.
func (s State) Listed() bool {
	return s.Current && s.Admitted && !s.Collecting && !s.Draining && s.Barred == nil
}

// Phase returns the state's name and, unless that is "serving", why the server must refuse calls.
func (s State) Phase() (name string, refusal error) {
	switch {
	case s.Barred != nil:
		return "barred", s.Barred
	case s.Switching:
		return "switching", ErrEpoch
	case s.Stuck:
		return "stuck", ErrLowWaterMark
	case !s.Current:
		return "obsolete", ErrNotCurrent
	case !s.Admitted:
		return "enrolling", errNotAdmitted
	case s.Unconfirmed:
		return "unconfirmed", errUnconfirmed
	}
	return "serving", nil
}
