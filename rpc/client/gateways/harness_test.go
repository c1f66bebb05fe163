package gateways

import (
	"context"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/wire"
)

// fault is what is wrong with a gateway. The zero value is a healthy one.
type fault struct {
	dead      bool
	frozen    bool          // it accepts connections, and reads nothing
	blackHole bool          // connecting hangs
	delay     time.Duration // of calls, but not of pings
	err       error         // of calls
	level     wire.Readiness
}

// cluster is three simulated gateways and their client. The first call goes to the first gateway.
type cluster struct {
	*testing.T
	client  *Client
	servers [3]*rpc.Server

	mu       sync.Mutex
	faults   [3]fault
	received [3]int   // calls
	executed []uint64 // the arguments of successful calls

	dials     atomic.Int64
	forgotten atomic.Int64 // the first connections, on which nothing arrives any more
}

var addresses = []string{"127.0.0.1:1", "127.0.0.1:2", "127.0.0.1:3"}

func simulate(t *testing.T, name string, test func(*cluster)) {
	t.Run(name, func(t *testing.T) {
		nettest.Simulate(t, func(t *testing.T) {
			c := &cluster{T: t}
			for i := range c.servers {
				c.set(i, fault{})
				defer c.set(i, fault{dead: true})
			}
			c.client = New(addresses, rpc.ClientOptions{Dial: c.dial}, time.Minute)
			defer c.client.Close()
			c.client.next = 0
			test(c)
		})
	})
}

func (c *cluster) dial(ctx context.Context, addr string) (net.Conn, error) {
	if c.fault(slices.Index(addresses, addr)).blackHole {
		<-ctx.Done()
		return nil, ctx.Err()
	}

	conn, err := nettest.Dialer(c.T)(ctx, addr)
	if err != nil {
		return nil, err
	}
	number := c.dials.Add(1)
	return forgettableConn{conn, func() bool { return number <= c.forgotten.Load() }}, nil
}

// forgettableConn discards what is written after a NAT has forgotten it.
type forgettableConn struct {
	net.Conn
	forgotten func() bool
}

func (c forgettableConn) Write(b []byte) (int, error) {
	if c.forgotten() {
		return len(b), nil
	}
	return c.Conn.Write(b)
}

func (c *cluster) fault(i int) fault {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.faults[i]
}

// set changes the fault of a gateway, and starts or stops it if necessary.
func (c *cluster) set(i int, f fault) {
	c.mu.Lock()
	c.faults[i] = f
	c.mu.Unlock()

	switch s := c.servers[i]; {
	case f.dead && s != nil:
		s.Close()
		c.servers[i] = nil
	case !f.dead && s == nil:
		s = rpc.NewServer(rpc.Options{})
		s.HandleUnbounded("call", func(ctx context.Context, r *rpc.Request, out []byte) ([]byte, error) {
			return mpack.AppendNil(out), c.execute(ctx, i, r.Params)
		})
		s.HandleProbe(wire.MethodReadiness, func(context.Context) uint64 { return uint64(c.fault(i).level) })
		go s.Serve(&freezingListener{nettest.Listen(c.T, i+1), func() bool { return c.fault(i).frozen }})
		c.servers[i] = s
	}
	synctest.Wait()
}

func (c *cluster) execute(ctx context.Context, i int, params []byte) error {
	c.mu.Lock()
	c.received[i]++
	f := c.faults[i]
	c.mu.Unlock()

	wait.Sleep(ctx, f.delay)
	if f.err != nil {
		return f.err
	}

	r := mpack.NewReader(params[1:])
	n, err := r.Uint64()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.executed = append(c.executed, n)
	return err
}

// take returns and resets what the gateways have received and executed.
func (c *cluster) take() (received [3]int, executed []uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	received, executed = c.received, c.executed
	c.received, c.executed = [3]int{}, nil
	return received, executed
}

func argument(n int) []byte { return mpack.AppendUint(mpack.AppendArrayHeader(nil, 1), uint64(n)) }

func (c *cluster) call(idempotent bool) (time.Duration, error) {
	began := time.Now()
	_, err := c.client.Call(c.Context(), "call", argument(0), idempotent)
	return time.Since(began), err
}

// calls makes 30 calls over 0.3 seconds, which must succeed, and returns how long they have waited in total.
func (c *cluster) calls(idempotent bool) (waited time.Duration) {
	c.Helper()
	for range 30 {
		time.Sleep(10 * time.Millisecond)
		took, err := c.call(idempotent)
		if err != nil {
			c.Fatal(err)
		}
		waited += took
	}
	return waited
}

// freezingListener has connections that hold back what they read while their gateway is frozen.
type freezingListener struct {
	net.Listener
	frozen func() bool
}

func (l freezingListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	return &freezingConn{conn, l.frozen}, err
}

type freezingConn struct {
	net.Conn
	frozen func() bool
}

func (c freezingConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	for c.frozen() {
		time.Sleep(50 * time.Millisecond)
	}
	return n, err
}
