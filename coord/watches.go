package coord

import (
	"context"
	"sync"

	"github.com/jubatus/jubatus-go/internal/wait"
)

// This file merges the watches of several paths in the coordination tree.

// Watches is a growing set of watches. It is not safe for concurrent use.
type Watches struct {
	// Changed receives when any of the paths may have changed, and also after one was added.
	Changed chan struct{}

	coordinator Coordinator
	ctx         context.Context
	cancel      context.CancelFunc
	watches     sync.WaitGroup
	paths       map[string]bool
}

// NewWatches returns an empty set, which must be closed.
func NewWatches(ctx context.Context, c Coordinator) *Watches {
	ctx, cancel := context.WithCancel(ctx)
	return &Watches{Changed: make(chan struct{}, 1), coordinator: c, ctx: ctx, cancel: cancel, paths: map[string]bool{}}
}

// Add watches the paths that the set does not have yet.
func (s *Watches) Add(paths ...string) {
	for _, path := range paths {
		if s.paths[path] {
			continue
		}
		s.paths[path] = true

		changes := s.coordinator.Watch(s.ctx, path)
		s.watches.Go(func() { wait.Each(s.ctx, changes, func() { wait.Wake(s.Changed) }) })
	}
}

// Close ends all watches.
func (s *Watches) Close() {
	s.cancel()
	s.watches.Wait()
}
