package zookeeper

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"net"
	"slices"
	"sync"
	"time"
)

// dialer dials the library's connections and records the handshake. That is
// needed because the library does not report the negotiated session timeout,
// and has a very long timeout for a server that accepts a connection but does
// not reply.
//
// A server that has lost its data, or was restored, closes the connections of a client that has seen
// later transactions, and the library would try again forever. When servers have done so for a session's
// timeout, the dialer makes the handshake that of an expired session, after which the library starts over.
type dialer struct {
	ctx            context.Context // ends attempts to connect
	hosts          *hostProvider
	tls            *tls.Config   // nil for none
	replyTimeout   time.Duration // for the server's reply to the handshake
	sessionTimeout time.Duration

	mu       sync.Mutex
	current  *connection
	closed   bool
	refused  time.Duration // for how long servers have accepted connections without replying
	accepted time.Time     // when a server last accepted a connection
}

// The offsets of the last transaction and of the password in a client's handshake, which begins with its length and the
// protocol version. The timeout, the session's id and the password's length are between them.
const (
	transactionAt = 8
	passwordAt    = 32
)

// maxPause exceeds the library's pause between two connections. A longer gap means that no server was running.
const maxPause = 2 * time.Second

// maxReply is more than the length of any reply to the handshake. The library allocates as much as a reply announces.
const maxReply = 1024

var errNotZooKeeper = errors.New("the server does not answer like ZooKeeper")

// replyLen is the length of the recorded part of a server's reply to the
// handshake: its length, the protocol version and the session timeout, of 4
// bytes each, and the session's id, of 8 bytes.
const replyLen = 20

// connection is a connection to a server.
type connection struct {
	net.Conn
	replyTimeout time.Duration
	expire       bool // whether to give up the session

	mu    sync.Mutex
	sent  time.Time // when the handshake was sent
	reply []byte    // the beginning of the reply
}

// dial connects to the address that the host provider has just selected.
func (d *dialer) dial(_, address string, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(d.ctx, d.replyTimeout)
	defer cancel()
	conn, err := connect(ctx, address, timeout, forServer(d.tls, d.hosts.server))
	if err != nil {
		return nil, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed {
		conn.Close()
		return nil, net.ErrClosed
	}
	if d.current != nil {
		d.current.Close() // the library does not close it when a session expires
	}
	d.refused += min(time.Since(d.accepted), maxPause)
	d.accepted = time.Now()
	if d.current == nil || d.current.replied() {
		d.refused = 0
	}
	d.current = &connection{Conn: conn, replyTimeout: d.replyTimeout, expire: d.refused > d.sessionTimeout}
	return d.current, nil
}

// connect opens a TCP connection within a timeout. Unless config is nil, it then completes a TLS handshake.
func connect(ctx context.Context, address string, timeout time.Duration, config *tls.Config) (net.Conn, error) {
	conn, err := (&net.Dialer{Timeout: timeout}).DialContext(ctx, "tcp", address)
	if err != nil || config == nil {
		return conn, err
	}
	secure := tls.Client(conn, config)
	if err := secure.HandshakeContext(ctx); err != nil {
		conn.Close()
		return nil, err
	}
	return secure, nil
}

// forServer returns a configuration that verifies the name in a server's host:port, or nil if config is nil.
func forServer(config *tls.Config, server string) *tls.Config {
	if config == nil {
		return nil
	}
	host, _, _ := net.SplitHostPort(server) // dialing reports a malformed address
	config = config.Clone()
	config.ServerName = cmp.Or(config.ServerName, host)
	return config
}

// close closes the current connection and all later ones.
func (d *dialer) close() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.closed = true
	if d.current != nil {
		d.current.Close()
	}
}

// server returns the address of the newest connection's server.
func (d *dialer) server() string {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.current == nil {
		return ""
	}
	return d.current.RemoteAddr().String()
}

// handshake returns the newest connection's session and timeout, and when it
// sent the handshake.
func (d *dialer) handshake() (session int64, timeout time.Duration, sent time.Time) {
	d.mu.Lock()
	conn := d.current
	d.mu.Unlock()
	conn.mu.Lock()
	defer conn.mu.Unlock()
	if len(conn.reply) < replyLen {
		return 0, 0, conn.sent
	}
	milliseconds := binary.BigEndian.Uint32(conn.reply[8:])
	return int64(binary.BigEndian.Uint64(conn.reply[12:])), time.Duration(milliseconds) * time.Millisecond, conn.sent
}

// Write records when the handshake was sent.
func (c *connection) Write(b []byte) (int, error) {
	c.mu.Lock()
	if c.sent.IsZero() {
		c.sent = time.Now()
		if c.expire && len(b) > passwordAt {
			b = slices.Clone(b)
			clear(b[transactionAt : transactionAt+8])
			b[passwordAt] ^= 0xff
		}
	}
	c.mu.Unlock()
	return c.Conn.Write(b)
}

// Read records the beginning of the reply to the handshake.
func (c *connection) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.mu.Lock()
	defer c.mu.Unlock()
	if missing := replyLen - len(c.reply); missing > 0 {
		c.reply = append(c.reply, b[:min(n, missing)]...)
	}
	if len(c.reply) >= 4 && binary.BigEndian.Uint32(c.reply) > maxReply {
		return 0, errNotZooKeeper
	}
	return n, err
}

func (c *connection) replied() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.reply) >= replyLen
}

// SetReadDeadline limits the time for the reply to the handshake.
func (c *connection) SetReadDeadline(t time.Time) error {
	if limit := time.Now().Add(c.replyTimeout); !c.replied() && (t.IsZero() || t.After(limit)) {
		t = limit
	}
	return c.Conn.SetReadDeadline(t)
}
