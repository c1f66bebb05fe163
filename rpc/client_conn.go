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
	// clientWriteTimeout is the least time for which a server that does not
	// read may block requests before the connection is closed.
	clientWriteTimeout = 30 * time.Second
)

// Client is one connection to a server. It is safe for concurrent use: calls
// share the connection, and responses are matched to them by id. When the
// connection is lost, every call fails, now and later: Clients do not
// reconnect.
type Client struct {
	addr string
	opt  ClientOptions
	pool *Pool     // that it belongs to, or nil
	free sync.Pool // of *Pending

	mu          sync.Mutex
	state       clientState
	nc          net.Conn   // nil until connected
	err         *CallError // why it is closed
	retired     bool       // closes with its last call
	nextID      uint32
	pending     map[uint32]*Call
	outstanding int // responses to come, including those of calls that timed out
	lastUsed    time.Time
	lastTaken   time.Time // from the pool, for a call

	w             *sock.Writer
	writeDeadline writeDeadline
	ahead         [][]byte // requests with a body, in parts, and what was queued before them
	out, spare    []byte   // later requests not yet written, and a buffer for more
	writing       bool     // by any goroutine
	sending       int      // bytes of what it writes
	writingAhead  bool     // what is being written, or was last, is from ahead
	blocked       bool     // the connection accepts no more; the writer waits for it
	queued        uint64   // bytes of all requests so far
	written       uint64   // of them, passed to the connection
	writingBytes  int      // memory of the buffer that is being written
	countedBytes  int      // of it, out and spare, in Options.Memory

	expiry   *time.Timer  // fails calls whose deadline has passed; nil until one has any
	expireAt time.Time    // when expiry fires; zero if it does not
	arrived  atomic.Int64 // bytes of a response that is not complete

	wake       chan struct{}      // wakes the writer
	connected  chan struct{}      // closed when connected, or when that failed
	closed     chan struct{}      // closed with the connection
	ended      chan struct{}      // closed when the goroutines have ended
	cancelDial context.CancelFunc // stops connecting
}

type clientState uint8

const (
	stateConnecting clientState = iota
	stateOpen
	stateClosed
)

// newClient returns a Client of a pool, or of none.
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
		lastTaken:     time.Now(),
		writeDeadline: writeDeadline{timeout: clientWriteTimeout},
		wake:          make(chan struct{}, 1),
		connected:     make(chan struct{}),
		closed:        make(chan struct{}),
		ended:         make(chan struct{}),
		cancelDial:    cancel,
	}
	c.free.New = func() any {
		p := &Pending{c: c, done: make(chan struct{}, 1), timer: time.NewTimer(time.Hour)}
		p.timer.Stop()
		p.call.handler = (*pendingHandler)(p)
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
			pool.remove(c)
		}
	}()
	return c
}

// retire closes the connection as soon as no call is in flight, and refuses
// new ones.
func (c *Client) retire() {
	c.mu.Lock()
	c.retired = true
	idle := len(c.pending) == 0
	c.mu.Unlock()
	if idle {
		c.shutdown(ErrClosed, nil)
	}
}

// markInUse reports whether calls can be made, and keeps the Client from expiring
// before the next one. expire is that of PoolOptions.
func (c *Client) markInUse(expire time.Duration) bool {
	c.mu.Lock()
	defer c.mu.Unlock()

	now := time.Now()
	expired := expire < time.Second && now.Sub(c.lastTaken) >= expire
	if expired && len(c.pending) == 0 {
		return false
	}

	c.lastUsed, c.lastTaken = now, now
	return c.state != stateClosed && !c.retired
}

// idleSince returns since when the Client has had no calls, if it has none.
func (c *Client) idleSince() (time.Time, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lastUsed, len(c.pending) == 0
}

// enqueue queues a request, whose params end with body. It is called with the lock.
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
	c.outstanding++
	before := len(c.out)
	c.out = append(c.out, 0x94, typeRequest)
	c.out = mpack.AppendUint(c.out, uint64(ca.id))
	c.out = mpack.AppendRaw(c.out, method)
	if len(params)+len(body) == 0 {
		params = nilObject
	}
	c.out = append(c.out, params...)
	if len(body) <= busyBuffer {
		c.out = append(c.out, body...)
		c.queued += uint64(len(c.out) - before)
	} else {
		c.queued += uint64(len(c.out) - before + len(body))
		c.ahead = append(c.ahead, c.out, body[:len(body):len(body)])
		c.out = nil
	}
	c.countMemory()
	ca.end = c.queued
	if !ca.deadline.IsZero() {
		ca.deadline = ca.deadline.Add(c.sendTime())
		c.expireBy(ca.deadline)
	}
	return nil
}

