package rpc

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/jubatus/jubatus-go/rpc/access/role"
	"github.com/jubatus/jubatus-go/rpc/internal/sock"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// This file decides which calls execute, and for how long. A "thread" here is a slot for one executing call, not a
// thread of the operating system. A call counts as "long" once Request.Check finds that it has run for maxShortCallTime
// while other calls compete for threads, or once its handler calls Request.Long. Long calls have a separate group of
// threads, so that they do not delay short ones.

const (
	// maxShortCallTime is how long a call may run before Request.Check may move it to the threads for long-running
	// calls, which frees its thread for other calls.
	maxShortCallTime = 10 * time.Millisecond
	// longCallTimeSlice is the time for which a long-running call keeps its thread while other long-running calls wait.
	longCallTimeSlice = 100 * time.Millisecond
	// clientCheckInterval is the minimum time between two checks whether the client of a call is still connected. After
	// a call has waited for a thread, the shorter clientCheckAfterWait applies.
	clientCheckInterval  = 20 * time.Millisecond
	clientCheckAfterWait = time.Millisecond

	defaultCallTimeout = time.Minute
)

// errDisconnected ends calls whose result no client would receive.
var errDisconnected = errors.New("the client has disconnected")

// ThreadStats counts the calls of a Server that are waiting, that are long-running (see Request.Check), or that were
// ended early.
type ThreadStats struct {
	Waiting      int    // calls that wait for a thread now
	Long         int    // long calls that run now
	LongWaiting  int    // long calls that wait for their turn now
	Disconnected uint64 // calls that ended early because their clients had disconnected
	TimedOut     uint64 // calls that took longer than Options.CallTimeout
}

// Threads returns the counts of calls that are waiting, that are long-running, or that were ended early.
func (s *Server) Threads() ThreadStats {
	stats := ThreadStats{Disconnected: s.stats.disconnected.Load(), TimedOut: s.stats.timedOut.Load()}
	if t := s.threads; t != nil {
		_, stats.Waiting = t.short.countCalls()
		stats.Long, stats.LongWaiting = t.long.countCalls()
	}
	return stats
}

// Check returns an error if the call should end, because its client has disconnected or it has exceeded
// Options.CallTimeout. Handlers that can take long call it between steps.
//
// Check also keeps slow calls from delaying others. A call that has run for a while gives up its thread, which is its
// slot among the Options.Threads calls that may execute at once. It then counts as a "long call", and long calls take
// turns on a few separate threads. If mayWait is set, Check waits for the call's turn. A handler that holds a lock must
// pass false, and Check then returns without waiting.
func (r *Request) Check(mayWait bool) error {
	c := r.conn
	if c == nil { // a call of Server.Call has no connection
		return nil
	}
	now := c.s.now()
	if err := c.callAbortReason(now, clientCheckInterval); err != nil || c.s.threads == nil {
		return err
	}
	t, threads := &c.schedule, c.s.threads
	ran := now - t.runningSince
	switch {
	case ran < maxShortCallTime:
		return nil
	case t.group == &threads.long && (ran < longCallTimeSlice || !threads.long.hasWaiters()):
		return nil
	case t.group == &threads.short && threads.short.isCallUncontended(t.serial):
		// No other call needs the thread, so this one keeps it.
		return nil
	case !mayWait:
		if t.group == &threads.short {
			c.releaseThread()
			threads.long.forceEnter()
			t.group, t.runningSince = &threads.long, now
		}
		return nil
	}
	return c.switchToLongCallThread()
}

// Long must be called before a step that cannot be interrupted and may take very long. It moves the call to the
// separate threads for long-running calls (see Check), unless the call is already there: it frees the call's thread for
// another call, and waits until one of the separate threads is free. It returns an error if the call should end.
func (r *Request) Long() error {
	c := r.conn
	if c == nil {
		return nil
	}
	err := c.callAbortReason(c.s.now(), 0)
	if err != nil || c.s.threads == nil || c.schedule.group == &c.s.threads.long {
		return err
	}
	return c.switchToLongCallThread()
}

// Pause runs the function wait, and frees the call's thread for other calls until that function returns. The function
// should block on something other than a thread. Pause returns an error if the call should end.
func (r *Request) Pause(wait func()) error {
	c := r.conn
	if c == nil || c.schedule.group == nil {
		wait()
		return nil
	}
	c.releaseThread()
	wait()
	if c.schedule.abortErr = c.waitForTurn(&c.s.threads.short); c.schedule.abortErr != nil {
		return c.schedule.abortErr
	}
	return c.callAbortReason(c.schedule.runningSince, clientCheckAfterWait)
}

// switchToLongCallThread frees the call's thread, and waits for one of the separate threads for long-running calls.
func (c *conn) switchToLongCallThread() error {
	c.releaseThread()
	if c.schedule.abortErr = c.waitForTurn(&c.s.threads.long); c.schedule.abortErr != nil {
		return c.schedule.abortErr
	}
	return c.callAbortReason(c.schedule.runningSince, clientCheckAfterWait)
}

// GiveWay must be called by a handler, on the handler's goroutine, before it waits for another server. If the call
// holds one of the few threads for long-running calls (see Request.Check), GiveWay frees that thread. Without this, two
// servers could deadlock, with the long-running calls of each holding the threads that the other one waits for.
func GiveWay(ctx context.Context) {
	if c, ok := ctx.Value(callConnContextKey{}).(*conn); ok && c.s.threads != nil && c.schedule.group == &c.s.threads.long {
		c.releaseThread()
	}
}

