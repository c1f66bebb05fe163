package zookeeper

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/go-zookeeper/zk"

	"github.com/jubatus/jubatus-go/coord"
)

// full returns a path in the ensemble's tree, which may be below Config.Hosts'
// path.
func (c *Client) full(path string) string {
	if path == "/" && c.root != "" {
		return c.root
	}
	return c.root + path
}

// Get implements coord.Coordinator.
func (c *Client) Get(ctx context.Context, path string) (coord.Node, error) {
	node, err := call(ctx, c, false, func() (coord.Node, error) {
		data, stat, err := c.conn.Get(c.full(path))
		if err != nil {
			return coord.Node{}, err
		}
		return coord.Node{Data: data, Version: int64(stat.Version), Owner: sessionID(stat.EphemeralOwner)}, nil
	})
	return node, at(path, err)
}

// Set implements coord.Coordinator. If an answer is lost, the node may be set
// twice, which increases its version by two.
func (c *Client) Set(ctx context.Context, path string, data []byte) (int64, error) {
	version, err := write(ctx, c, data, false, func() (int64, error) {
		stat, err := c.conn.Set(c.full(path), notNil(data), -1)
		if err != nil {
			return 0, err
		}
		return int64(stat.Version), nil
	})
	return version, at(path, err)
}

// Replace implements coord.Coordinator.
func (c *Client) Replace(ctx context.Context, path string, data []byte, version int64) (int64, error) {
	if version < 0 || version > math.MaxInt32 {
		return 0, at(path, coord.ErrChanged) // no node has this version, and -1 would match any
	}
	unanswered := false
	next, err := write(ctx, c, data, false, func() (int64, error) {
		stat, err := c.conn.Set(c.full(path), notNil(data), int32(version))
		switch {
		case err == nil:
			return int64(stat.Version), nil
		case unanswered && (err == zk.ErrBadVersion || err == zk.ErrNoNode):
			return 0, coord.ErrUncertain
		}
		unanswered = unanswered || lostConnection(err)
		return 0, err
	})
	return next, at(path, err)
}

// Create implements coord.Coordinator.
func (c *Client) Create(ctx context.Context, path string, data []byte, kind coord.Kind) (string, error) {
	var flags int32
	switch kind {
	case coord.Ephemeral:
		flags = zk.FlagEphemeral
	case coord.Sequential:
		return c.createSequential(ctx, path, data)
	}
	retried := false
	made, err := write(ctx, c, data, false, func() (string, error) {
		made, err := c.create(c.full(path), notNil(data), flags)
		if err == zk.ErrNodeExists && retried && kind == coord.Ephemeral && c.owns(path) {
			return c.full(path), nil // an earlier attempt has created it
		}
		retried = true
		return made, err
	})
	if err != nil {
		return "", at(path, err)
	}
	return strings.TrimPrefix(made, c.root), nil
}

// createSequential creates a sequential node. If the answer is lost, it returns ErrUncertain, as the node may exist:
// another attempt could create a second node.
//
// If the context ends first, the node may still be created, even after the caller has looked for it. It is then deleted
// again, or it would hold a lock until the session ends.
func (c *Client) createSequential(ctx context.Context, prefix string, data []byte) (string, error) {
	returned := make(chan error, 1)
	path, err := write(ctx, c, data, true, func() (string, error) {
		made, err := c.create(c.full(prefix), notNil(data), zk.FlagEphemeral|zk.FlagSequence)
		if err != nil {
			return "", err
		}
		path := strings.TrimPrefix(made, c.root)
		c.wg.Go(func() {
			if <-returned != nil {
				c.discard(path)
			}
		})
		return path, nil
	})
	returned <- err
	if lostConnection(err) {
		err = fmt.Errorf("%w: %w", coord.ErrUncertain, err)
	}
	return path, at(prefix, err)
}

// discard deletes a node that no caller knows of.
func (c *Client) discard(path string) {
	if err := c.Delete(c.ctx, path); err != nil && c.ctx.Err() == nil {
		c.log.Warn("node of an unfinished call may be left until the session ends", "path", path, "error", err)
	}
}

// owns reports whether a node belongs to the current session.
func (c *Client) owns(path string) bool {
	exists, stat, err := c.conn.Exists(c.full(path))
	return err == nil && exists && sessionID(stat.EphemeralOwner) == c.Session().ID
}

// Delete implements coord.Coordinator.
func (c *Client) Delete(ctx context.Context, path string) error {
	_, err := call(ctx, c, false, func() (struct{}, error) {
		err := c.conn.Delete(c.full(path), -1)
		if err == zk.ErrNoNode {
			err = nil
		}
		return struct{}{}, err
	})
	return at(path, err)
}

// Children implements coord.Coordinator.
func (c *Client) Children(ctx context.Context, path string) ([]string, error) {
	names, err := call(ctx, c, false, func() ([]string, error) {
		names, _, err := c.conn.Children(c.full(path))
		if err == zk.ErrNoNode {
			return nil, nil
		}
		return names, err
	})
	slices.Sort(names)
	return names, at(path, err)
}

// maxGets is the largest number of concurrent requests of one List.
const maxGets = 32

// List implements coord.Coordinator. ZooKeeper has no such request, so it sends
// one for each node.
func (c *Client) List(ctx context.Context, path string, known func(string) bool) ([]coord.Child, error) {
	names, err := c.Children(ctx, path)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	children := make([]coord.Child, len(names))
	free := make(chan struct{}, maxGets)
	var gets sync.WaitGroup
	for i, name := range names {
		child := &children[i]
		child.Name = name
		if known != nil && known(name) {
			continue
		}
		free <- struct{}{}
		gets.Go(func() {
			defer func() { <-free }()
			node, err := c.Get(ctx, strings.TrimSuffix(path, "/")+"/"+name)
			switch {
			case errors.Is(err, coord.ErrNoNode):
				child.Name = "" // deleted since it was listed
			case err != nil:
				cancel(err) // the others need not be read
			default:
				child.Node = node
			}
		})
	}
	gets.Wait()
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	return slices.DeleteFunc(children, func(child coord.Child) bool { return child.Name == "" }), nil
}

// notNil replaces nil by empty data. ZooKeeper stores the two differently, and
// the original's programs expect the latter.
func notNil(data []byte) []byte {
	if data == nil {
		return []byte{}
	}
	return data
}

// at adds the path to an error, unless it is nil.
func at(path string, err error) error {
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

// sessionID returns a session's id as zkCli writes it, or "" for 0.
func sessionID(id int64) string {
	if id == 0 {
		return ""
	}
	return "0x" + strconv.FormatUint(uint64(id), 16)
}
