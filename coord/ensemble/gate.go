package ensemble

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// This file accepts connections with TLS, which only nodes of the cluster may
// open.

// handshakeTimeout is how long a new connection may take to send its first bytes and complete any TLS handshake.
const handshakeTimeout = 10 * time.Second

// recordTypeHandshake is the first byte of a TLS connection.
const recordTypeHandshake = 0x16

// authenticatingListener is a listener that accepts TLS connections from nodes with a certificate of the cluster. Until
// the ensemble is encrypted, it also accepts connections without TLS.
type authenticatingListener struct {
	net.Listener
	certs       *cert.Folder
	isEncrypted func() bool

	accepted       chan net.Conn
	listenerFailed chan struct{} // closed when Listener does not accept any more

	// err is the error of Listener. It is set before listenerFailed is closed.
	err  error
	ctx  context.Context
	stop context.CancelFunc
	wg   sync.WaitGroup
}

// newAuthenticatingListener wraps l in an authenticatingListener, which checks the certificates of clients. If certs is
// nil, it returns l itself.
func newAuthenticatingListener(l net.Listener, certs *cert.Folder, encrypted func() bool) net.Listener {
	if certs == nil {
		return l
	}
	g := &authenticatingListener{Listener: l, certs: certs, isEncrypted: encrypted, accepted: make(chan net.Conn), listenerFailed: make(chan struct{})}
	g.ctx, g.stop = context.WithCancel(context.Background())
	g.wg.Go(g.run)
	return g
}

// Close implements net.Listener. It also ends handshakes.
func (g *authenticatingListener) Close() error {
	err := g.Listener.Close()
	g.stop()
	g.wg.Wait()
	return err
}

// Accept implements net.Listener.
func (g *authenticatingListener) Accept() (net.Conn, error) {
	select {
	case conn := <-g.accepted:
		return conn, nil
	case <-g.listenerFailed:
		return nil, g.err
	}
}

func (g *authenticatingListener) run() {
	for {
		conn, err := g.Listener.Accept()
		if err != nil && !errors.Is(err, net.ErrClosed) {
			// The error may be temporary, such as too many open files, so try again after a pause.
			time.Sleep(10 * time.Millisecond)
			continue
		}
		if err != nil {
			g.err = err
			close(g.listenerFailed)
			return
		}
		g.wg.Go(func() {
			ctx, cancel := context.WithTimeout(g.ctx, handshakeTimeout)
			defer cancel()
			stop := context.AfterFunc(ctx, func() { conn.Close() })
			ready, err := g.authenticateConn(ctx, conn)
			if !stop() || err != nil {
				conn.Close()
				return
			}
			select {
			case g.accepted <- ready:
			case <-g.ctx.Done():
				conn.Close()
			}
		})
	}
}

var errRefused = errors.New("only nodes of the cluster may connect")

// authenticateConn returns conn ready for use, or an error if it is refused. The first byte shows whether the client
// uses TLS.
func (g *authenticatingListener) authenticateConn(ctx context.Context, conn net.Conn) (net.Conn, error) {
	first := make([]byte, 1)
	if _, err := io.ReadFull(conn, first); err != nil {
		return nil, err
	}
	begun := &peekedConn{Conn: conn, peeked: first}
	if first[0] != recordTypeHandshake {
		if g.isEncrypted() {
			return nil, errRefused
		}
		return plainConn{begun, g.isEncrypted}, nil
	}
	secure := tls.Server(begun, &tls.Config{MinVersion: tls.VersionTLS13, GetConfigForClient: g.tlsConfigFor})
	if err := secure.HandshakeContext(ctx); err != nil {
		return nil, err
	}
	if g.certs.Caller(secure.ConnectionState()).Role != cert.Node {
		return nil, errRefused
	}
	return &authenticatedConn{Conn: secure, certs: g.certs, openedAt: time.Now()}, nil
}

// tlsConfigFor returns the TLS configuration for a client. It chooses HTTP/1.1 for clients that offer it, such as curl
// and Prometheus, because a member treats every HTTP/2 connection as gRPC. This does not affect gRPC clients, which
// offer only HTTP/2.
func (g *authenticatingListener) tlsConfigFor(hello *tls.ClientHelloInfo) (*tls.Config, error) {
	if slices.Contains(hello.SupportedProtos, "http/1.1") {
		return g.certs.ServerHTTP1().GetConfigForClient(hello)
	}
	return g.certs.Server().GetConfigForClient(hello)
}

// peekedConn is a connection whose first bytes were read already.
type peekedConn struct {
	net.Conn
	peeked []byte
}

// Read implements net.Conn.
func (c *peekedConn) Read(p []byte) (int, error) {
	if len(c.peeked) > 0 {
		n := copy(p, c.peeked)
		c.peeked = c.peeked[n:]
		return n, nil
	}
	return c.Conn.Read(p)
}

// plainConn is a connection without TLS. It fails once the ensemble is
// encrypted.
type plainConn struct {
	net.Conn
	encrypted func() bool
}

// Read implements net.Conn.
func (c plainConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if err == nil && c.encrypted() {
		return 0, errRefused
	}
	return n, err
}

// Write implements net.Conn.
func (c plainConn) Write(p []byte) (int, error) {
	if c.encrypted() {
		return 0, errRefused
	}
	return c.Conn.Write(p)
}

// authenticatedConn is a connection from a node that has shown its certificate. Its RemoteAddr returns an
// authenticatedAddr, so that handlers can tell that the caller is authenticated. The connection fails once the
// certificate is revoked.
type authenticatedConn struct {
	*tls.Conn
	certs    *cert.Folder
	openedAt time.Time

	// lastVerified is when the certificate was last checked, in nanoseconds since openedAt.
	lastVerified atomic.Int64
}

// recheckCertificate checks the certificate again, at most once a second, and closes the connection if it is no longer
// valid.
func (c *authenticatedConn) recheckCertificate() error {
	now, last := int64(time.Since(c.openedAt)), c.lastVerified.Load()
	if now-last < int64(time.Second) || !c.lastVerified.CompareAndSwap(last, now) {
		return nil
	}
	err := c.certs.Client().VerifyConnection(c.ConnectionState())
	if err != nil {
		c.Close()
	}
	return err
}

// Read implements net.Conn.
func (c *authenticatedConn) Read(p []byte) (int, error) {
	if err := c.recheckCertificate(); err != nil {
		return 0, err
	}
	return c.Conn.Read(p)
}

// Write implements net.Conn.
func (c *authenticatedConn) Write(p []byte) (int, error) {
	if err := c.recheckCertificate(); err != nil {
		return 0, err
	}
	return c.Conn.Write(p)
}

// RemoteAddr implements net.Conn.
func (c *authenticatedConn) RemoteAddr() net.Addr { return authenticatedAddr{c.Conn.RemoteAddr()} }

// authenticatedAddr is the address of a node that has shown its certificate.
type authenticatedAddr struct{ net.Addr }
