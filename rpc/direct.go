package rpc

import (
	"cmp"
	"context"
	"io"
	"net"
	"os"
	"runtime"
	"time"

	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/internal/sock"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Executes reports whether Execute supports a call of method whose params have size bytes. If not, the call must be
// made over a connection from Dial, which needs memory for further copies of the params.
func (s *Server) Executes(method string, size int) bool {
	m := (*s.methods.Load())[method]
	return m != nil && uint64(size) <= min(MaxRequest, s.maxFrame()/2)
}

// Execute runs a call for an HTTP handler directly in the handler's goroutine. It returns what a Client would return
// over a connection from Dial, and the same roles, threads, limits, logs and counters apply. When ctx ends, the client
// counts as disconnected. An asynchronous call then continues, but Execute returns.
func (s *Server) Execute(ctx context.Context, from net.Addr, as cert.Caller, method string, params []byte) ([]byte, error) {
	s.mu.Lock()
	if s.ctx.Err() != nil {
		s.mu.Unlock()
		return nil, ErrServerClosed
	}
	s.lastConnSerial++
	serial := s.lastConnSerial
	s.wg.Add(1)
	s.mu.Unlock()
	defer s.wg.Done()
	s.activeExecuteCalls.Add(1)
	defer s.activeExecuteCalls.Add(-1)

	web := httpConnOf(ctx)
	nc := s.inProcessConnFor(web)
	c := nc.resetForCall(ctx, from)
	c.req = Request{Method: []byte(method), Params: params, Conn: serial, Remote: from, Batch: &c.batch, conn: c}
	c.req.Source = sourceOf(ctx, serial)
	c.identifyCaller(&as)
	c.dispatch()
	s.yieldToCoalesceWrites(&c.batch)
	c.batch.Flush()
	c.flush()

	if c.async != nil && !nc.collectReply() {
		s.wg.Go(nc.discardReplyAndClose)
		return nil, &CallError{Kind: cmp.Or(errorKindForContext(ctx), ErrClosed)}
	}
	defer nc.cacheOrClose(web)
	return parseReply(nc.reply)
}

// yieldToCoalesceWrites yields to other goroutines before the forwarded requests in b are written. Concurrent handlers
// can then add their requests to the same connections, and one write sends them all. It only yields the processor, and
// waits for neither a timer nor the network. It does nothing if no other call of Execute is in progress.
func (s *Server) yieldToCoalesceWrites(b *Batch) {
	if len(b.toFlush) > 0 && s.activeExecuteCalls.Load() > 1 {
		runtime.Gosched()
	}
}

// parseReply returns the result or the error in a response.
func parseReply(reply []byte) ([]byte, error) {
	r := mpack.NewReader(reply)
	d := mpack.Decode(&r)
	d.ArrayOf(4)
	d.Uint32() // the type of the message
	d.Uint32() // the id of the message
	failure := mpack.Read(d, (*mpack.Reader).Object)
	switch {
	// There is no reply, because the server was closed before the call began.
	case d.Err() != nil:
		return nil, ErrClosed
	case failure[0] != nilObject[0]:
		return nil, &RemoteError{Object: failure, Result: r.Rest()}
	}
	return r.Rest(), nil
}

// inProcessConn is an in-memory net.Conn that stands in for the connection of a call made by Server.Execute. It stores
// the reply that is written to it.
type inProcessConn struct {
	ctx   context.Context
	from  net.Addr
	reply []byte
	conn  conn
}

// inProcessConnFor returns the inProcessConn that is cached in the HTTP connection web, or a new one. web may be nil.
func (s *Server) inProcessConnFor(web *httpConn) *inProcessConn {
	if web != nil {
		if d := web.cachedCallConn.Swap(nil); d != nil {
			return d
		}
	}
	d := &inProcessConn{}
	c := &d.conn
	c.s, c.w, c.in = s, sock.NewWriter(d, false), &messageReader{}
	c.ctx, c.cancel = context.WithCancel(context.WithValue(s.ctx, callConnContextKey{}, c))
	c.memory = s.opt.Memory.Account(func() bool { return false }, func() {})
	return d
}

// resetForCall resets c for a call from the address from, and returns its conn. The conn reuses the buffers of earlier
// calls, but not their state.
func (c *inProcessConn) resetForCall(ctx context.Context, from net.Addr) *conn {
	c.ctx, c.from = ctx, from
	old := &c.conn
	c.conn = conn{
		s: old.s, nc: c, w: old.w, in: old.in, ctx: old.ctx, cancel: old.cancel, memory: old.memory, out: old.out[:0],
		async: old.async, isInMemory: true, madeByExecute: true, chargedOutSize: minBufferSize, flushThreshold: busyBufferSize, cachedNow: old.s.now(),
	}
	return &c.conn
}

// collectReply waits for the reply to an asynchronous call, if one is in flight. It returns false if the
// client disconnects or the server is closed first.
func (c *inProcessConn) collectReply() bool {
	reply, ok := c.conn.async.takeReplies(c.ctx.Done())
	if len(reply) > 0 {
		c.reply = reply
	}
	return ok
}

// discardReplyAndClose waits for the reply to a call whose client has disconnected, discards it, and ends c.
func (c *inProcessConn) discardReplyAndClose() {
	c.conn.async.callerLeft.Store(true)
	c.conn.async.takeReplies(nil)
	c.conn.async.close()
	c.cacheOrClose(nil)
}

// cacheOrClose stores c in the HTTP connection web, for reuse by the next call on that connection. It closes c instead
// if web is nil or already stores another inProcessConn.
func (c *inProcessConn) cacheOrClose(web *httpConn) {
	c.conn.memory.Close()
	c.ctx, c.reply, c.conn.req = nil, nil, Request{}
	if cap(c.conn.out) > minBufferSize {
		c.conn.out = nil
	}
	if web == nil || c.conn.ctx.Err() != nil || !web.cachedCallConn.CompareAndSwap(nil, c) {
		c.conn.cancel()
	}
}

// Read never returns data, and serves only to detect a disconnected client. It returns io.EOF once the call's context
// has ended, and a timeout error until then.
func (c *inProcessConn) Read([]byte) (int, error) {
	if c.ctx.Err() != nil {
		return 0, io.EOF
	}
	return 0, os.ErrDeadlineExceeded
}

func (c *inProcessConn) Write(b []byte) (int, error) {
	c.reply = append(c.reply, b...)
	return len(b), nil
}

func (c *inProcessConn) Close() error                     { return nil }
func (c *inProcessConn) LocalAddr() net.Addr              { return c.from }
func (c *inProcessConn) RemoteAddr() net.Addr             { return c.from }
func (c *inProcessConn) SetDeadline(time.Time) error      { return nil }
func (c *inProcessConn) SetReadDeadline(time.Time) error  { return nil }
func (c *inProcessConn) SetWriteDeadline(time.Time) error { return nil }
