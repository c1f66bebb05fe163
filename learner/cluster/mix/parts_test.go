package mix

import (
	"bytes"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// answering is a server with nothing but transfers.
type answering struct {
	*chunkedTransfers
	server *rpc.Server
	addr   string
	pool   *rpc.Pool // for calling it

	released atomic.Int32 // results
}

// startAnswering runs a server until the test ends. Its methods: echo returns the argument, fail
// an error, slow takes long, stuck does not get the model, and panics panics.
func startAnswering(t testing.TB) *answering {
	t.Helper()
	l := nettest.Listen(t, 0)
	n := &answering{server: rpc.NewServer(rpc.Options{}), addr: l.Addr().String()}
	n.chunkedTransfers = newChunkedTransfers()
	n.partSize = 4
	release := func() { n.released.Add(1) }
	ended := make(chan struct{})
	n.registerChunkedMethods(n.server, map[string]*chunkedMethod{
		"echo": {do: func(b []byte, _ func()) (payload, error) {
			return payload{bytes: bytes.Clone(b), release: release}, nil
		}},
		"fail": {do: func([]byte, func()) (payload, error) { return payload{}, errors.New("no") }},
		"slow": {do: func(b []byte, working func()) (payload, error) {
			working()
			time.Sleep(3 * keepaliveInterval)
			return payload{bytes: b, release: release}, nil
		}},
		"stuck": {do: func([]byte, func()) (payload, error) {
			<-ended
			return payload{release: release}, nil
		}},
		"panics": {do: func([]byte, func()) (payload, error) { panic("broken") }},
	})
	n.pool = newTestPool()
	served := make(chan error, 1)
	go func() { served <- n.server.Serve(l) }()
	t.Cleanup(func() {
		close(ended)
		n.pool.Close()
		n.close()
		n.server.Close()
		<-served
	})
	return n
}

func newTestPool() *rpc.Pool {
	return rpc.NewPool(rpc.PoolOptions{Client: rpc.ClientOptions{Timeout: poll.Limit}})
}

func (n *answering) count() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return len(n.open)
}

func TestCallInParts(t *testing.T) {
	n := startAnswering(t)
	calls := int32(0)
	rapid.Check(t, func(rt *rapid.T) {
		n.partSize = rapid.IntRange(1, 9).Draw(rt, "size")
		argument := rapid.SliceOfN(rapid.Byte(), 0, 40).Draw(rt, "argument")
		before := n.server.Stats().Requests
		got, err := n.call(t.Context(), n.pool, n.addr, "echo", argument, nil)
		if err != nil || !bytes.Equal(got, argument) {
			rt.Fatalf("got %x, %v", got, err)
		}
		parts := uint64(max(1, (len(argument)+n.partSize-1)/n.partSize))
		if requests := n.server.Stats().Requests - before; requests != 2*parts-1 {
			rt.Fatalf("%d requests for %d parts in each direction", requests, parts)
		}
		calls++
	})
	if n.count() > 0 || n.released.Load() != calls {
		t.Errorf("%d transfers are open, %d of %d results released", n.count(), n.released.Load(), calls)
	}
}

func TestCallFails(t *testing.T) {
	tests := []struct {
		method string
		want   string
	}{
		{"slow", "<nil>"},
		{"fail", "no"},
		{"stuck", "request timed out"},
		{"panics", "internal error"},
		{"unknown", "no method error"},
	}
	for _, tt := range tests {
		t.Run(tt.method, func(t *testing.T) {
			nettest.Simulate(t, func(t *testing.T) {
				n := startAnswering(t)
				pool := rpc.NewPool(rpc.PoolOptions{Client: rpc.ClientOptions{Timeout: 2 * keepaliveInterval, Dial: nettest.Dialer(t)}})
				defer pool.Close()
				_, err := n.call(t.Context(), pool, n.addr, tt.method, []byte("argument"), nil)
				if fmt.Sprint(err) != tt.want {
					t.Errorf("%v, want %s", err, tt.want)
				}
			})
		})
	}
}

// put sends one part as another server does.
func (n *answering) put(t *testing.T, id uint64, method string, size, offset int, part string) ([]byte, error) {
	t.Helper()
	params, err := rpc.AppendArgs(nil, id, method, size, offset, part)
	if err != nil {
		t.Fatal(err)
	}
	return n.pool.Call(t.Context(), n.addr, 0, "put_part", params)
}

func (n *answering) get(t *testing.T, id uint64) ([]byte, error) {
	t.Helper()
	return n.pool.Call(t.Context(), n.addr, 0, "get_part", append(mpack.AppendUint([]byte{0x92}, id), 100))
}

