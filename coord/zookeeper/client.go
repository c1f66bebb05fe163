// Package zookeeper implements coord.Coordinator with a ZooKeeper ensemble. The
// nodes that it creates are identical to those of the original, so that both
// implementations can be in one cluster, except that they inherit their parent's ACL.
//
// The original's programs exit when a session is lost. A Client opens a new
// session instead.
package zookeeper

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/notify"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// DefaultSessionTimeout is the default of Config.SessionTimeout.
const DefaultSessionTimeout = 10 * time.Second

// Config configures a Client.
type Config struct {
	// Hosts lists the ensemble's servers, host:port separated by commas. The
	// default port is 2181. The list may end with a path, which then contains all
	// nodes. All addresses of a name are tried.
	Hosts string
	// SessionTimeout is the session timeout to request, which the ensemble may
	// change. Open waits at most this long for a connection, and then takes up to
	// a few seconds to find out why there is none.
	SessionTimeout time.Duration
	Logger         *slog.Logger

	// User and Password are a login of the scheme digest. There is none if User is empty.
	User, Password string
	// TLS, if not nil, secures the connections. Without a ServerName, each server's
	// certificate must be valid for its name in Hosts.
	TLS *tls.Config
}

// Client is a coord.Coordinator over ZooKeeper.
type Client struct {
	conn   *zk.Conn
	events <-chan zk.Event // closed when all goroutines of conn have ended
	root   string          // prefix of every path
	log    *slog.Logger
	dialer *dialer

	user        string    // the login's user; empty if there is none
	maskWarning sync.Once // warns once about ACL entries that cannot be inherited

	ctx  context.Context // ends with Close
	stop context.CancelFunc
	wg   sync.WaitGroup

	sessions notify.Group // changes of the session, with the key ""

	mu         sync.Mutex
	session    session
	generation chan struct{} // closed and replaced when the connection state changes
	watches    map[string]*watch
	closing    sync.Once
	closed     bool
}

var _ coord.Coordinator = (*Client)(nil)

// Open connects to an ensemble and opens a session.
func Open(ctx context.Context, cfg Config) (*Client, error) {
	hosts, root, err := parseHosts(cfg.Hosts)
	if err != nil {
		return nil, err
	}
	if cfg.SessionTimeout <= 0 {
		cfg.SessionTimeout = DefaultSessionTimeout
	}
	log := cfg.Logger
	if log == nil {
		log = slog.Default()
	}
	c := &Client{
		root: root, log: log, user: cfg.User,
		generation: make(chan struct{}),
		watches:    map[string]*watch{},
	}
	c.ctx, c.stop = context.WithCancel(context.Background())
	c.dialer = &dialer{
		ctx: c.ctx, tls: cfg.TLS,
		hosts:        &hostProvider{ctx: c.ctx, lookup: net.DefaultResolver.LookupHost},
		replyTimeout: max(time.Second, cfg.SessionTimeout/3), sessionTimeout: cfg.SessionTimeout,
	}
	failed := fmt.Sprintf("cannot connect zk in %g sec: %s", cfg.SessionTimeout.Seconds(), cfg.Hosts)
	limited, cancel := context.WithTimeout(ctx, cfg.SessionTimeout)
	defer cancel()
	c.conn, c.events, err = zk.Connect(hosts, cfg.SessionTimeout,
		zk.WithHostProvider(c.dialer.hosts),
		zk.WithDialer(c.dialer.dial),
		zk.WithEventCallback(c.onEvent),
		zk.WithLogger(logger{log}),
		zk.WithLogInfo(false),
	)
	if err != nil {
		c.stop()
		return nil, fmt.Errorf("%s: %w", failed, err)
	}
	if _, err := c.connected(limited); err != nil {
		c.Close()
		if ctx.Err() == nil {
			err = timeoutError(c.dialer.diagnose(ctx))
		}
		return nil, fmt.Errorf("%s: %w", failed, err)
	}
	if err := c.logIn(ctx, cfg); err != nil {
		c.Close()
		return nil, err
	}
	c.wg.Add(1)
	go c.ping()
	return c, nil
}

