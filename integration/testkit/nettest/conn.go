package nettest

import (
	"bytes"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"time"
)

// conn is one end of a connection. Unlike with net.Pipe, and as with TCP, a write
// does not wait for the reader.
type conn struct {
	addr net.Addr
	peer *conn

	changed  *sync.Cond // shared by both ends; its lock guards the other fields
	received bytes.Buffer
	closed   bool
	finished bool        // whether this end writes no more
	deadline time.Time   // the read deadline
	timer    *time.Timer // wakes readers at the deadline
}

func connect(from, to net.Addr) (client, server *conn) {
	changed := sync.NewCond(new(sync.Mutex))
	client, server = &conn{addr: from, changed: changed}, &conn{addr: to, changed: changed}
	client.peer, server.peer = server, client
	return client, server
}

func (c *conn) LocalAddr() net.Addr  { return c.addr }
func (c *conn) RemoteAddr() net.Addr { return c.peer.addr }

func (c *conn) Read(b []byte) (int, error) {
	c.changed.L.Lock()
	defer c.changed.L.Unlock()
	for {
		switch {
		case c.closed:
			return 0, net.ErrClosed
		case !c.deadline.IsZero() && !time.Now().Before(c.deadline):
			return 0, os.ErrDeadlineExceeded
		case c.received.Len() > 0:
			return c.received.Read(b)
		case c.peer.closed, c.peer.finished:
			return 0, io.EOF
		}
		c.changed.Wait()
	}
}

func (c *conn) Write(b []byte) (int, error) {
	c.changed.L.Lock()
	defer c.changed.L.Unlock()
	switch {
	case c.closed:
		return 0, net.ErrClosed
	case c.peer.closed, c.finished:
		return 0, syscall.EPIPE
	}
	c.changed.Broadcast()
	return c.peer.received.Write(b)
}

// CloseWrite closes only the sending side, as with TCP. A server needs that to refuse a client that is still writing,
// whose writes would otherwise fail before it has read the reason.
func (c *conn) CloseWrite() error {
	c.changed.L.Lock()
	defer c.changed.L.Unlock()
	if c.closed {
		return net.ErrClosed
	}
	c.finished = true
	c.changed.Broadcast()
	return nil
}

func (c *conn) Close() error {
	c.changed.L.Lock()
	defer c.changed.L.Unlock()
	if c.closed {
		return net.ErrClosed
	}
	c.closed = true
	c.changed.Broadcast()
	return nil
}

func (c *conn) SetDeadline(t time.Time) error    { return c.SetReadDeadline(t) }
func (c *conn) SetWriteDeadline(time.Time) error { return nil }

func (c *conn) SetReadDeadline(t time.Time) error {
	c.changed.L.Lock()
	defer c.changed.L.Unlock()
	if c.timer != nil {
		c.timer.Stop()
	}
	c.deadline = t
	if !t.IsZero() {
		c.timer = time.AfterFunc(time.Until(t), func() {
			c.changed.L.Lock()
			defer c.changed.L.Unlock()
			c.changed.Broadcast()
		})
	}
	return nil
}
