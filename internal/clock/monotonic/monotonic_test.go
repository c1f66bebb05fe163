package monotonic

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/clocktest"
)

func TestSettingTheClockChangesNoDifference(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var clock clocktest.Clock
		before := Nanos(clock.Now())
		clock.Set(-time.Hour)
		time.Sleep(time.Second)
		if got := time.Duration(Nanos(clock.Now()) - before); got != time.Second {
			t.Errorf("%v have passed, want 1s", got)
		}
	})
}
