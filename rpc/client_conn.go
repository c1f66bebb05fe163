package rpc

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc/internal/sock"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

const (
	// connectAttempts is how many times in a row a Client tries to connect.
	connectAttempts = 3
	// clientWriteTimeout is how long a write may block because the server does not read. The connection is closed after
	// at least this time; see writeDeadline.
	clientWriteTimeout = 30 * time.Second
)

// Client is one connection to a server. It is safe for concurrent use: calls
// share the connection, and responses are matched to them by id. When the
// connection is lost, every call fails, now and later: Clients do not
// reconnect.
type Client struct {
	addr string
	opt  ClientOptions

	// pool is the Pool to which the Client belongs, or nil.
	pool *Pool

	// pendingPool holds unused *Pending values.
	pendingPool sync.Pool

	mu    sync.Mutex
	state clientConnPhase
	nc    net.Conn // nil until connected

	// err says why the Client is closed.
	err *CallError

	// retired is set if the Client accepts no new calls, and closes after its last one.
	retired bool
	nextID  uint32
	pending map[uint32]*Call

	// awaitedResponses counts the responses still to come, including those to calls that have timed out.
	awaitedResponses int
	lastUsed         time.Time

	// lastCheckout is when the pool last handed out the Client for a call.
	lastCheckout time.Time

	// keptUntil is the time until which the pool reuses the connection, whatever lastCheckout is.
	keptUntil time.Time

	w             *sock.Writer
	writeDeadline writeDeadline

	// queuedBuffers has the buffers that must be written before c.out: large request bodies, which are sent without
	// being copied, and the bytes that precede each.
	queuedBuffers [][]byte

	// out holds the requests that have not been written. spare is an empty buffer that replaces it during a write.
	out, spare []byte

	// writing is set while any goroutine writes to the connection.
	writing bool

	// currentWriteLen is the length of the write in progress.
	currentWriteLen int

	// writingQueuedBuffer is set if the current or last write sent a buffer from c.queuedBuffers. Such a buffer may
	// belong to a caller, so it is never reused.
	writingQueuedBuffer bool

	// lastWriteIncomplete is set if the last write was incomplete. The writer goroutine then sends the rest.
	lastWriteIncomplete bool

	// queuedBytes counts the bytes of all requests so far, and writtenBytes counts how many of them were passed to the
	// connection.
	queuedBytes  uint64
	writtenBytes uint64

	// writingBytes is how many bytes the buffer that is being written counts against the memory budget.
	writingBytes int

	// countedBytes is how much of ClientOptions.Memory is charged for c.out, c.spare and the buffer that is being
	// written.
	countedBytes int

	// expiry fails the calls whose deadline has passed. It is nil until a call has a deadline.
	expiry *time.Timer

	// expireAt is when the timer expiry fires, or zero if the timer is not running.
	expireAt time.Time

	// partialResponseBytes counts the bytes received so far of an incomplete response.
	partialResponseBytes atomic.Int64

	wake       chan struct{}      // wakes the writer
	connected  chan struct{}      // closed when connected, or when that failed
	closed     chan struct{}      // closed with the connection
	ended      chan struct{}      // closed when the goroutines have ended
	cancelDial context.CancelFunc // stops connecting
}

type clientConnPhase uint8

const (
	stateConnecting clientConnPhase = iota
	stateOpen
	stateClosed
)