// callConnContextKey is the context key for the *conn on which a handler's call executes.
type callConnContextKey struct{}

// callSchedulingState is the scheduling state of a connection's current call. Its times are readings of the server's
// clock.
type callSchedulingState struct {
	// group is the group in which the call holds a thread, or nil.
	group *threadGroup

	// serial is the call's serial number in that group.
	serial       uint64
	wake         chan struct{} // receives a value when it is the call's turn; nil until it first waits
	receivedAt   time.Duration // when the call was read
	runningSince time.Duration // when it began to run, or to run as a long call

	// lastConnected is when the client was last known to be connected.
	lastConnected time.Duration

	// clientGone is set once the client has disconnected.
	clientGone bool

	// abortErr says why the call must end early, or is nil.
	abortErr error

	// cancelable is set if the call may be canceled because it only reads: its method requires no more than role.Read.
	cancelable bool
}

// acquireThread prepares the execution of the call in c.req, and waits while
// Options.Threads other calls execute. It returns false if the server is closed by
// force.
func (c *conn) acquireThread(m *registeredMethod) bool {
	t := &c.schedule
	t.receivedAt, t.runningSince, t.lastConnected, t.abortErr = c.cachedNow, c.cachedNow, c.cachedNow, nil
	t.cancelable = role.Read.Includes(m.role)
	c.abortCallIfCanceled()
	if !m.needsThread || c.s.threads == nil || t.abortErr != nil {
		return true
	}
	short := &c.s.threads.short
	if t.serial = short.tryEnter(); t.serial > 0 {
		t.group = short
		return true
	}

	// The call has to wait for a thread. First write the buffered replies and forwarded requests of earlier calls, so
	// that they are not delayed, too.
	c.batch.Flush()
	c.flush()
	if c.waitForTurn(short) != nil {
		c.broken.Store(true)
		return false
	}
	c.cachedNow = t.runningSince
	t.abortErr = c.callAbortReason(c.cachedNow, clientCheckAfterWait)
	return true
}

// releaseThread frees the thread of the connection's current call, so that another call can execute.
func (c *conn) releaseThread() {
	if g := c.schedule.group; g != nil {
		c.schedule.group = nil
		g.leave()
	}
}

// waitForTurn waits until the call gets a thread in g. It fails if the connection is closed. If g is the group for
// long-running calls, it also fails if the call should end; see callAbortReason.
func (c *conn) waitForTurn(g *threadGroup) error {
	t := &c.schedule
	if t.wake == nil {
		t.wake = make(chan struct{}, 1)
	}
	var tick <-chan time.Time
	if g == &c.s.threads.long {
		ticker := time.NewTicker(longCallTimeSlice)
		defer ticker.Stop()
		tick = ticker.C
	}
	client := c.fairQueueKey()
	g.enqueue(client, t.wake)
	for {
		var err error
		select {
		case <-t.wake:
			t.group, t.runningSince, t.serial = g, c.s.now(), g.lastStartedCallSerial()
			return nil
		case <-c.ctx.Done():
			err = c.ctx.Err()
		case <-tick:
			err = c.callAbortReason(c.s.now(), clientCheckInterval)
		}
		if err != nil {
			g.withdrawQueuedCall(client, t.wake)
			return err
		}
	}
}

// callAbortReason returns why the current call should end, or nil. It checks whether the client is still connected
// only if at least minInterval has passed since the last such check.
func (c *conn) callAbortReason(now, minInterval time.Duration) error {
	t := &c.schedule
	if t.abortErr == nil {
		c.abortCallIfCanceled()
	}
	if t.abortErr != nil {
		return t.abortErr
	}
	if limit := c.s.callTimeout(); limit > 0 && now-t.receivedAt > limit {
		c.s.stats.timedOut.Add(1)
		t.abortErr = fmt.Errorf("%w %v (--call_timeout)", outcome.CallTimeout, limit)
		return t.abortErr
	}
	if !t.clientGone && now-t.lastConnected >= minInterval {
		t.clientGone, t.lastConnected = c.isDisconnected(), now
	}
	if t.clientGone && !c.req.Notify {
		c.s.stats.disconnected.Add(1)
		t.abortErr = errDisconnected
	}
	return t.abortErr
}

// callTimeout returns the limit for the duration of calls, or 0 if there is none.
func (s *Server) callTimeout() time.Duration {
	return max(cmp.Or(s.opt.CallTimeout, defaultCallTimeout), 0)
}

// isDisconnected reports whether the client has closed the connection, or only its own sending side. TCP signals both
// in the same way, so they cannot be told apart.
func (c *conn) isDisconnected() bool {
	if !c.isInMemory {
		return sock.Ended(c.nc)
	}
	// With a deadline in the past, a read from a pipe only shows whether the other end is closed.
	c.nc.SetReadDeadline(time.Unix(1, 0))
	defer c.nc.SetReadDeadline(time.Time{})
	_, err := c.nc.Read(nil)
	return err == io.EOF
}

// fairQueueKey returns the key that identifies the call's client in the queue of waiting calls. The key is normally the
// connection. For a call through HTTP it is the client's host, because HTTP clients open a connection for each call in
// flight.
func (c *conn) fairQueueKey() any {
	if c.isInMemory {
		if host, _, err := net.SplitHostPort(c.req.Remote.String()); err == nil {
			return host
		}
	}
	return c
}
