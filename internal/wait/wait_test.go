package wait

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestSleep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		began := time.Now()
		if !Sleep(ctx, 2*time.Second) || Sleep(ctx, 2*time.Second) || time.Since(began) != 3*time.Second || !Closed(ctx.Done()) {
			t.Errorf("it has slept for %v", time.Since(began))
		}
	})
}

// Pending notifications are one, and stop waits for the call that handles it.
func TestEachUntilStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ch, calls := make(chan struct{}, 1), 0
		Wake(ch)
		Wake(ch)
		stop := Go(t.Context(), func(ctx context.Context) {
			Each(ctx, ch, func() { time.Sleep(time.Second); calls++ })
		})
		synctest.Wait()
		stop()
		if calls != 1 || Closed(ch) {
			t.Errorf("%d calls", calls)
		}
	})
}
