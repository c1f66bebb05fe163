package history

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestTurns(t *testing.T) {
	const steps = 100
	for _, c := range []struct{ each, total time.Duration }{
		{turnLimit / 10, steps * turnLimit / 10},                                // one at a time
		{time.Hour, time.Hour + (1+2+4+8+16)*turnLimit + (steps-6)*longestTurn}, // slow ones overlap
	} {
		synctest.Test(t, func(t *testing.T) {
			var turns turns
			var working sync.WaitGroup
			began := time.Now()
			for range steps {
				working.Go(func() {
					err := turns.take(t.Context(), func() error {
						time.Sleep(c.each)
						return errChanged
					})
					if !errors.Is(err, errChanged) {
						t.Errorf("the step's error has become %v", err)
					}
				})
			}
			working.Wait()

			if took := time.Since(began); took != c.total {
				t.Errorf("steps of %v have taken %v, want %v", c.each, took, c.total)
			}
		})
	}
}

// An overloaded machine makes each step slower the more of them run. Their number must not grow with the waiting ones.
func TestFewTurnsOverlapUnderLoad(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var turns turns
		var mu sync.Mutex
		running, most := 0, 0
		count := func(change int) int {
			mu.Lock()
			defer mu.Unlock()
			running += change
			most = max(most, running)
			return running
		}

		var working sync.WaitGroup
		for range 100 {
			working.Go(func() {
				_ = turns.take(t.Context(), func() error {
					time.Sleep(time.Duration(count(1)) * 1900 * time.Millisecond)
					count(-1)
					return nil
				})
			})
		}
		working.Wait()

		if most > 4 {
			t.Errorf("%d steps have run together", most)
		}
	})
}

func TestWaitForATurnEnds(t *testing.T) {
	var turns turns
	turns.held.Lock()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()

	if err := turns.take(ctx, func() error { return errChanged }); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}
