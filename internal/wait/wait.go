// Package wait has the common ways to wait for a time, a channel or a goroutine until a context ends.
package wait

import (
	"context"
	"sync"
	"time"
)

// For reports whether a channel has delivered or was closed before ctx was done.
func For[T any](ctx context.Context, ch <-chan T) bool {
	select {
	case <-ch:
		return true
	case <-ctx.Done():
		return false
	}
}

// Sleep waits for d, and reports whether d elapsed before ctx was done.
func Sleep(ctx context.Context, d time.Duration) bool {
	if d <= 0 { // with Go 1.26, timers that are due at once can crash the race detector under testing/synctest
		return ctx.Err() == nil
	}
	return For(ctx, time.After(d))
}

// Closed reports whether a channel on which nothing is sent has been closed. It does not wait.
func Closed(ch <-chan struct{}) bool {
	select {
	case <-ch:
		return true
	default:
		return false
	}
}

// Wake notifies the receiver of a channel with capacity 1, unless a notification is pending. It does not wait.
func Wake(ch chan<- struct{}) {
	select {
	case ch <- struct{}{}:
	default:
	}
}

// Woken reports whether a notification of Wake was pending, and consumes it. It does not wait.
func Woken(ch <-chan struct{}) bool { return Closed(ch) }

// Within reports whether ch delivers within d and before ctx is done.
func Within[T any](ctx context.Context, ch <-chan T, d time.Duration) bool {
	ctx, cancel := context.WithTimeout(ctx, d)
	defer cancel()
	return For(ctx, ch)
}

// Go calls run in a goroutine. stop cancels its context, and waits until it has returned.
func Go(ctx context.Context, run func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { run(ctx) })
	return func() {
		cancel()
		running.Wait()
	}
}

// Each calls do for each notification until ctx is done.
func Each(ctx context.Context, ch <-chan struct{}, do func()) {
	for For(ctx, ch) {
		do()
	}
}
