package etcd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strconv"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/jubatus/jubatus-go/coord"
)

// errCounter means that the counter of a parent's sequential nodes is not a
// number, which this package never writes.
var errCounter = errors.New("not a number")

// Get implements coord.Coordinator.
func (c *Client) Get(ctx context.Context, path string) (node coord.Node, err error) {
	err = c.call(ctx, "get", path, func(ctx context.Context, etcd *clientv3.Client, _ bool) error {
		var err error
		node, _, _, err = get(ctx, etcd, path)
		return err
	})
	return node, err
}

// get returns a node with its key and its directory mark, either of which may be
// missing.
func get(ctx context.Context, etcd *clientv3.Client, path string) (node coord.Node, kvs, marks []*mvccpb.KeyValue, err error) {
	resp, err := etcd.Txn(ctx).Then(
		clientv3.OpGet(path),
		clientv3.OpGet(directoryKey(path)),
	).Commit()
	if err != nil {
		return node, nil, nil, err
	}
	kvs, marks = resp.Responses[0].GetResponseRange().Kvs, resp.Responses[1].GetResponseRange().Kvs
	switch {
	case len(kvs) == 0 && len(marks) == 0:
		err = coord.ErrNoNode
	case len(kvs) == 0:
		node = coord.Node{Version: version(0, marks)}
	default:
		node = newNode(kvs[0], marks)
	}
	return node, kvs, marks, err
}

// version returns how often a node was set, from its key's version in etcd, 0 if
// it has none. The creation of a key counts as the first, unless the node has a
// directory mark. A mark may contain a number to start from, see AdvanceIDs.
func version(key int64, marks []*mvccpb.KeyValue) int64 {
	if len(marks) == 0 {
		return key - 1
	}
	first, err := strconv.ParseInt(string(marks[0].Value), 10, 64)
	if err != nil {
		return key
	}
	return first + key
}

// Set implements coord.Coordinator. If an answer is lost, the node may be set
// twice, which increases its version by two. An attempt that arrives late does
// not undo a later write.
func (c *Client) Set(ctx context.Context, path string, data []byte) (version int64, err error) {
	set := setUnchanged
	if coord.IsIDGenerator(path) { // many clients set it at once, and a late attempt only skips an id
		set = setAnyway
	}

	err = c.call(ctx, "set", path, func(ctx context.Context, etcd *clientv3.Client, _ bool) error {
		for done := false; !done; {
			var err error
			if version, done, err = set(ctx, etcd, path, string(data)); err != nil {
				return err
			}
		}
		return nil
	})
	return version, err
}

// setUnchanged sets a node's data and returns its new version. It must be retried if done is false, because another
// client has changed the node at the same time.
func setUnchanged(ctx context.Context, etcd *clientv3.Client, path, data string) (v int64, done bool, err error) {
	node, kvs, marks, err := get(ctx, etcd, path)
	if err != nil {
		return 0, false, err
	}
	done, err = putUnchanged(ctx, etcd, path, data, kvs, marks)
	return node.Version + 1, done, err
}

// setAnyway is like setUnchanged, but usually needs only one request. If the request arrives late, it overwrites
// whatever the node has then.
func setAnyway(ctx context.Context, etcd *clientv3.Client, path, data string) (v int64, done bool, err error) {
	mark := directoryKey(path)
	resp, err := etcd.Txn(ctx).
		If(present(path)).
		Then(
			clientv3.OpGet(mark),
			clientv3.OpGet(path, clientv3.WithKeysOnly()),
			clientv3.OpPut(path, data, clientv3.WithIgnoreLease())).
		Else(clientv3.OpGet(mark)).
		Commit()
	if err != nil {
		return 0, false, err
	}
	marks := resp.Responses[0].GetResponseRange().Kvs
	if resp.Succeeded {
		before := resp.Responses[1].GetResponseRange().Kvs[0].Version
		return version(before+1, marks), true, nil
	}
	if len(marks) == 0 {
		return 0, false, coord.ErrNoNode
	}
	// It is a directory that was never set. This is a request of its own
	// because one for both cases would contain the data twice.
	resp, err = etcd.Txn(ctx).
		If(absent(path), present(mark)).
		Then(clientv3.OpPut(path, data)).
		Commit()
	if err != nil {
		return 0, false, err
	}
	return version(1, marks), resp.Succeeded, nil
}

