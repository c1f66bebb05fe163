package mix

import (
	"context"
	"errors"
	"math/bits"
	"slices"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// A server that has not received the result of a round does not know that its model is outdated. It only finds out in a
// further round, and without updates there would be no further round. So the master pings such servers, and leads a round
// when one answers.

// missedStatusKey is the key in a master's status that lists the addresses of the servers that missed its latest round,
// separated by commas.
const missedStatusKey = "missed_last_mix"

// stragglers tracks the registered servers that have not received the result of the latest round. Only the server that led
// the round tracks them.
type stragglers struct {
	// changed receives a value when there are stragglers that must be pinged.
	changed chan struct{}

	mu      sync.Mutex
	servers []coord.Identity

	// leadingRound is set while this server leads a round.
	leadingRound bool
}

func (s *stragglers) noteLeadingRound() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.leadingRound = true
}

// endRound is called after a round that this server has led. If the flag sent is set, the round has distributed a result,
// and the servers that missed it become the stragglers. Otherwise, the stragglers stay the same.
func (s *stragglers) endRound(sent bool, missed []coord.Identity) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.leadingRound = false
	if sent {
		s.servers = missed
	}
	if len(s.servers) > 0 {
		wait.Wake(s.changed)
	}
}

// forgetIfOtherServerLed is called when this server receives a result. If another server has led that round, it is now
// responsible for the stragglers, so this server forgets them.
func (s *stragglers) forgetIfOtherServerLed() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.leadingRound {
		s.servers = nil
	}
}

// retainRegistered forgets the stragglers that are not in registered, and returns the others. A server that is no longer
// registered has lost its coordination session, and catches up by itself.
func (s *stragglers) retainRegistered(registered []coord.Identity) []coord.Identity {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.servers = slices.DeleteFunc(s.servers, func(id coord.Identity) bool { return !slices.Contains(registered, id) })
	return slices.Clone(s.servers)
}

func (s *stragglers) list() []coord.Identity {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.servers)
}

// pingInterval is the time between two pings of a straggler, and the timeout of each.
const pingInterval = time.Second

// isRetryDueAfterPings reports whether to lead another round after n consecutive ping attempts in each of which at
// least one straggler has answered. A server may answer pings and still fail in every round, so the retries back off
// exponentially, and end after about two minutes.
func isRetryDueAfterPings(n uint) bool { return bits.OnesCount(n) == 1 && n <= 128 }

// pingStragglersAndRetry pings the servers that missed the latest round, and requests rounds while they answer. It
// returns when there are no such servers, or the mixer stops.
func (m *linearMixer) pingStragglersAndRetry() {
	for answers := uint(0); wait.Sleep(m.ctx, pingInterval); {
		registered, err := m.View.Nodes(m.ctx, coord.NodesPath(m.Type, m.Name))
		if err != nil {
			continue
		}
		nodes := m.participant.stragglers.retainRegistered(registered)
		if len(nodes) == 0 {
			return
		}

		answers++
		if !slices.ContainsFunc(nodes, m.answersPing) {
			answers = 0
		}
		if isRetryDueAfterPings(answers) {
			m.scheduler.requestRound()
		}
	}
}

// answersPing reports whether the server id is reachable. It calls a method that does not exist, and expects that error.
func (m *linearMixer) answersPing(id coord.Identity) bool {
	ctx, cancel := context.WithTimeout(m.ctx, pingInterval)
	defer cancel()
	pool := m.newPool()
	defer pool.Close()

	// Pad the ping, so that it fails on a link with a wrong MTU, which delivers only small messages.
	padding := mpack.AppendRaw(mpack.AppendArrayHeader(nil, 1), make([]byte, 10_000))
	_, err := pool.Call(ctx, id.Addr(), 0, "__ping__", padding)
	return errors.Is(err, rpc.ErrMethodNotFound)
}
