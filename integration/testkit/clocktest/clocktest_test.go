package clocktest

import (
	"testing"
	"testing/synctest"
	"time"
)

// This also fails if the layout of time.Time changes.
func TestOnlyTheWallTimeJumps(t *testing.T) {
	const year = 365 * 24 * time.Hour
	synctest.Test(t, func(t *testing.T) {
		var c Clock
		for _, offset := range []time.Duration{0, time.Second, 11 * year, -29 * year} {
			before := c.Now()
			c.Set(offset)
			time.Sleep(1500 * time.Millisecond)

			after := c.Now()
			if want := time.Now().Add(offset); after.UnixNano() != want.UnixNano() {
				t.Errorf("with the offset %v, the time is %v, want %v", offset, after, want)
			}
			if elapsed := after.Sub(before); elapsed != 1500*time.Millisecond {
				t.Errorf("with the offset %v, %v have elapsed, want 1.5s", offset, elapsed)
			}
		}
	})
}
