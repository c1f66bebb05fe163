package etcd

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// etcd refuses all watches of a client whose token has expired. Here, the refusals arrive in bursts,
// which is how they appear to a client on a busy machine.
func TestRefusedWatches(t *testing.T) {
	t.Parallel()
	const watches = 20
	refusedStreams := need.Sample[int64](50, 200)
	var streams atomic.Int64
	refuse := func(server any, stream grpc.ServerStream, info *grpc.StreamServerInfo, serve grpc.StreamHandler) error {
		if info.FullMethod != pb.Watch_Watch_FullMethodName || streams.Add(1) > refusedStreams {
			return serve(server, stream)
		}
		refusal := &pb.WatchResponse{
			Header: &pb.ResponseHeader{}, WatchId: clientv3.InvalidWatchID, Created: true, Canceled: true,
			CancelReason: rpctypes.ErrGRPCInvalidAuthToken.Error(),
		}
		for stream.RecvMsg(new(pb.WatchRequest)) == nil {
			for range watches {
				if err := stream.SendMsg(refusal); err != nil {
					return err
				}
			}
		}
		return nil
	}
	c := open(t, 0, startMember(t, grpc.ChainStreamInterceptor(refuse)).client)
	changes := map[string]<-chan struct{}{}
	for i := range watches {
		path := fmt.Sprint("/", i)
		changes[path] = c.Watch(t.Context(), path)
	}
	poll.Until(t, "the client repeats refused watches", func() bool { return streams.Load() > refusedStreams })
	for path, changed := range changes {
		for len(changed) > 0 {
			<-changed
		}
		succeeds(t)(c.Create(t.Context(), path, []byte("x"), coord.Persistent))
		poll.Until(t, "a notification for "+path, func() bool { return len(changed) > 0 })
	}
}

func TestWatchPause(t *testing.T) {
	pauses := watchPauses()
	expect := func(lasted, want time.Duration) {
		t.Helper()
		if got := watchPause(&pauses, lasted); got != want {
			t.Errorf("after a watch of %v: got %v, want %v", lasted, got, want)
		}
	}
	expect(0, firstPause)
	expect(lastAttempt, 2*firstPause)
	for range 20 {
		watchPause(&pauses, 0)
	}
	expect(0, lastWatchPause)
	expect(stableWatch, firstPause)
}

// A watch has two ranges, but its subscribers need to read only once when both are established.
func TestAWatchIsEstablishedOnce(t *testing.T) {
	t.Parallel()
	c := open(t, 0, startMember(t).client)
	ep, _ := c.endpoints.use()
	var calls atomic.Int64
	stop := wait.Go(t.Context(), func(ctx context.Context) {
		_ = streamChanges(ctx, ep.client, "/a", func() { calls.Add(1) })
	})

	poll.Until(t, "the watch is established", func() bool { return calls.Load() > 0 })
	succeeds(t)(ep.client.Put(t.Context(), "/a", "x"))
	poll.Until(t, "the change is reported", func() bool { return calls.Load() > 1 })
	succeeds(t)(ep.client.Put(t.Context(), "/b", "x")) // which takes longer than a pending notification
	stop()

	if calls.Load() != 2 {
		t.Errorf("%d notifications for the start and one change", calls.Load())
	}
}