// Create implements coord.Coordinator. Parents need not exist. An attempt that arrives after its retry creates nothing.
func (c *Client) Create(ctx context.Context, path string, data []byte, kind coord.Kind) (string, error) {
	switch {
	case path == "/":
		return "", c.failure("create", path, errRoot)
	case kind == coord.Sequential:
		return c.createSequential(ctx, path, data)
	case kind == coord.Ephemeral:
		return path, c.createEphemeral(ctx, path, data)
	}
	return path, c.createPersistent(ctx, path, data)
}

func (c *Client) createPersistent(ctx context.Context, path string, data []byte) error {
	key := path
	if len(data) == 0 {
		key = directoryKey(path)
	}
	return c.call(ctx, "create", path, func(ctx context.Context, etcd *clientv3.Client, again bool) error {
		if coord.IsIDGenerator(path) {
			first, err := etcd.Get(ctx, firstIDKey)
			if err != nil {
				return err
			}
			if len(first.Kvs) > 0 {
				data = first.Kvs[0].Value
			}
		}
		kv, err := c.creator.create(ctx, etcd, path, clientv3.OpPut(key, string(data)), again)
		if err != nil || kv == nil {
			return err
		}
		if again && kv.Version == 1 && kv.Lease == 0 && bytes.Equal(kv.Value, data) {
			return nil // an earlier attempt has created it
		}
		return coord.ErrExists
	})
}

func (c *Client) createEphemeral(ctx context.Context, path string, data []byte) error {
	var lease clientv3.LeaseID
	return c.call(ctx, "create", path, func(ctx context.Context, etcd *clientv3.Client, again bool) error {
		if !again {
			var err error
			if lease, err = c.session.current(); err != nil {
				return err
			}
		}
		kv, err := c.creator.create(ctx, etcd, path, clientv3.OpPut(path, string(data), clientv3.WithLease(lease)), again)
		if err != nil || kv == nil {
			return c.leaseError(err)
		}
		if again && clientv3.LeaseID(kv.Lease) == lease {
			return nil // an earlier attempt has created it
		}
		return coord.ErrExists
	})
}

// leaseError converts etcd's error for a lost lease to coord.ErrNoSession.
func (c *Client) leaseError(err error) error {
	if errors.Is(err, rpctypes.ErrLeaseNotFound) {
		c.session.checkSoon()
		return fmt.Errorf("%w: %w", coord.ErrNoSession, err)
	}
	return err
}

// createSequential creates a node with its parent's next number. Both change in
// one transaction, so that the numbers are in the order of creation, which locks
// depend on.
func (c *Client) createSequential(ctx context.Context, prefix string, data []byte) (string, error) {
	select {
	case c.sequencing <- struct{}{}:
	case <-c.ctx.Done(): // a call that Close has interrupted may leave the channel full
		return "", c.failure("create", prefix, coord.ErrClosed)
	case <-ctx.Done():
		return "", c.failure("create", prefix, ctx.Err())
	}
	s := sequential{prefix: prefix, data: data}
	err := c.call(ctx, "create", prefix, func(ctx context.Context, etcd *clientv3.Client, again bool) error {
		if !again {
			var err error
			if s.lease, err = c.session.current(); err != nil {
				return err
			}
			s.counter = sequenceKey(prefix)
		}
		return c.leaseError(s.create(ctx, etcd))
	})
	if err == nil || s.path == "" {
		<-c.sequencing
		return s.path, err
	}
	c.wg.Go(c.ctx, func() { // no other node is created until this is done
		defer func() { <-c.sequencing }()
		if err := c.endpoints.do(c.ctx, s.discard); err != nil && c.ctx.Err() == nil {
			c.logger.Warn("node of an unfinished call may be left until the session ends", "path", s.path, "error", err)
		}
	})
	return "", err
}

// sequential is the creation of one sequential node.
type sequential struct {
	prefix, counter string
	data            []byte
	lease           clientv3.LeaseID

	// The sequence number to try. It is valid while the counter has this revision, which is 0 if the counter does not exist yet.
	path     string // empty if the number has to be read
	number   uint64
	revision int64
}

