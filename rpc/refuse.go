package rpc

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/jubatus/jubatus-go/rpc/access/role"
	"github.com/jubatus/jubatus-go/rpc/limits/budget"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// maxFrame returns the upper limit for the size of a message in bytes. Nodes of the cluster may send that much, whereas
// other callers may have a lower limit.
func (s *Server) maxFrame() uint64 {
	if s.opt.MaxFrame > 0 {
		return uint64(s.opt.MaxFrame)
	}
	return DefaultMaxFrame
}

// ErrTooLarge is the error for a request above the size limit. The messages of all such refusals begin with its text.
var ErrTooLarge error = outcome.TooLarge

// refuseOrRaiseSizeLimit handles a partly received message that exceeds the connection's size limit. It normally
// refuses the message. If another node of the cluster is calling a method reserved for nodes, it raises the limit to
// Server.maxFrame instead.
func (c *conn) refuseOrRaiseSizeLimit() error {
	if !c.in.s.parsePartialRequest(c.in.buf[c.in.r:c.in.w], &c.req) {
		return errBadMessage
	}
	m := (*c.s.methods.Load())[string(c.req.Method)]
	if m != nil && m.role == role.Node && c.in.currentLimit < c.s.maxFrame() {
		if !c.mayCall(m) {
			m = c.promoteClusterMemberOrDeny(m)
		}
		if c.role == role.Node {
			c.in.currentLimit = c.s.maxFrame()
			return nil
		}
		_, err := m.sync(c.ctx, &c.req, nil)
		return c.refuseMessage(err)
	}
	c.s.stats.tooLargeRequests.Add(1)
	return c.refuseMessage(fmt.Errorf("%w: it may have %s; send less at a time", ErrTooLarge, budget.Size(int64(c.in.currentLimit))))
}

// refuseForMemory refuses the present message because the buffer cannot grow. If the buffer could never be large
// enough, the message is refused as too large.
func (c *conn) refuseForMemory(reason error) error {
	if errors.Is(reason, ErrTooLarge) {
		reason = fmt.Errorf("%w, at most %s", reason, budget.Size(int64(max(len(c.in.buf), busyBufferSize))))
	}
	return c.refuseMessage(reason)
}

// refuseMessage answers the present message with reason, and skips the rest of it. Closing the connection would lose
// the answer, because the client may only read after it has sent everything.
func (c *conn) refuseMessage(reason error) error {
	if !c.in.s.parsePartialRequest(c.in.buf[c.in.r:c.in.w], &c.req) {
		return errBadMessage
	}
	c.in.skipCurrentMessage()
	// Copy the name, because the original slice would keep the large buffer alive.
	c.req.Method = bytes.Clone(c.req.Method)
	if c.async != nil {
		c.async.waitUntilIdle()
		c.cachedNow = c.s.now()
	}
	c.stopReading = c.role == role.None
	c.reportFailure(&c.req, reason)
	if !c.req.Notify {
		c.out = appendError(appendResponseHeader(c.out, c.req.ID), reason)
		c.timer.restartIdleTimeout(c.cachedNow)
	}
	return nil
}

// releaseBuffers shrinks the connection's buffers, because other connections need the memory. It returns an error if
// the partly received message is too large for the smaller buffer, and must be refused.
func (c *conn) releaseBuffers() error {
	c.out = nil
	c.chargeOutBufferToBudget(0)
	if c.in.w-c.in.r > minBufferSize/2 {
		return c.memory.Refusal()
	}
	return c.in.resize(minBufferSize)
}
