package wait

import (
	"context"
	"sync"
)

// Group is like sync.WaitGroup, but Go may be called during and after Wait. Its owner passes one context to all calls of
// Go, and cancels that context before Wait.
type Group struct {
	starting sync.RWMutex // held for reading while Go decides to start a goroutine, and starts it
	running  sync.WaitGroup
}

// Go calls run in a goroutine, unless ctx is done.
func (g *Group) Go(ctx context.Context, run func()) (started bool) {
	g.starting.RLock()
	defer g.starting.RUnlock()
	if ctx.Err() != nil {
		return false
	}
	g.running.Go(run)
	return true
}

// Wait returns when all goroutines have ended.
func (g *Group) Wait() {
	g.starting.Lock()
	//lint:ignore SA2001 Taking the lock waits for the calls of Go that have found their context alive.
	g.starting.Unlock()
	g.running.Wait()
}
