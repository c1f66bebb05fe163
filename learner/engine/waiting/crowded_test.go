package waiting

import (
	"testing"
	"time"
)

func TestCrowded(t *testing.T) {
	const limit = 1 << 20
	for name, test := range map[string]struct {
		limit   int
		prepare func(b *harness)
	}{
		"in memory": {maxBytes, func(b *harness) { b.Close() }},
		"on disk":   {limit, func(*harness) {}},
	} {
		t.Run(name, func(t *testing.T) {
			b := newHarness(t, false)
			test.prepare(b)
			crowded := func() bool {
				b.disk.limit = limit // which each new segment has measured again
				return b.Crowded()
			}

			datum := make([]byte, test.limit/10)
			for tenths := 1; tenths <= 8; tenths++ {
				b.Add(datum, nil)
				if got := crowded(); got != (tenths == 8) {
					t.Errorf("with %d tenths of the limit: %t", tenths, got)
				}
			}

			b.at = b.at.Add(2 * time.Hour)
			b.mu.Lock()
			if !b.Crowded() {
				t.Error("a locked store has not repeated its last answer")
			}
			b.mu.Unlock()
			if crowded() {
				t.Error("overdue entries count")
			}
		})
	}
}
