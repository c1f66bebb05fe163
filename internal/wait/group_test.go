package wait

import (
	"context"
	"runtime"
	"sync/atomic"
	"testing"
	"testing/synctest"
)

// While its owner waits, a goroutine of a group may try to start another one.
func TestGroupStartsNothingAfterItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g Group
		ctx, cancel := context.WithCancel(t.Context())
		ended := false
		started := g.Go(ctx, func() {
			synctest.Wait() // until the owner waits
			if g.Go(ctx, func() {}) {
				t.Error("a goroutine has started after the end of its context")
			}
			ended = true
		})

		cancel()
		g.Wait()
		if !started || !ended {
			t.Errorf("started: %v, ended: %v", started, ended)
		}
	})
}

// overtaken is a context that is alive when it is asked, but lets its owner stop before it answers.
type overtaken struct {
	context.Context
	asked chan struct{}
}

func (c overtaken) Err() error {
	close(c.asked)
	for range 1000 {
		runtime.Gosched()
	}
	return nil
}

func TestGroupWaitsForGoroutineThatIsStarting(t *testing.T) {
	var g Group
	var ended atomic.Bool
	ctx := overtaken{t.Context(), make(chan struct{})}
	go g.Go(ctx, func() { ended.Store(true) })

	<-ctx.asked
	g.Wait()
	if !ended.Load() {
		t.Error("Wait has returned before the goroutine")
	}
}