// newClient returns a Client that connects to addr in the background. pool may be nil.
func newClient(addr string, opt ClientOptions, pool *Pool) *Client {
	if opt.ConnectTimeout <= 0 {
		opt.ConnectTimeout = 10 * time.Second
	}
	if opt.Dial == nil {
		opt.Dial = func(ctx context.Context, addr string) (net.Conn, error) {
			var d net.Dialer
			return d.DialContext(ctx, "tcp", addr)
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), opt.ConnectTimeout)
	c := &Client{
		addr: addr, opt: opt, pool: pool,
		pending:       make(map[uint32]*Call),
		lastUsed:      time.Now(),
		lastCheckout:  time.Now(),
		writeDeadline: writeDeadline{timeout: clientWriteTimeout},
		wake:          make(chan struct{}, 1),
		connected:     make(chan struct{}),
		closed:        make(chan struct{}),
		ended:         make(chan struct{}),
		cancelDial:    cancel,
	}
	c.pendingPool.New = func() any {
		p := &Pending{c: c, done: make(chan struct{}, 1), timer: time.NewTimer(time.Hour)}
		p.timer.Stop()
		p.call.handler = (*pendingResponseHandler)(p)
		return p
	}
	go func() {
		defer close(c.ended)
		if c.connect(ctx) {
			var reader sync.WaitGroup
			reader.Go(c.readLoop)
			c.writeLoop()
			reader.Wait()
		}
		if pool != nil {
			pool.removeEndedClient(c)
		}
	}()
	return c
}

// closeWhenIdle closes the connection as soon as no call is in flight, and refuses
// new ones.
func (c *Client) closeWhenIdle() {
	c.mu.Lock()
	c.retired = true
	idle := len(c.pending) == 0
	c.mu.Unlock()
	if idle {
		c.shutdown(ErrClosed, nil)
	}
}

// tryMarkInUse reports whether c can take another call, and restarts its idle time, so that the pool does not close c
// before that call. The parameter expire is PoolOptions.Expire. If expire is below a second, tryMarkInUse also reports
// false if c has no calls in flight and the pool last handed it out at least expire ago, unless Keep applies.
func (c *Client) tryMarkInUse(expire time.Duration) bool {
	c.mu.Lock()
	defer c.mu.Unlock()

	now := time.Now()
	expired := expire < time.Second && now.Sub(c.lastCheckout) >= expire
	kept := now.Before(c.keptUntil)
	if expired && !kept && len(c.pending) == 0 {
		return false
	}

	c.lastUsed, c.lastCheckout = now, now
	return c.state != stateClosed && !c.retired
}

// Keep lets the pool reuse c for the duration moment, however long its last call took. The caller must have just had an answer.
func (c *Client) Keep(moment time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.keptUntil = time.Now().Add(moment)
}

// idleSince returns when c was last used, and whether it has no calls in flight.
func (c *Client) idleSince() (time.Time, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lastUsed, len(c.pending) == 0
}

// enqueue registers ca and queues its request, whose arguments are params followed by body. The caller holds c.mu.
func (c *Client) enqueue(ca *Call, method string, params, body []byte) error {
	if c.state == stateClosed || c.retired {
		err := &CallError{Kind: ErrClosed, Addr: c.addr, notSent: true}
		if c.err != nil {
			err.Kind, err.Cause = c.err.Kind, c.err.Cause
		}
		return err
	}
	for {
		c.nextID++
		if c.opt.Relay {
			c.nextID |= relayBit
		}
		if c.pending[c.nextID] == nil {
			break
		}
	}
	ca.id = c.nextID
	c.pending[ca.id] = ca
	c.awaitedResponses++
	before := len(c.out)
	c.out = append(c.out, 0x94, typeRequest)
	c.out = mpack.AppendUint(c.out, uint64(ca.id))
	c.out = mpack.AppendRaw(c.out, method)
	if len(params)+len(body) == 0 {
		params = nilObject
	}
	c.out = append(c.out, params...)
	if len(body) <= busyBufferSize {
		c.out = append(c.out, body...)
		c.queuedBytes += uint64(len(c.out) - before)
	} else {
		c.queuedBytes += uint64(len(c.out) - before + len(body))
		c.queuedBuffers = append(c.queuedBuffers, c.out, body[:len(body):len(body)])
		c.out = nil
	}
	c.updateMemoryBudget()
	ca.endOffset = c.queuedBytes
	if !ca.deadline.IsZero() {
		ca.deadline = ca.deadline.Add(c.queuedRequestsTransferTime())
		c.scheduleExpiry(ca.deadline)
	}
	return nil
}

