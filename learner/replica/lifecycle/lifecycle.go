// Package lifecycle has the single state that decides whether a server is ready, and which calls it executes.
package lifecycle

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
)

// Phase is a part of a server's life.
type Phase uint8

// The phases. A server may go back and forth between Comparing, Joining and Serving.
const (
	Starting  Phase = iota // there is no engine yet
	Restoring              // the state directory is being read
	Comparing              // anti-entropy is repairing owned data from other servers
	Joining                // the model is not known to be the cluster's
	Serving
	Draining // the server is no longer listed, but proxies may not know that yet
	Leaving  // the model no longer changes, so that the last MIX covers every update
	Stopping // the server ends without having the cluster's model
)

func (p Phase) String() string {
	return [...]string{"starting", "restoring", "comparing", "joining", "serving", "draining", "leaving", "stopping"}[p]
}

// Call is a kind of call.
type Call uint8

// The kinds of calls.
const (
	Status      Call = iota // does not depend on the model
	Control                 // is from another server, or replaces the model
	Query                   // only reads
	Broadcast               // changes the model on all servers, without a MIX
	Update                  // changes the model, and could be executed by another server
	OwnedUpdate             // is an Update of owned data, which the server must not miss during anti-entropy
)

// State is the state of a server at one time.
type State struct {
	Phase  Phase
	Reason string // why the server is not ready; empty if it is
	// Cached is set while the server serves from its cached manifest, without ever having reached
	// the coordination service.
	Cached bool
	// ReadOnly is set with Cached if updates need the ring.
	ReadOnly bool
	// Term counts how often the server has begun to serve. The Lifecycle sets it.
	Term uint64

	next chan struct{} // closed when the state is replaced
}

// Next returns a channel that is closed when the state is replaced.
func (s *State) Next() <-chan struct{} { return s.next }

// Complete reports whether the server has the cluster's model, even if it is leaving.
func (s *State) Complete() bool { return s.Phase >= Serving && s.Phase < Stopping }

// Admits reports whether the server executes a call.
func (s *State) Admits(c Call) bool {
	switch {
	case c == Status:
		return s.Phase > Starting
	case s.ReadOnly:
		return c == Query
	case c == Control:
		return s.Phase > Restoring
	case s.Phase == Leaving:
		return c == Query || c == Broadcast
	case s.Phase == Comparing:
		return c == OwnedUpdate
	}
	return s.Phase == Serving || s.Phase == Draining
}

// Lifecycle is the state of a server. Its methods may be called concurrently.
type Lifecycle struct {
	state atomic.Pointer[State]

	mu     sync.Mutex
	served bool            // whether the server has ever served
	hurry  bool            // see Hurry
	waited map[uint64]bool // connections on which a call has timed out waiting since the server last served
}

// New returns the lifecycle of a server that is starting.
func New() *Lifecycle {
	l := &Lifecycle{waited: map[uint64]bool{}}
	l.state.Store(&State{Reason: "it is starting", next: make(chan struct{})})
	return l
}

// State returns the present state, which must not be changed.
func (l *Lifecycle) State() *State { return l.state.Load() }

// Set changes the state. A server that is ending never serves again, and refuses all calls if it
// loses the cluster's model.
func (l *Lifecycle) Set(s State) {
	l.change(func(now State) State {
		if now.Phase <= Serving {
			return s
		}
		if s.Phase < Serving {
			now.Phase = Stopping
		}
		return now
	})
}

// End begins the server's shutdown, with the phase Draining or Leaving. A server that is not serving refuses all calls from then
// on.
func (l *Lifecycle) End(p Phase) {
	l.change(func(now State) State {
		if now.Phase < Serving {
			p = Stopping
		}
		if now.Phase == Starting { // without an engine, the server cannot even answer Status
			return State{Reason: "it is stopping"}
		}
		return State{Phase: max(p, now.Phase), Reason: "it is leaving the cluster", ReadOnly: now.ReadOnly}
	})
}

func (l *Lifecycle) change(f func(State) State) {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := l.state.Load()
	s := f(*now)
	s.next, s.Term = now.next, now.Term
	if s == *now {
		return
	}
	if s.Phase == Serving {
		s.Term++
		l.served, l.hurry = true, false
		clear(l.waited)
	}
	s.next = make(chan struct{})
	l.state.Store(&s)
	close(now.next)
}

// Hurry makes calls fail at once instead of waiting until the server serves. It is for a server that proxies still mistake for an
// earlier process at its address, because calls from older proxies look like direct calls.
func (l *Lifecycle) Hurry() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.hurry = true
}

const (
	// Patience is how long a call waits for the server to be ready, for the sake of scripts that only wait for the port.
	Patience = 5 * time.Second
	// relayPatience replaces Patience for calls from proxies. All servers may be switching to a new epoch at once, for a moment.
	relayPatience = 2 * time.Second
	// maxWaited bounds the connections that are remembered.
	maxWaited = 1024
)

// Await waits until the server admits a call, and returns the state then or after Patience. A call
// that a proxy has relayed does not wait for a server that is starting. Only one call of a connection
// waits in vain, because pipelined calls would wait one after another.
func (l *Lifecycle) Await(ctx context.Context, c Call, conn uint64, relayed bool) *State {
	l.mu.Lock()
	impatient := l.waited[conn] || l.hurry && c > Control || relayed && !l.served
	l.mu.Unlock()
	if impatient {
		return l.State()
	}
	if relayed {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, relayPatience)
		defer cancel()
	}
	s := l.Until(ctx, func(s *State) bool { return s.Admits(c) || s.Phase >= Serving })
	if !s.Admits(c) {
		l.mu.Lock()
		defer l.mu.Unlock()
		if len(l.waited) == maxWaited {
			clear(l.waited)
		}
		l.waited[conn] = true
	}
	return s
}

// Until waits for a state for which wanted is true, and returns it. After Patience, it returns the current state.
func (l *Lifecycle) Until(ctx context.Context, wanted func(*State) bool) *State {
	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	for {
		s := l.State()
		if wanted(s) {
			return s
		}
		if !wait.For(ctx, s.next) {
			return l.State()
		}
	}
}
