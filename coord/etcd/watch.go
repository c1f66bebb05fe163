package etcd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"

	"github.com/jubatus/jubatus-go/internal/wait"
)

// Watch implements coord.Coordinator.
func (c *Client) Watch(ctx context.Context, path string) <-chan struct{} {
	ch := c.watches.Subscribe(ctx, path)
	if checkPath(path) != nil {
		return ch
	}
	c.wg.Go(c.ctx, func() {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		defer context.AfterFunc(c.ctx, cancel)()
		pauses := watchPauses()
		for ctx.Err() == nil {
			release, _ := c.endpoints.admit(ctx) // calls report an outage
			began, restart := time.Now(), *c.restart.Load()
			overdue := time.AfterFunc(firstAttempt, release) // a watch waits for its endpoint without a timeout
			c.watch(ctx, path, restart, release)
			overdue.Stop()
			release()
			pause := watchPause(&pauses, time.Since(began))

			wait.Sleep(ctx, firstPause)
			wait.Within(ctx, restart, rand.N(pause))
		}
	})
	return ch
}

const (
	// lastWatchPause is the longest pause before a watch starts again, unless there is a new connection or session.
	lastWatchPause = 2 * time.Second
	// stableWatch is how long a watch must have lasted to start again at once.
	stableWatch = 2 * lastAttempt
)

func watchPauses() wait.Backoff { return wait.Backoff{First: firstPause, Last: lastWatchPause} }

// watchPause returns the longest pause after a watch has ended, given how long the watch has lasted.
// While an ensemble is slow, clients keep changing their endpoint. Restarting all watches each time would keep it slow.
func watchPause(pauses *wait.Backoff, lasted time.Duration) time.Duration {
	if lasted >= stableWatch {
		pauses.Reset()
	}
	return pauses.Next()
}

// restartWatches replaces the watches, so that none waits for a revision that a restored ensemble has not
// reached. Each new one notifies its subscribers.
func (c *Client) restartWatches() {
	close(*c.restart.Swap(new(make(chan struct{}))))
}

// watch notifies the path's subscribers of changes until restart is closed, or its endpoint fails or is not in use
// any more. When the watch is established, it calls release, and also notifies them, since changes may have been
// missed before.
func (c *Client) watch(ctx context.Context, path string, restart <-chan struct{}, release func()) {
	ep, inUse := c.endpoints.use()
	ctx, cancel := context.WithCancel(clientv3.WithRequireLeader(ctx))
	defer cancel()
	defer context.AfterFunc(inUse, cancel)()
	c.wg.Go(c.ctx, func() {
		select {
		case <-restart:
			cancel()
		case <-ctx.Done():
		}
	})
	token, err := c.endpoints.login.get(ctx, ep)
	if err != nil {
		wait.Sleep(ctx, loginPause) // calls report the error
		return
	}

	// After a restore, etcd neither establishes nor refuses a watch with an earlier token. Calls notice that and drop
	// the token. An established watch no longer depends on it.
	detach := context.AfterFunc(token.kept, cancel)
	defer detach()
	err = streamChanges(token.attach(ctx), ep.client, path, func() {
		detach()
		release()
		c.watches.Notify(path)
	})
	if ctx.Err() != nil || interrupted(err) {
		return
	}
	if !errors.Is(err, rpctypes.ErrNoLeader) {
		c.endpoints.login.reject(token) // the error for an expired token depends on etcd's release
	}
	c.endpoints.failed(ep)
}

// interrupted reports whether a watch that has ended with err can start again with the same endpoint
// and token. If the connection is broken, followConnection finds another endpoint.
func interrupted(err error) bool {
	if errors.Is(err, rpctypes.ErrNoLeader) {
		return false
	}
	return errors.Is(err, rpctypes.ErrCompacted) || code(err) == codes.Unavailable || code(err) == codes.Internal
}

// streamChanges watches a node and its children on a stream of its own, until that fails. It calls
// changed when the watch is established, and after each change.
//
// It replaces clientv3's Watch, whose watches share a stream. If etcd refuses two of them in quick
// succession, as it does when a token has expired, that stream deadlocks, and so does closing its client.
func streamChanges(ctx context.Context, c *clientv3.Client, path string, changed func()) error {
	ctx, cancel := context.WithCancel(ctx) // also ends the stream
	defer cancel()
	stream, err := pb.NewWatchClient(c.ActiveConnection()).Watch(ctx, grpc.WaitForReady(true), grpc.MaxCallRecvMsgSize(math.MaxInt32))
	if err != nil {
		return rpctypes.Error(err)
	}
	mark := directoryKey(path)
	keys := []string{path, mark}
	for _, key := range keys {
		create := &pb.WatchCreateRequest{Key: []byte(key), RangeEnd: []byte(clientv3.GetPrefixRangeEnd(below(key)))}
		err := stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}})
		if err != nil && !errors.Is(err, io.EOF) { // after io.EOF, Recv returns the reason
			return rpctypes.Error(err)
		}
	}
	relevant := func(event *mvccpb.Event) bool {
		key := string(event.Kv.Key)
		return affects(key, path) || affects(key, mark)
	}
	for pending := len(keys); ; {
		resp, err := stream.Recv()
		switch {
		case err != nil:
			return rpctypes.Error(err)
		case resp.CompactRevision != 0:
			return rpctypes.ErrCompacted
		case resp.Canceled:
			return fmt.Errorf("watch canceled: %s", resp.CancelReason)
		case resp.Created:
			pending--
			if pending == 0 {
				changed()
			}
		case pending == 0 && slices.ContainsFunc(resp.Events, relevant):
			changed()
		}
	}
}
