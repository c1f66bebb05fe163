package rpc

import (
	"context"
	"errors"
	"net"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/rpc/access"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/access/role"
	"github.com/jubatus/jubatus-go/rpc/internal/sock"
	"github.com/jubatus/jubatus-go/rpc/limits/budget"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

const (
	// slowCallThreshold is the duration above which a method counts as slow. Finished replies are written before the
	// next call of a slow method, so that they do not wait for it.
	slowCallThreshold = time.Millisecond
	// writeTimeout is how long a write may block because the client does not read. The connection is closed after at
	// least this time; see writeDeadline.
	writeTimeout = time.Minute
	// drainTimeout is how long a connection continues to read when the server
	// stops.
	drainTimeout = 500 * time.Millisecond
	// firstRequestTimeout is how long after its arrival a connection without a request can delay a shutdown.
	firstRequestTimeout = time.Second
	// drainQuietPeriod is how long a connection of a stopping server waits for requests that are on their way.
	drainQuietPeriod = 50 * time.Millisecond
	// lingerTime and lingerBytes bound what is read and discarded before a rejected connection is closed.
	lingerTime  = time.Second
	lingerBytes = 1 << 20
)

// conn is the server's side of a client's connection. One goroutine reads requests, executes them and writes the
// replies. While asynchronous calls are in flight, the goroutines that finish them write instead. Another goroutine
// writes the replies that wait for a commit in the background; see commit.go.
type conn struct {
	s      *Server
	nc     net.Conn
	r      *sock.Reader
	w      *sock.Writer
	ctx    context.Context // ends with the connection
	cancel context.CancelFunc
	in     *messageReader
	req    Request

	// out holds the replies that have not been written.
	out []byte
	// callNeedsCommit is set once the handler of the current call has called Request.Commit.
	callNeedsCommit bool

	// uncommittedBytes is above 0 if Options.Commit must be called before out is written; see replyBatch.
	uncommittedBytes int
	commits          commitQueue
	broken           atomic.Bool

	// writing is held by write, which the connection's goroutine and the commit goroutine may call concurrently.
	writing  sync.Mutex
	deadline writeDeadline

	// These statistics have not been added to the server's counters yet; flush adds them.
	requests, unknownMethod, failed, receivedBytes uint64
	latencies                                      latencyBatch

	// executing is set while the connection works through the requests that it has read.
	executing atomic.Bool

	// memory charges the memory budget for the buffers in.buf and out. The first minBufferSize bytes of each are free.
	memory *budget.Account

	// chargedOutSize is the capacity of out for which the account in the field memory has been charged.
	chargedOutSize int

	// flushThreshold is the number of buffered bytes in out at which the replies are written to the connection.
	flushThreshold int

	// limitErr is the error with which the connection is refused if the server has too many connections. It is nil for
	// a connection that is served.
	limitErr error

	// cachedNow caches the server's clock. The connection's goroutine updates it after each read and each call.
	cachedNow time.Duration
	timer     readTimer
	// firstRequestDue is until when a shutdown waits for an HTTP request, by the server's clock. The first request sets it to 0.
	firstRequestDue atomic.Int64
	// drainUntil is when the connection stops reading during the server's shutdown, by the server's clock. It is 0
	// until the connection notices the shutdown.
	drainUntil time.Duration

	// clientPipelines is set once the client has sent several requests at once.
	clientPipelines bool

	// refusingRequests is set once further requests are answered with Options.Stopping.
	refusingRequests bool

	// async is nil until the first asynchronous call. Server.mu must be held to set it.
	async    *replyQueue
	batch    Batch
	schedule callSchedulingState
	canceled canceledCallIDs

	// isInMemory is set if Server.Dial or Server.Execute has made the connection.
	isInMemory bool

	// madeByExecute is set if Server.Execute has made the connection. Execute collects asynchronous replies itself, so
	// they are not written.
	madeByExecute bool

	// http is nil unless the connection speaks HTTP. Server.mu guards it.
	http *httpConn
	callerAccessState
}

// newConn returns the server's state for nc. The parameter "as" is the caller of an in-memory connection, and nil for a
// network connection. excess is the error with which to refuse a connection that exceeds the server's connection
// limits, and nil for other connections.
func newConn(s *Server, nc net.Conn, serial uint64, as *cert.Caller, excess error) *conn {
	c := &conn{
		s: s, nc: nc, isInMemory: as != nil, limitErr: excess, chargedOutSize: minBufferSize, flushThreshold: busyBufferSize,
		r: sock.NewReader(nc, s.opt.RawSyscalls), w: sock.NewWriter(nc, s.opt.RawSyscalls),
		deadline: writeDeadline{timeout: writeTimeout},
	}
	c.ctx, c.cancel = context.WithCancel(context.WithValue(s.ctx, callConnContextKey{}, c))
	c.memory = s.opt.Memory.Account(func() bool { return !c.executing.Load() }, c.interruptToReleaseMemory)
	c.in = c.newMessageReader()
	c.req.Conn = serial
	c.req.Source = serial
	if pipe, ok := nc.(*pipeConn); ok {
		c.req.Source = sourceOf(pipe.request, serial)
	}
	c.req.Remote = nc.RemoteAddr()
	c.req.Batch = &c.batch
	c.req.conn = c
	return c
}

// newMessageReader returns a reader for the connection's messages. Its size limit is not set until setSizeAndIdleLimits
// is called.
func (c *conn) newMessageReader() *messageReader {
	in := newMessageReader(0)
	in.memory, in.ctx = c.memory, c.ctx
	return in
}

// serve answers requests until the connection ends.
func (c *conn) serve() {
	err := c.answerRequests()
	c.executing.Store(false)
	if err == errHTTP {
		c.memory.Close()
		c.cancel()
		c.serveHTTP()
		return
	}
	defer c.nc.Close()
	defer c.memory.Close()
	garbage := errors.Is(err, errBadMessage)
	if c.async != nil {
		if err != nil && !garbage {
			c.cancel()
		}
		if err == nil && !c.s.draining.Load() {
			c.async.probeForDisconnect()
		}
		c.async.close()
	}
	c.flush()
	c.awaitQueuedReplies()
	c.cancel()
	if garbage {
		c.s.stats.closedForBadMessage.Add(1)
	}
	if garbage || c.stopReading {
		c.closeWriteAndDiscardInput()
	}
}

// answerRequests answers requests. It returns nil when the client, the idle timeout or
// the server's shutdown ends the connection, and otherwise an error.
func (c *conn) answerRequests() error {
	c.setReadDeadline()
	if !c.isInMemory && (c.s.http != nil || c.s.acceptsTLS()) {
		if more, err := c.read(); err != nil || !more {
			return err
		}
		if c.in.buf[c.in.r] == tlsHandshakeByte && c.s.acceptsTLS() {
			if more, err := c.acceptTLS(); err != nil || !more {
				return err
			}
		}
		if isLetter(c.in.buf[c.in.r]) && c.s.http != nil {
			if c.limitErr != nil {
				return c.refuseExcessHTTP()
			}
			return errHTTP
		}
	}
	c.firstRequestDue.Store(0)
	if c.limitErr != nil {
		return c.refuseExcessConnection()
	}
	for {
		executed, err := c.executeReceivedRequests()
		if err != nil {
			return err
		}
		c.batch.Flush()
		c.flush()
		c.executing.Store(false)
		if c.broken.Load() {
			return ErrClosed
		}
		if executed && c.in.hasPartialMessage() {
			c.timer.messageBegan = c.s.now()
		}
		more, err := c.read()
		if errors.Is(err, budget.ErrFull) {
			more, err = true, c.refuseForMemory(err)
		}
		if err != nil || !more {
			return err
		}
	}
}

// executeReceivedRequests executes all requests that have arrived completely, and reports whether there
// were any.
func (c *conn) executeReceivedRequests() (executed bool, err error) {
	for {
		msg, err := c.in.next()
		switch {
		case err == errTooLarge:
			if err := c.refuseOrRaiseSizeLimit(); err != nil {
				return executed, err
			}
			continue
		case msg == nil:
			// Drop these slices, which would keep a large buffer alive.
			c.req.Method, c.req.Params = nil, nil
			return executed, err
		case !executed:
			executed = true
			c.executing.Store(true)
		default:
			c.clientPipelines = true
		}
		if !c.in.s.parseRequest(msg, &c.req) {
			return executed, errBadMessage
		}
		c.receivedBytes += uint64(len(msg))
		c.dispatch()
		if c.broken.Load() {
			return executed, ErrClosed
		}
	}
}

// dispatch executes the request in c.req.
func (c *conn) dispatch() {
	if c.refusingRequests {
		if !c.req.Notify {
			c.out = appendError(appendResponseHeader(c.out, c.req.ID), c.s.opt.Stopping)
		}
		return
	}
	if c.req.Relayed() && c.role != role.None {
		c.timer.extendForProxy()
	}
	m := c.lookupMethod()
	if m != nil && c.req.Caller.Models != "" && m.isAccessControlled() && !c.s.opt.Access.Includes(c.req.Caller, m.name, c.req.Params) {
		m = c.denyAccessWithStubMethod(m, role.Node)
	} else if m != nil && !c.mayCall(m) {
		m = c.promoteClusterMemberOrDeny(m)
	}
	if m != nil && m.async != nil {
		c.startAsync(m)
		return
	}

	// Wait for the asynchronous calls in flight, so that this call's reply cannot overtake theirs.
	if c.async != nil {
		c.async.waitUntilIdle()
		c.cachedNow = c.s.now()
	}
	// Write the finished replies before a slow call. Replies are normally held back to be written together with later
	// ones, but they must not wait for a slow call.
	if m != nil && m.lastCallSlow.Load() {
		c.flush()
		// The time of a commit must not count as this call's, or the next call would seem slow, too.
		c.cachedNow = c.s.now()
	}
	if m != nil && !c.acquireThread(m) {
		return
	}
	start := len(c.out)
	c.out = appendResponseHeader(c.out, c.req.ID)
	switch {
	case m == nil && c.isCancellation():
		c.answerCancellation()
	case m == nil:
		c.unknownMethod++
		c.stopReading = c.role == role.None
		c.out = mpack.AppendUint(c.out, codeMethodNotFound)
		c.out = mpack.AppendRaw(c.out, c.req.Method)
	case m.isProbe:
		c.answerProbe(m)
	default:
		c.execute(m)
	}
	if c.req.Notify {
		c.out = c.out[:start]
		c.req.releaseAttachment()
	} else {
		c.timer.restartIdleTimeout(c.cachedNow)
	}
	if c.callNeedsCommit {
		c.callNeedsCommit = false
		c.holdReply(start)
	}
	if c.req.attached != nil {
		c.sendAttachedBody()
	} else if len(c.out) >= c.flushThreshold {
		c.flush()
	}
}

// execute calls the handler of m, and appends the error and result fields of the reply to c.out. The caller must have
// acquired a thread for the call, and execute releases it.
func (c *conn) execute(m *registeredMethod) {
	start := c.cachedNow
	head := len(c.out)
	c.out = mpack.AppendNil(c.out)
	out, err := c.invoke(m)
	if err == nil && (cap(out) > c.chargedOutSize || c.req.attached != nil) {
		err = c.reserveResultMemory(m, out)
	}
	c.releaseThread()
	c.requests++
	if m.audited {
		c.auditCall(m, c.auditAndRedactionFor(m), err)
	}
	switch {
	// A canceled call is not counted as a failure, because cancellations also occur in normal operation: a proxy that
	// has sent a query to two servers (hedging) cancels the slower call.
	case errors.Is(err, errCanceled):
		c.req.releaseAttachment()
		c.out = appendError(c.out[:head], err)
	case err != nil:
		c.req.releaseAttachment()
		c.failed++
		m.countFailure(err)
		c.reportFailure(&c.req, err)
		c.out = appendError(c.out[:head], err)
	case len(out) <= head+1:
		c.out = c.out[:head+1]
		if c.req.attached == nil {
			c.out = mpack.AppendNil(c.out)
		}
	default:
		c.out = out
	}
	c.cachedNow = c.s.now()
	c.latencies.add(m, c.cachedNow-start)
	if slow := c.cachedNow-start > slowCallThreshold; slow != m.lastCallSlow.Load() {
		m.lastCallSlow.Store(slow)
	}
}

// invoke calls the handler of m for the current request, and turns a panic into an error.
func (c *conn) invoke(m *registeredMethod) (out []byte, err error) {
	if c.schedule.abortErr != nil {
		return nil, c.schedule.abortErr
	}
	defer c.recoverPanic(m, &err)
	if redact := c.resultRedactor(m); redact != nil {
		return c.invokeRedacted(m, redact)
	}
	return m.sync(c.ctx, &c.req, c.out)
}

// recoverPanic, deferred around a handler, turns a panic into an error.
func (c *conn) recoverPanic(m *registeredMethod, err *error) {
	if p := recover(); p != nil {
		*err = errPanic
		c.s.stats.panics.Add(1)
		c.s.log.Error("panic in RPC handler", "method", m.name, "peer", c.req.Remote,
			"panic", p, "stack", string(debug.Stack()))
	}
}

// reportFailure logs a failed call.
func (c *conn) reportFailure(req *Request, err error) {
	if denied := (*access.Denied)(nil); errors.As(err, &denied) {
		// Access control has already logged the denial.
		return
	}
	if errors.Is(err, errDisconnected) {
		return
	}
	// An exhausted memory budget can fail many calls at once, so limit the rate of log lines.
	if errors.Is(err, budget.ErrFull) {
		c.s.logLimitExceeded(c.req.Remote, err)
		return
	}
	if c.s.opt.Failed != nil {
		c.s.opt.Failed(req, err)
		return
	}
	c.s.log.Warn("exception in RPC thread: "+err.Error(), "method", string(req.Method), "peer", req.Remote)
}

// flush writes the buffered replies, and adds the connection's statistics to the server's counters.
func (c *conn) flush() {
	if c.receivedBytes|c.requests|c.unknownMethod != 0 {
		c.s.stats.requests.Add(c.requests)
		if c.unknownMethod|c.failed != 0 {
			c.s.stats.unknownMethod.Add(c.unknownMethod)
			c.s.stats.failed.Add(c.failed)
		}
		c.countBytes(c.receivedBytes, 0)
		c.latencies.publish()
		c.requests, c.unknownMethod, c.failed, c.receivedBytes = 0, 0, 0, 0
	}

	// Commit before writing, so that no client sees an acknowledgment of a change that a crash could lose.
	c.commitOrQueueReplies()
	c.startCommits()
	if len(c.out) > 0 {
		c.countBytes(0, uint64(len(c.out)))
		c.write(c.out)
	}
	c.out = c.out[:0]
	if cap(c.out) > 4*busyBufferSize {
		c.out = nil
	}
	if max(minBufferSize, cap(c.out)) != c.chargedOutSize {
		c.chargeOutBufferToBudget(cap(c.out))
	}
}

// countBytes adds received and sent to the server's statistics. It skips in-memory connections, whose bytes are counted
// as HTTP traffic.
func (c *conn) countBytes(received, sent uint64) {
	if !c.isInMemory {
		c.s.stats.received.Add(received)
		c.s.stats.sent.Add(sent)
	}
}

// abort closes a connection that cannot be written to.
func (c *conn) abort() {
	c.broken.Store(true)
	c.cancel()
	c.nc.Close()
}

// closeWriteAndDiscardInput is called after an invalid message, or when the server has refused the caller. It closes
// the sending side, and discards incoming bytes for a moment. Closing a connection with unread bytes would reset it,
// and the client could lose replies that are on their way.
func (c *conn) closeWriteAndDiscardInput() {
	half, ok := c.nc.(interface{ CloseWrite() error })
	if !ok || c.broken.Load() || half.CloseWrite() != nil {
		return
	}
	c.in = nil
	c.nc.SetReadDeadline(time.Now().Add(lingerTime))
	buf := make([]byte, 512)
	for left := lingerBytes; left > 0; {
		n, err := c.nc.Read(buf)
		if err != nil || c.s.draining.Load() {
			return
		}
		left -= n
	}
}

// appendResponseHeader appends the first fields of a response to out: the array header, the message type and id.
func appendResponseHeader(out []byte, id uint32) []byte {
	return mpack.AppendUint(append(out, 0x94, typeResponse), uint64(id))
}
