package clock

import (
	"strings"
	"testing"
	"time"
)

func TestOnlyTimesInTheFutureAreLimited(t *testing.T) {
	now := time.Now()
	for offset, want := range map[time.Duration]time.Duration{-time.Hour: -time.Hour, 2 * time.Second: 2 * time.Second, time.Minute: 0} {
		stored := now.Add(offset).Round(0)
		if got := Limit(stored, now).Sub(now); got != want {
			t.Errorf("an offset of %v is limited to %v, want %v", offset, got, want)
		}

		anchored := Anchor(stored, now)
		if monotonic := strings.Contains(anchored.String(), " m="); anchored.Sub(now) != want || !monotonic {
			t.Errorf("an offset of %v is anchored at %v, and now is %v", offset, anchored, now)
		}
	}
}
