// Package etcd implements coord.Coordinator with an etcd ensemble, which may be
// one that Jubatus hosts (package coord/ensemble) or any other.
//
// # The tree
//
// The path of a node is its key, so etcdctl lists /jubatus as ZooKeeper's
// tools do. Parents are implicit in etcd. A persistent node that is created
// without data, a directory, is therefore recorded outside the tree, under
// /.jubatus/directory, and becomes a key of the tree when data is set. The next
// number for the sequential nodes of each parent is under /.jubatus/sequence. A
// node can be created without a parent, and deleting a node does not delete
// the nodes below it.
//
// # Sessions
//
// A session is a lease whose time to live is the session's timeout. It is
// renewed three times in that period. An outage does not end the session: if
// the ensemble still has the lease afterwards, the session continues;
// otherwise, a new one is created. A session is considered valid while the
// last successful renewal was sent recently enough that the lease cannot have
// expired, with a fifth of the timeout to spare.
//
// An ensemble that is restored from a snapshot can have the session's lease with
// the nodes of an earlier time, such as locks that were released since. The client
// ends such a session.
//
// # Connections
//
// A client is connected to one member at a time, preferably the one on its own
// machine. It changes to another member if a call is refused, cut off, or not
// answered within two seconds, or if the member has lost its leader. A process
// that hosts a member uses it over loopback like any other, so takeover,
// restart and failover need no separate code. A call over loopback takes a
// fraction of a millisecond, much less than the member's own write to disk.
//
// A client adds little to the load of an ensemble in trouble. While answers are
// slow, it sends one request at a time. While there are none, it leaves most
// retries to its session.
package etcd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/connectivity"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/notify"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// Config configures a Client.
type Config struct {
	// Endpoints are client addresses of members, host:port. An ensemble that
	// Jubatus hosts stores a list of its members, which replaces them.
	Endpoints []string

	// Local is the endpoint to try first. If it is empty, a random one is tried first.
	Local string

	// TLS has the certificates for connections to members. If it is nil, they do
	// not use TLS. Insecure is as in Dialer.
	TLS      *cert.Folder
	Insecure bool

	// User and Password are for an etcd with authentication. The user must be
	// permitted to read and write the keys with the Prefixes.
	User, Password string

	// SessionTimeout is how long ephemeral nodes outlive their client, in
	// full seconds, rounded up; 10 s if zero. The ensemble may have a minimum.
	SessionTimeout time.Duration

	// Closed, if not nil, is called once at the end of Close.
	Closed func()

	// Logger receives connection problems and session changes. If it is nil, the default logger is used.
	Logger *slog.Logger
}

// Client is a coord.Coordinator over etcd.
type Client struct {
	config    Config
	logger    *slog.Logger
	endpoints *endpoints

	ctx  context.Context // ends with Close
	stop context.CancelFunc
	wg   wait.Group

	session    *session
	watches    notify.Group                  // by path; all are notified after an outage
	restart    atomic.Pointer[chan struct{}] // closed and replaced when watches must start again
	sequencing chan struct{}                 // full while a sequential node is created
	creator    creator
	closeOnce  sync.Once
	closeErr   error
}

var _ coord.Coordinator = (*Client)(nil)

// Open connects to an ensemble and opens a session. It retries until the context
// ends.
func Open(ctx context.Context, config Config) (*Client, error) {
	if len(config.Endpoints) == 0 {
		return nil, errors.New("open etcd: no endpoints")
	}
	if config.SessionTimeout <= 0 {
		config.SessionTimeout = 10 * time.Second
	}
	if config.Logger == nil {
		config.Logger = slog.Default()
	}
	c := &Client{config: config, logger: config.Logger, sequencing: make(chan struct{}, 1)}
	c.restart.Store(new(make(chan struct{})))
	eps, err := dial(config, c.restored)
	if err != nil {
		return nil, fmt.Errorf("open etcd: %w", err)
	}
	c.endpoints = eps
	c.ctx, c.stop = context.WithCancel(context.Background())
	c.session = newSession(c)
	if err := c.session.open(ctx); err != nil {
		c.stop()
		return nil, errors.Join(c.failure("open", "etcd", err), eps.close())
	}
	c.wg.Go(c.ctx, c.session.run)
	c.wg.Go(c.ctx, c.followConnection)
	c.wg.Go(c.ctx, c.followMembers)
	c.wg.Go(c.ctx, c.keepCompacting)
	return c, nil
}