// create creates the node. After an error it can be called again, even if the service has carried out the first call,
// or will do so later: the next call uses the same number, and only one transaction can take that. If a node with this
// number has our lease, it is our node, because a client creates one at a time.
func (s *sequential) create(ctx context.Context, etcd *clientv3.Client) error {
	for {
		if s.path == "" {
			if err := s.next(ctx, etcd); err != nil {
				return err
			}
		}
		resp, err := etcd.Txn(ctx).
			If(s.isNext()).
			Then(s.increment(), clientv3.OpPut(s.path, string(s.data), clientv3.WithLease(s.lease))).
			Else(clientv3.OpGet(s.path)).
			Commit()
		if err != nil {
			return err
		}
		if resp.Succeeded {
			return nil
		}
		kvs := resp.Responses[0].GetResponseRange().Kvs
		if len(kvs) > 0 && clientv3.LeaseID(kvs[0].Lease) == s.lease {
			return nil
		}
		s.path = "" // another client has taken the number
	}
}

// discard makes sure that a creation that was given up leaves no node, even if
// the service has not carried it out yet. The node of a lock would exclude
// others until the session ends.
func (s *sequential) discard(ctx context.Context, etcd *clientv3.Client, _ bool) error {
	_, err := etcd.Txn(ctx).
		If(s.isNext()).
		Then(s.increment()).
		Else(clientv3.OpTxn(
			[]clientv3.Cmp{clientv3.Compare(clientv3.LeaseValue(s.path), "=", s.lease)},
			[]clientv3.Op{clientv3.OpDelete(s.path)},
			nil)).
		Commit()
	return err
}

// isNext is the condition that no transaction has taken the number.
func (s *sequential) isNext() clientv3.Cmp {
	return clientv3.Compare(clientv3.ModRevision(s.counter), "=", s.revision)
}

// increment returns the operation that advances the counter past s.number.
func (s *sequential) increment() clientv3.Op {
	return clientv3.OpPut(s.counter, strconv.FormatUint(s.number+1, 10))
}

// next reads the number to use.
func (s *sequential) next(ctx context.Context, etcd *clientv3.Client) error {
	resp, err := etcd.Get(ctx, s.counter)
	if err != nil {
		return err
	}
	s.number, s.revision = 0, 0
	if len(resp.Kvs) > 0 {
		s.revision = resp.Kvs[0].ModRevision
		if s.number, err = strconv.ParseUint(string(resp.Kvs[0].Value), 10, 64); err != nil {
			return fmt.Errorf("%w: %s is %q", errCounter, s.counter, resp.Kvs[0].Value)
		}
	}
	s.path = fmt.Sprintf("%s%010d", s.prefix, s.number)
	return nil
}

// Delete implements coord.Coordinator. It does not delete the nodes below. If there are none, it also deletes
// the counter of the node's sequential children, as ZooKeeper does.
// An attempt that arrives late does not delete a node that was created or set since.
func (c *Client) Delete(ctx context.Context, path string) error {
	return c.call(ctx, "delete", path, func(ctx context.Context, etcd *clientv3.Client, _ bool) error {
		for {
			if done, err := deleteUnchanged(ctx, etcd, path); done || err != nil {
				return err
			}
		}
	})
}

// deleteUnchanged deletes a node. It must be retried if done is false, because another client has changed the node at
// the same time.
func deleteUnchanged(ctx context.Context, etcd *clientv3.Client, path string) (done bool, err error) {
	_, kvs, marks, err := get(ctx, etcd, path)
	if err != nil && !errors.Is(err, coord.ErrNoNode) { // a missing node can still have a counter
		return false, err
	}

	key := clientv3.OpDelete(path)
	mark := clientv3.OpDelete(directoryKey(path))
	counter := clientv3.OpDelete(sequenceKey(below(path)))
	noChildren := absent(below(path)).WithPrefix()
	resp, err := etcd.Txn(ctx).
		If(unchanged(path, kvs), unchanged(directoryKey(path), marks)).
		Then(clientv3.OpTxn([]clientv3.Cmp{noChildren}, []clientv3.Op{key, mark, counter}, []clientv3.Op{key, mark})).
		Commit()
	if err != nil {
		return false, err
	}
	return resp.Succeeded, nil
}

func present(key string) clientv3.Cmp {
	return clientv3.Compare(clientv3.CreateRevision(key), ">", 0)
}

func absent(key string) clientv3.Cmp {
	return clientv3.Compare(clientv3.CreateRevision(key), "=", 0)
}
