package proxy

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc/wire"
)

const (
	// minQuorumReadInterval is the minimum time between the starts of two reads from the coordination service.
	minQuorumReadInterval = 250 * time.Millisecond
	// slowQuorumReadThreshold is how long a read from the coordination service may take before the proxy counts as
	// isolated.
	slowQuorumReadThreshold = 300 * time.Millisecond
	// quorumTimeout is the timeout of a read from the coordination service. It leaves the coordinator time to try other
	// members.
	quorumTimeout = 5 * time.Second
	// pingQuorumWait is how long a ping waits for a read from the coordination service if there is no recent result. It
	// must be shorter than the 250 ms for which clients wait for the ping's answer.
	pingQuorumWait = 100 * time.Millisecond
	// catchUpTime is how long the proxy reports that it is not ready after it was isolated, so that the servers on its
	// machine can catch up.
	catchUpTime = 3 * time.Second
)

// registerPingMethod registers the method with which clients ping the proxy. Its answer says whether the proxy is
// ready, unready, or isolated from the rest of the cluster.
func (p *Proxy) registerPingMethod() {
	var q *quorumChecker
	if p.opt.Coordinator != nil {
		q = newQuorumChecker(p.opt.Coordinator)
		p.spawn(func() { q.run(p.ctx) })
	}

	p.server.HandleProbe(wire.MethodReadiness, func(ctx context.Context) uint64 {
		level := wire.Ready
		if p.checkReady() != nil || p.hasFaultyLocalServer() {
			level = wire.Unready
		}
		if p.isMachinePartitioned() {
			level = wire.Isolated
		}
		if q != nil {
			level = max(level, q.awaitReadiness(ctx))
		}
		if level == wire.Isolated && p.backends.countOtherUnhealthyHosts(p.opt.Addr) > 1 {
			level = wire.Alone
		}
		return uint64(level)
	})
}

// quorumChecker finds out whether the proxy can reach a majority of the coordination service. It tests that by reading
// a node, and only while clients ping the proxy.
type quorumChecker struct {
	coordinator coord.Coordinator

	// wake makes run read from the coordination service.
	wake chan struct{}

	mu sync.Mutex

	// pingedAt is the time of the first client's ping since the last read from the coordination service ended, or zero.
	pingedAt time.Time

	// confirmedAt is when the last read from the coordination service ended, or zero if that read failed.
	confirmedAt time.Time

	// lastBadReadAt is the end of the most recent read from the coordination service that failed or was slow.
	lastBadReadAt time.Time

	// readEnded is closed and replaced whenever a read from the coordination service ends.
	readEnded chan struct{}
}

func newQuorumChecker(c coord.Coordinator) *quorumChecker {
	return &quorumChecker{coordinator: c, wake: make(chan struct{}, 1), readEnded: make(chan struct{})}
}

// run reads from the coordination service whenever check requests it, at most once per minQuorumReadInterval, until ctx
// is done.
func (q *quorumChecker) run(ctx context.Context) {
	wait.Each(ctx, q.wake, func() {
		next := time.Now().Add(minQuorumReadInterval)
		q.probeQuorum(ctx)
		wait.Sleep(ctx, time.Until(next))
	})
}

// probeQuorum reads one node, and records the result. Reads in etcd are linearizable, so success proves that a majority
// is reachable.
func (q *quorumChecker) probeQuorum(ctx context.Context) {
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
	if failed || now.Sub(began) >= slowQuorumReadThreshold {
		q.lastBadReadAt = now
	}

	q.pingedAt = time.Time{}
	close(q.readEnded)
	q.readEnded = make(chan struct{})
}

// awaitReadiness returns whether the proxy is ready, unready or isolated, judged by recent reads from the coordination
// service, and requests another read. It waits for that read, for at most pingQuorumWait, only if there is no recent
// result.
func (q *quorumChecker) awaitReadiness(ctx context.Context) wire.Readiness {
	q.mu.Lock()
	if q.pingedAt.IsZero() {
		q.pingedAt = time.Now()
	}
	deadline := q.pingedAt.Add(pingQuorumWait)
	ended := q.readEnded
	justFailed := q.confirmedAt.IsZero() && time.Since(q.lastBadReadAt) < catchUpTime
	q.mu.Unlock()

	wait.Wake(q.wake)
	if justFailed || !q.coordinator.Session().Valid {
		return wire.Isolated
	}
	if level := q.currentReadiness(); level != wire.Isolated {
		return level
	}

	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	wait.For(ctx, ended)
	return q.currentReadiness()
}

func (q *quorumChecker) currentReadiness() wire.Readiness {
	q.mu.Lock()
	defer q.mu.Unlock()
	switch {
	case time.Since(q.confirmedAt) >= minQuorumReadInterval+slowQuorumReadThreshold:
		return wire.Isolated
	case time.Since(q.lastBadReadAt) < catchUpTime:
		return wire.Unready
	}
	return wire.Ready
}
