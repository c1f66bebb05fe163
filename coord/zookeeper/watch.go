package zookeeper

import (
	"context"
	"errors"
	"strings"

	"github.com/go-zookeeper/zk"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/notify"
)

// watch is a lasting watch on a path, for any number of subscribers.
// ZooKeeper's own watches fire once, so they are set again each time. The
// library cannot cancel them. Therefore a watch without subscribers stays until
// it fires, and later subscribers share it.
type watch struct {
	path        string
	subscribers notify.Group
}

// Watch implements coord.Coordinator.
func (c *Client) Watch(ctx context.Context, path string) <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	w := c.watches[path]
	if w == nil {
		w = &watch{path: path}
		if !c.closed {
			c.watches[path] = w
			c.wg.Add(1)
			go c.keepWatch(w)
		}
	}
	return w.subscribers.Subscribe(ctx, path)
}

// keepWatch sets ZooKeeper's watches again whenever they have fired or the
// connection is new, and then notifies the subscribers. Later changes fire the
// new watches, so the subscribers miss none.
func (c *Client) keepWatch(w *watch) {
	defer c.wg.Done()
	if sequential(w.path) {
		c.watchDeletion(w)
		return
	}
	var node, children <-chan zk.Event
	for {
		c.mu.Lock()
		if c.closed || node == nil && children == nil && w.subscribers.Len() == 0 {
			if c.watches[w.path] == w {
				delete(c.watches, w.path)
			}
			c.mu.Unlock()
			return
		}
		generation := c.generation
		c.mu.Unlock()

		set, err := c.setWatches(w.path, &node, &children)
		switch {
		case err != nil && c.ctx.Err() != nil:
			continue // the next iteration returns, since the client is closed
		case err != nil:
			c.log.Debug("setting a watch failed", "path", w.path, "error", err)
		case set:
			w.subscribers.NotifyAll()
		}
		select {
		case <-node:
			node = nil
		case <-children:
			children = nil
		case <-generation:
			// The watches may have missed changes, although the library restores
			// them on a new connection. Set them again.
			node, children = nil, nil
		case <-c.ctx.Done():
		}
	}
}

// sequential reports whether a path ends like those of a lock's sequential
// nodes, with an underscore and ten digits.
func sequential(path string) bool {
	digits := len(path) - 10
	return digits > 0 && path[digits-1] == '_' && strings.Trim(path[digits:], "0123456789") == ""
}

// watchDeletion is keepWatch for a sequential node, which has no children and
// is not created again after it was deleted. A watch on a deleted node would
// never fire, and so use memory of the service forever; every attempt on a lock
// would add one.
func (c *Client) watchDeletion(w *watch) {
	defer func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(c.watches, w.path)
		w.subscribers.NotifyAll()
	}()
	for {
		c.mu.Lock()
		generation := c.generation
		c.mu.Unlock()
		events, err := call(c.ctx, c, false, func() (<-chan zk.Event, error) {
			_, _, events, err := c.conn.GetW(c.full(w.path))
			return events, err
		})
		switch {
		case errors.Is(err, coord.ErrNoNode) || c.ctx.Err() != nil:
			return
		case err != nil:
			c.log.Debug("setting a watch failed", "path", w.path, "error", err)
		default:
			w.subscribers.NotifyAll()
		}
		select {
		case <-events:
		case <-generation:
		case <-c.ctx.Done():
			return
		}
	}
}

// setWatches sets the watches on a node and on its children unless they are
// set, and reports whether it has set any.
func (c *Client) setWatches(path string, node, children *<-chan zk.Event) (set bool, err error) {
	for {
		exists := true
		if *node == nil {
			if exists, *node, err = c.watchNode(path); err != nil {
				return set, err
			}
			set = true
		}
		if *children != nil || !exists {
			return set, nil
		}
		events, err := c.watchChildren(path)
		if errors.Is(err, coord.ErrNoNode) {
			// The node was deleted after its watch was set, so that watch fires.
			select {
			case <-*node:
				*node = nil
				continue
			default:
				return set, nil
			}
		}
		if err != nil {
			return set, err
		}
		*children = events
		return true, nil
	}
}

func (c *Client) watchNode(path string) (exists bool, events <-chan zk.Event, err error) {
	type result struct {
		exists bool
		events <-chan zk.Event
	}
	r, err := call(c.ctx, c, false, func() (result, error) {
		exists, _, events, err := c.conn.ExistsW(c.full(path))
		return result{exists, events}, err
	})
	return r.exists, r.events, err
}

func (c *Client) watchChildren(path string) (<-chan zk.Event, error) {
	return call(c.ctx, c, false, func() (<-chan zk.Event, error) {
		_, _, events, err := c.conn.ChildrenW(c.full(path))
		return events, err
	})
}
