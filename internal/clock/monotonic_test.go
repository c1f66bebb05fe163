package clock

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/clocktest"
)

func TestSettingTheClockChangesNoDifference(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var clock clocktest.Clock
		before := Monotonic(clock.Now())
		clock.Set(-time.Hour)
		time.Sleep(time.Second)
		if got := time.Duration(Monotonic(clock.Now()) - before); got != time.Second {
			t.Errorf("%v have passed, want 1s", got)
		}
	})
}
