package member

import (
	"sync"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/cluster/membership"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
)

// Status owns a server's state machine, and keeps its readiness and its entries for proxies up to date.
// Its methods may be called concurrently.
type Status struct {
	n      *base
	follow chan struct{} // wakes the follower

	mu      sync.Mutex
	machine membership.Machine
}

// Transition is the effect of an event.
type Transition struct {
	membership.Ready
	Before, After membership.State
	Listed        <-chan struct{} // with Publish: closed when the list of active servers is up to date
}

func newStatus(n *base) *Status {
	o := membership.Options{Epochs: n.Member.Epochs, Disk: n.Disk != nil, Keys: n.Quiesce != nil}
	return &Status{n: n, follow: make(chan struct{}, 1), machine: membership.New(o)}
}

// State returns the present state.
func (s *Status) State() membership.State {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.machine.State()
}

// Report applies an event that has only a kind.
func (s *Status) Report(k membership.Kind) Transition { return s.Step(membership.Event{Kind: k}) }

// Step applies an event, to which it adds the session.
func (s *Status) Step(e membership.Event) (t Transition) {
	s.mu.Lock()
	e.Session, t.Before = s.n.coordinator.Session(), s.machine.State()
	t.Ready = s.machine.Step(e)
	t.After = s.machine.State()
	if t.Publish {
		t.Listed = s.publish(t.After)
	}
	s.mu.Unlock()
	if t.Publish {
		s.n.Changed(t.Mix)
	}
	if t.Follow {
		wait.Wake(s.follow)
	}
	return t
}

func (s *Status) publish(now membership.State) (listed <-chan struct{}) {
	n, self := s.n, s.n.Member.Identity
	if n.Running() {
		state := lifecycle.State{Phase: lifecycle.Serving}
		if _, err := now.Phase(); err != nil {
			state = lifecycle.State{Phase: lifecycle.Joining, Reason: err.Error()}
		}
		n.Life.Set(state)
	}
	active := coord.ActivePath(n.Member.Store.Type, n.Member.Store.Name, self)
	if !now.Listed() {
		return n.Presence.Drop(active)
	}
	if n.Life.State().Phase < lifecycle.Draining { // a draining server has left the ring
		for _, path := range n.Ring {
			n.Presence.Keep(path, []byte(self.String()))
		}
	}
	return n.Presence.Keep(active, nil)
}
