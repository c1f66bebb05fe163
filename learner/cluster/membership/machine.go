// Package membership has the rules by which servers keep one model while they come and go. It has no
// clock, network or files; package member executes its decisions.
//
// A Machine decides whether one server serves, and how it follows the manifest. An Admission decides
// which models a master may use, and the functions in change.go return the next manifest. The
// scenarios in testdata are the specification.
package membership

import (
	"errors"
	"fmt"
	"slices"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
)

// Kind is the kind of an event.
type Kind string

// The events of every server with the linear mixer.
const (
	Opened            Kind = "opened"          // the model Own was read from disk
	Restored          Kind = "restored"        // the mixer is about to start with the model Own
	Started           Kind = "started"         // the mixer runs
	SessionChanged    Kind = "session-changed" // the session was lost, or is another one
	Accepted          Kind = "accepted"        // the result of a round fits the model
	Rejected          Kind = "rejected"        // the result of a round does not fit the model
	Damaged           Kind = "damaged"         // the model has changed only in part
	Copying           Kind = "copying"         // another server's model is replacing it
	Copied            Kind = "copied"          // the copy is complete, and this server's changes are replayed
	Alone             Kind = "alone"           // there is no other server, and the model is admissible
	BelowLowWaterMark Kind = "below-floor"     // no running server has an admissible model
	Collected         Kind = "collected"       // the server has the data of its keys
	Drain             Kind = "drain"           // the server is about to stop
)

// The events of a pass over the manifest, all with Self and Own. Follow or Enter begins a pass, and
// each of the others is the result of an Action. Passes do not overlap.
const (
	Follow       Kind = "follow"        // a watch or a timer has fired
	Enter        Kind = "enter"         // like Follow, but the pass ends once the model is in the epoch
	RegistryRead Kind = "registry-read" // sets Event.Registered
	ManifestRead Kind = "manifest-read" // sets Event.Manifest, Fits and Trusted
	Foreign      Kind = "foreign"       // the manifest is that of another cluster
	Searched     Kind = "searched"      // sets Event.Staged
	Switched     Kind = "switched"      // sets Event.Staged and Resumed
	Admitted     Kind = "admitted"      // sets Event.Manifest
)

// Event is something that has happened to a server.
type Event struct {
	Kind    Kind
	Session coord.Session // the current session; set for every kind

	Self       manifest.Server
	Own        changes.ModelVersion // the version of the server's model
	Registered manifest.Servers
	Manifest   manifest.Manifest
	Fits       bool // the server's configuration fits the manifest's
	Trusted    bool // the model may have a later epoch than the manifest; see member.Member.Trusted
	Staged     bool // the epoch's first model was found, or loaded
	Resumed    bool // an earlier process has staged that model
	// Delayed is set with Accepted if the round may be from before the current session. The server may have missed later rounds.
	Delayed bool
}

// Action is the next step of a pass.
type Action string

// The steps of a pass over the manifest that the machine asks its server to perform.
const (
	Done         Action = ""
	ReadRegistry Action = "read-registry"
	ReadManifest Action = "read-manifest"
	Advance      Action = "advance" // move the manifest to the server's epoch, with AdvanceEpoch
	Search       Action = "search"  // look for the epoch's staged model
	Switch       Action = "switch"  // switch to the staged model or else, with NewEpoch, to an empty one
	Admit        Action = "admit"   // add the server to the roster, with Enroll
)

// Ready is what a server must do after an event.
type Ready struct {
	Do  Action
	Err error // why the pass has ended early

	Publish  bool // update readiness and the entries for proxies from the State
	Mix      bool // check whether a MIX, a copy or a commit is due
	Follow   bool // begin a pass
	Entered  bool // the model is in the manifest's epoch
	NewEpoch bool // with Switch: the model is of an earlier epoch
	Away     bool // with Switch: the model may have acknowledged updates that the new epoch lacks
}

// Options describe a server.
type Options struct {
	Epochs bool // the server supports manifests
	Disk   bool // the server has a state directory
	Keys   bool // the manifest assigns keys to the server
}

// Machine is the state machine of one server's membership. A copy is independent of its original.
type Machine struct {
	options Options
	state   State
	started bool
	session string // the id of the latest session since the start

	pass struct {
		full     bool   // whether the pass also admits and confirms the server
		session  string // the session in which the pass began
		manifest manifest.Manifest
	}
}

// New returns the machine of a server without a model.
func New(o Options) Machine {
	return Machine{options: o, state: State{Admitted: !o.Epochs, Collecting: o.Keys}}
}

// State returns the state after the last event.
func (m *Machine) State() State { return m.state }

