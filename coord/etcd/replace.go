package etcd

import (
	"context"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/jubatus/jubatus-go/coord"
)

// Replace implements coord.Coordinator.
func (c *Client) Replace(ctx context.Context, path string, data []byte, version int64) (int64, error) {
	r := replacement{path: path, data: string(data), version: version}
	if err := c.call(ctx, "replace", path, r.try); err != nil {
		return 0, err
	}
	return version + 1, nil
}

// replacement is one call of Replace.
type replacement struct {
	path, data string
	version    int64 // expected version of the node
	unanswered bool  // the answer to a transaction was lost
}

// try replaces the data. After an error it can be called again, even if the
// service has carried out the first call, or will do so later: transactions only
// change a node that is still the one that was read, so that one of them
// succeeds at most.
func (r *replacement) try(ctx context.Context, etcd *clientv3.Client, _ bool) error {
	for {
		node, kvs, marks, err := get(ctx, etcd, r.path)
		if err == nil && node.Version != r.version {
			err = coord.ErrChanged
		}
		if r.unanswered && (err == coord.ErrChanged || err == coord.ErrNoNode) {
			err = coord.ErrUncertain
		}
		if err != nil {
			return err
		}
		done, err := putUnchanged(ctx, etcd, r.path, r.data, kvs, marks)
		if err != nil {
			r.unanswered = true
			return err
		}
		if done {
			return nil
		}
	}
}

// putUnchanged writes a node's data if its key and its directory mark are still as
// get has returned them, and reports whether they were.
func putUnchanged(ctx context.Context, etcd *clientv3.Client, path, data string, kvs, marks []*mvccpb.KeyValue) (bool, error) {
	var options []clientv3.OpOption
	if len(kvs) > 0 {
		options = append(options, clientv3.WithIgnoreLease()) // keep the node's lease
	}
	resp, err := etcd.Txn(ctx).
		If(unchanged(path, kvs), unchanged(directoryKey(path), marks)).
		Then(clientv3.OpPut(path, data, options...)).
		Commit()
	if err != nil {
		return false, err
	}
	return resp.Succeeded, nil
}

// unchanged is the condition that a key is as it was read: kvs has the key, or
// nothing if it did not exist.
func unchanged(key string, kvs []*mvccpb.KeyValue) clientv3.Cmp {
	var revision int64
	if len(kvs) > 0 {
		revision = kvs[0].ModRevision
	}
	return clientv3.Compare(clientv3.ModRevision(key), "=", revision)
}
