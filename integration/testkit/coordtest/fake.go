// Package coordtest provides a conformance suite for implementations of
// coord.Coordinator, and a coordination service in memory for other tests.
package coordtest

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/notify"
)

// FakeTimeout is the session timeout of a fake's clients.
const FakeTimeout = 10 * time.Second

// checkSize refuses the data that etcd would.
func checkSize(path string, data []byte) error {
	if len(data) > 3<<19 {
		return fmt.Errorf("%s: request is too large", path)
	}
	return nil
}

// Fake is a coordination service in memory. Sessions only expire on request of
// the test, which can also disconnect clients and stop the service.
type Fake struct {
	mu       sync.Mutex
	nodes    map[string]*fakeNode
	sessions int
	clients  map[*FakeClient]bool
	stopped  bool
	changed  chan struct{} // closed and replaced when a client is connected again or closed
	seen     int           // calls that the service has answered
	writes   int           // changes of nodes
}

type fakeNode struct {
	data     []byte
	version  int64
	owner    string
	sequence int // sequence number of the next sequential child
}

func (n *fakeNode) copy() coord.Node {
	return coord.Node{Data: slices.Clone(n.data), Version: n.version, Owner: n.owner}
}

// NewFake returns a running service with an empty tree.
func NewFake() *Fake {
	return &Fake{
		nodes:   map[string]*fakeNode{"/": {}},
		clients: map[*FakeClient]bool{},
		changed: make(chan struct{}),
	}
}

// Open returns a new client with a session of its own. The test closes it.
func (f *Fake) Open() *FakeClient {
	f.mu.Lock()
	defer f.mu.Unlock()
	c := &FakeClient{f: f, id: f.newSession(), alive: true}
	f.clients[c] = true
	return c
}

// Stop stops the service. Its data stays, and no session is valid.
func (f *Fake) Stop() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.stopped = true
	for c := range f.clients {
		c.sessionSubs.Notify("")
	}
}

// Start starts the service again. Clients whose sessions have expired open new
// ones.
func (f *Fake) Start() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.stopped = false
	for c := range f.clients {
		c.reconnected()
	}
	f.wakeLocked()
}

// Snapshot copies the persistent nodes. The returned function replaces the tree with the copies, as modified by edit,
// and ends all sessions.
func (f *Fake) Snapshot(edit func(path string, n *coord.Node)) (restore func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	saved := map[string]fakeNode{}
	for path, n := range f.nodes {
		if n.owner == "" {
			saved[path] = *n
		}
	}
	return func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		clear(f.nodes)
		for path, n := range saved {
			edited := n.copy()
			edit(path, &edited)
			f.nodes[path] = &fakeNode{data: edited.Data, version: edited.Version, sequence: n.sequence}
		}
		for c := range f.clients {
			c.expireLocked()
		}
	}
}

// Calls returns the number of calls that the service has answered.
func (f *Fake) Calls() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.seen
}

// Writes returns how often a node was created, set or deleted.
func (f *Fake) Writes() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.writes
}

// Tree returns the paths of all nodes in order.
func (f *Fake) Tree() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Sorted(maps.Keys(f.nodes))
}

func (f *Fake) newSession() string {
	f.sessions++
	return "session" + strconv.Itoa(f.sessions)
}

func (f *Fake) wakeLocked() {
	close(f.changed)
	f.changed = make(chan struct{})
}

// expireLocked removes a session's nodes.
func (f *Fake) expireLocked(session string) {
	for path, n := range f.nodes {
		if n.owner == session {
			delete(f.nodes, path)
			f.changedLocked(path)
		}
	}
}

// changedLocked counts a change of a node, and notifies watches on it and its
// parent.
func (f *Fake) changedLocked(path string) {
	f.writes++
	for c := range f.clients {
		if !c.cutLocked() {
			c.subs.Notify(path)
			c.subs.Notify(parent(path))
		}
	}
}

func parent(path string) string {
	return cmp.Or(path[:strings.LastIndexByte(path, '/')], "/")
}

// FakeClient is a client of a Fake.
type FakeClient struct {
	f           *Fake
	id          string // the session
	alive       bool   // the session has not expired
	lost        int    // sessions before this one
	cut         bool
	closed      bool
	subs        notify.Group // watches, by path
	sessionSubs notify.Group // session subscribers, under the key ""
}

