// Package notify notifies any number of subscribers without waiting for them.
package notify

import (
	"context"
	"sync"

	"github.com/jubatus/jubatus-go/internal/wait"
)

// Group is a set of subscribers, each interested in one key. The zero Group is
// empty and ready for use.
type Group struct {
	mu          sync.Mutex
	subscribers map[*subscriber]struct{}
}

type subscriber struct {
	key string
	ch  chan struct{} // capacity 1, so pending notifications coalesce
}

// Subscribe returns a channel that receives once now, and then whenever its key
// is notified, until the context ends. It is never closed.
func (g *Group) Subscribe(ctx context.Context, key string) <-chan struct{} {
	s := &subscriber{key: key, ch: make(chan struct{}, 1)}
	wait.Wake(s.ch)
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.subscribers == nil {
		g.subscribers = map[*subscriber]struct{}{}
	}
	g.subscribers[s] = struct{}{}
	context.AfterFunc(ctx, func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		delete(g.subscribers, s)
	})
	return s.ch
}

// Notify notifies the subscribers of a key.
func (g *Group) Notify(key string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for s := range g.subscribers {
		if s.key == key {
			wait.Wake(s.ch)
		}
	}
}

// NotifyAll notifies all subscribers.
func (g *Group) NotifyAll() {
	g.mu.Lock()
	defer g.mu.Unlock()
	for s := range g.subscribers {
		wait.Wake(s.ch)
	}
}

// Len returns the number of subscribers.
func (g *Group) Len() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return len(g.subscribers)
}