// Do calls f with a client of the member in use, and a context with the user's
// token. After a transient error it calls f again, until ctx ends.
func (c *Client) Do(ctx context.Context, f func(context.Context, *clientv3.Client) error) error {
	return c.call(ctx, "call", "/", func(ctx context.Context, etcd *clientv3.Client, _ bool) error { return f(ctx, etcd) })
}

// restored is called when the ensemble turns out to have been restored from a snapshot.
func (c *Client) restored() {
	c.session.abandon()
	c.restartWatches()
}

// Endpoint implements coord.Coordinator.
func (c *Client) Endpoint() string { return c.endpoints.connected() }

// Session implements coord.Coordinator.
func (c *Client) Session() coord.Session { return c.session.state() }

// Expire ends the session as if it had timed out. It does not wait: the client deletes the session's nodes and
// opens a new one in the background.
func (c *Client) Expire() {
	if lease, err := c.session.current(); err == nil {
		c.session.replace(lease)
	}
}

// SessionChanges implements coord.Coordinator.
func (c *Client) SessionChanges(ctx context.Context) <-chan struct{} {
	return c.session.changes.Subscribe(ctx, "")
}

// CheckSession implements coord.Coordinator. It renews the lease, which etcd
// refuses once the lease has expired, even if its nodes are not deleted yet.
func (c *Client) CheckSession(ctx context.Context) error {
	ctx, cancel, err := c.begin(ctx, "/")
	if err != nil {
		return fmt.Errorf("check session: %w", err)
	}
	defer cancel()
	lease, err := c.session.current()
	if err == nil {
		err = c.endpoints.probe(ctx, c.session.renewal(lease))
	}
	if err != nil {
		return c.failure("check", "session", c.leaseError(err))
	}
	return nil
}

// Close implements coord.Coordinator. If the ensemble does not answer, the
// session expires later.
func (c *Client) Close() error {
	c.closeOnce.Do(func() {
		c.stop()
		c.wg.Wait()
		c.session.revoke()
		c.closeErr = c.endpoints.close()
		if c.config.Closed != nil {
			c.config.Closed()
		}
	})
	return c.closeErr
}

// followConnection reacts to changes of the connection in use. When it breaks,
// the session is checked at once, which finds another endpoint. When it is
// established, all watches start again.
func (c *Client) followConnection() {
	for c.ctx.Err() == nil {
		ep, inUse := c.endpoints.use()
		conn := ep.client.ActiveConnection()
		ctx, cancel := context.WithCancel(c.ctx)
		stop := context.AfterFunc(inUse, cancel)
		for state := conn.GetState(); conn.WaitForStateChange(ctx, state); {
			if state == connectivity.Ready {
				c.session.checkSoon()
			}
			if state = conn.GetState(); state == connectivity.Ready {
				c.restartWatches()
			}
		}
		stop()
		cancel()
	}
}

// call calls f as endpoints.do does, and adds to an error what the client was
// doing.
func (c *Client) call(ctx context.Context, what, path string, f attempt) error {
	ctx, cancel, err := c.begin(ctx, path)
	if err == nil {
		defer cancel()
		err = c.endpoints.do(ctx, f)
	}
	if err != nil {
		return c.failure(what, path, err)
	}
	return nil
}

// begin returns the context for a call, which also ends when the client is
// closed.
func (c *Client) begin(ctx context.Context, path string) (context.Context, context.CancelFunc, error) {
	if c.ctx.Err() != nil {
		return nil, nil, coord.ErrClosed
	}
	if err := checkPath(path); err != nil {
		return nil, nil, err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	stop := context.AfterFunc(c.ctx, func() { cancel(coord.ErrClosed) })
	return ctx, func() { stop(); cancel(nil) }, nil
}

// failure adds to an error what the client was doing.
func (c *Client) failure(what, path string, err error) error {
	if c.ctx.Err() != nil && errors.Is(err, context.Canceled) {
		err = coord.ErrClosed
	}
	if errors.Is(err, rpctypes.ErrUserEmpty) {
		err = fmt.Errorf("%w: etcd requires a user and a password (JUBATUS_ETCD_USER)", err)
	}
	return fmt.Errorf("%s %s: %w", what, path, err)
}