var _ coord.Coordinator = (*FakeClient)(nil)

// Cut disconnects this client: its calls wait, its watches do not notify, and its
// session is not valid, but exists until Expire is called.
func (c *FakeClient) Cut() {
	c.f.mu.Lock()
	defer c.f.mu.Unlock()
	c.cut = true
	c.sessionSubs.Notify("")
}

// Heal connects the client again, with a new session if the old one has expired.
func (c *FakeClient) Heal() {
	c.f.mu.Lock()
	defer c.f.mu.Unlock()
	c.cut = false
	c.reconnected()
	c.f.wakeLocked()
}

// Expire ends the client's session. The client opens a new one as soon as it is
// connected.
func (c *FakeClient) Expire() {
	c.f.mu.Lock()
	defer c.f.mu.Unlock()
	c.expireLocked()
}

func (c *FakeClient) expireLocked() {
	if !c.alive {
		return
	}
	c.alive = false
	c.lost++
	c.f.expireLocked(c.id)
	if !c.cutLocked() {
		c.reconnected()
	}
}

func (c *FakeClient) cutLocked() bool { return c.cut || c.f.stopped }

func (c *FakeClient) reconnected() {
	if c.closed || c.cutLocked() {
		return
	}
	if !c.alive {
		c.id, c.alive = c.f.newSession(), true
	}
	c.sessionSubs.Notify("")
	c.subs.NotifyAll()
}

// call runs f with the service locked once the client reaches it.
func (c *FakeClient) call(ctx context.Context, f func() error) error {
	c.f.mu.Lock()
	defer c.f.mu.Unlock()
	for {
		if c.closed {
			return coord.ErrClosed
		}
		if err := ctx.Err(); err != nil {
			return fmt.Errorf("the coordination service does not answer: %w", err)
		}
		if !c.cutLocked() {
			c.f.seen++
			return f()
		}
		changed := c.f.changed
		c.f.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
		}
		c.f.mu.Lock()
	}
}

// Get implements coord.Coordinator.
func (c *FakeClient) Get(ctx context.Context, path string) (node coord.Node, err error) {
	err = c.call(ctx, func() error {
		n, ok := c.f.nodes[path]
		if !ok {
			return fmt.Errorf("%s: %w", path, coord.ErrNoNode)
		}
		node = n.copy()
		return nil
	})
	return node, err
}

// Set implements coord.Coordinator.
func (c *FakeClient) Set(ctx context.Context, path string, data []byte) (version int64, err error) {
	return c.set(ctx, path, data, func(int64) bool { return true })
}

// Replace implements coord.Coordinator.
func (c *FakeClient) Replace(ctx context.Context, path string, data []byte, version int64) (newVersion int64, err error) {
	return c.set(ctx, path, data, func(current int64) bool { return current == version })
}

// set sets a node's data if its version is allowed.
func (c *FakeClient) set(ctx context.Context, path string, data []byte, allowed func(version int64) bool) (version int64, err error) {
	err = c.call(ctx, func() error {
		n, ok := c.f.nodes[path]
		if !ok {
			return fmt.Errorf("%s: %w", path, coord.ErrNoNode)
		}
		if err := checkSize(path, data); err != nil {
			return err
		}
		if !allowed(n.version) {
			return fmt.Errorf("%s: %w", path, coord.ErrChanged)
		}
		n.data = slices.Clone(data)
		n.version++
		version = n.version
		c.f.changedLocked(path)
		return nil
	})
	return version, err
}

// Create implements coord.Coordinator.
func (c *FakeClient) Create(ctx context.Context, path string, data []byte, kind coord.Kind) (made string, err error) {
	err = c.call(ctx, func() error {
		up, ok := c.f.nodes[parent(path)]
		if !ok {
			return fmt.Errorf("the parent of %s: %w", path, coord.ErrNoNode)
		}
		if err := checkSize(path, data); err != nil {
			return err
		}
		if kind == coord.Sequential {
			path += fmt.Sprintf("%010d", up.sequence)
			up.sequence++
		}
		if c.f.nodes[path] != nil {
			return fmt.Errorf("%s: %w", path, coord.ErrExists)
		}
		n := &fakeNode{data: slices.Clone(data)}
		if kind != coord.Persistent {
			n.owner = c.id
		}
		c.f.nodes[path] = n
		made = path
		c.f.changedLocked(path)
		return nil
	})
	return made, err
}

