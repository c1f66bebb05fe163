package skew

import "testing"

func TestWindowIsBounded(t *testing.T) {
	var w window
	data := make([]byte, 8<<20)
	for range 20 {
		w.add(data[:segmentBytes-1], 1)
		w.add(data, 1)
		w.add(data, 1e6)
	}

	size := 0
	for _, s := range w.ring {
		size += cap(s.bytes)
	}
	if size > 6<<20 {
		t.Errorf("the window has %d bytes", size)
	}
}
