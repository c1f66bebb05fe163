package rpc

import (
	"math"

	"github.com/jubatus/jubatus-go/rpc/access/role"
)

// attachedBody holds the last bytes of a call's result, which are sent without being copied; see Request.Attach.
type attachedBody struct {
	body    []byte
	release func()
}

// Attach adds body to the end of the call's result, after what the handler appends to its output buffer. body is sent
// without being copied, so it must not change until release is called. The server calls release once: when body has
// been sent, the call has failed or the connection has ended. A Handler may call Attach once, and an AsyncHandler must
// not call it.
func (r *Request) Attach(body []byte, release func()) {
	r.attached = &attachedBody{body, release}
}

// releaseAttachment calls the release function of the body that Attach has added to the call's result, if there is one.
func (r *Request) releaseAttachment() {
	if a := r.attached; a != nil {
		r.attached = nil
		a.release()
	}
}

// MaxResult returns how many bytes the result of the call may have at present. A larger one
// is dropped, and the call fails.
func (r *Request) MaxResult() int {
	if r.conn == nil {
		return math.MaxInt
	}
	return r.conn.s.opt.Memory.MaxReply()
}

// reserveResultMemory charges the memory budget for a result that has enlarged the output buffer, out, or that has an
// attached body. It returns an error if the budget is exhausted, unless m is a method for other nodes.
func (c *conn) reserveResultMemory(m *registeredMethod, out []byte) error {
	memory, node := c.s.opt.Memory, m.role == role.Node
	if !node {
		if err := memory.Reply(len(out) - len(c.out)); err != nil {
			return err
		}
	}
	if a := c.req.attached; a != nil {
		if err := memory.Share(a.body, node); err != nil {
			return err
		}
		release := a.release
		a.release = func() {
			memory.Unshare(a.body)
			release()
		}
	}
	c.chargeOutBufferToBudget(max(cap(out), cap(c.out)))
	// If memory is scarce, flush early instead of collecting replies.
	c.flushThreshold = busyBufferSize
	if memory.Full() {
		c.flushThreshold = minBufferSize
	}
	return nil
}

// chargeOutBufferToBudget records that c.out now has a capacity of size bytes, and adjusts the amount charged to the
// memory budget accordingly.
func (c *conn) chargeOutBufferToBudget(size int) {
	size = max(minBufferSize, size)
	c.memory.Add(size - c.chargedOutSize)
	c.chargedOutSize = size
}

// sendAttachedBody writes the buffered replies, followed by the body that Request.Attach has added to the last of them.
func (c *conn) sendAttachedBody() {
	defer c.req.releaseAttachment()
	body := c.req.attached.body
	// No other reply may come between the beginning of this one and its body.
	c.awaitQueuedReplies()
	c.flush()
	c.countBytes(0, uint64(len(body)))
	c.write(body)
}

// write writes b in parts, and extends the write deadline for each. A large reply may thus take longer than
// writeTimeout, as long as the client continues to read.
func (c *conn) write(b []byte) {
	c.writing.Lock()
	defer c.writing.Unlock()
	for len(b) > 0 && !c.broken.Load() {
		n := min(len(b), largeBufferSize)
		c.deadline.extend(c.nc)
		if _, err := c.w.Write(b[:n]); err != nil {
			c.abort()
		}
		b = b[n:]
	}
}
