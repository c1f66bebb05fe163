// Package gateways calls a cluster through any of its gateways. The Go client and the commands use it.
//
// A Client spreads calls over the gateways that work. But updates that are made one after another stay on one connection
// to one gateway, because a gateway keeps only the updates of one connection on one server.
//
// If a call fails, the table of outcomes decides whether another gateway gets it. Three mechanisms deal with a gateway
// that hangs:
//
//   - An update only goes to a gateway that has just answered, if necessary a ping.
//   - A slow query is hedged: a second gateway gets it, too, and the first answer counts. The hedge is postponed
//     while a healthy gateway has announced the reply, which means that two servers have the query already.
//   - A gateway with waiting calls is pinged. Its calls fail if it stays silent while another one answers.
//
// A gateway answers a ping with its readiness, and gets calls only while that report is recent. One that is not
// ready or cut off from its cluster is avoided for as long as a better one answers.
//
// With a single address, none of this happens: each call is sent once, and there are no pings.
// The Python client follows the same rules, in _gateways.py and _failover.py.
package gateways

import (
	"context"
	"crypto/tls"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/limits/idle"
	"github.com/jubatus/jubatus-go/rpc/limits/overload"
	"github.com/jubatus/jubatus-go/rpc/wire/attemptid"
)

// The pool of a gateway has the connections for queries, then the one for pings, and then those for updates.
const (
	// connections is the maximum number of connections that the queries to one gateway share.
	connections = 8

	// updateConnections is the maximum number of connections for updates. It is high, because a gateway can spread
	// concurrent updates over its servers only if they have connections of their own.
	updateConnections = 64

	firstUpdateConnection = connections + 1
	poolSize              = firstUpdateConnection + updateConnections
)

// Split returns the items of a list with commas, without surrounding spaces, empty items and duplicates.
// A text without any item is returned as the only one, so that it is reported like any invalid address.
func Split(list string) []string {
	var items []string
	for item := range strings.SplitSeq(list, ",") {
		item = strings.TrimSpace(item)
		if item != "" && !slices.Contains(items, item) {
			items = append(items, item)
		}
	}
	if items == nil {
		return []string{list}
	}
	return items
}

// Client calls the gateways of one cluster. It is safe for concurrent use.
type Client struct {
	all      []*gateway
	gate     overload.Gate
	discards *attemptid.Outbox

	ctx      context.Context // ends with Close
	stop     context.CancelFunc
	monitors sync.WaitGroup

	mu      sync.Mutex
	updated *gateway      // the gateway of the latest update; nil before the first
	next    int           // the index of the gateway that wins a tie
	pinged  chan struct{} // closed and replaced whenever a ping ends
}

// gateway is one address of a Client.
type gateway struct {
	addr    string
	options rpc.ClientOptions
	pool    *rpc.Pool
	wake    chan struct{} // asks the monitor for a ping

	// Client.mu guards the following fields.
	health  health
	leases  map[*Lease]struct{}
	conns   [poolSize]*rpc.Client  // the connections that the pool has returned last; nil if there is none
	calls   [poolSize]int          // the number of leases of each connection
	updates [updateConnections]int // for each connection for updates, how many of its leases are for updates
	wanted  bool                   // whether a call has used or avoided the gateway since the last ping
}

// New returns a Client for one or more addresses, which must be closed. It connects when it is first used, and
// keeps an idle connection for at most the duration of expire.
func New(addrs []string, options rpc.ClientOptions, expire time.Duration) *Client {
	// The random start spreads programs that make only one call.
	c := &Client{next: rand.IntN(len(addrs)), pinged: make(chan struct{})}
	c.ctx, c.stop = context.WithCancel(context.Background())
	c.discards = attemptid.NewOutbox(c.sendDiscard)
	if len(addrs) > 1 && options.Dial == nil {
		options.Dial = dialWithoutLinger
	}

	for _, addr := range addrs {
		g := &gateway{addr: addr, options: options, wake: make(chan struct{}, 1), leases: map[*Lease]struct{}{}}
		if options.TLS != nil {
			g.options.TLS = func() *tls.Config { return withServerName(options.TLS(), addr) }
		}
		g.pool = rpc.NewPool(rpc.PoolOptions{Client: g.options, Expire: idle.Limit(expire, options.TLS), Conns: poolSize})
		c.all = append(c.all, g)
	}

	if c.Several() {
		for _, g := range c.all {
			c.monitors.Go(func() { c.monitor(g) })
		}
	}
	return c
}

// Several reports whether there is more than one gateway.
func (c *Client) Several() bool { return len(c.all) > 1 }

// Connect returns an error unless a gateway can be reached. Calls do not need it, but without it their timeout
// includes the time for connecting.
func (c *Client) Connect(ctx context.Context) error {
	if c.Several() {
		_, err := c.find(ctx, nil, freshFor, nil)
		return err
	}

	l, err := c.lease(c.all[0], updateLane)
	if err != nil {
		return err
	}
	defer l.Release()
	return l.Conn.Ready(ctx)
}

// Close ends all calls.
func (c *Client) Close() {
	c.discards.Flush()
	c.discards.Close()
	c.stop()
	for _, g := range c.all {
		g.pool.Close()
	}
	c.monitors.Wait()
}

// dialWithoutLinger returns a connection that discards unsent data when it is closed. Otherwise, the kernel would
// deliver an abandoned update when a network partition ends, after the caller's later updates.
func dialWithoutLinger(ctx context.Context, addr string) (net.Conn, error) {
	var dialer net.Dialer
	conn, err := dialer.DialContext(ctx, "tcp", addr)
	if tcp, ok := conn.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0) // the connection also works without it
	}
	return conn, err
}

// withServerName returns a configuration that verifies the host of an address, unless config names the server or is nil.
func withServerName(config *tls.Config, addr string) *tls.Config {
	if config == nil || config.ServerName != "" || config.InsecureSkipVerify {
		return config
	}
	config = config.Clone()
	config.ServerName, _, _ = net.SplitHostPort(addr) // connecting has validated the address
	return config
}
