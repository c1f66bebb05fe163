package member

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/cluster/membership"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/replica"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// A call that changes state which all servers share, such as their arms or labels, is distributed with a commit. Every member
// executes it right after the result of the MIX, which has all earlier updates, so no replay can undo it. A server that has
// missed the call is below the low-water mark, and copies a peer's model.

const (
	// broadcastBytes bounds the arguments of the calls that share a commit, unless there is only one.
	broadcastBytes = 1 << 20
	// broadcastPause is the longest time between attempts, in which members can catch up.
	broadcastPause = time.Second
)

// broadcast is a call that waits for its commit.
type broadcast struct {
	engine.Change
	done chan struct{} // closed when it is committed

	// Guarded by broadcasts.mu.
	sent    bool             // whether any server may have executed it
	outcome *replica.Outcome // the outcome of its first execution on this server
}

// broadcasts are the calls that this server has to commit.
type broadcasts struct {
	mu       sync.Mutex
	waiting  []*broadcast
	carried  []*broadcast // the calls in the MIX result whose name is carrying
	carrying uint64
}

func (q *broadcasts) add(c engine.Change) *broadcast {
	q.mu.Lock()
	defer q.mu.Unlock()
	b := &broadcast{Change: c, done: make(chan struct{})}
	q.waiting = append(q.waiting, b)
	return b
}

// withdraw removes a call, and reports whether any server may have executed it.
func (q *broadcasts) withdraw(b *broadcast) (sent bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.waiting = slices.DeleteFunc(q.waiting, func(x *broadcast) bool { return x == b })
	return b.sent
}

// load selects and returns the waiting calls that the MIX result with the given name will carry.
func (q *broadcasts) load(name uint64) (calls []engine.Change) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.carried, q.carrying = nil, name
	size := 0
	for _, b := range q.waiting {
		if size += len(b.Args); size > broadcastBytes && len(calls) > 0 {
			break
		}
		b.sent, q.carried, calls = true, append(q.carried, b), append(calls, b.Change)
	}
	return calls
}

// Executed implements Protocol. If this server made the result, it keeps each carried call's first outcome.
func (c *committer) Executed(name uint64, outcomes []replica.Outcome) {
	q := &c.broadcasts
	q.mu.Lock()
	defer q.mu.Unlock()
	if name != q.carrying || len(outcomes) != len(q.carried) {
		return
	}
	for i, b := range q.carried {
		if b.outcome == nil {
			b.outcome = &outcomes[i]
		}
	}
}

// committed completes the calls that the MIX result with the given name has carried.
func (q *broadcasts) committed(name uint64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if name != q.carrying {
		return
	}
	for _, b := range q.carried {
		if b.outcome != nil {
			q.waiting = slices.DeleteFunc(q.waiting, func(x *broadcast) bool { return x == b })
			close(b.done)
		}
	}
	q.carried = nil
}

func (b *broadcast) pending() bool { return !wait.Closed(b.done) }

// Broadcast implements Protocol.
func (c *committer) Broadcast(ctx context.Context, call engine.Change) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, c.Limit+c.coordinator.Session().Timeout) // a killed member's session must expire
	defer cancel()
	defer context.AfterFunc(c.Context, cancel)()
	b := c.broadcasts.add(call)
	var failure error
	pauses := wait.Backoff{First: othersPause, Last: broadcastPause}
	for b.pending() {
		err := c.Master.Try(ctx, c.Context, b.pending, func(ctx context.Context) error {
			if !c.Status.State().Current {
				return membership.ErrNotCurrent
			}
			registered, err := c.registered(ctx)
			if err == nil {
				err = c.checkSecondMachine(c.Member.Cached(), registered)
			}
			if err == nil {
				err = c.shareCopiesOfAbsentMembers(ctx, registered)
			}
			if err != nil {
				return err
			}
			return c.commit(ctx, false)
		})
		if failure == nil || ctx.Err() == nil {
			failure = err
		}
		var pause time.Duration
		if err != nil && !manifest.Conflict(err) {
			pause = pauses.Next()
		}
		if errors.Is(err, coord.ErrNoSession) || errors.Is(err, errNoSecondMachine) {
			cancel()
		}
		select {
		case <-b.done:
		case <-time.After(pause):
		case <-ctx.Done():
			sent := c.broadcasts.withdraw(b)
			switch {
			case !b.pending():
			case sent:
				return nil, fmt.Errorf("%w, so repeat it: %w", outcome.Unconfirmed, failure)
			default:
				return nil, fmt.Errorf("%w: %w", ErrNotBroadcast, failure)
			}
		}
	}
	return b.outcome.Result, b.outcome.Err
}

// shareCopiesOfAbsentMembers makes the holders of absent members replay their copies in the next round. Otherwise, they would
// do so after a commit, and an older update could bring back a label that the commit has deleted.
func (c *committer) shareCopiesOfAbsentMembers(ctx context.Context, registered manifest.Servers) error {
	for id := range c.Member.Cached().Roster {
		if !registered.Has(id) {
			_, err := c.Mix(ctx, nil) // a holder replays the copies of the servers that have missed the last round
			return err
		}
	}
	return nil
}

var errNoSecondMachine = errors.New(outcome.NoSecondMachine)

// checkSecondMachine returns an error if this server's updates need a second copy, and none of the given servers can store it.
func (c *committer) checkSecondMachine(m manifest.Manifest, servers manifest.Servers) error {
	if holders := m.Holders(c.Member.Server(), servers); len(holders) > 0 && !slices.ContainsFunc(holders, servers.Has) {
		return errNoSecondMachine
	}
	return nil
}

// passengers returns the waiting calls that the result of r is to carry. It returns none if the commit will fail, because a
// member has not taken part in the round.
func (c *committer) passengers(r Round) []engine.Change {
	if r.record.Legacy || !slices.Contains(r.From, c.Member.Identity) {
		return nil
	}
	for id := range r.record.Roster {
		if at := r.record.Identity(id); slices.Contains(r.Nodes, at) && !slices.Contains(r.From, at) {
			// A missing member only matters if it is registered itself, rather than another server at its address.
			if registered, err := c.registered(c.Context); err != nil || registered.Has(id) {
				return nil
			}
		}
	}
	return c.broadcasts.load(r.Result.Name)
}
