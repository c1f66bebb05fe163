package etcd

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"

	"github.com/jubatus/jubatus-go/internal/wait"
)

func TestABusyEndpointIsNotLeft(t *testing.T) {
	for _, test := range []struct {
		name     string
		duration time.Duration // of the call at the first endpoint
		refuses  bool          // whether that endpoint then refuses it
		others   time.Duration // for how long it answers other calls
		leaves   bool
		took     time.Duration
	}{
		{"a slow call", 2500 * time.Millisecond, false, time.Hour, false, 4500 * time.Millisecond},
		{"an endpoint that freezes", time.Hour, false, 300 * time.Millisecond, true, firstAttempt},
		{"a call that is never answered", time.Hour, false, time.Hour, true, 9500 * time.Millisecond},
		{"a refusal", time.Second, true, time.Hour, true, time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			first, second := &endpoint{client: new(clientv3.Client)}, new(endpoint)
			e := &endpoints{all: []*endpoint{first, second}, current: first, identity: identity{logger: slog.New(slog.DiscardHandler)}}
			e.inUse, e.leave = context.WithCancel(t.Context())

			began := time.Now()
			answer := func(context.Context, string, any, any, *grpc.ClientConn, ...grpc.CallOption) error { return nil }
			stop := wait.Go(t.Context(), func(ctx context.Context) {
				for wait.Sleep(ctx, 100*time.Millisecond) && time.Since(began) < test.others {
					_ = first.progress.intercept(ctx, "", nil, nil, nil, answer)
				}
			})
			defer stop()

			err := e.do(t.Context(), func(ctx context.Context, c *clientv3.Client, _ bool) error {
				if c == first.client && wait.Sleep(ctx, test.duration) && test.refuses {
					return rpctypes.ErrNoLeader
				}
				return ctx.Err()
			})

			left, took := e.current != first, time.Since(began)
			if err != nil || left != test.leaves || took != test.took {
				t.Errorf("%s: %v after %v; the endpoint was left: %v", test.name, err, took, left)
			}
		})
	}
}
