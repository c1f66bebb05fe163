package rpc

import (
	"errors"
	"math"
	"os"
	"time"

	"github.com/jubatus/jubatus-go/rpc/access/role"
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
		if incomplete && c.readDeadline > c.messageDeadline() {
			c.setReadDeadline()
		}
		err := c.in.fill(c.r)
		switch {
		case err == nil:
			c.cachedNow = c.s.now()
			if !incomplete {
				c.messageBegan = c.cachedNow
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
			if incomplete && now >= c.messageDeadline() {
				return false, nil
			}
			hasUnansweredCalls := c.async.isBusy() || c.commits.queuedBytes() > 0
			if c.idleTimeout > 0 && now >= c.idleDeadline() && !hasUnansweredCalls {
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

// messageDeadline returns the time at which the partly received message is overdue. The deadline moves later as more
// bytes of the message arrive; see Allowance.
func (c *conn) messageDeadline() time.Duration {
	return c.messageBegan + Allowance(c.in.receivedBytes())
}

// setReadDeadline sets the connection's read deadline to the end of the idle timeout, or to the deadline of a partly
// received message if that is earlier. To avoid updating a timer for each request, the read loop only calls it when the
// current read deadline has passed, or is later than the deadline of a partly received message.
func (c *conn) setReadDeadline() {
	c.readDeadline = math.MaxInt64
	if t := c.idleTimeout; t > 0 {
		c.readDeadline = c.idleDeadline()
		// If the idle timeout has already passed, calls in flight have kept the connection open. Check again after
		// another timeout.
		if now := c.s.now(); c.readDeadline <= now {
			c.readDeadline = now + t
		}
	}
	if c.in.hasPartialMessage() {
		c.readDeadline = min(c.readDeadline, c.messageDeadline())
	}
	if c.isInMemory || c.readDeadline == math.MaxInt64 {
		c.nc.SetReadDeadline(time.Time{})
	} else {
		c.nc.SetReadDeadline(c.s.clockStart.Add(c.readDeadline))
	}
	if c.s.draining.Load() || c.memory.Refused() {
		c.interruptRead()
	}
}

// idleDeadline returns when the connection is closed if it stays idle, by the server's clock.
func (c *conn) idleDeadline() time.Duration { return time.Duration(c.idleAt.Load()) + c.idleGrace }

// extendIdleTimeoutForProxy extends the idle timeout if the caller is a proxy or another server, so that the caller
// closes an idle connection before this server does. If this server closed it first, the caller could be sending its
// next call at that very moment.
func (c *conn) extendIdleTimeoutForProxy() {
	if c.req.Relayed() && c.role != role.None {
		c.idleGrace = max(idle.Relayed-c.idleTimeout, 0)
	}
}

// restartIdleTimeout restarts the idle timeout.
func (c *conn) restartIdleTimeout(now time.Duration) {
	if t := c.idleTimeout; t > 0 {
		c.idleAt.Store(int64(now + t))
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
