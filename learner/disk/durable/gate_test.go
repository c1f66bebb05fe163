package durable

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// paused is a call.
type paused struct{}

func (paused) Pause(wait func()) error {
	wait()
	return nil
}

// Checkpoints and calls exclude each other, and the gate can be shut although calls overlap.
func TestGate(t *testing.T) {
	need.Long(t)
	t.Parallel()
	var g updateGate
	var inside, entered atomic.Int64
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var calls sync.WaitGroup
	for range 4 {
		calls.Go(func() {
			for ctx.Err() == nil {
				g.enter(paused{}) //nolint:errcheck // it returns none
				inside.Add(1)
				entered.Add(1)
				time.Sleep(2 * firstCloseTimeout)
				inside.Add(-1)
				g.leave()
			}
		})
	}
	for range 3 {
		if err := g.shut(ctx, false); err != nil {
			t.Fatal(err)
		}
		before := entered.Load()
		time.Sleep(2 * firstCloseTimeout)
		if n := inside.Load(); n != 0 || entered.Load() != before {
			t.Errorf("%d calls are inside, and %d have entered", n, entered.Load()-before)
		}
		g.open()
		poll.Until(t, "calls enter again", func() bool { return entered.Load() > before+4 })
	}
	stop()
	calls.Wait()
}

// A call that is inside may need what calls that wait at the gate hold.
func TestGateDoesNotBlock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g updateGate
		g.enter(paused{}) //nolint:errcheck // it returns none
		ctx, stop := context.WithCancel(t.Context())
		shut := make(chan error)
		go func() { shut <- g.shut(ctx, false) }()
		synctest.Wait()
		start := time.Now()
		g.enter(paused{}) //nolint:errcheck // it returns none
		if took := time.Since(start); took > firstCloseTimeout {
			t.Errorf("a call waited %v", took)
		}
		stop()
		if err := <-shut; !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
		g.leave()
		g.leave()
	})
}
