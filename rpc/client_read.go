package rpc

import (
	"bytes"
	"errors"
	"time"

	"github.com/jubatus/jubatus-go/rpc/internal/sock"
	"github.com/jubatus/jubatus-go/rpc/limits/budget"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// readLoop passes responses to their calls until the connection ends.
func (c *Client) readLoop() {
	in := newMessageReader(DefaultMaxFrame)
	in.memory, in.mayPreallocate = c.opt.Memory.Account(nil, nil), true
	defer in.memory.Close()
	r := sock.NewReader(c.nc, c.opt.RawSyscalls)
	var batch Batch
	defer batch.Flush()
	now := time.Now()
	arrived := int64(0)
	for {
		msg, err := in.next()
		if err != nil {
			c.shutdown(ErrClosed, err)
			return
		}
		if msg == nil {
			batch.Flush()
			if n := int64(in.receivedBytes()); n != arrived {
				arrived = n
				c.partialResponseBytes.Store(n)
			}
			err := in.fill(r)
			if errors.Is(err, budget.ErrFull) {
				err = c.skipResponseAndFailCall(in, &batch, now, err)
			}
			if err != nil {
				c.shutdown(errorKindForConnection(err), err)
				return
			}
			now = time.Now()
			continue
		}
		id, errObj, result, ok := in.s.parseResponse(msg)
		if !ok {
			c.shutdown(ErrClosed, errBadMessage)
			return
		}
		ca, last := c.takeCall(id, now)
		switch {
		case ca == nil:
			// The call for this response has timed out, so the response is dropped.
		case len(errObj) == 1 && errObj[0] == 0xc0:
			if _, keeps := ca.handler.(*pendingResponseHandler); keeps {
				result = in.copyOrTakeBuffer(result)
			}
			ca.handler.HandleResponse(&batch, ca.index, result, nil)
		default:
			ca.handler.HandleResponse(&batch, ca.index, nil, &RemoteError{Object: bytes.Clone(errObj), Result: bytes.Clone(result)})
		}
		if last {
			c.shutdown(ErrClosed, nil)
		}
	}
}

// takeCall removes the pending call with the given id and returns it. It returns nil if the call has timed out. last is
// set if c accepts no new calls and has no pending ones left; the caller must then close c.
func (c *Client) takeCall(id uint32, now time.Time) (ca *Call, last bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	ca = c.pending[id]
	delete(c.pending, id)
	c.awaitedResponses--
	c.lastUsed = now
	return ca, c.retired && len(c.pending) == 0
}

// skipResponseAndFailCall skips the rest of the response that is arriving, and fails the response's call with the error
// reason.
func (c *Client) skipResponseAndFailCall(in *messageReader, b *Batch, now time.Time, reason error) error {
	id, ok := in.s.responseID(in.buf[in.r:in.w])
	if !ok {
		return errBadMessage
	}
	in.skipCurrentMessage()
	ca, last := c.takeCall(id, now)
	if ca != nil {
		ca.handler.HandleResponse(b, ca.index, nil, &RemoteError{Object: mpack.AppendRaw(nil, reason.Error()), Result: nilObject})
	}
	if last {
		c.shutdown(ErrClosed, nil)
	}
	return nil
}