// logIn sends the login, if any, and checks that the ensemble accepts requests and has the
// root. No other request may precede it, because a server that enforces logins would end the session.
// The library repeats the login on each later connection.
func (c *Client) logIn(ctx context.Context, cfg Config) error {
	// A short session timeout would not suffice for the first requests to a server that has just started.
	ctx, cancel := context.WithTimeout(ctx, max(cfg.SessionTimeout, DefaultSessionTimeout))
	defer cancel()
	if c.user != "" {
		_, err := call(ctx, c, false, func() (struct{}, error) {
			return struct{}{}, c.conn.AddAuth("digest", []byte(c.user+":"+cfg.Password))
		})
		if err != nil {
			return err
		}
	}
	_, err := call(ctx, c, false, func() (*zk.Stat, error) {
		_, stat, err := c.conn.Get(c.full("/"))
		return stat, err
	})
	switch {
	case errors.Is(err, coord.ErrNoNode):
		return fmt.Errorf("ZooKeeper has no node %s, with which the list of hosts ends: create it, for example with zkCli.sh", c.root)
	case errors.Is(err, zk.ErrNoAuth):
		return nil // the nodes below it have their own ACLs
	}
	return err
}

// Endpoint implements coord.Coordinator.
func (c *Client) Endpoint() string {
	c.mu.Lock()
	connected := c.session.connected && !c.closed
	c.mu.Unlock()
	if !connected {
		return ""
	}
	return c.dialer.server()
}

// Close implements coord.Coordinator.
func (c *Client) Close() error {
	c.closing.Do(func() {
		c.mu.Lock()
		c.closed = true
		c.connectionChanged()
		c.mu.Unlock()
		c.stop()
		c.conn.Close()   // waits a moment for the service to end the session
		c.dialer.close() // ends the connection in any case
		for range c.events {
		}
		c.wg.Wait()
		c.sessions.Notify("")
	})
	return nil
}

// connected waits until there is a connection with a session. It returns a
// channel that is closed when the connection changes.
func (c *Client) connected(ctx context.Context) (changed <-chan struct{}, err error) {
	for {
		c.mu.Lock()
		ready, closed, generation := c.session.connected, c.closed, c.generation
		c.mu.Unlock()
		switch {
		case closed:
			return nil, coord.ErrClosed
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case ready:
			return generation, nil
		}
		if !wait.For(ctx, generation) {
			return nil, ctx.Err()
		}
	}
}

// connectionChanged wakes all goroutines that wait for the connection to
// change. The caller holds the lock.
func (c *Client) connectionChanged() {
	close(c.generation)
	c.generation = make(chan struct{})
}

// call calls f, which takes no context. If f fails because the connection is
// lost, call calls it again, unless once is set. It returns when the context
// ends, even if f has not returned; the operation may or may not be carried
// out.
func call[T any](ctx context.Context, c *Client, once bool, f func() (T, error)) (T, error) {
	var none T
	for {
		changed, err := c.connected(ctx)
		if err != nil {
			return none, unavailable(err)
		}
		value, err := attempt(ctx, c, f)
		switch {
		case !lostConnection(err):
			return value, c.translate(err)
		case c.ctx.Err() != nil:
			return none, coord.ErrClosed
		case once:
			return none, c.translate(err)
		}
		// The library may not have reported the change of the connection yet.
		select {
		case <-changed:
		case <-time.After(50 * time.Millisecond):
		case <-ctx.Done():
			return none, unavailable(ctx.Err())
		}
	}
}

// maxData is the size of a node's data that fits into a request, with ZooKeeper's default for jute.maxbuffer.
const maxData = 1<<20 - 1024

