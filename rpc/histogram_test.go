package rpc

import (
	"testing"
	"time"

	"pgregory.net/rapid"
)

func TestHistogramBuckets(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		d := time.Duration(rapid.Int64Range(0, int64(longestMicroseconds)*1000-1).Draw(t, "duration"))
		i := bucketOf(d)
		if d >= bucketUpperBound(i) {
			t.Errorf("%v is in bucket %d, which ends at %v", d, i, bucketUpperBound(i))
		}
		if i > 0 && d < bucketUpperBound(i-1) {
			t.Errorf("%v is in bucket %d, which begins at %v", d, i, bucketUpperBound(i-1))
		}
	})
	for _, d := range []time.Duration{-1, longestMicroseconds * time.Microsecond, 1 << 62} {
		if i := bucketOf(d); i != 0 && i != histogramSize-1 {
			t.Errorf("%v is in bucket %d", d, i)
		}
	}
}

func TestHistogram(t *testing.T) {
	t.Parallel()
	var h Histogram
	if h.Quantile(0.5) != 0 {
		t.Errorf("the median of nothing is %v", h.Quantile(0.5))
	}
	for i := range 1000 {
		h.Record(time.Duration(i) * time.Millisecond)
	}
	for _, tc := range []struct {
		q    float64
		want time.Duration
	}{{0, 0}, {0.5, 500 * time.Millisecond}, {0.99, 990 * time.Millisecond}, {1, 999 * time.Millisecond}} {
		if got := h.Quantile(tc.q); got < tc.want || got > tc.want+tc.want/4+time.Microsecond {
			t.Errorf("quantile %v is %v, want %v", tc.q, got, tc.want)
		}
	}
	if n := h.Below(17); n != 132 { // 131.072 ms
		t.Errorf("%d durations are below 2^17 µs", n)
	}
	before := h
	h.Record(time.Second)
	if d := h.Since(&before); d.Count() != 1 || d.Sum != time.Second {
		t.Errorf("%d new durations of %v", d.Count(), d.Sum)
	}
	before.Add(&h)
	if n := before.Count(); n != 2001 {
		t.Errorf("%d durations in both", n)
	}
}