// queuedRequestsTransferTime returns how long it may take to send the requests that are queued or being written. The
// caller holds c.mu.
func (c *Client) queuedRequestsTransferTime() time.Duration {
	return TransferTime(int(c.queuedBytes-c.writtenBytes) + c.currentWriteLen)
}

// wakeWriter wakes the writer goroutine, which then sends the queued requests.
func (c *Client) wakeWriter() { wait.Wake(c.wake) }

// beginWrite takes the next bytes to write. The caller holds c.mu, which beginWrite releases. The connection must be
// open, and no other goroutine may be writing.
func (c *Client) beginWrite() (buf []byte) {
	if c.writingQueuedBuffer = len(c.queuedBuffers) > 0; c.writingQueuedBuffer {
		buf = c.queuedBuffers[0]
		c.queuedBuffers = slices.Delete(c.queuedBuffers, 0, 1)
	} else {
		buf = c.out
		c.out, c.spare = c.spare[:0], nil
		c.writingBytes = bytesCountedInBudget(cap(buf))
	}
	c.writing, c.currentWriteLen = true, len(buf)
	c.writtenBytes += uint64(len(buf))
	c.mu.Unlock()
	c.writeDeadline.extend(c.nc)
	return buf
}

// endWrite records that n bytes of buf have been written, with the result err. It acquires c.mu, and returns with it
// held.
func (c *Client) endWrite(buf []byte, n int, err error) {
	c.mu.Lock()
	c.writtenBytes -= uint64(len(buf) - n)
	if err != nil {
		c.mu.Unlock()
		c.shutdown(errorKindForConnection(err), err)
		c.mu.Lock()
	}
	c.writing, c.currentWriteLen = false, 0
	c.writingBytes = 0
	c.lastWriteIncomplete = n < len(buf)
	switch {
	case c.state == stateClosed:
	case c.lastWriteIncomplete && (c.writingQueuedBuffer || len(c.queuedBuffers) > 0):
		c.queuedBuffers = slices.Insert(c.queuedBuffers, 0, buf[n:])
	case c.lastWriteIncomplete:
		c.out = append(buf[n:], c.out...)
	case !c.writingQueuedBuffer && cap(buf) <= largeBufferSize && !c.opt.Memory.Scarce():
		c.spare = buf[:0]
	}
	c.updateMemoryBudget()
}

// updateMemoryBudget adjusts the amount charged to ClientOptions.Memory to the present size of the buffers for
// requests. The caller holds c.mu.
func (c *Client) updateMemoryBudget() {
	size := 0
	if c.state != stateClosed {
		size = bytesCountedInBudget(cap(c.out)) + bytesCountedInBudget(cap(c.spare)) + c.writingBytes
	}
	if size != c.countedBytes {
		c.opt.Memory.Add(size - c.countedBytes)
		c.countedBytes = size
	}
}

// flushNow implements flusher. It writes what the connection accepts without blocking. The rest, and requests with a
// body, are left to the writer goroutine.
func (c *Client) flushNow() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for c.state == stateOpen && !c.writing && !c.lastWriteIncomplete && len(c.queuedBuffers) == 0 && len(c.out) > 0 {
		buf := c.beginWrite()
		n, err := c.w.TryWrite(buf)
		c.endWrite(buf, n, err)
		if c.lastWriteIncomplete || len(c.queuedBuffers) > 0 {
			c.wakeWriter()
		}
	}
}

// scheduleExpiry makes sure that c.expiry fires at deadline, or earlier. The caller holds c.mu.
func (c *Client) scheduleExpiry(deadline time.Time) {
	switch {
	case c.expiry == nil:
		c.expiry = time.AfterFunc(time.Until(deadline), c.expireCalls)
	case c.expireAt.IsZero() || deadline.Before(c.expireAt):
		c.expiry.Reset(time.Until(deadline))
	default:
		return
	}
	c.expireAt = deadline
}

