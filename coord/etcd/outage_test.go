package etcd

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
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
