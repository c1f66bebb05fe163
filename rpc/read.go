package rpc

import (
	"errors"
	"math"
	"os"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/rpc/internal/sock"
	"github.com/jubatus/jubatus-go/rpc/limits/budget"
	"github.com/jubatus/jubatus-go/rpc/limits/idle"
)

const (
	// A client may take baseReceiveTime to send a request, and one more second for each minReceiveRate bytes.
	baseReceiveTime = 20 * time.Second
	minReceiveRate  = 64 << 10
)

// Allowance returns how long a client may take to send a request of n bytes.
func Allowance(n int) time.Duration {
	return baseReceiveTime + time.Duration(n/minReceiveRate)*time.Second
}

// readTimer decides how long a connection waits for its client. Its times are readings of the server's clock.
type readTimer struct {
	deadline     time.Duration // the connection's read deadline, or math.MaxInt64 for none
	messageBegan time.Duration // when an incomplete message began to arrive
	idleTimeout  time.Duration // Options.IdleTimeout, or less for a caller without a role
	idleAt       atomic.Int64  // when the connection counts as idle
	idleGrace    time.Duration // how long the connection stays open after idleAt; see extendForProxy
}

// messageDeadline returns the time at which the partly received message is overdue. The deadline moves later as more
// bytes of the message arrive; see Allowance.
func (t *readTimer) messageDeadline(in *messageReader) time.Duration {
	return t.messageBegan + Allowance(in.receivedBytes())
}

// idleDeadline returns when the connection is closed if it stays idle.
func (t *readTimer) idleDeadline() time.Duration { return time.Duration(t.idleAt.Load()) + t.idleGrace }

// renew sets the deadline to the end of the idle timeout, or to the deadline of a partly received message if that is earlier.
func (t *readTimer) renew(now time.Duration, in *messageReader) {
	t.deadline = math.MaxInt64
	if t.idleTimeout > 0 {
		t.deadline = t.idleDeadline()
		// If the idle timeout has already passed, calls in flight have kept the connection open. Check again after
		// another timeout.
		if t.deadline <= now {
			t.deadline = now + t.idleTimeout
		}
	}
	if in.hasPartialMessage() {
		t.deadline = min(t.deadline, t.messageDeadline(in))
	}
}

// extendForProxy extends the idle timeout for a caller that is a proxy or another server, so that the caller closes an idle
// connection before this server does. If this server closed it first, the caller could be sending its next call at that moment.
func (t *readTimer) extendForProxy() { t.idleGrace = max(idle.Relayed-t.idleTimeout, 0) }

func (t *readTimer) restartIdleTimeout(now time.Duration) {
	if t.idleTimeout > 0 {
		t.idleAt.Store(int64(now + t.idleTimeout))
	}
}

// read waits for more bytes from the client, and adds them to c.in. The result more is false if no further bytes will
// arrive. The error is a budget.ErrFull if there is no memory for the present message, which must then be refused.
func (c *conn) read() (more bool, err error) {
	for !c.stopReading {
		if c.memory.Refused() {
			if err := c.releaseBuffers(); err != nil {
				return false, err
			}
		}
		incomplete := c.in.hasPartialMessage()
		if incomplete && c.timer.deadline > c.timer.messageDeadline(c.in) {
			c.setReadDeadline()
		}
		err := c.in.fill(c.r)
		switch {
		case err == nil:
			c.cachedNow = c.s.now()
			if !incomplete {
				c.timer.messageBegan = c.cachedNow
			}
			if c.s.opt.RawSyscalls {
				c.s.waker.Active()
			}
			return true, nil
		case errors.Is(err, os.ErrDeadlineExceeded):
			if c.s.draining.Load() {
				return c.readRemainingRequests(), nil
			}
			now := c.s.now()
			if incomplete && now >= c.timer.messageDeadline(c.in) {
				return false, nil
			}
			hasUnansweredCalls := c.async.isBusy() || c.commits.queuedBytes() > 0
			if c.timer.idleTimeout > 0 && now >= c.timer.idleDeadline() && !hasUnansweredCalls {
				return false, nil
			}
			c.setReadDeadline()
		case errors.Is(err, budget.ErrFull):
			return false, err
		case errorKindForConnection(err) == ErrClosed && c.ctx.Err() == nil:
			return false, nil
		default:
			return false, err
		}
	}
	return false, nil
}

// setReadDeadline renews the connection's read deadline. To avoid updating a timer for each request, the read loop only calls it
// when the current deadline has passed, or is later than the deadline of a partly received message.
func (c *conn) setReadDeadline() {
	c.timer.renew(c.s.now(), c.in)
	if c.isInMemory || c.timer.deadline == math.MaxInt64 {
		c.nc.SetReadDeadline(time.Time{})
	} else {
		c.nc.SetReadDeadline(c.s.clockStart.Add(c.timer.deadline))
	}
	if c.s.draining.Load() || c.memory.Refused() {
		c.interruptRead()
	}
}

// readRemainingRequests reads what has already been received when the server stops, and
// reports whether there was anything. Those requests must be answered: if the
// connection were closed, the client would not know whether they were
// executed. A client that continues to send is cut off after drainTimeout.
func (c *conn) readRemainingRequests() (more bool) {
	// A client may send further requests as soon as it gets these replies.
	if c.commits.queuedBytes() > 0 {
		c.awaitQueuedReplies()
		c.cachedNow = c.s.now()
	}
	now := c.s.now()
	if c.drainUntil == 0 {
		c.drainUntil = now + drainTimeout
	}
	defer c.interruptRead()
	// Clear the deadline that interruptRead has set, or reading would fail at once.
	c.nc.SetReadDeadline(time.Time{})
	if !c.refusingRequests && now < c.drainUntil && c.in.fill(sock.Available{Conn: c.nc}) == nil {
		c.cachedNow = now
		return true
	}
	return c.s.opt.Stopping != nil && c.clientPipelines && c.awaitRequestsDuringShutdown()
}

// awaitRequestsDuringShutdown waits briefly for further requests while the server stops, and reports whether any
// arrived. These requests are answered with the error Options.Stopping. A client that pipelines its calls always has
// some requests in transit, and needs these replies to know that the requests were not executed.
func (c *conn) awaitRequestsDuringShutdown() (more bool) {
	if c.async.isBusy() {
		c.async.waitUntilIdle()
		c.cachedNow = c.s.now()
	}
	if !c.refusingRequests {
		c.refusingRequests, c.drainUntil = true, c.s.now()+drainTimeout
	}
	c.nc.SetReadDeadline(c.s.clockStart.Add(min(c.cachedNow+drainQuietPeriod, c.drainUntil)))
	more = c.in.fill(c.r) == nil
	c.cachedNow = c.s.now()
	return more
}

// interruptRead makes the connection stop waiting for requests. It does nothing for an in-memory connection, which
// carries an HTTP request, and is closed by its other end once that request has been answered.
func (c *conn) interruptRead() {
	if !c.isInMemory {
		c.nc.SetReadDeadline(time.Unix(1, 0))
	}
}

// interruptToReleaseMemory wakes the connection's goroutine, so that it releases its memory. Any goroutine may call it.
func (c *conn) interruptToReleaseMemory() {
	c.s.mu.Lock()
	defer c.s.mu.Unlock()
	if c.http == nil {
		c.interruptRead()
	}
}
