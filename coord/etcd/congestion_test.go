package etcd

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"

	"github.com/jubatus/jubatus-go/internal/wait"
)

// taking returns an attempt that is answered after some time.
func taking(latency time.Duration) attempt {
	return func(ctx context.Context, _ *clientv3.Client, _ bool) error {
		wait.Sleep(ctx, latency)
		return ctx.Err()
	}
}

// duration returns how long some concurrent calls take together.
func duration(t *testing.T, calls int, call func(context.Context, attempt) error, f attempt) time.Duration {
	began := time.Now()
	var calling sync.WaitGroup
	for range calls {
		calling.Go(func() {
			if err := call(t.Context(), f); err != nil {
				t.Error(err)
			}
		})
	}
	calling.Wait()
	return time.Since(began)
}

func TestCallsAreSerialWhileAnswersAreSlow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := threeEndpoints(t)
		const moderate, prompt = 500 * time.Millisecond, 10 * time.Millisecond
		for _, step := range []struct {
			name          string
			call          func(context.Context, attempt) error
			latency, took time.Duration
		}{
			{"moderate answers", e.do, moderate, moderate},
			{"the first slow answers", e.do, slowAnswer, slowAnswer},
			{"moderate answers after these", e.do, moderate, 10 * moderate},
			{"calls of the session", e.probe, moderate, moderate},
			{"prompt answers", e.do, prompt, 2 * prompt},
			{"moderate answers again", e.do, moderate, moderate},
		} {
			if took := duration(t, 10, step.call, taking(step.latency)); took != step.took {
				t.Errorf("%s: ten calls take %v, want %v", step.name, took, step.took)
			}
		}
	})
}

// Longer timeouts must not delay the failover from a frozen member, nor the return to an ensemble that was down.
func TestTimeoutsGrowOnlyInALongCongestion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c congestion
		expect := func(when string, least, most time.Duration) {
			if got := c.timeout(); got < least || got > most {
				t.Errorf("%s, the timeout is %v", when, got)
			}
		}

		c.observe(firstAttempt, false)
		expect("after one attempt", 0, 0)
		time.Sleep(longCongestion)
		expect("later", 2*firstAttempt, 2*firstAttempt)
		c.observe(lastAttempt, false)
		expect("after a longer attempt", lastAttempt, lastAttempt)

		for range 9 {
			c.observe(time.Millisecond, false)
		}
		expect("after three rounds of refusals", 1, firstAttempt)
		c.observe(time.Millisecond, true)
		expect("after a prompt answer", 0, 0)
	})
}

// A client whose calls all take longer than firstAttempt settles at one endpoint, where it keeps its watches.
func TestAClientSettlesAtASlowEnsemble(t *testing.T) {
	for _, latency := range []time.Duration{2500 * time.Millisecond, 4 * time.Second, 7 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			e := threeEndpoints(t)
			duration(t, 1, e.probe, taking(latency))

			_, inUse := e.use()
			took := duration(t, 5, e.do, taking(latency))
			if took != 5*latency || inUse.Err() != nil {
				t.Errorf("five calls of %v take %v; the endpoint was left: %v", latency, took, inUse.Err() != nil)
			}
		})
	}
}

// hangingClient returns a client whose connections are never established. dial is called for each.
func hangingClient(t *testing.T, dial func(), options ...grpc.DialOption) *Client {
	hang := grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
		dial()
		<-ctx.Done()
		return nil, ctx.Err()
	})
	e := &endpoints{logger: zap.NewNop(), options: append(options, hang), inUse: t.Context()}
	e.outage.sessionTimeout = 10 * time.Second
	ep, err := e.endpoint("127.0.0.1:1")
	if err != nil {
		t.Fatal(err)
	}
	e.current = ep

	c := &Client{endpoints: e, ctx: t.Context()}
	c.restart.Store(new(make(chan struct{})))
	t.Cleanup(func() {
		c.wg.Wait()
		ep.client.Close()
	})
	return c
}

// During a congestion, watches start one at a time. One that is never established does not keep its permit.
func TestWatchesStartSerially(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var streams atomic.Int64
		count := func(ctx context.Context, desc *grpc.StreamDesc, conn *grpc.ClientConn, method string, open grpc.Streamer,
			options ...grpc.CallOption) (grpc.ClientStream, error) {
			streams.Add(1)
			return open(ctx, desc, conn, method, options...)
		}
		c := hangingClient(t, func() {}, grpc.WithChainStreamInterceptor(count))
		c.endpoints.congestion.observe(firstAttempt, false)
		for range 3 {
			c.Watch(t.Context(), "/a")
		}

		for want := int64(1); want <= 3; want++ {
			synctest.Wait()
			if streams.Load() != want {
				t.Errorf("%d watches have started, want %d", streams.Load(), want)
			}
			time.Sleep(firstAttempt)
		}
	})
}

func TestAHandshakeOutlastsTheCallsThatWaitForIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var dials atomic.Int64
		c := hangingClient(t, func() { dials.Add(1) })
		c.Watch(t.Context(), "/a")

		time.Sleep(lastAttempt)
		if dials.Load() != 1 {
			t.Errorf("%d handshakes have begun", dials.Load())
		}
	})
}
