package etcd

import (
	"context"
	"errors"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/jubatus/jubatus-go/internal/wait"
)

// Watch implements coord.Coordinator.
func (c *Client) Watch(ctx context.Context, path string) <-chan struct{} {
	ch := c.watches.Subscribe(ctx, path)
	if c.ctx.Err() != nil || checkPath(path) != nil {
		return ch
	}
	c.wg.Go(func() {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		defer context.AfterFunc(c.ctx, cancel)()
		for ctx.Err() == nil {
			c.watch(ctx, path)
			wait.Sleep(ctx, firstPause)
		}
	})
	return ch
}

// restartWatches notifies all subscribers, and replaces the watches. clientv3 resumes
// one at its last revision, for which a restored ensemble silently waits.
func (c *Client) restartWatches() {
	close(*c.restart.Swap(new(make(chan struct{}))))
	c.watches.NotifyAll()
}

// watch notifies the path's subscribers of changes until it must start again, or its
// endpoint fails or is not in use any more. It also notifies them when the watch is established, since
// changes may have been missed before.
func (c *Client) watch(ctx context.Context, path string) {
	restart := *c.restart.Load()
	ep, inUse := c.endpoints.use()
	ctx, cancel := context.WithCancel(clientv3.WithRequireLeader(ctx))
	defer cancel()
	defer context.AfterFunc(inUse, cancel)()
	ctx, err := c.endpoints.login.authorize(ctx, ep.client)
	if err != nil {
		wait.Sleep(ctx, time.Second) // calls report the error
		return
	}

	mark := directoryKey(path)
	nodes := ep.client.Watch(ctx, path, clientv3.WithRange(clientv3.GetPrefixRangeEnd(below(path))), clientv3.WithCreatedNotify())
	marks := ep.client.Watch(ctx, mark, clientv3.WithRange(clientv3.GetPrefixRangeEnd(below(mark))), clientv3.WithCreatedNotify())
	for {
		watched := path
		var resp clientv3.WatchResponse
		var open bool
		select {
		case resp, open = <-nodes:
		case resp, open = <-marks:
			watched = mark
		case <-restart:
			return
		}
		if !open || resp.Err() != nil {
			if ctx.Err() == nil && !errors.Is(resp.Err(), rpctypes.ErrCompacted) {
				c.endpoints.login.reject(ctx) // the error for an expired token depends on etcd's release
				c.endpoints.failed(ep)
			}
			return
		}
		changed := resp.Created
		for _, event := range resp.Events {
			changed = changed || affects(string(event.Kv.Key), watched)
		}
		if changed {
			c.watches.Notify(path)
		}
	}
}
