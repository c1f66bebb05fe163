package rpc

import (
	"context"
	"crypto/tls"
	"net"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc/limits/budget"
)

// ClientOptions configure a Client. The zero value works.
type ClientOptions struct {
	// Timeout bounds a call that has no earlier deadline of its own; 0 means that
	// it may take forever. Large messages have more time, see TransferTime.
	Timeout time.Duration
	// ConnectTimeout bounds connecting; 0 means 10 seconds.
	ConnectTimeout time.Duration
	// RawSyscalls has the same effect as Options.RawSyscalls. It must only be set if the Client makes calls on behalf
	// of a Server that sets that option too, as in a proxy.
	RawSyscalls bool
	// Memory is the budget for the buffers of responses, which other clients and servers may share; nil means no limit.
	// A call fails if there is no memory for its response.
	Memory *budget.Budget
	// Dial opens the connection to addr. If it is nil, the Client connects over TCP.
	Dial func(ctx context.Context, addr string) (net.Conn, error)
	// TLS returns the configuration for encrypting a new connection. If TLS is nil or returns nil, the connection is
	// not encrypted.
	TLS func() *tls.Config
	// Token is presented to the server after connecting, unless it is empty. Servers
	// that do not know tokens ignore it.
	Token string
	// Relay marks the Client's calls as coming from a proxy or a server, which can turn to other servers if this one
	// refuses a call; see Request.Relayed.
	Relay bool
}

// NewClient returns a Client that connects in the background. Calls can be
// made at once; they wait for the connection.
func NewClient(addr string, opt ClientOptions) *Client { return newClient(addr, opt, nil) }

