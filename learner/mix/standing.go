package mix

import (
	"errors"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/learner/internal/lifecycle"
)

// standing is all that decides whether a node with the linear mixer serves.
type standing struct {
	syncState
	admitted   bool   // it is in the roster, or there is none
	confirmed  string // the session in which it has last read the manifest while it was registered
	switching  bool   // it is entering another epoch
	collecting bool   // it has not got the data of its keys yet
	draining   bool   // it must not become active again
	stuck      error  // why it cannot get the cluster's model; nil if that is not known
	barred     error  // why its model must not even take part in a MIX
}

var (
	errNotCurrent  = errors.New("it is getting the cluster's model")
	errNotAdmitted = errors.New("it is being added to the cluster's roster")
	errUnconfirmed = errors.New("it has lost its session, and is checking whether its model is still the cluster's")
)

// listed reports whether the node should be in the list of active nodes.
func (s standing) listed() bool {
	return s.current && s.admitted && !s.collecting && !s.draining && s.barred == nil
}

// refusal returns why the node must refuse calls, or nil. Without a valid session it cannot check
// anything, and continues. epochs is set if it supports manifests.
func (s standing) refusal(session coord.Session, epochs bool) error {
	switch {
	case s.barred != nil:
		return s.barred
	case s.switching:
		return errEpoch
	case !s.current && s.stuck != nil:
		return s.stuck
	case !s.current:
		return errNotCurrent
	case !s.admitted:
		return errNotAdmitted
	case epochs && session.Valid && session.ID != s.confirmed:
		return errUnconfirmed
	}
	return nil
}

// update changes the standing, and with it the server's lifecycle and its entries for proxies.
// The channel is closed when the list of active nodes has been changed.
func (m *linear) update(change func(*standing)) (before, after standing, listed <-chan struct{}) {
	m.mu.Lock()
	before = m.standing
	if change(&m.standing); m.standing.current {
		m.standing.stuck = nil
	}
	after = m.standing
	if m.running.Load() {
		state := lifecycle.State{Phase: lifecycle.Serving}
		if err := after.refusal(m.Coordinator.Session(), m.member.Epochs); err != nil {
			state = lifecycle.State{Phase: lifecycle.Joining, Reason: err.Error()}
		}
		m.server.Life.Set(state)
	}
	if after.listed() && m.server.Life.State().Phase < lifecycle.Draining { // or it has left the ring
		for _, path := range m.server.Ring {
			m.Presence.Keep(path, []byte(m.Self.String()))
		}
	}
	listed = m.setActive(after.listed())
	recheck := m.recheck
	m.mu.Unlock()
	if recheck != nil {
		recheck()
	}
	if before.current != after.current {
		signal(m.follower.wake)
		signal(m.counter.full)
	}
	return before, after, listed
}

// Activate implements member.Mixer.
func (m *linear) Activate() {
	if m.state().collecting {
		m.update(func(s *standing) { s.collecting = false })
		signal(m.counter.full)
	}
}

// setSync changes the sync state.
func (m *linear) setSync(change func(syncState) syncState) (before, after syncState, listed <-chan struct{}) {
	b, a, listed := m.update(func(s *standing) { s.syncState = change(s.syncState) })
	return b.syncState, a.syncState, listed
}

// state returns the standing.
func (m *linear) state() standing {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.standing
}

// signal wakes the receiver of a channel with a capacity of one.
func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
