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
		{turnLimit / 10, steps * turnLimit / 10},     // one at a time
		{time.Hour, time.Hour + (steps-1)*turnLimit}, // slow ones overlap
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

func TestWaitForATurnEnds(t *testing.T) {
	var turns turns
	turns.held.Lock()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()

	if err := turns.take(ctx, func() error { return errChanged }); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}
