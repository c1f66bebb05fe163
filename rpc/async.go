package rpc

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// maxInFlight is how many asynchronous calls of a connection may be unanswered. At this limit, the server stops
	// reading from the connection.
	maxInFlight = 256
	// largeParamsSize is the size of params above which a call only starts when no other is in flight. Otherwise
	// maxInFlight large requests could occupy memory at once.
	largeParamsSize = 256 << 10
)

// Reply sends the reply to an asynchronous call. Send or Fail must be called
// exactly once, on any goroutine; after that, the Reply must not be used.
type Reply struct {
	a *replyQueue
	m *registeredMethod

	// next is the following reply in request order, or in the free list.
	next   *Reply
	id     uint32
	start  time.Duration // when the request was read, by the server's clock
	notify bool

	// ready is set if buf holds the finished reply, which waits for earlier ones.
	ready bool

	// bytesSentEarly is how many of the reply's first bytes were written before its result was known, to announce the
	// reply or to probe the client.
	bytesSentEarly int
	buf            []byte

	// auditAndRedaction is nil unless the call is audited or redacted.
	auditAndRedaction *auditAndRedaction
	admission         queryAdmission
}

// Send replies with result, one MessagePack object, and does not retain it. An empty result means nil. Send never waits
// for the client.
func (r *Reply) Send(b *Batch, result []byte) { r.a.finish(r, b, result, nil) }

// Fail replies with err, which is encoded like the error of a Handler.
func (r *Reply) Fail(b *Batch, err error) { r.a.finish(r, b, nil, err) }

// A replyQueue holds a connection's asynchronous calls in flight, and their replies that have not been written. While
// it is not empty, only its methods write to the connection, and the connection's goroutine does not.
type replyQueue struct {
	c        *conn
	inFlight atomic.Int32

	// callerLeft is set if the caller of Server.Execute has disconnected.
	callerLeft atomic.Bool

	mu sync.Mutex

	// head and tail are the ends of the list of calls in flight, in request order.
	head, tail *Reply
	free       *Reply

	// out holds the finished replies that have not been written. spare is an empty buffer that replaces it during a
	// write.
	out, spare []byte

	// writing is set while any goroutine writes to the connection.
	writing bool

	// closed is set once further replies are dropped.
	closed bool

	// outOfOrderBytes is how many bytes the replies that were ready before earlier ones count against the memory
	// budget.
	outOfOrderBytes int

	// writingBytes is how many bytes the buffer that is being written counts against the memory budget.
	writingBytes int

	// countedBytes is how much of Options.Memory all buffers occupy.
	countedBytes int

	// waiting is set while the connection's goroutine waits for a value from wake.
	waiting bool
	wake    chan struct{}

	// writers counts the goroutines that write to a client that is slow to read.
	writers sync.WaitGroup
}

// isBusy reports whether calls are in flight. a may be nil.
func (a *replyQueue) isBusy() bool { return a != nil && a.inFlight.Load() > 0 }

// startAsync starts the connection's current request, c.req, with the asynchronous method m, which sends its reply
// later.
func (c *conn) startAsync(m *registeredMethod) {
	a := c.async
	if a == nil {
		a = &replyQueue{c: c, wake: make(chan struct{}, 1)}
		c.s.mu.Lock()
		c.async = a
		c.s.mu.Unlock()
	}

	// Write the replies to earlier synchronous calls first, so that this call's reply cannot overtake them.
	if len(c.out) > 0 {
		c.flush()
	}
	c.awaitQueuedReplies()
	if len(c.req.Params) > largeParamsSize {
		a.waitUntilIdle()
	}
	if !a.waitUntil(func() bool { return a.inFlight.Load() < maxInFlight && len(a.out) < largeBufferSize }) {
		return
	}
	admission := c.admitQuery(m)
	if !c.acquireThread(m) {
		c.s.leaveOverloadGate(admission, true)
		return
	}
	r := a.add(m, &c.req)
	r.auditAndRedaction = c.auditAndRedactionFor(m)
	r.admission = admission
	if err := c.invokeAsync(m, r); err != nil {
		r.Fail(&c.batch, err)
	}
	c.releaseThread()
}

// invokeAsync calls the asynchronous handler of m, unless the call has been aborted. It returns an error if the call
// has been aborted, or if the handler panics before it has replied.
func (c *conn) invokeAsync(m *registeredMethod, r *Reply) (err error) {
	defer func() {
		if err != nil && !r.isUnanswered() {
			err = nil
		}
	}()
	if c.schedule.abortErr != nil {
		return c.schedule.abortErr
	}
	defer c.recoverPanic(m, &err)
	m.async(c.ctx, &c.req, r)
	return nil
}