// sendTime returns how long it may take to send all requests so far. It is called with the
// lock.
func (c *Client) sendTime() time.Duration { return TransferTime(int(c.queued-c.written) + c.sending) }

// wakeWriter makes the writer look at c.out.
func (c *Client) wakeWriter() { wait.Wake(c.wake) }

// beginWrite takes the next bytes to write, and unlocks. It must only be called in
// state open while no goroutine is writing.
func (c *Client) beginWrite() (buf []byte) {
	if c.writingAhead = len(c.ahead) > 0; c.writingAhead {
		buf = c.ahead[0]
		c.ahead = slices.Delete(c.ahead, 0, 1)
	} else {
		buf = c.out
		c.out, c.spare = c.spare[:0], nil
		c.writingBytes = budgetedSize(cap(buf))
	}
	c.writing, c.sending = true, len(buf)
	c.written += uint64(len(buf))
	c.mu.Unlock()
	c.writeDeadline.extend(c.nc)
	return buf
}

// endWrite locks after n bytes of buf have been written.
func (c *Client) endWrite(buf []byte, n int, err error) {
	c.mu.Lock()
	c.written -= uint64(len(buf) - n)
	if err != nil {
		c.mu.Unlock()
		c.shutdown(connectionError(err), err)
		c.mu.Lock()
	}
	c.writing, c.sending = false, 0
	c.writingBytes = 0
	c.blocked = n < len(buf)
	switch {
	case c.state == stateClosed:
	case c.blocked:
		c.out = append(buf[n:], c.out...)
	case !c.writingAhead && cap(buf) <= largeBuffer && !c.opt.Memory.Scarce():
		c.spare = buf[:0]
	}
	c.countMemory()
}

// countMemory counts the memory of requests. It is called with the lock.
func (c *Client) countMemory() {
	size := 0
	if c.state != stateClosed {
		size = budgetedSize(cap(c.out)) + budgetedSize(cap(c.spare)) + c.writingBytes
	}
	if size != c.countedBytes {
		c.opt.Memory.Add(size - c.countedBytes)
		c.countedBytes = size
	}
}

// flushNow implements flusher. What the connection does not accept at once is
// left to the writer, and so are requests with a body.
func (c *Client) flushNow() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for c.state == stateOpen && !c.writing && !c.blocked && len(c.ahead) == 0 && len(c.out) > 0 {
		buf := c.beginWrite()
		n, err := c.w.TryWrite(buf)
		c.endWrite(buf, n, err)
		if c.blocked || len(c.ahead) > 0 {
			c.wakeWriter()
		}
	}
}

// expireBy makes sure that expiry fires at a call's deadline, or earlier. It is
// called with the lock.
func (c *Client) expireBy(deadline time.Time) {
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

// expireCalls fails the calls whose deadline has passed. As all calls of a proxy
// have the same timeout, most are answered before this runs: a call does not
// cost a timer. While a large response is arriving, all calls have more time.
func (c *Client) expireCalls() {
	c.mu.Lock()
	if c.state == stateClosed {
		c.mu.Unlock()
		return
	}
	more := TransferTime(int(c.arrived.Load()))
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
		c.expireBy(next.Add(more))
	}
	last := c.retired && len(c.pending) == 0
	c.mu.Unlock()
	if len(late) > 0 && c.pool != nil {
		c.pool.drop(c)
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

// writeLoop writes what other goroutines leave to it, until the connection ends.
func (c *Client) writeLoop() {
	for {
		c.mu.Lock()
		for c.state == stateOpen && !c.writing && c.written < c.queued {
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

// shutdown closes the Client and fails its calls. Only the first call of it has
// an effect.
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
	written := c.written
	nc := c.nc
	c.ahead, c.out = nil, nil
	c.countMemory()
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
		ca.handler.HandleResponse(nil, ca.index, nil, &CallError{Kind: kind, Cause: cause, Addr: c.addr, notSent: ca.end > written})
	}
}