// Dial connects to a server. timeout bounds connecting and, separately, every call. If it is 0, connecting has the
// default of ClientOptions.ConnectTimeout, and calls have no time limit.
func Dial(ctx context.Context, addr string, timeout time.Duration) (*Client, error) {
	c := NewClient(addr, ClientOptions{Timeout: timeout, ConnectTimeout: timeout})
	if err := c.Ready(ctx); err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// Addr returns the server's address.
func (c *Client) Addr() string { return c.addr }

// Ready waits until the Client is connected.
func (c *Client) Ready(ctx context.Context) error {
	if !wait.For(ctx, c.connected) {
		return &CallError{Kind: errorKindForContext(ctx), Addr: c.addr, notSent: true}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.err != nil {
		return c.err
	}
	return nil
}

// Close ends the connection; calls in flight fail with ErrClosed. It waits
// for the Client's goroutines.
func (c *Client) Close() {
	c.shutdown(ErrClosed, nil)
	<-c.ended
}

// Call calls a method with params, one encoded MessagePack object (an array,
// for most servers), and returns the result, one encoded object that belongs
// to the caller.
func (c *Client) Call(ctx context.Context, method string, params []byte) ([]byte, error) {
	p, err := c.Send(method, params)
	if err != nil {
		return nil, err
	}
	return p.Wait(ctx)
}

// CallBody calls a method whose encoded arguments are params followed by body. body is sent without being copied, so it
// must never be modified, not even after the call has ended.
func (c *Client) CallBody(ctx context.Context, method string, params, body []byte) ([]byte, error) {
	p, err := c.sendRequest(method, params, body)
	if err != nil {
		return nil, err
	}
	return p.Wait(ctx)
}

// CallArgs is like Call, but encodes the arguments with AppendArgs.
func (c *Client) CallArgs(ctx context.Context, method string, args ...any) ([]byte, error) {
	params, err := AppendArgs(nil, args...)
	if err != nil {
		return nil, err
	}
	return c.Call(ctx, method, params)
}

// Pending is a call that has been sent.
type Pending struct {
	c      *Client
	call   Call
	result []byte
	err    error
	done   chan struct{} // receives one value when the call has ended
	timer  *time.Timer
}

// Send sends a call without waiting for its result. The server executes calls
// in the order in which they are sent. params may be changed afterwards.
func (c *Client) Send(method string, params []byte) (*Pending, error) {
	return c.sendRequest(method, params, nil)
}

func (c *Client) sendRequest(method string, params, body []byte) (*Pending, error) {
	p := c.pendingPool.Get().(*Pending)
	c.mu.Lock()
	if err := c.enqueue(&p.call, method, params, body); err != nil {
		c.mu.Unlock()
		c.pendingPool.Put(p)
		return nil, err
	}
	more := c.queuedRequestsTransferTime()
	// If no other call is in flight, the caller writes the request itself, since it is going to wait anyway. The
	// request must be small enough that the write does not block. In all other cases, the writer goroutine combines the
	// requests of several callers.
	if c.state == stateOpen && !c.writing && c.awaitedResponses == 1 && len(c.queuedBuffers) == 0 && len(c.out) <= minBufferSize {
		buf := c.beginWrite()
		n, err := c.w.Write(buf)
		c.endWrite(buf, n, err)
		if c.writtenBytes < c.queuedBytes {
			c.wakeWriter()
		}
	} else {
		c.wakeWriter()
	}
	c.mu.Unlock()
	if c.opt.Timeout > 0 {
		p.timer.Reset(c.opt.Timeout + more)
	}
	return p, nil
}

// Wait waits for the result, as Call does. It must not be called twice.
func (p *Pending) Wait(ctx context.Context) ([]byte, error) {
	c := p.c
	kind := p.awaitEndOrTimeout(ctx)
	if kind != nil && !c.forgetCall(&p.call) {
		// The call has ended just as the wait gave up. Wait until its handler has run, and return the call's outcome
		// after all.
		<-p.done
		kind = nil
	}
	p.timer.Stop()
	result, err := p.result, p.err
	p.result, p.err = nil, nil
	c.opt.Memory.Add(-bytesCountedInBudget(len(result)))
	c.pendingPool.Put(p)
	if kind == nil {
		return result, err
	}
	if kind == ErrTimeout && c.pool != nil {
		c.pool.dropAndCloseWhenIdle(c)
	}
	return nil, &CallError{Kind: kind, Addr: c.addr}
}

// awaitEndOrTimeout waits for the call to end, and then returns nil. If ctx ends or the timeout expires first, it
// returns the CallError.Kind for that. The timeout is extended while a large response is arriving.
func (p *Pending) awaitEndOrTimeout(ctx context.Context) (kind error) {
	for used := time.Duration(0); ; {
		select {
		case <-p.done:
			return nil
		case <-ctx.Done():
			return errorKindForContext(ctx)
		case <-p.timer.C:
		}
		more := TransferTime(int(p.c.partialResponseBytes.Load())) - used
		if more <= 0 {
			return ErrTimeout
		}
		p.timer.Reset(more)
		used += more
	}
}

// pendingResponseHandler is a Pending in its role as the ResponseHandler of its call.
type pendingResponseHandler Pending

// HandleResponse implements ResponseHandler.
func (w *pendingResponseHandler) HandleResponse(_ *Batch, _ int, result []byte, err error) {
	// The result counts against the memory budget until Wait returns it.
	w.c.opt.Memory.Add(bytesCountedInBudget(len(result)))
	w.result, w.err = result, err
	w.done <- struct{}{}
}

// Call is a request that Start sends. It must not be changed until its
// ResponseHandler has been called, and can then be used again.
type Call struct {
	id uint32

	// endOffset is the value of Client.queuedBytes after the request was queued. The request has been sent once
	// Client.writtenBytes reaches it.
	endOffset uint64
	deadline  time.Time
	handler   ResponseHandler
	index     int

	// canceled is set once Pool.Cancel has chosen the call.
	canceled bool
}

// ResponseHandler receives the response to a call. HandleResponse is called exactly once per call, on any goroutine,
// and must not block. index is the value that was passed to Start. result is one encoded object, and is only valid
// until HandleResponse returns.
type ResponseHandler interface {
	HandleResponse(b *Batch, index int, result []byte, err error)
}

// Start sends a call and returns at once. Unless Start returns an error, h later receives the call's response or error.
// If deadline is not zero, the call fails with ErrTimeout at that time, which is extended for large messages; see
// TransferTime. The caller may change params after Start has returned. When b is flushed, as much of the request is
// written as the connection accepts without blocking.
func (c *Client) Start(ca *Call, h ResponseHandler, index int, method string, params []byte, deadline time.Time, b *Batch) error {
	*ca = Call{handler: h, index: index, deadline: deadline}
	c.mu.Lock()
	err := c.enqueue(ca, method, params, nil)
	c.mu.Unlock()
	if err == nil {
		b.add(c)
	}
	return err
}
