package rpc

import (
	"context"
	"time"
)

// This file detects that a client has disconnected while its asynchronous calls are in flight.

// probePauses are the pauses before each byte that probeForDisconnect writes to find out whether a client has left.
var probePauses = []time.Duration{10 * time.Millisecond, 20 * time.Millisecond, 200 * time.Millisecond}

// Abandoned reports whether the client is known to have disconnected. Send or Fail must still be called.
func (r *Reply) Abandoned() bool { return r.a.callerLeft.Load() || r.a.c.ctx.Err() != nil }

// probeForDisconnect finds out whether a client is gone, after the server has read the end of its input while calls are
// still in flight. The client may have closed only its sending side, and still wait for the replies. TCP shows the
// difference only to a writer: if the client has closed both sides, the second write fails, and that failure ends the
// connection. So probeForDisconnect writes the first bytes of the next reply, one at a time, as probes.
func (a *replyQueue) probeForDisconnect() {
	for _, pause := range probePauses {
		ctx, cancel := context.WithTimeout(context.Background(), pause)
		answered := a.waitUntilOrCanceled(ctx.Done(), func() bool { return a.head == nil })
		cancel()
		if answered || a.c.ctx.Err() != nil {
			return
		}

		a.mu.Lock()
		a.queueNextReplyHeaderByte()
		a.mu.Unlock()
		a.flushNow()
	}
}

// queueNextReplyHeaderByte queues one more byte of the next reply, if that byte does not depend on the call's result.
// The caller holds a.mu.
func (a *replyQueue) queueNextReplyHeaderByte() {
	r := a.head
	if r == nil || r.notify || a.closed {
		return
	}

	if head := appendResponseHeader(nil, r.id); r.bytesSentEarly < len(head) {
		a.out = append(a.out, head[r.bytesSentEarly])
		r.bytesSentEarly++
	}
}
