package client_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"sync"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/servertest"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/client"
)

const config = `{
  "method": "AROW", "parameter": {"regularization_weight": 1.0},
  "converter": {
    "string_rules": [{"key": "*", "type": "space", "sample_weight": "bin", "global_weight": "bin"}],
    "num_rules": [{"key": "*", "type": "num"}]
  }
}`

// addr is the address of a classifier server for the example.
var addr string

func TestMain(m *testing.M) {
	code, err := run(m)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		code = 1
	}
	os.Exit(code)
}

func run(m *testing.M) (code int, err error) {
	dir, err := os.MkdirTemp("", "client-")
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	s, err := servertest.Start("classifier", config, dir, "")
	if err != nil {
		return 0, err
	}
	addr = s.Addr
	code = m.Run()
	return code, s.Stop()
}

func startStat(t *testing.T, addr string) *servertest.Server {
	t.Helper()
	s, err := servertest.Start("stat", `{"window_size": 1000}`, t.TempDir(), addr)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestErrors(t *testing.T) {
	c := client.Dial(addr)
	defer c.Close()
	_, err := c.Stat("").Sum(t.Context(), "a")
	if want := "stat.sum: no method error: this is a server of another type"; err == nil || err.Error() != want {
		t.Errorf("a call of another service: %v, want %s", err, want)
	}
	err = c.Classifier("").Load(t.Context(), "absent")
	var remote *rpc.RemoteError
	if want := "classifier.load: cannot open input file"; !errors.As(err, &remote) || err.Error() != want {
		t.Errorf("a failed load: %v, want %s", err, want)
	}
	_, err = c.Classifier("").Classify(t.Context(), client.Datum{"a": struct{}{}})
	if want := `classifier.classify: value "a" of a datum: struct {} is not text, a number, bytes, or a map or slice of them`; err == nil || err.Error() != want {
		t.Errorf("a datum with a struct: %v, want %s", err, want)
	}
}

// watchedConn calls closed when the client closes it.
type watchedConn struct {
	net.Conn
	closed func()
}

func (c watchedConn) Close() error {
	defer c.closed()
	return c.Conn.Close()
}

func TestRestart(t *testing.T) {
	s := startStat(t, "")
	var mu sync.Mutex
	var conns []<-chan struct{} // each is closed with its connection
	c := client.Dial(s.Addr, func(o *rpc.ClientOptions) {
		o.Dial = func(ctx context.Context, addr string) (net.Conn, error) {
			conn, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
			if err != nil {
				return nil, err
			}
			open, closed := context.WithCancel(t.Context())
			mu.Lock()
			defer mu.Unlock()
			conns = append(conns, open.Done())
			return watchedConn{conn, closed}, nil
		}
	})
	defer c.Close()
	for i := range 3 {
		if err := c.Stat("").Push(t.Context(), "a", 1); err != nil {
			t.Errorf("after %d restarts: %v", i, err)
		}
		if err := s.Stop(); err != nil {
			t.Fatal(err)
		}
		mu.Lock()
		stale := conns
		mu.Unlock()
		s = startStat(t, s.Addr)
		if _, err := c.Stat("").Sum(t.Context(), "a"); err == nil || err.Error() != "stat.sum: sum: key a not found" {
			t.Errorf("a new server has values: %v", err)
		}
		// Unlike a query, an update is not retried once it is sent. So the client must first have read the end of
		// its connections to the old server, which can take longer than this restart.
		for _, closed := range stale {
			<-closed
		}
	}
	if err := s.Stop(); err != nil {
		t.Fatal(err)
	}
}

func TestConcurrent(t *testing.T) {
	s := startStat(t, "")
	c := client.Dial(s.Addr)
	defer c.Close()
	var calls sync.WaitGroup
	for i := range 20 {
		calls.Go(func() {
			key := fmt.Sprint(i)
			for n := range 10 {
				if err := c.Stat("").Push(t.Context(), key, float64(n)); err != nil {
					t.Error(err)
				}
			}
			if sum, err := c.Stat("").Sum(t.Context(), key); sum != 45 || err != nil {
				t.Errorf("sum of %s: %v, %v", key, sum, err)
			}
		})
	}
	calls.Wait()
	if err := s.Stop(); err != nil {
		t.Fatal(err)
	}
}
