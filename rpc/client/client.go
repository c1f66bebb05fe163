// Package client calls Jubatus servers and proxies:
//
//	c := client.Dial("localhost:9199")
//	defer c.Close()
//	trained, err := c.Classifier("").Train(ctx,
//		client.Example{Label: "spam", Data: client.Datum{"text": "cheap pills"}},
//		client.Example{Label: "ham", Data: client.Datum{"text": "see you at lunch"}})
//
// There is a type for each service, with a method for each of its methods.
// Arguments that are lists come last and are variadic: pass many at once when
// there are many, because a call costs much more than an example.
//
// The same types work without a server: see package embedded.
//
// See docs/go.md.
//
// # Errors
//
// Errors begin with the service and the method. What a server answered is an
// *rpc.RemoteError, whose text is the server's message. Other errors match
// rpc.ErrConnect, rpc.ErrClosed and so on, or the context's error. If a proxy
// reports that a call may have been executed, its error also matches
// rpc.ErrClosed or rpc.ErrTimeout.
//
// # Connections
//
// Dial does not connect: the first call does, and later ones do again after the
// server has restarted. A Client is safe for concurrent use and keeps several
// connections, so that concurrent calls do not wait for each other. Updates that
// are made one after another share a connection, so a cluster learns them on one
// server. A goroutine that needs this while others also make updates needs a Client
// of its own.
//
// A call whose connection fails is retried for about a second, but only if that cannot do harm: methods that change nothing
// always, others only if the server certainly has not received the call. Calls have no time limit except their context's.
//
// # Several gateways
//
// With the addresses of several gateways of one cluster, a Client spreads its queries and concurrent updates over them,
// avoids those that fail or hang, and uses them again when they recover. A query then always moves to another gateway,
// and an update if it was certainly not executed.
package client

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/jubatus/jubatus-go/rpc"
)

//go:generate go run ./internal/generate

// Client calls servers of any type.
type Client struct {
	transport Transport
	encoders  sync.Pool // holds *encoder values
}

// Transport executes calls.
type Transport interface {
	// Call calls a method with its encoded arguments, an array that begins with the cluster's name, and returns the
	// encoded result. It must not keep params, and the caller owns the result. A retryable call may be executed twice.
	Call(ctx context.Context, method string, params []byte, retryable bool) (result []byte, err error)
	// Close ends all calls.
	Close()
}

// Dial returns a Client for a server or a proxy at host:port, or for several
// gateways of a cluster, whose addresses are separated by commas. It always
// succeeds, because connections are made when they are first needed.
func Dial(addr string, options ...Option) *Client { return New(newNetwork(addr, options...)) }

// New returns a Client that makes its calls through t.
func New(t Transport) *Client { return &Client{transport: t} }

// Transport returns the transport, for calls whose arguments are already encoded.
func (c *Client) Transport() Transport { return c.transport }

// Close closes the connections. Calls fail from then on.
func (c *Client) Close() { c.transport.Close() }

// retry determines when a failed call may be retried.
type retry bool

const (
	ifNotSent retry = false
	always    retry = true
)

// encoder returns an encoder for a call with n arguments after the name.
func (s Common) encoder(n int) *encoder {
	e, _ := s.client.encoders.Get().(*encoder)
	if e == nil {
		e = new(encoder)
	}
	e.b, e.err = e.b[:0], nil
	e.array(1 + n)
	e.string(s.name)
	return e
}

// largeBuffer is the size above which an encoder is not kept.
const largeBuffer = 1 << 20

// call calls a method with the arguments in e and decodes its result.
func call[T any](ctx context.Context, s Common, method string, r retry, e *encoder, result func(*decoder) T) (T, error) {
	var none T
	if e.err != nil {
		return none, s.failed(method, e.err)
	}
	answer, err := s.client.transport.Call(ctx, method, e.b, bool(r))
	if cap(e.b) <= largeBuffer {
		s.client.encoders.Put(e)
	}
	if err != nil {
		return none, s.failed(method, err)
	}
	d := newDecoder(answer)
	v := result(&d)
	if err := d.Err(); err != nil {
		return none, s.failed(method, fmt.Errorf("decode the answer: %w", err))
	}
	return v, nil
}

// do is like call for methods that either succeed or fail.
func (s Common) do(ctx context.Context, method string, r retry, e *encoder) error {
	done, err := call(ctx, s, method, r, e, (*decoder).Bool)
	if err == nil && !done {
		err = s.failed(method, errors.New("the server answered false"))
	}
	return err
}

func (s Common) failed(method string, err error) error {
	if errors.Is(err, rpc.ErrMethodNotFound) {
		return fmt.Errorf("%s.%s: %w: this is a server of another type", s.service, method, err)
	}
	return fmt.Errorf("%s.%s: %w", s.service, method, err)
}
