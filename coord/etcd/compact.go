package etcd

import (
	"context"
	"errors"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/jubatus/jubatus-go/internal/wait"
)

// retention is how long an etcd that Jubatus does not host keeps old revisions at least. By default,
// it would keep all, until its quota stops writes.
const retention = time.Hour

// Prefixes are those of all keys that Jubatus stores.
func Prefixes() []string { return []string{"/jubatus", ownPrefix} }

// keepCompacting deletes old revisions until the client is closed.
func (c *Client) keepCompacting() {
	for {
		revision := c.endpoints.history.seen()
		if !wait.Sleep(c.ctx, retention) {
			return
		}
		if err := c.compact(revision); err != nil {
			c.logger.Debug("old revisions were not deleted", "error", err)
		}
	}
}

// compact deletes the history before revision. It does nothing if hosted members compact it themselves, or if other
// programs store keys, whose history they may need.
func (c *Client) compact(revision int64) error {
	ctx, cancel := context.WithTimeout(c.ctx, time.Minute)
	defer cancel()
	return c.Do(ctx, func(ctx context.Context, etcd *clientv3.Client) error {
		var counts []clientv3.Op
		for _, prefix := range append([]string{"", MembersKey}, Prefixes()...) {
			counts = append(counts, clientv3.OpGet(prefix, clientv3.WithPrefix(), clientv3.WithCountOnly()))
		}
		resp, err := etcd.Txn(ctx).Then(counts...).Commit()
		if err != nil {
			return err
		}
		count := func(i int) int64 { return resp.Responses[i].GetResponseRange().Count }
		if all, hosted, own := count(0), count(1) > 0, count(2)+count(3); hosted || own < all {
			return nil
		}
		if _, err = etcd.Compact(ctx, revision); errors.Is(err, rpctypes.ErrCompacted) {
			return nil // already compacted by another process
		}
		return err
	})
}
