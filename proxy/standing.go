package proxy

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/internal/wire/standing"
)

const (
	// quorumInterval is the minimum time between the beginnings of two reads.
	quorumInterval = 250 * time.Millisecond
	// quorumPatience is how long a read may take without showing that the proxy is isolated.
	quorumPatience = 300 * time.Millisecond
	// quorumTimeout ends a read. It leaves the coordinator time to try other members.
	quorumTimeout = 5 * time.Second
	// quorumWait is how long pings wait for the first read after a quiet time. Clients take 250 ms for silence.
	quorumWait = 100 * time.Millisecond
	// catchUpTime is how long the servers of a machine get to catch up after it was isolated.
	catchUpTime = 3 * time.Second
)

// handleStanding registers the method with which clients ping the proxy.
func (p *Proxy) handleStanding() {
	var q *quorumChecker
	if p.opt.Coordinator != nil {
		q = newQuorum(p.opt.Coordinator)
		p.goroutines.Go(func() { q.run(p.ctx) })
	}

	p.server.HandleProbe(standing.Method, func(ctx context.Context) uint64 {
		level := standing.Good
		if p.checkReady() != nil || p.isDegraded() {
			level = standing.Unready
		}
		if p.isCutOff() {
			level = standing.Isolated
		}
		if q != nil {
			level = max(level, q.check(ctx))
		}
		if level == standing.Isolated && p.backends.countFailedHosts(p.opt.Addr) > 1 {
			level = standing.Alone
		}
		return uint64(level)
	})
}

// quorumChecker finds out whether a majority of the coordination service can be reached. It only reads while it is asked.
type quorumChecker struct {
	coordinator coord.Coordinator
	wake        chan struct{} // asks for a read

	mu          sync.Mutex
	askedAt     time.Time     // the first check since a read has ended, or zero
	confirmedAt time.Time     // the end of the last read, or zero if that has failed
	troubledAt  time.Time     // the end of the last read that has failed or was slow
	ended       chan struct{} // closed and replaced whenever a read ends
}

func newQuorum(c coord.Coordinator) *quorumChecker {
	return &quorumChecker{coordinator: c, wake: make(chan struct{}, 1), ended: make(chan struct{})}
}

// run reads on demand until ctx is done.
func (q *quorumChecker) run(ctx context.Context) {
	wait.Each(ctx, q.wake, func() {
		next := time.Now().Add(quorumInterval)
		q.read(ctx)
		wait.Sleep(ctx, time.Until(next))
	})
}

// read records the result of one read. In etcd, that is linearizable, so it needs a majority.
func (q *quorumChecker) read(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, quorumTimeout)
	defer cancel()
	began := time.Now()
	_, err := q.coordinator.Get(ctx, coord.Root)
	failed := err != nil && !errors.Is(err, coord.ErrNoNode)

	q.mu.Lock()
	defer q.mu.Unlock()
	now := time.Now()
	q.confirmedAt = now
	if failed {
		q.confirmedAt = time.Time{}
	}
	if failed || now.Sub(began) >= quorumPatience {
		q.troubledAt = now
	}

	q.askedAt = time.Time{}
	close(q.ended)
	q.ended = make(chan struct{})
}

// check asks for a read, and returns what the earlier ones say. It only waits if none of them is recent.
func (q *quorumChecker) check(ctx context.Context) standing.Level {
	q.mu.Lock()
	if q.askedAt.IsZero() {
		q.askedAt = time.Now()
	}
	deadline := q.askedAt.Add(quorumWait)
	ended := q.ended
	justFailed := q.confirmedAt.IsZero() && time.Since(q.troubledAt) < catchUpTime
	q.mu.Unlock()

	wait.Wake(q.wake)
	if justFailed || !q.coordinator.Session().Valid {
		return standing.Isolated
	}
	if level := q.level(); level != standing.Isolated {
		return level
	}

	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	wait.For(ctx, ended)
	return q.level()
}

func (q *quorumChecker) level() standing.Level {
	q.mu.Lock()
	defer q.mu.Unlock()
	switch {
	case time.Since(q.confirmedAt) >= quorumInterval+quorumPatience:
		return standing.Isolated
	case time.Since(q.troubledAt) < catchUpTime:
		return standing.Unready
	}
	return standing.Good
}
