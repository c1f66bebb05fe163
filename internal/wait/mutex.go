package wait

import (
	"context"
	"sync"
)

// Mutex is a lock for code that waits for the network or a timer while it holds it. A sync.Mutex would stop the clock of
// testing/synctest while a goroutine waits for it. The zero value is unlocked.
type Mutex struct {
	once sync.Once
	held chan struct{}
}

func (m *Mutex) slot() chan struct{} {
	m.once.Do(func() { m.held = make(chan struct{}, 1) })
	return m.held
}

// Lock waits until the mutex is free, and locks it.
func (m *Mutex) Lock() { m.slot() <- struct{}{} }

// LockContext is like Lock, but gives up when the context ends.
func (m *Mutex) LockContext(ctx context.Context) error {
	select {
	case m.slot() <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// TryLock locks the mutex if it is free, and reports whether it was.
func (m *Mutex) TryLock() bool {
	select {
	case m.slot() <- struct{}{}:
		return true
	default:
		return false
	}
}

// Unlock unlocks the mutex, which may be done by any goroutine.
func (m *Mutex) Unlock() { <-m.slot() }
