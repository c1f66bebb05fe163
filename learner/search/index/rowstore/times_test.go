package rowstore

import (
	"fmt"
	"testing"
)

// Removals need limited memory: the oldest are dropped.
func TestOldRemovals(t *testing.T) {
	const n, size = 1000, 100_000
	id := func(i int) []byte { return fmt.Appendf(nil, "%0*d", size, i) }
	s := New()
	for i := range n {
		s.MarkRemoved(id(i), uint64(i+1))
	}
	if len(s.removed)*size > maxRemovedBytes {
		t.Errorf("%d removals are kept", len(s.removed))
	}
	for i, want := range map[int]uint64{0: 0, n - 100: n - 99, n - 1: n} {
		if _, got := s.Times(id(i)); got != want {
			t.Errorf("row %d was removed at %d, want %d", i, got, want)
		}
	}
}
