package rpc

import (
	"bytes"
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/certtest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/rpc/access"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/access/role"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// rawServer answers at once and later.
func rawServer(idle time.Duration, certs *cert.Folder) *Server {
	policy := &access.Policy{Settings: access.Settings{Certs: certs}, Role: func(string) role.Role { return role.Node }}
	s := NewServer(Options{RawSyscalls: true, IdleTimeout: idle, Access: policy})
	s.Handle("echo", echo)
	s.HandleAsync("later", func(_ context.Context, req *Request, reply *Reply) {
		params := bytes.Clone(req.Params)
		go func() {
			var b Batch
			reply.Send(&b, params)
			b.Flush()
		}()
	})
	return s
}

// Servers and clients with raw system calls behave like others: many calls at
// once, messages larger than a socket's buffer, idle timeouts, shutdown.
func TestRawSyscalls(t *testing.T) {
	need.Long(t)
	t.Run("plain", func(t *testing.T) { testRawSyscalls(t, nil) })
	t.Run("tls", func(t *testing.T) { testRawSyscalls(t, certtest.New(t).Node(t, "node")) })
}

func testRawSyscalls(t *testing.T, certs *cert.Folder) {
	addr := serve(t, rawServer(0, certs))
	var calls sync.WaitGroup
	for _, size := range []int{1, 1000, 1 << 20, 20 << 20} {
		params := mpack.AppendRaw(mpack.AppendArrayHeader(nil, 1), make([]byte, size))
		for _, method := range []string{"echo", "later"} {
			c := NewClient(addr, ClientOptions{RawSyscalls: size > 1000, Timeout: time.Minute, TLS: certs.Client})
			t.Cleanup(func() { c.Close() })
			for range 1 + 20/(1+size>>10) {
				calls.Go(func() {
					if result, err := c.Call(t.Context(), method, params); err != nil || !bytes.Equal(result, params) {
						t.Errorf("%s of %d bytes: %d, %v", method, size, len(result), err)
					}
				})
			}
		}
	}
	calls.Wait()

	s := rawServer(300*time.Millisecond, certs)
	c := NewClient(serve(t, s), ClientOptions{RawSyscalls: true, Timeout: time.Minute, TLS: certs.Client})
	defer c.Close()
	if _, err := c.Call(t.Context(), "later", []byte{0x90}); err != nil {
		t.Error(err)
	}
	eventually(t, "idle connections are closed", func() bool { return s.Stats().Connections == 0 })
	if _, err := c.Call(t.Context(), "echo", []byte{0x90}); !errors.Is(err, ErrClosed) {
		t.Errorf("a call after the end: %v", err)
	}
	if err := s.Shutdown(t.Context()); err != nil {
		t.Error(err)
	}
}