// Transfers that the other server does not continue expire.
func TestExpiry(t *testing.T) {
	n := startAnswering(t)
	n.expiry = 20 * time.Millisecond
	if b, err := n.put(t, 1, "echo", 9, 0, "part"); err != nil || string(b) != "\xc0" {
		t.Fatalf("%x, %v", b, err)
	}
	if b, err := n.put(t, 2, "echo", 5, 0, "whole"); err != nil || string(b) != "\x92\x05\xa4whol" {
		t.Fatalf("%x, %v", b, err)
	}
	poll.Until(t, "both have expired", func() bool { return n.count() == 0 && n.released.Load() == 1 })
	if _, err := n.put(t, 1, "echo", 9, 4, "part"); fmt.Sprint(err) != errTransferExpired.Error() {
		t.Error(err)
	}
	if _, err := n.get(t, 2); fmt.Sprint(err) != errTransferExpired.Error() {
		t.Error(err)
	}
}

func TestMaxTransfers(t *testing.T) {
	n := startAnswering(t)
	for i := range maxTransfers + 5 {
		_, err := n.put(t, uint64(i), "echo", 5, 0, "whole")
		if (err != nil) != (i >= maxTransfers) {
			t.Errorf("transfer %d: %v", i, err)
		}
	}
	if n.released.Load() != 5 {
		t.Errorf("%d results released", n.released.Load())
	}
	// Small payloads need no transfer.
	if b, err := n.put(t, 1000, "echo", 1, 0, "x"); err != nil || string(b) != "\x92\x01\xa1x" {
		t.Errorf("%x, %v", b, err)
	}
	n.close()
	if n.released.Load() != maxTransfers+6 {
		t.Errorf("%d results released", n.released.Load())
	}
	if b, err := n.put(t, 1000, "echo", 1, 0, "x"); err != nil || string(b) != "\x92\x01\xa1x" {
		t.Errorf("after close: %x, %v", b, err)
	}
}

func TestWrongParts(t *testing.T) {
	n := startAnswering(t)
	tests := []struct {
		name         string
		size, offset int
		part         string
	}{
		{"too long", 9, 4, "123456"},
		{"another size", 10, 4, "x"},
		{"another offset", 9, 5, "x"},
	}
	for i, tt := range tests {
		if _, err := n.put(t, uint64(i), "echo", 9, 0, "part"); err != nil {
			t.Fatal(err)
		}
		if _, err := n.put(t, uint64(i), "echo", tt.size, tt.offset, tt.part); fmt.Sprint(err) != errPartsMismatch.Error() {
			t.Errorf("%s: %v", tt.name, err)
		}
	}
	if _, err := n.put(t, 9, "echo", 1<<62, 0, "x"); err != nil { // allocates little
		t.Error(err)
	}
	if _, err := n.get(t, 9); fmt.Sprint(err) != errPartsMismatch.Error() {
		t.Error(err)
	}
}

// A server that stops in the middle of a transfer fails the call.
func TestOtherNodeStops(t *testing.T) {
	for _, after := range []uint64{1, 2, 4, 5} { // of 3 requests with the argument and 2 more for the result
		n := startAnswering(t)
		n.partSize = 3
		stopped := make(chan struct{})
		go func() {
			defer close(stopped)
			for n.server.Stats().Requests < after {
				time.Sleep(10 * time.Microsecond)
			}
			n.server.Close()
		}()
		got, err := n.call(t.Context(), n.pool, n.addr, "echo", bytes.Repeat([]byte("abc"), 10_000), nil)
		<-stopped
		if err == nil || got != nil {
			t.Errorf("after %d requests: %d bytes, %v", after, len(got), err)
		}
	}
}

func FuzzParts(f *testing.F) {
	f.Add([]byte("\x95\x01\xa4echo\x05\x00\xa5whole"), []byte("\x92\x01\x09"))
	f.Add([]byte("\x95\x01\xa4echo\x09\x00\xa5whole"), []byte("\x95\x01\xa4echo\x09\x05\xa4part"))
	n := startAnswering(f)
	n.services = map[string]*chunkedMethod{"echo": n.services["echo"]}
	n.expiry = time.Millisecond
	f.Fuzz(func(t *testing.T, first, second []byte) {
		n.server.Call(t.Context(), "put_part", first)
		n.server.Call(t.Context(), "put_part", second)
		n.server.Call(t.Context(), "get_part", second)
	})
}

func BenchmarkTransfer(b *testing.B) {
	n := startAnswering(b)
	n.pool = rpc.NewPool(rpc.PoolOptions{})
	defer n.pool.Close()
	model := make([]byte, 256<<20)
	n.services = map[string]*chunkedMethod{
		"get": {do: func([]byte, func()) (payload, error) { return payload{bytes: model}, nil }},
		"put": {do: func([]byte, func()) (payload, error) { return payload{}, nil }},
	}
	for _, size := range []int{1<<20 - 100, 2 << 20, 4 << 20} {
		n.partSize = size
		for method, argument := range map[string][]byte{"get": nil, "put": model} {
			b.Run(fmt.Sprint(method, size), func(b *testing.B) {
				b.SetBytes(int64(len(model)))
				for b.Loop() {
					if _, err := n.call(b.Context(), n.pool, n.addr, method, argument, nil); err != nil {
						b.Fatal(err)
					}
				}
			})
		}
	}
}
