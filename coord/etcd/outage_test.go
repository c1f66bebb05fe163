package etcd

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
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

// threeEndpoints returns endpoints without connections, for attempts that do not use their client.
func threeEndpoints(t *testing.T) *endpoints {
	e := &endpoints{identity: identity{logger: slog.New(slog.DiscardHandler)}}
	for range 3 {
		e.all = append(e.all, &endpoint{addr: "member", client: new(clientv3.Client)})
	}
	e.outage = outage{sessionTimeout: 10 * time.Second, probe: make(chan struct{}, 1)}
	e.current = e.all[0]
	e.inUse, e.leave = context.WithCancel(t.Context())
	return e
}

// The keepalives of a short session give up before an attempt would time out. The next one must still use another
// endpoint, unless the present one is only busy.
func TestKeepalivesLeaveASilentEndpoint(t *testing.T) {
	for _, limit := range []time.Duration{time.Second, firstAttempt, 3 * time.Second} {
		for _, busy := range []bool{false, true} {
			synctest.Test(t, func(t *testing.T) {
				e := threeEndpoints(t)
				first := e.current
				keepalive := func(ctx context.Context, c *clientv3.Client, _ bool) error {
					if c != first.client {
						return nil
					}
					<-ctx.Done()
					if busy { // it has just answered another call
						first.progress.answered.Store(new(time.Now()))
					}
					return ctx.Err()
				}

				err := e.probeWithin(t.Context(), limit, keepalive)
				if stays := e.current == first; stays != busy {
					t.Errorf("limit %v, busy %t: the endpoint stays in use: %t; %v", limit, busy, stays, err)
				}
			})
		}
	}
}

// During a long outage, the session tries rarely, and calls hardly at all. They continue as soon as it is answered.
func TestCallsWaitForTheEndOfAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const calls = 5
		e := threeEndpoints(t)
		var hasLeader atomic.Bool
		counted := func(attempts *atomic.Int64) attempt {
			return func(context.Context, *clientv3.Client, bool) error {
				attempts.Add(1)
				if hasLeader.Load() {
					return nil
				}
				return rpctypes.ErrNoLeader
			}
		}

		var ofCalls, ofSession atomic.Int64
		var calling sync.WaitGroup
		for range calls {
			calling.Go(func() {
				if err := e.do(t.Context(), counted(&ofCalls)); err != nil {
					t.Error(err)
				}
			})
		}
		time.Sleep(shortOutage)
		if rate := float64(ofCalls.Load()) / calls / shortOutage.Seconds(); rate < 12 {
			t.Errorf("during an election, a call makes %.1f attempts a second", rate)
		}

		time.Sleep(time.Second)
		if len(e.outage.probe) == 0 {
			t.Error("the session is not asked to try")
		}
		calling.Go(func() {
			if err := e.probe(t.Context(), counted(&ofSession)); err != nil {
				t.Error(err)
			}
		})

		time.Sleep(time.Minute)
		ofCalls.Store(0)
		ofSession.Store(0)
		time.Sleep(time.Minute)
		if n := ofSession.Load(); ofCalls.Load() > 6*calls || n < 60 || n > 150 {
			t.Errorf("in a minute of a long outage, calls make %d attempts, and the session %d", ofCalls.Load(), n)
		}

		soon, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		err := e.do(soon, counted(&ofCalls))
		if !errors.Is(err, context.DeadlineExceeded) || !strings.HasSuffix(err.Error(), "(etcd at member: etcdserver: no leader)") {
			t.Errorf("a call that has only waited fails with: %v", err)
		}

		hasLeader.Store(true)
		recovered := time.Now()
		calling.Wait()
		if took := time.Since(recovered); took > lastPause+longestOutagePause(e.outage.sessionTimeout) {
			t.Errorf("the last call has waited %v after the end of the outage", took)
		}
	})
}

// A watch starts again rarely during a long outage, and at its usual rate as soon as a call is answered.
func TestWatchesWaitForTheEndOfAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var attempts atomic.Int64
		c := unavailableClient(t, func() { attempts.Add(1) })
		perMinute := func() int64 {
			attempts.Store(0)
			time.Sleep(time.Minute)
			return attempts.Load()
		}

		c.endpoints.outage.failed(rpctypes.ErrNoLeader)
		time.Sleep(time.Minute)
		c.endpoints.outage.failed(rpctypes.ErrNoLeader)
		c.Watch(t.Context(), "/a")
		if n := perMinute(); n < 4 || n > 6 {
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
	return hangingClient(t, func() {}, grpc.WithChainStreamInterceptor(refuse))
}
