// Package nettest runs tests of servers under testing/synctest. Its clock only advances
// while all goroutines wait for each other, so connections must be in memory.
package nettest

import (
	"context"
	"net"
	"os"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/rpc"
)

// networks has the network of each test that Simulate runs.
var networks sync.Map

// Simulate runs a test with a simulated clock, and a network in memory for Listen and
// Dialer. Calls take no time there, so a loop of calls must sleep for time to pass. The
// clock also stands still while a goroutine waits for a mutex.
func Simulate(t *testing.T, test func(*testing.T)) {
	synctest.Test(t, func(t *testing.T) {
		networks.Store(t, &network{listeners: map[string]*listener{}, port: 10000})
		t.Cleanup(func() { networks.Delete(t) })
		test(t)
	})
}

// Listen listens on a port of 127.0.0.1 until the test ends, on a free one if port is 0.
// Outside Simulate, it is a real port.
func Listen(t testing.TB, port int) net.Listener {
	t.Helper()
	addr := &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: port}
	var l net.Listener
	var err error
	if n, simulated := networks.Load(t); simulated {
		l, err = n.(*network).listen(addr)
	} else {
		l, err = net.ListenTCP("tcp4", addr)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return l
}

// Dialer returns the function that connects to the test's listeners. Outside Simulate
// it returns nil, for which clients use TCP.
func Dialer(t testing.TB) func(ctx context.Context, addr string) (net.Conn, error) {
	if n, simulated := networks.Load(t); simulated {
		return n.(*network).dial
	}
	return nil
}

// Client returns a client of a listener, which is closed when the test ends.
func Client(t testing.TB, addr string) *rpc.Client {
	c := rpc.NewClient(addr, rpc.ClientOptions{Timeout: poll.Limit, ConnectTimeout: poll.Limit, Dial: Dialer(t)})
	t.Cleanup(c.Close)
	return c
}

// network connects clients and listeners in memory.
type network struct {
	mu        sync.Mutex
	listeners map[string]*listener // by address
	port      int                  // the last port that was assigned
}

func (n *network) listen(addr *net.TCPAddr) (net.Listener, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if addr.Port == 0 {
		n.port++
		addr.Port = n.port
	}
	if n.listeners[addr.String()] != nil {
		return nil, syscall.EADDRINUSE
	}
	l := &listener{network: n, addr: addr, backlog: make(chan net.Conn, 1024)}
	n.listeners[addr.String()] = l
	return l, nil
}

func (n *network) dial(_ context.Context, addr string) (net.Conn, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	l := n.listeners[addr]
	if l == nil || len(l.backlog) == cap(l.backlog) {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: os.NewSyscallError("connect", syscall.ECONNREFUSED)}
	}
	n.port++
	client, server := connect(&net.TCPAddr{IP: l.addr.IP, Port: n.port}, l.addr)
	l.backlog <- server
	return client, nil
}

type listener struct {
	network *network
	addr    *net.TCPAddr
	backlog chan net.Conn // closed with the listener
}

func (l *listener) Addr() net.Addr { return l.addr }

func (l *listener) Accept() (net.Conn, error) {
	if c, ok := <-l.backlog; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}

func (l *listener) Close() error {
	l.network.mu.Lock()
	defer l.network.mu.Unlock()
	if l.network.listeners[l.addr.String()] != l {
		return net.ErrClosed
	}
	delete(l.network.listeners, l.addr.String())
	close(l.backlog)
	for c := range l.backlog {
		c.Close()
	}
	return nil
}