// Step applies an event.
func (m *Machine) Step(e Event) Ready {
	before, s := m.state, &m.state
	if id := e.Session.ID; m.started && id != "" && id != m.session {
		m.session, s.Missed = id, true
	}
	r := Ready{Publish: true}
	switch e.Kind {
	case Opened:
		s.Inherited, r.Publish = e.Own.Name != 0 || e.Own.Epoch != 0, false
	case Restored:
		s.Joined, r.Publish = s.Joined || m.options.Disk && e.Own.Name != 0, false
		m.started, m.session = true, e.Session.ID
	case Started: // only publishes
	case SessionChanged:
		r.Publish, r.Follow = m.options.Epochs, true
	case Accepted, Rejected:
		s.Current = e.Kind == Accepted && s.Joined
		s.Missed = s.Missed && e.Delayed
	case Damaged, Copying:
		s.Joined, s.Current, s.Inherited = false, false, s.Inherited || e.Kind == Copying
	case Copied: // only the next MIX shows whether the other server's model was current
		s.Joined = true
	case Alone:
		s.Joined, s.Current = true, true
	case BelowLowWaterMark:
		s.Stuck = true
	case Collected:
		r.Publish, r.Mix, s.Collecting = s.Collecting, s.Collecting, false
	case Drain:
		s.Draining = true
	default:
		r = m.follow(e)
		r.Publish = r.Publish || *s != before
	}
	s.Stuck = s.Stuck && !s.Current
	// Without a valid session, a server cannot check anything, and continues.
	s.Unconfirmed = m.options.Epochs && e.Session.Valid && e.Session.ID != s.Confirmed
	if s.Current != before.Current {
		r.Mix, r.Follow = true, true
	}
	r.Publish = r.Publish || m.started && s.Unconfirmed != before.Unconfirmed
	return r
}

func (m *Machine) follow(e Event) Ready {
	s, p := &m.state, &m.pass
	switch e.Kind {
	case Follow, Enter:
		if p.full, p.session = e.Kind == Follow, e.Session.ID; p.full && s.Confirmed != p.session {
			return Ready{Do: ReadRegistry}
		}
		return Ready{Do: ReadManifest}
	case RegistryRead:
		// Once this server is registered, any server that begins an epoch will find it, and wait for it.
		if !slices.Contains(e.Registered, e.Self) {
			return Ready{Err: ErrUnregistered}
		}
		return Ready{Do: ReadManifest}
	case Foreign:
		s.Barred = errRestart
		return Ready{Err: s.Barred}
	case ManifestRead:
		p.manifest = e.Manifest
		return m.compare(e)
	case Searched:
		return m.switchEpoch(e)
	case Switched:
		s.Switching = false
		if e.Staged { // after a crash, the others may have mixed since the epoch began
			s.Joined, s.Current = true, !e.Resumed
		} else if !p.manifest.Has(e.Self.ID) || !p.manifest.Admits(e.Own) {
			s.Joined, s.Current = false, false
		}
		r := m.entered(e)
		r.Mix = true
		return r
	case Admitted:
		s.Admitted, p.manifest = true, e.Manifest
		return m.confirm(e)
	}
	return Ready{Err: errors.New("unknown event " + string(e.Kind))}
}

var errRestart = fmt.Errorf("%w: restart this server, which sets the model aside", ErrForeign)

// compare decides what a server does about the manifest that it has read.
func (m *Machine) compare(e Event) Ready {
	switch epoch := e.Manifest.Epoch; {
	case e.Manifest.Legacy:
		return m.enroll(e)
	case e.Trusted && e.Own.Epoch > epoch.Number:
		return Ready{Do: Advance}
	case !e.Fits:
		m.state.Barred = ErrOtherConfig
		return Ready{Err: ErrOtherConfig}
	case epoch.Marker != 0 && (e.Own.Epoch != epoch.Number || !e.Own.Changes.Has(epoch.Marker, 1)):
		return Ready{Do: Search}
	}
	return m.switchEpoch(e)
}

// switchEpoch asks for a switch to the initial model of the manifest's epoch, unless the server already has that epoch's model.
func (m *Machine) switchEpoch(e Event) Ready {
	now := m.pass.manifest
	entered := e.Own.Epoch == now.Epoch.Number
	if entered && !e.Staged {
		return m.entered(e)
	}
	m.state.Switching = true
	return Ready{Do: Switch, NewEpoch: !entered, Away: !now.Has(e.Self.ID)}
}

// entered continues a pass once the model is in the manifest's epoch.
func (m *Machine) entered(e Event) Ready {
	if s := &m.state; s.Barred != nil || !m.pass.manifest.Admits(e.Own) {
		s.Current, s.Barred = false, nil
	}
	r := m.enroll(e)
	r.Entered = true
	return r
}

// enroll asks for a server with a current model to be added to the roster, if necessary.
func (m *Machine) enroll(e Event) Ready {
	switch s, now := m.state, m.pass.manifest; {
	case !m.pass.full:
		return Ready{}
	case s.Current && !s.Draining && (now.Legacy || now.Roster[e.Self.ID] != e.Self.Member() || !s.Admitted):
		return Ready{Do: Admit}
	}
	return m.confirm(e)
}

// confirm ends a full pass.
func (m *Machine) confirm(e Event) Ready {
	s, now := &m.state, m.pass.manifest
	s.Confirmed, s.Admitted = m.pass.session, s.Admitted && (now.Legacy || now.Has(e.Self.ID))
	return Ready{Publish: true, Mix: now.Uncommitted}
}
