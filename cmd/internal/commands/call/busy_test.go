package call

import (
	"context"
	"errors"
	"io"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/limits/budget"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// A large line that is refused for lack of memory is retried before the next one is executed.
func TestStreamKeepsItsOrderWhenTheServerIsBusy(t *testing.T) {
	input := func() io.Reader {
		return strings.NewReader(`"` + strings.Repeat("x", budget.Small) + "\"\n\"small\"\n")
	}
	var executed []int
	code, out, _ := simulate(t, "set_label", input, func(c *counter, _ *stream) {
		until := time.Now().Add(5 * time.Second)
		c.Server = rpc.NewServer(rpc.Options{})
		c.Handle("set_label", func(_ context.Context, r *rpc.Request, out []byte) ([]byte, error) {
			if len(r.Params) > budget.Small && time.Now().Before(until) {
				return nil, outcome.RequestBusy.With("1 MB")
			}
			executed = append(executed, len(r.Params))
			return out, nil
		})
		go c.Serve(nettest.Listen(c.T, 9199))
	})
	if code != 0 || len(executed) != 2 || executed[0] < executed[1] {
		t.Errorf("exit code %d, output %q, executed sizes %v", code, out, executed)
	}
}

// The lines that follow the first one on a refused connection get no response, but were not executed.
func TestStreamWaitsForAFreeConnection(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		executed := 0
		server := rpc.NewServer(rpc.Options{Limits: rpc.Limits{Connections: 1}})
		server.Handle("set_label", func(_ context.Context, _ *rpc.Request, out []byte) ([]byte, error) {
			executed++
			return out, nil
		})
		go server.Serve(nettest.Listen(t, 9199))
		defer server.Close()
		s := &stream{
			request: request{addr: "127.0.0.1:9199", method: "set_label", named: true}, client: rpc.ClientOptions{Dial: nettest.Dialer(t)},
			retry: time.Minute, in: labels(), out: io.Discard, diag: io.Discard,
		}
		other := rpc.NewClient(s.addr, s.client)
		if _, err := other.CallArgs(t.Context(), "ping"); !errors.Is(err, rpc.ErrMethodNotFound) {
			t.Fatal(err)
		}
		time.AfterFunc(5*time.Second, func() { other.Close() })
		if err := s.run(t.Context()); err != nil || executed != manyLines {
			t.Errorf("%d calls were executed: %v", executed, err)
		}
	})
}

// Large updates wait for each other, unless a proxy spreads them over several servers.
func TestStreamKeepsAllServersBusy(t *testing.T) {
	input := func() io.Reader {
		return strings.NewReader(strings.Repeat(`[["a", {"text": "`+strings.Repeat("x", budget.Small)+`"}]]`+"\n", 12))
	}
	for servers, want := range map[int]int{1: 1, 3: 6} {
		var mu sync.Mutex
		var running, most int
		code, out, _ := simulate(t, "train", input, func(c *counter, _ *stream) {
			time.Sleep(time.Second) // so the first request for the status fails
			c.Server = rpc.NewServer(rpc.Options{})
			c.Handle("get_status", func(_ context.Context, _ *rpc.Request, out []byte) ([]byte, error) {
				out = mpack.AppendMapHeader(out, servers)
				for i := range servers {
					out = mpack.AppendMapHeader(mpack.AppendRaw(out, strconv.Itoa(i)), 0)
				}
				return out, nil
			})
			c.HandleAsync("train", func(_ context.Context, _ *rpc.Request, reply *rpc.Reply) {
				mu.Lock()
				defer mu.Unlock()
				running++
				most = max(most, running)
				time.AfterFunc(time.Second, func() {
					mu.Lock()
					running--
					mu.Unlock()
					reply.Send(nil, mpack.AppendUint(nil, 1))
				})
			})
			go c.Serve(nettest.Listen(c.T, 9199))
		})
		if code != 0 || len(out) != 12 || most != want {
			t.Errorf("%d servers: exit code %d, %d lines, %d calls at once", servers, code, len(out), most)
		}
	}
}