// write is like call for a request with data. A server closes the connection if the data is too large, so an oversized
// request is not retried.
func write[T any](ctx context.Context, c *Client, data []byte, once bool, f func() (T, error)) (T, error) {
	large := len(data) > maxData
	value, err := call(ctx, c, once || large, f)
	if large && (lostConnection(err) || errors.Is(err, zk.ErrShortBuffer) || errors.As(err, new(*net.OpError))) {
		err = fmt.Errorf("ZooKeeper has not accepted %d bytes; its default limit is 1 MB (jute.maxbuffer): %w", len(data), err)
	}
	return value, err
}

// attempt calls f once. It returns early if the context ends or the client is
// closed.
func attempt[T any](ctx context.Context, c *Client, f func() (T, error)) (value T, err error) {
	c.mu.Lock()
	if c.closed {
		c.mu.Unlock()
		return value, coord.ErrClosed
	}
	c.wg.Add(1)
	c.mu.Unlock()
	type result struct {
		value T
		err   error
	}
	results := make(chan result, 1)
	go func() {
		defer c.wg.Done()
		value, err := f()
		results <- result{value, err}
	}()
	select {
	case r := <-results:
		return r.value, r.err
	case <-ctx.Done():
		return value, unavailable(ctx.Err())
	case <-c.ctx.Done():
		return value, coord.ErrClosed
	}
}

func unavailable(err error) error {
	if errors.Is(err, coord.ErrClosed) {
		return err
	}
	return fmt.Errorf("ZooKeeper does not answer: %w", err)
}

// lostConnection reports whether an operation failed because the connection was
// lost. It may have been carried out all the same.
func lostConnection(err error) bool {
	return errors.Is(err, zk.ErrConnectionClosed) || errors.Is(err, zk.ErrNoServer) ||
		errors.Is(err, zk.ErrSessionExpired) || errors.Is(err, zk.ErrSessionMoved) ||
		errors.Is(err, zk.ErrClosing)
}

// authenticationRequired is the text of ZooKeeper's error SESSIONCLOSEDREQUIRESASLAUTH. The library has
// neither a value nor a type for it.
const authenticationRequired = "unknown error: -124"

// translate converts errors of the library to those of package coord, and explains refusals.
func (c *Client) translate(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, zk.ErrNoNode):
		return coord.ErrNoNode
	case errors.Is(err, zk.ErrNodeExists):
		return coord.ErrExists
	case errors.Is(err, zk.ErrBadVersion):
		return coord.ErrChanged
	case errors.Is(err, zk.ErrSessionExpired):
		return coord.ErrNoSession
	case errors.Is(err, zk.ErrNoAuth) && c.user == "":
		return fmt.Errorf("%w: ZooKeeper's ACL denies this client access, and it has no login (JUBATUS_ZOOKEEPER_USER)", err)
	case errors.Is(err, zk.ErrNoAuth):
		return fmt.Errorf("%w: ZooKeeper's ACL denies access: the user or password is wrong, or the login lacks the permission. "+
			"A new password must first be added to the ACLs; see docs/zookeeper.md", err)
	case errors.Is(err, zk.ErrAuthFailed):
		return fmt.Errorf("%w: ZooKeeper does not accept digest logins, and SASL is not supported", err)
	case err.Error() == authenticationRequired && c.user == "":
		return errors.New("ZooKeeper requires authentication: a digest login (JUBATUS_ZOOKEEPER_USER), " +
			"a client certificate, or SASL, which is not supported")
	case err.Error() == authenticationRequired:
		return errors.New("ZooKeeper requires other authentication than a digest login: a client certificate, or SASL, which is not supported")
	}
	return err
}

// logger writes the library's messages at debug level. Client logs what operators
// need.
type logger struct{ log *slog.Logger }

func (l logger) Printf(format string, args ...any) {
	l.log.Debug("zookeeper: " + fmt.Sprintf(format, args...))
}
