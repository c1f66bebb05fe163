package etcd

import (
	"context"
	"slices"
	"strings"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/jubatus/jubatus-go/coord"
)

// ReadTrees returns the nodes at and below the given roots by path, with one request. Nodes under the roots in
// namesOnly have no data. No root may be below another.
func (c *Client) ReadTrees(ctx context.Context, withData, namesOnly []string) (map[string]coord.Node, error) {
	roots := slices.Concat(withData, namesOnly)
	var reads []clientv3.Op
	for i, root := range roots {
		if err := checkPath(root); err != nil {
			return nil, c.failure("read", root, err)
		}
		var options []clientv3.OpOption
		if i >= len(withData) {
			options = append(options, clientv3.WithKeysOnly())
		}
		reads = append(reads, readTree(directoryKey(root)), readTree(root, options...))
	}

	var resp *clientv3.TxnResponse
	err := c.call(ctx, "read below", "/", func(ctx context.Context, etcd *clientv3.Client, _ bool) (err error) {
		resp, err = etcd.Txn(ctx).Then(reads...).Commit()
		return err
	})
	if err != nil {
		return nil, err
	}

	nodes := map[string]coord.Node{}
	for i, root := range roots {
		addTree(nodes, root, resp.Responses[2*i].GetResponseRange().Kvs, resp.Responses[2*i+1].GetResponseRange().Kvs)
	}
	return nodes, nil
}

// readTree reads a key and those below it. The range also has siblings such as KEY.old, which sort between them.
func readTree(key string, options ...clientv3.OpOption) clientv3.Op {
	return clientv3.OpGet(key, append(options, clientv3.WithRange(clientv3.GetPrefixRangeEnd(below(key))))...)
}

// addTree adds the nodes at and below a root, given the results of readTree for its directory mark and for itself.
func addTree(nodes map[string]coord.Node, root string, marks, kvs []*mvccpb.KeyValue) {
	directories := map[string][]*mvccpb.KeyValue{}
	for _, mark := range marks {
		if path := strings.TrimPrefix(string(mark.Key), directoryPrefix); affects(path, root) {
			directories[path] = []*mvccpb.KeyValue{mark}
			nodes[path] = coord.Node{Version: version(0, directories[path])}
		}
	}
	for _, kv := range kvs {
		if path := string(kv.Key); affects(path, root) {
			nodes[path] = newNode(kv, directories[path])
		}
	}
}
