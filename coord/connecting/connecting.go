// Package connecting provides a coordinator for a process that works before it has reached the
// coordination service, and that can give up its session for a while.
package connecting

import (
	"context"
	"fmt"
	"sync/atomic"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// Coordinator behaves like a client whose service does not answer, until Attach is called.
type Coordinator struct {
	attached chan struct{}
	client   coord.Coordinator // set before attached is closed

	suspended atomic.Bool
}

var _ coord.Coordinator = (*Coordinator)(nil)

// New returns a coordinator without a client.
func New() *Coordinator { return &Coordinator{attached: make(chan struct{})} }

// Attach sets the client. It must be called at most once.
func (c *Coordinator) Attach(client coord.Coordinator) {
	c.client = client
	close(c.attached)
}

// Attached reports whether there is a client.
func (c *Coordinator) Attached() bool { return wait.Closed(c.attached) }

func (c *Coordinator) await(ctx context.Context) error {
	if c.Attached() || wait.For(ctx, c.attached) {
		return nil
	}
	return fmt.Errorf("the coordination service has not been reached yet: %w", ctx.Err())
}

// Get implements coord.Coordinator.
func (c *Coordinator) Get(ctx context.Context, path string) (coord.Node, error) {
	if err := c.await(ctx); err != nil {
		return coord.Node{}, err
	}
	return c.client.Get(ctx, path)
}

// Set implements coord.Coordinator.
func (c *Coordinator) Set(ctx context.Context, path string, data []byte) (int64, error) {
	if err := c.await(ctx); err != nil {
		return 0, err
	}
	return c.client.Set(ctx, path, data)
}

// Replace implements coord.Coordinator.
func (c *Coordinator) Replace(ctx context.Context, path string, data []byte, version int64) (int64, error) {
	if err := c.await(ctx); err != nil {
		return 0, err
	}
	return c.client.Replace(ctx, path, data, version)
}

// Create implements coord.Coordinator.
func (c *Coordinator) Create(ctx context.Context, path string, data []byte, kind coord.Kind) (string, error) {
	if err := c.await(ctx); err != nil {
		return "", err
	}
	if kind != coord.Persistent {
		return c.createInSession(ctx, path, data, kind)
	}
	return c.client.Create(ctx, path, data, kind)
}

// Delete implements coord.Coordinator.
func (c *Coordinator) Delete(ctx context.Context, path string) error {
	if err := c.await(ctx); err != nil {
		return err
	}
	return c.client.Delete(ctx, path)
}

// Children implements coord.Coordinator.
func (c *Coordinator) Children(ctx context.Context, path string) ([]string, error) {
	if err := c.await(ctx); err != nil {
		return nil, err
	}
	return c.client.Children(ctx, path)
}

// List implements coord.Coordinator.
func (c *Coordinator) List(ctx context.Context, path string, known func(string) bool) ([]coord.Child, error) {
	if err := c.await(ctx); err != nil {
		return nil, err
	}
	return c.client.List(ctx, path, known)
}

// ReadTrees implements coord.TreeReader.
func (c *Coordinator) ReadTrees(ctx context.Context, withData, namesOnly []string) (map[string]coord.Node, error) {
	if err := c.await(ctx); err != nil {
		return nil, err
	}
	return coord.ReadTrees(ctx, c.client, withData, namesOnly)
}

// CheckSession implements coord.Coordinator.
func (c *Coordinator) CheckSession(ctx context.Context) error {
	if err := c.await(ctx); err != nil {
		return err
	}
	if c.suspended.Load() {
		return coord.ErrNoSession
	}
	return c.client.CheckSession(ctx)
}

// Watch implements coord.Coordinator.
func (c *Coordinator) Watch(ctx context.Context, path string) <-chan struct{} {
	return c.forward(ctx, func() <-chan struct{} { return c.client.Watch(ctx, path) })
}

// SessionChanges implements coord.Coordinator.
func (c *Coordinator) SessionChanges(ctx context.Context) <-chan struct{} {
	return c.forward(ctx, func() <-chan struct{} { return c.client.SessionChanges(ctx) })
}

// forward subscribes as soon as there is a client. Its goroutine ends with the context.
func (c *Coordinator) forward(ctx context.Context, subscribe func() <-chan struct{}) <-chan struct{} {
	if c.Attached() {
		return subscribe()
	}
	to := make(chan struct{}, 1)
	go func() {
		if c.await(ctx) == nil {
			wait.Each(ctx, subscribe(), func() { wait.Wake(to) })
		}
	}()
	return to
}

// Session implements coord.Coordinator.
func (c *Coordinator) Session() coord.Session {
	if !c.Attached() {
		return coord.Session{}
	}

	session := c.client.Session()
	if c.suspended.Load() {
		return coord.Session{Lost: session.Lost}
	}
	return session
}

// Endpoint implements coord.Coordinator.
func (c *Coordinator) Endpoint() string {
	if !c.Attached() {
		return ""
	}
	return c.client.Endpoint()
}

// Close implements coord.Coordinator. Attach must not be called afterwards.
func (c *Coordinator) Close() error {
	if !c.Attached() {
		return nil
	}
	return c.client.Close()
}