// isUnanswered reports whether neither Send nor Fail has been called on r yet. Only the connection's goroutine may call
// it, because that goroutine reuses r for later calls.
func (r *Reply) isUnanswered() bool {
	r.a.mu.Lock()
	defer r.a.mu.Unlock()
	for other := r.a.head; other != nil; other = other.next {
		if other == r {
			return !r.ready
		}
	}
	return false
}

// add appends a call of m to the calls in flight, and returns its Reply.
func (a *replyQueue) add(m *registeredMethod, req *Request) *Reply {
	a.mu.Lock()
	defer a.mu.Unlock()
	r := a.free
	if r == nil {
		r = &Reply{a: a}
	} else {
		a.free = r.next
	}
	r.m, r.next, r.id, r.start, r.notify, r.ready = m, nil, req.ID, a.c.cachedNow, req.Notify, false
	r.bytesSentEarly = 0
	if a.tail == nil {
		a.head = r
	} else {
		a.tail.next = r
	}
	a.tail = r
	a.inFlight.Add(1)
	return r
}

// finish completes r with result or err. If r is the oldest call, it queues the reply for writing, with any later
// replies that were ready before it. Otherwise the reply waits, so that the client receives replies in request order.
func (a *replyQueue) finish(r *Reply, b *Batch, result []byte, err error) {
	c := a.c
	c.s.leaveOverloadGate(r.admission, r.Abandoned())
	if err == nil && r.auditAndRedaction != nil && r.auditAndRedaction.redact != nil {
		result, err = r.auditAndRedaction.redact(result)
	}
	if err == nil && !r.notify {
		if err = c.s.opt.Memory.Reply(len(result)); err != nil {
			result = nil
		}
	}
	if err != nil {
		c.s.stats.failed.Add(1)
		r.m.countFailure(err)
		c.reportFailure(&Request{Method: []byte(r.m.name), ID: r.id, Notify: r.notify, Conn: c.req.Conn, Remote: c.req.Remote}, err)
	}
	c.auditCall(r.m, r.auditAndRedaction, err)
	c.s.stats.requests.Add(1)
	now := c.s.now()
	r.m.latency.record(now - r.start)
	if !r.notify {
		c.timer.restartIdleTimeout(now)
	}

	a.mu.Lock()
	if a.closed {
		a.mu.Unlock()
		return
	}
	if r != a.head {
		a.outOfOrderBytes -= bytesCountedInBudget(cap(r.buf))
		r.buf = r.appendResponse(r.buf[:0], result, err)
		a.outOfOrderBytes += bytesCountedInBudget(cap(r.buf))
		r.ready = true
		a.updateMemoryBudget()
		a.mu.Unlock()
		return
	}
	start := len(a.out)
	a.out = r.appendResponse(a.out, result, err)
	if r.bytesSentEarly > 0 {
		a.out = slices.Delete(a.out, start, start+r.bytesSentEarly)
	}
	for {
		a.head = r.next
		r.next, a.free = a.free, r
		a.inFlight.Add(-1)
		if r = a.head; r == nil {
			a.tail = nil
			break
		}
		if !r.ready {
			break
		}
		a.out = append(a.out, r.buf...)
		if cap(r.buf) > minBufferSize {
			a.outOfOrderBytes -= bytesCountedInBudget(cap(r.buf))
			r.buf = nil
		}
	}
	a.updateMemoryBudget()
	more := len(a.out) > 0 && !c.madeByExecute
	a.wakeConnGoroutine()
	a.mu.Unlock()
	if more {
		b.add(a)
	}
}

// appendResponse appends to out the response message with result or err.
func (r *Reply) appendResponse(out, result []byte, err error) []byte {
	if r.notify {
		return out
	}
	out = appendResponseHeader(out, r.id)
	if err != nil {
		return appendError(out, err)
	}
	out = append(out, 0xc0)
	if len(result) == 0 {
		result = nilObject
	}
	return append(out, result...)
}

// flushNow implements flusher. It writes what the client accepts without blocking, and leaves the rest to a goroutine.
func (a *replyQueue) flushNow() {
	a.mu.Lock()
	defer a.mu.Unlock()
	for !a.writing && !a.closed && len(a.out) > 0 {
		buf := a.beginWrite()
		n, err := a.c.w.TryWrite(buf)
		a.mu.Lock()
		if err == nil && n < len(buf) && !a.closed {
			a.writers.Go(func() { a.write(buf[n:]) })
			return
		}
		a.endWrite(buf, err)
	}
}

