package etcd

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/jubatus/jubatus-go/coord"
)

// Children implements coord.Coordinator. It does not transfer the children's
// data.
func (c *Client) Children(ctx context.Context, path string) ([]string, error) {
	nodes, err := c.list(ctx, "children of", path, clientv3.WithKeysOnly())
	return slices.Sorted(maps.Keys(nodes)), err
}

// List implements coord.Coordinator. It needs no more requests than Children.
func (c *Client) List(ctx context.Context, path string, _ func(string) bool) ([]coord.Child, error) {
	nodes, err := c.list(ctx, "list", path)
	children := make([]coord.Child, 0, len(nodes))
	for _, name := range slices.Sorted(maps.Keys(nodes)) {
		children = append(children, coord.Child{Name: name, Node: nodes[name]})
	}
	return children, err
}

// list reads a node's children in pages, all at one revision.
func (c *Client) list(ctx context.Context, what, path string, options ...clientv3.OpOption) (map[string]coord.Node, error) {
	nodes := make(map[string]coord.Node)
	err := c.call(ctx, what, path, func(ctx context.Context, etcd *clientv3.Client, _ bool) error {
		for {
			clear(nodes)
			err := list(ctx, etcd, path, nodes, options)
			if !errors.Is(err, rpctypes.ErrCompacted) {
				return err
			}
			// The revision was compacted while the pages were read. Start again.
		}
	})
	if err != nil {
		return nil, err
	}
	if path == "/" {
		delete(nodes, ownPrefix[1:])
	}
	return nodes, nil
}

// list adds a node's children to nodes: those with a directory mark, and those
// that are keys of the tree or have keys below them.
func list(ctx context.Context, etcd *clientv3.Client, path string, nodes map[string]coord.Node, options []clientv3.OpOption) error {
	var revision int64
	directories := make(map[string][]*mvccpb.KeyValue)
	marks := directoryKey(below(path))
	for _, prefix := range []string{marks, below(path)} {
		from := prefix
		for more := true; more; {
			resp, err := etcd.Get(ctx, from, append([]clientv3.OpOption{
				clientv3.WithRange(clientv3.GetPrefixRangeEnd(prefix)),
				clientv3.WithLimit(pageSize),
				clientv3.WithRev(revision),
			}, options...)...)
			if err != nil {
				return err
			}
			revision = cmp.Or(revision, resp.Header.Revision) // the header has the newest revision, even in later pages
			if more = resp.More; more {
				from = nextPage(prefix, string(resp.Kvs[len(resp.Kvs)-1].Key))
			}
			for _, kv := range resp.Kvs {
				name := childOf(prefix, string(kv.Key))
				node := nodes[name] // unchanged if the key is below the child
				if own := len(kv.Key) == len(prefix)+len(name); own && prefix == marks {
					directories[name] = []*mvccpb.KeyValue{kv}
					node.Version = version(0, directories[name])
				} else if own {
					node = newNode(kv, directories[name])
				}
				nodes[name] = node
			}
		}
	}
	return nil
}

// newNode returns the node that is a key of the tree. marks has its directory
// mark, if any.
func newNode(kv *mvccpb.KeyValue, marks []*mvccpb.KeyValue) coord.Node {
	node := coord.Node{Data: kv.Value, Version: version(kv.Version, marks)}
	if kv.Lease != 0 {
		node.Owner = owner(clientv3.LeaseID(kv.Lease))
	}
	return node
}