// expireCalls fails the calls whose deadline has passed. While a large response is arriving, all calls have more time.
// One timer is enough for all calls, and rarely needs a reset: a proxy's calls have the same timeout, and most are
// answered before the timer fires.
func (c *Client) expireCalls() {
	c.mu.Lock()
	if c.state == stateClosed {
		c.mu.Unlock()
		return
	}
	more := TransferTime(int(c.partialResponseBytes.Load()))
	now := time.Now().Add(-more)
	var late []*Call
	c.expireAt = time.Time{}
	next := time.Time{}
	for id, ca := range c.pending {
		switch {
		case ca.deadline.IsZero():
		case !ca.deadline.After(now):
			late = append(late, ca)
			delete(c.pending, id)
		case next.IsZero() || ca.deadline.Before(next):
			next = ca.deadline
		}
	}
	if !next.IsZero() {
		c.scheduleExpiry(next.Add(more))
	}
	last := c.retired && len(c.pending) == 0
	c.mu.Unlock()
	if len(late) > 0 && c.pool != nil {
		c.pool.dropAndCloseWhenIdle(c)
	}
	for _, ca := range late {
		ca.handler.HandleResponse(nil, ca.index, nil, &CallError{Kind: ErrTimeout, Addr: c.addr})
	}
	if last {
		c.shutdown(ErrClosed, nil)
	}
}

// connect connects to the server and reports whether it succeeded.
func (c *Client) connect(ctx context.Context) bool {
	defer c.cancelDial()
	defer close(c.connected)
	var nc net.Conn
	var err error
	for range connectAttempts {
		if nc, err = c.opt.Dial(ctx, c.addr); err == nil || ctx.Err() != nil {
			break
		}
	}
	if err == nil {
		nc, err = c.secureConn(ctx, nc)
	}
	if err != nil {
		c.shutdown(ErrConnect, err)
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.state == stateClosed {
		nc.Close()
		return false
	}
	c.nc = nc
	c.w = sock.NewWriter(nc, c.opt.RawSyscalls)
	c.state = stateOpen
	return true
}

// writeLoop is the writer goroutine. It writes the requests that callers could not write themselves, until the
// connection ends.
func (c *Client) writeLoop() {
	for {
		c.mu.Lock()
		for c.state == stateOpen && !c.writing && c.writtenBytes < c.queuedBytes {
			buf := c.beginWrite()
			n, err := c.w.Write(buf)
			c.endWrite(buf, n, err)
		}
		c.mu.Unlock()
		select {
		case <-c.wake:
		case <-c.closed:
			return
		}
	}
}

// forgetCall removes a pending call. It returns false if the call has already
// ended.
func (c *Client) forgetCall(ca *Call) bool {
	c.mu.Lock()
	if c.pending[ca.id] != ca {
		c.mu.Unlock()
		return false
	}
	delete(c.pending, ca.id)
	last := c.retired && len(c.pending) == 0
	c.mu.Unlock()
	if last {
		c.shutdown(ErrClosed, nil)
	}
	return true
}

// shutdown closes the Client and fails its calls with a CallError of kind and cause. Repeated calls have no effect.
func (c *Client) shutdown(kind, cause error) {
	c.mu.Lock()
	if c.state == stateClosed {
		c.mu.Unlock()
		return
	}
	c.state = stateClosed
	c.err = &CallError{Kind: kind, Cause: cause, Addr: c.addr, notSent: errors.Is(kind, ErrConnect)}
	pending := c.pending
	c.pending = nil
	written := c.writtenBytes
	nc := c.nc
	c.queuedBuffers, c.out = nil, nil
	c.updateMemoryBudget()
	if c.expiry != nil {
		c.expiry.Stop()
	}
	close(c.closed)
	c.mu.Unlock()
	c.cancelDial()
	if nc != nil {
		nc.Close()
	}
	for _, ca := range pending {
		ca.handler.HandleResponse(nil, ca.index, nil, &CallError{Kind: kind, Cause: cause, Addr: c.addr, notSent: ca.endOffset > written})
	}
}
