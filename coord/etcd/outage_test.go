package etcd

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

func TestOutagePause(t *testing.T) {
	for _, test := range []struct{ lasted, sessionTimeout, want time.Duration }{
		{0, 10 * time.Second, 0},
		{shortOutage, 10 * time.Second, 0},
		{10 * time.Second, 10 * time.Second, time.Second},
		{time.Hour, 2 * time.Second, 400 * time.Millisecond},
		{time.Hour, time.Minute, 2 * time.Second},
	} {
		if got := outagePause(test.lasted, test.sessionTimeout); got != test.want {
			t.Errorf("%+v: %v", test, got)
		}
	}
}

// Calls are retried rarely during a long outage, and all continue as soon as one is answered.
func TestRetriesSlowDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const calls = 5
		e := &endpoints{all: []*endpoint{{}, {}, {}}, identity: identity{logger: slog.New(slog.DiscardHandler)}}
		e.outage.sessionTimeout = 10 * time.Second
		e.current = e.all[0]
		e.inUse, e.leave = context.WithCancel(t.Context())

		var attempts atomic.Int64
		var hasLeader atomic.Bool
		call := func() {
			err := e.do(t.Context(), func(context.Context, *clientv3.Client, bool) error {
				attempts.Add(1)
				if hasLeader.Load() {
					return nil
				}
				return rpctypes.ErrNoLeader
			})
			if err != nil && !errors.Is(err, context.Canceled) {
				t.Error(err)
			}
		}
		var calling sync.WaitGroup
		for range calls {
			calling.Go(call)
		}
		perSecond := func(period time.Duration) float64 {
			attempts.Store(0)
			time.Sleep(period)
			return float64(attempts.Load()) / calls / period.Seconds()
		}

		if rate := perSecond(shortOutage); rate < 12 {
			t.Errorf("during an election, a call makes %.1f attempts a second", rate)
		}
		time.Sleep(time.Minute)
		if rate := perSecond(time.Minute); rate < 1 || rate > 2.5 {
			t.Errorf("during a long outage, a call makes %.1f attempts a second", rate)
		}

		hasLeader.Store(true)
		recovered := time.Now()
		call()
		calling.Wait()
		if took := time.Since(recovered); took > lastPause {
			t.Errorf("the last call has waited %v after the first answer", took)
		}
	})
}

// A watch starts again rarely during a long outage, and at its usual rate as soon as a call is answered.
func TestWatchesSlowDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var attempts atomic.Int64
		c := unavailableClient(t, func() { attempts.Add(1) })
		perMinute := func() int64 {
			attempts.Store(0)
			time.Sleep(time.Minute)
			return attempts.Load()
		}

		c.endpoints.outage.failed()
		time.Sleep(time.Minute)
		c.endpoints.outage.failed()
		c.Watch(t.Context(), "/a")
		if n := perMinute(); n < 5 || n > 15 {
			t.Errorf("during a long outage, a watch makes %d attempts a minute", n)
		}

		c.endpoints.outage.end()
		if n := perMinute(); n < 29 {
			t.Errorf("after the outage, a watch makes %d attempts a minute", n)
		}
	})
}

// unavailableClient returns a client without a session or a connection. It calls attempt for each stream, which then fails.
func unavailableClient(t *testing.T, attempt func()) *Client {
	refuse := func(context.Context, *grpc.StreamDesc, *grpc.ClientConn, string, grpc.Streamer, ...grpc.CallOption) (grpc.ClientStream, error) {
		attempt()
		return nil, status.Error(codes.Unavailable, "no member answers")
	}
	noNetwork := func(context.Context, string) (net.Conn, error) { return nil, net.ErrClosed }

	e := &endpoints{logger: zap.NewNop(), options: []grpc.DialOption{grpc.WithChainStreamInterceptor(refuse), grpc.WithContextDialer(noNetwork)}}
	e.outage.sessionTimeout = 10 * time.Second
	ep, err := e.endpoint("127.0.0.1:1")
	if err != nil {
		t.Fatal(err)
	}
	e.current = ep
	e.inUse = t.Context()

	c := &Client{endpoints: e, ctx: t.Context()}
	c.restart.Store(new(make(chan struct{})))
	t.Cleanup(func() {
		c.wg.Wait()
		ep.client.Close()
	})
	return c
}
