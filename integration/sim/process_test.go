package sim

import (
	"context"
	"math/rand/v2"
	"net"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
)

// latency is the longest delay of a message, so that faults also hit between the steps of a protocol.
const latency = 4 * time.Millisecond

func delay() { time.Sleep(rand.N(latency)) }

// process is what a server, a proxy or a client has of the network and the coordination service.
type process struct {
	network *network
	session *coordtest.FakeClient // nil for clients
	host    string                // empty if no filter applies to it

	// Guarded by the network's lock.
	isolated bool // its messages are delayed until that ends
	dead     bool
	conns    []net.Conn
}

// network adds latency and faults to the connections of package nettest.
type network struct {
	dial func(ctx context.Context, addr string) (net.Conn, error)

	changed *sync.Cond
	owners  map[string]*process // by the address of a listener or of a connection's end
	filters map[route]filter
}

func (n *network) change(f func()) {
	n.changed.L.Lock()
	defer n.changed.L.Unlock()
	f()
	n.changed.Broadcast()
}

func (p *process) isolate(isolated bool) { p.network.change(func() { p.isolated = isolated }) }

// disconnect closes all connections for good.
func (p *process) disconnect() {
	p.network.change(func() {
		p.dead, p.isolated = true, false // what it has sent may still arrive
		for _, c := range p.conns {
			c.Close()
		}
	})
}

// adopt makes a connection one of this process.
func (p *process) adopt(c net.Conn) *link {
	p.network.change(func() {
		p.network.owners[c.LocalAddr().String()] = p
		p.conns = append(p.conns, c)
		if p.dead {
			c.Close()
		}
	})
	return &link{Conn: c, owner: p}
}

func (p *process) dial(ctx context.Context, addr string) (net.Conn, error) {
	if err := p.awaitRoute(ctx, addr); err != nil {
		return nil, err
	}
	c, err := p.network.dial(ctx, addr)
	if err != nil {
		return nil, err
	}
	return p.adopt(c), nil
}

type listener struct {
	net.Listener
	owner *process
}

func (l listener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	adopted := l.owner.adopt(c)
	adopted.accepted = true
	return adopted, nil
}

// link is a connection that delivers late, and not at all while one of its ends is isolated or a filter applies.
type link struct {
	net.Conn
	owner    *process
	accepted bool // the peer has opened it
	closed   bool // guarded by the network's lock
}

func (l *link) Read(b []byte) (int, error) {
	size, err := l.Conn.Read(b)
	if size == 0 {
		return size, err
	}
	delay()
	n := l.owner.network
	n.changed.L.Lock()
	defer n.changed.L.Unlock()
	peer := n.owners[l.RemoteAddr().String()]
	for !l.closed && !l.owner.dead {
		f := l.filter(peer)
		if f == rejecting {
			return 0, syscall.ECONNRESET
		}

		dropped := f == dropping || f == droppingLarge && size > smallMessage
		isolated := l.owner.isolated || peer != nil && peer.isolated
		if peer == l.owner || !dropped && !isolated {
			return size, err
		}
		n.changed.Wait()
	}
	return 0, net.ErrClosed
}

func (l *link) Close() error {
	l.owner.network.change(func() { l.closed = true })
	return l.Conn.Close()
}

// distant is a coordinator whose requests and answers take time.
type distant struct{ *coordtest.FakeClient }

func (d distant) Get(ctx context.Context, path string) (coord.Node, error) {
	delay()
	defer delay()
	return d.FakeClient.Get(ctx, path)
}

func (d distant) Replace(ctx context.Context, path string, data []byte, version int64) (int64, error) {
	delay()
	defer delay()
	return d.FakeClient.Replace(ctx, path, data, version)
}

// watchLatency returns the longest delay of a notification.
func watchLatency(path string) time.Duration {
	switch {
	case coord.IsLowWaterMark(path):
		return 200 * time.Millisecond
	case strings.HasSuffix(path, "/cht"): // longer than a server takes to return
		return 2 * time.Second
	}
	return 0 // locks would be slow
}

func (d distant) Watch(ctx context.Context, path string) <-chan struct{} {
	from, to := d.FakeClient.Watch(ctx, path), make(chan struct{}, 1)
	if watchLatency(path) == 0 {
		return from
	}
	go func() {
		for {
			select {
			case <-from:
			case <-ctx.Done():
				return
			}
			select {
			case <-time.After(rand.N(watchLatency(path))):
			case <-ctx.Done():
			}
			select {
			case to <- struct{}{}:
			default:
			}
		}
	}()
	return to
}

// connect returns when the coordination service can be reached.
func (p *process) connect(ctx context.Context) (coord.Coordinator, error) {
	if err := p.session.CheckSession(ctx); err != nil {
		return nil, err
	}
	return distant{p.session}, nil
}
