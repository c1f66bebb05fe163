package stall

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/health"
)

func TestCondition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tracker := New()
		wantEachSecond := func(conditions ...health.Disk) {
			t.Helper()
			for second, want := range conditions {
				tracker.End(tracker.Begin()) // prompt writes must not hide another one
				if got := tracker.Condition(); got != want {
					t.Errorf("after %d seconds: got %q, want %q", second, got, want)
				}
				time.Sleep(time.Second)
			}
		}

		write := tracker.Begin()
		wantEachSecond("", health.Slow, health.Slow, health.Hung, health.Hung)
		tracker.End(write)
		wantEachSecond(health.Slow, health.Slow, health.Slow, "")
	})
}