// Delete implements coord.Coordinator.
func (c *FakeClient) Delete(ctx context.Context, path string) error {
	return c.call(ctx, func() error {
		if c.f.nodes[path] == nil {
			return nil
		}
		for other := range c.f.nodes {
			if strings.HasPrefix(other, path+"/") {
				return fmt.Errorf("%s has children", path)
			}
		}
		delete(c.f.nodes, path)
		c.f.changedLocked(path)
		return nil
	})
}

// Children implements coord.Coordinator.
func (c *FakeClient) Children(ctx context.Context, path string) (names []string, err error) {
	err = c.call(ctx, func() error {
		for other := range c.f.nodes {
			if name, ok := strings.CutPrefix(other, path+"/"); ok && !strings.Contains(name, "/") {
				names = append(names, name)
			}
		}
		slices.Sort(names)
		return nil
	})
	return names, err
}

// List implements coord.Coordinator.
func (c *FakeClient) List(ctx context.Context, path string, known func(string) bool) (children []coord.Child, err error) {
	err = c.call(ctx, func() error {
		for other, n := range c.f.nodes {
			name, ok := strings.CutPrefix(other, path+"/")
			if !ok || strings.Contains(name, "/") {
				continue
			}
			child := coord.Child{Name: name}
			if known == nil || !known(name) {
				child.Node = n.copy()
			}
			children = append(children, child)
		}
		slices.SortFunc(children, func(a, b coord.Child) int { return strings.Compare(a.Name, b.Name) })
		return nil
	})
	return children, err
}

// ReadTrees implements coord.TreeReader.
func (c *FakeClient) ReadTrees(ctx context.Context, withData, namesOnly []string) (map[string]coord.Node, error) {
	nodes := map[string]coord.Node{}
	err := c.call(ctx, func() error {
		for path, n := range c.f.nodes {
			contains := func(root string) bool { return strings.HasPrefix(path+"/", root+"/") }
			if slices.ContainsFunc(withData, contains) {
				nodes[path] = n.copy()
			} else if slices.ContainsFunc(namesOnly, contains) {
				nodes[path] = coord.Node{}
			}
		}
		return nil
	})
	return nodes, err
}

// Watch implements coord.Coordinator.
func (c *FakeClient) Watch(ctx context.Context, path string) <-chan struct{} {
	return c.subs.Subscribe(ctx, path)
}

// SessionChanges implements coord.Coordinator.
func (c *FakeClient) SessionChanges(ctx context.Context) <-chan struct{} {
	return c.sessionSubs.Subscribe(ctx, "")
}

// CheckSession implements coord.Coordinator.
func (c *FakeClient) CheckSession(ctx context.Context) error {
	return c.call(ctx, func() error { return nil })
}

// Session implements coord.Coordinator.
func (c *FakeClient) Session() coord.Session {
	c.f.mu.Lock()
	defer c.f.mu.Unlock()
	if c.closed {
		return coord.Session{}
	}
	return coord.Session{ID: c.id, Valid: !c.cutLocked(), Timeout: FakeTimeout, Lost: c.lost}
}

// Endpoint implements coord.Coordinator.
func (c *FakeClient) Endpoint() string {
	c.f.mu.Lock()
	defer c.f.mu.Unlock()
	if c.closed || c.cutLocked() {
		return ""
	}
	return "127.0.0.1:2379"
}

// Close implements coord.Coordinator. The session of a disconnected client exists
// until Expire is called.
func (c *FakeClient) Close() error {
	c.f.mu.Lock()
	defer c.f.mu.Unlock()
	if c.closed {
		return nil
	}
	if !c.cutLocked() {
		c.f.expireLocked(c.id)
		c.alive = false
	}
	c.closed = true
	delete(c.f.clients, c)
	c.f.wakeLocked()
	return nil
}

// Ring returns the current ring in a directory.
func Ring(t testing.TB, c coord.Coordinator, path string) *coord.Ring {
	t.Helper()
	view := coord.NewView(c, quiet)
	defer view.Close()
	ring, err := view.Ring(t.Context(), path)
	if err != nil {
		t.Fatal(err)
	}
	return ring
}
