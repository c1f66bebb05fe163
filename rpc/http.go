package rpc

import (
	"context"
	"errors"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// HandleHTTP makes the server answer HTTP on its port, too: h serves the connections whose first byte is a letter.
// Every HTTP request begins with a letter, and no RPC message does. HandleHTTP must be called before Serve. The server
// starts and stops h and sets its ConnState, BaseContext and ConnContext.
//
// The HTTP handlers call the server's RPC methods with Execute or through Dial. Shutdown lets HTTP requests in progress
// finish.
func (s *Server) HandleHTTP(h *http.Server) {
	handler := h.Handler
	h.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		httpConnOf(r.Context()).conn.firstRequestDue.Store(0)
		handler.ServeHTTP(w, r)
	})
	h.BaseContext = func(net.Listener) context.Context { return s.ctx }
	h.ConnState = func(nc net.Conn, state http.ConnState) { nc.(*httpConn).recordHTTPState(state) }
	h.ConnContext = func(ctx context.Context, nc net.Conn) context.Context {
		return context.WithValue(ctx, connContextKey{}, nc.(*httpConn).conn)
	}
	s.http = &httpListener{server: h, conns: make(chan *httpConn), closed: make(chan struct{})}
}

// Dial returns an in-memory connection to the server, over which its HTTP handlers can make calls. The arguments become
// Request.Remote and Request.Caller of these calls. The server does not close the connection when it is idle, and
// Shutdown closes it only after the handler's HTTP request has ended.
func (s *Server) Dial(from net.Addr, as cert.Caller) (net.Conn, error) {
	return s.DialFor(context.Background(), from, as)
}

// DialFor is like Dial, for the HTTP request with the given context. The calls get the Request.Source of its connection.
func (s *Server) DialFor(request context.Context, from net.Addr, as cert.Caller) (net.Conn, error) {
	near, far := net.Pipe()
	if !s.startConn(&pipeConn{Conn: far, from: from, request: request}, &as) {
		return nil, ErrServerClosed
	}
	return near, nil
}

type pipeConn struct {
	net.Conn
	from    net.Addr
	request context.Context
}

func (c *pipeConn) RemoteAddr() net.Addr { return c.from }

// errHTTP means that a connection speaks HTTP.
var errHTTP = errors.New("HTTP request")

// isLetter reports whether b is an ASCII letter, as the first byte of every HTTP request is.
func isLetter(b byte) bool { return 'A' <= b&^0x20 && b&^0x20 <= 'Z' }

// httpListener is the listener that passes connections to the HTTP server.
type httpListener struct {
	server  *http.Server
	started sync.Once
	conns   chan *httpConn
	closed  chan struct{}
	once    sync.Once
}

// Accept implements net.Listener.
func (p *httpListener) Accept() (net.Conn, error) {
	select {
	case c := <-p.conns:
		return c, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (p *httpListener) Close() error {
	p.once.Do(func() { close(p.closed) })
	return nil
}

// Addr implements net.Listener.
func (p *httpListener) Addr() net.Addr { return &net.TCPAddr{} }

// httpConn is a connection that the HTTP server serves.
type httpConn struct {
	net.Conn
	conn  *conn
	stats *serverCounters

	// sniffedBytes holds the bytes that were read before the connection was recognized as HTTP.
	sniffedBytes []byte
	state        atomic.Int32 // an http.ConnState
	ended        chan struct{}

	// cachedCallConn keeps the connection of Server.Execute between calls, for reuse.
	cachedCallConn atomic.Pointer[inProcessConn]
}

// httpConnOf returns the connection of the HTTP request whose context is ctx, or nil for other contexts.
func httpConnOf(ctx context.Context) *httpConn {
	if c, ok := ctx.Value(connContextKey{}).(*conn); ok {
		// No lock is needed, because c.http is set before the HTTP server gets the connection.
		return c.http
	}
	return nil
}

// sourceOf returns the Request.Source for the calls of the HTTP request whose context is ctx. For other contexts, it
// returns serial.
func sourceOf(ctx context.Context, serial uint64) uint64 {
	if c, ok := ctx.Value(connContextKey{}).(*conn); ok {
		return c.req.Source
	}
	return serial
}

// Read implements net.Conn.
func (c *httpConn) Read(b []byte) (int, error) {
	if len(c.sniffedBytes) > 0 {
		n := copy(b, c.sniffedBytes)
		c.sniffedBytes = c.sniffedBytes[n:]
		c.stats.received.Add(uint64(n))
		return n, nil
	}
	n, err := c.Conn.Read(b)
	c.stats.received.Add(uint64(n))
	return n, err
}

// Write implements net.Conn.
func (c *httpConn) Write(b []byte) (int, error) {
	n, err := c.Conn.Write(b)
	c.stats.sent.Add(uint64(n))
	return n, err
}

// CloseWrite lets the HTTP server signal the end of a connection while the client is still sending.
func (c *httpConn) CloseWrite() error {
	if half, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return errors.ErrUnsupported
}

func (c *httpConn) recordHTTPState(state http.ConnState) {
	c.state.Store(int32(state))
	if state == http.StateClosed || state == http.StateHijacked {
		close(c.ended)
	}
}

// setShutdownReadDeadline is called when the server stops. If the connection's first request has not arrived yet, it
// sets a deadline for that request, so that a silent client does not delay the shutdown. Connections that are idle
// between requests need no deadline, because the HTTP server itself closes them.
func (c *httpConn) setShutdownReadDeadline() {
	if http.ConnState(c.state.Load()) == http.StateNew {
		c.SetReadDeadline(time.Now().Add(drainTimeout))
	}
}

// serveHTTP passes the connection to the HTTP server and waits for its end.
func (c *conn) serveHTTP() {
	port := c.s.http
	hc := &httpConn{Conn: c.nc, conn: c, stats: &c.s.stats, sniffedBytes: c.in.buf[c.in.r:c.in.w], ended: make(chan struct{})}
	c.in = nil
	c.s.mu.Lock()
	c.http = hc
	c.nc.SetDeadline(time.Time{})
	c.s.mu.Unlock()
	port.started.Do(func() {
		c.s.wg.Go(func() { port.server.Serve(port) }) //nolint:errcheck // always http.ErrServerClosed
	})
	select {
	case port.conns <- hc:
		<-hc.ended
		if d := hc.cachedCallConn.Swap(nil); d != nil {
			d.cacheOrClose(nil)
		}
	case <-port.closed:
		c.nc.Close()
	}
}