// write writes buf, and then any replies that were queued meanwhile. It may block.
func (a *replyQueue) write(buf []byte) {
	for {
		_, err := a.c.w.Write(buf)
		a.mu.Lock()
		a.endWrite(buf, err)
		if len(a.out) == 0 || a.closed {
			a.mu.Unlock()
			return
		}
		buf = a.beginWrite()
	}
}

// beginWrite takes a.out for writing. The caller holds a.mu, which beginWrite releases.
func (a *replyQueue) beginWrite() (buf []byte) {
	buf = a.out
	a.out, a.spare = a.spare[:0], nil
	a.writing = true
	a.writingBytes = bytesCountedInBudget(cap(buf))
	a.mu.Unlock()
	a.c.countBytes(0, uint64(len(buf)))
	a.c.deadline.extend(a.c.nc)
	return buf
}

// endWrite records that buf has been written with the result err. An error ends the connection. The caller holds a.mu.
func (a *replyQueue) endWrite(buf []byte, err error) {
	a.writing = false
	a.writingBytes = 0
	switch {
	case err != nil:
		a.closed = true
		a.out = nil
		a.c.abort()
	case cap(buf) <= 4*busyBufferSize && !a.c.s.opt.Memory.Scarce():
		a.spare = buf[:0]
	}
	a.updateMemoryBudget()
	a.wakeConnGoroutine()
}

// updateMemoryBudget adjusts the amount charged to Options.Memory to the present size of the queue's buffers. The
// caller holds a.mu.
func (a *replyQueue) updateMemoryBudget() {
	size := 0
	if !a.closed {
		size = bytesCountedInBudget(cap(a.out)) + bytesCountedInBudget(cap(a.spare)) + a.writingBytes + a.outOfOrderBytes
	}
	if size != a.countedBytes {
		a.c.s.opt.Memory.Add(size - a.countedBytes)
		a.countedBytes = size
	}
}

// wakeConnGoroutine wakes the connection's goroutine if it waits. The caller holds a.mu.
func (a *replyQueue) wakeConnGoroutine() {
	if a.waiting {
		a.waiting = false
		a.wake <- struct{}{}
	}
}

// waitUntil blocks the connection's goroutine until ok, which is called with a.mu held, reports true. It returns false
// if the connection ends first.
func (a *replyQueue) waitUntil(ok func() bool) bool { return a.waitUntilOrCanceled(nil, ok) }

// waitUntilOrCanceled blocks the connection's goroutine until ok, which is called with a.mu held, reports true. It
// returns false if the connection ends first, or the channel canceled, which may be nil, is closed.
func (a *replyQueue) waitUntilOrCanceled(canceled <-chan struct{}, ok func() bool) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	for !ok() {
		if a.closed {
			return false
		}

		// Flush the batch before waiting. It may hold the forwarded requests whose replies this waits for.
		if len(a.c.batch.toFlush) > 0 {
			a.mu.Unlock()
			a.c.batch.Flush()
			a.mu.Lock()
			continue
		}
		a.waiting = true
		a.mu.Unlock()
		select {
		case <-a.wake:
		case <-a.c.ctx.Done():
		case <-canceled:
		}
		a.mu.Lock()
		// wakeConnGoroutine clears a.waiting. If the flag is still set, the select above has ended for another reason:
		// the wait was canceled, or the connection has ended.
		if a.waiting {
			a.waiting = false
			return false
		}
		// wakeConnGoroutine has sent a value. Consume it if the select above has not, or it would end the next wait
		// early.
		select {
		case <-a.wake:
		default:
		}
	}
	return !a.closed
}

// waitUntilIdle waits until no call is in flight and all replies are written:
// then the connection's goroutine may write. a may be nil.
func (a *replyQueue) waitUntilIdle() {
	if a != nil {
		a.waitUntil(func() bool { return a.head == nil && len(a.out) == 0 && !a.writing })
	}
}

// takeReplies waits until no call is in flight, and returns the replies instead of writing them. ok is false
// if the connection ends first, or canceled is closed.
func (a *replyQueue) takeReplies(canceled <-chan struct{}) (out []byte, ok bool) {
	if !a.waitUntilOrCanceled(canceled, func() bool { return a.head == nil }) {
		return nil, false
	}

	a.mu.Lock()
	defer a.mu.Unlock()
	out, a.out = a.out, nil
	a.updateMemoryBudget()
	return out, true
}

// close waits until the calls in flight have been answered, unless the connection is broken, and then drops all further
// replies.
func (a *replyQueue) close() {
	if a.c.ctx.Err() == nil {
		a.waitUntilIdle()
	}
	a.mu.Lock()
	a.closed = true
	a.updateMemoryBudget()
	writing := a.writing
	a.mu.Unlock()
	if writing {
		a.c.nc.Close()
	}
	a.writers.Wait()
}
