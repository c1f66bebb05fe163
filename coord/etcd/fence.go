package etcd

import (
	"context"
	"sync/atomic"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// A member with a hung disk can forward an abandoned create long after the client has retried it elsewhere. If the node
// was deleted meanwhile, it would reappear, which a revoked token must not. A missing key has no revision to make the
// attempt conditional on, so all attempts are conditional on the revision of one fence key, which each retry changes.

// fenceKey is written whenever a client retries the creation of a node.
const fenceKey = ownPrefix + "/fence"

// creator creates nodes. It may be used concurrently.
type creator struct {
	fence atomic.Int64 // the revision of fenceKey as it was last seen, or 0
}

// create writes a node's key if the node does not exist. Otherwise it returns the existing key-value pair, which is
// empty if the node exists under its other key. again is set if an earlier attempt went unanswered.
func (c *creator) create(ctx context.Context, etcd *clientv3.Client, path string, put clientv3.Op, again bool) (*mvccpb.KeyValue, error) {
	if again {
		// Embedded members take a put outside a transaction for a manual edit, and refuse it.
		resp, err := etcd.Txn(ctx).Then(clientv3.OpPut(fenceKey, "")).Commit()
		if err != nil {
			return nil, err
		}
		c.fence.Store(resp.Header.Revision)
	}

	for {
		seen := c.fence.Load()
		resp, err := etcd.Txn(ctx).
			If(absent(path), absent(directoryKey(path)), clientv3.Compare(clientv3.ModRevision(fenceKey), "=", seen)).
			Then(put).
			Else(clientv3.OpGet(string(put.KeyBytes())), clientv3.OpGet(fenceKey)).
			Commit()
		if err != nil || resp.Succeeded {
			return nil, err
		}

		existing := firstKey(resp.Responses[0].GetResponseRange().Kvs)
		fence := firstKey(resp.Responses[1].GetResponseRange().Kvs).ModRevision
		if fence == seen { // the fence is unchanged, so the node exists
			return existing, nil
		}
		c.fence.Store(fence)
	}
}

// firstKey returns the only key of a response, or an empty one.
func firstKey(kvs []*mvccpb.KeyValue) *mvccpb.KeyValue {
	if len(kvs) == 0 {
		return &mvccpb.KeyValue{}
	}
	return kvs[0]
}
