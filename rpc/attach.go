package rpc

import (
	"math"

	"github.com/jubatus/jubatus-go/internal/role"
)

// attached is the end of a result that is sent without being copied.
type attached struct {
	body    []byte
	release func()
}

// Attach makes the result of a call end with body, which follows what the handler
// appends to out and is sent without being copied. It must not change until release is
// called: once, when it has been sent or is not needed because the call has failed or
// the connection has ended. A handler may call Attach once. An AsyncHandler cannot use
// it.
func (r *Request) Attach(body []byte, release func()) {
	r.attached = &attached{body, release}
}

// detach releases what was attached, if anything.
func (r *Request) detach() {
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

// reserveResult counts the memory of a result, for which c.out has grown or which has an attached
// part. It returns an error if there is none. Other nodes get their results anyway.
func (c *conn) reserveResult(m *method, out []byte) error {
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
	c.countOut(max(cap(out), cap(c.out)))
	// Few replies are collected if that takes memory which others need.
	c.flushAt = busyBuffer
	if memory.Full() {
		c.flushAt = minBuffer
	}
	return nil
}

// countOut counts the present capacity of c.out.
func (c *conn) countOut(size int) {
	size = max(minBuffer, size)
	c.memory.Add(size - c.outSize)
	c.outSize = size
}

// sendAttached writes the replies so far and what is attached to the last one.
func (c *conn) sendAttached() {
	defer c.req.detach()
	body := c.req.attached.body
	c.flush()
	c.countBytes(0, uint64(len(body)))
	c.write(body)
}

// write writes b in parts, so that a large reply may take longer than writeTimeout if
// the client continues to read.
func (c *conn) write(b []byte) {
	for len(b) > 0 && !c.broken.Load() {
		n := min(len(b), largeBuffer)
		c.deadline.extend(c.nc)
		if _, err := c.w.Write(b[:n]); err != nil {
			c.abort()
		}
		b = b[n:]
	}
}
