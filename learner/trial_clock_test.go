package learner

import (
	"testing"
	"time"
)

func TestEpochFromTheFutureBeginsWhenItIsNoticed(t *testing.T) {
	var start epochStartCache
	now := time.Unix(1e9, 0)
	past, future := now.Add(-time.Hour), now.Add(24*time.Hour)
	for i, c := range []struct{ number, now, want time.Time }{
		{past, now, past},
		{future, future, future},
		{future, now, now}, // the clock has been corrected
		{future, now.Add(time.Hour), now},
	} {
		if got := start.startOf(uint64(c.number.UnixMicro()), c.now); !got.Equal(c.want) {
			t.Errorf("step %d: the epoch began at %v, want %v", i, got, c.want)
		}
	}
}
