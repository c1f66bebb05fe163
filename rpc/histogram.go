package rpc

import (
	"math/bits"
	"sync/atomic"
	"time"

	"golang.org/x/sys/cpu"
)

// Histogram counts durations in buckets of increasing width. From 4 µs on, the width of a bucket is at most a quarter
// of its lower bound. The zero value is an empty histogram.
type Histogram struct {
	Buckets [histogramSize]uint64
	Sum     time.Duration
}

const (
	// The range between two consecutive powers of two, in microseconds, is divided into 4 buckets. The last bucket
	// holds all durations of 2³⁰ µs (18 minutes) or more.
	histogramSize       = 29*4 + 1
	longestMicroseconds = 1 << 30
)

// bucketOf returns the bucket of a duration.
func bucketOf(d time.Duration) int {
	us := uint64(max(d, 0)) / 1000
	if us < 4 {
		return int(us)
	}
	if us >= longestMicroseconds {
		return histogramSize - 1
	}
	octave := bits.Len64(us) - 3
	return octave*4 + int(us>>octave)
}

// bucketUpperBound returns the upper bound of bucket, which is the lower bound of the next.
func bucketUpperBound(bucket int) time.Duration {
	next := bucket + 1
	if next < 8 {
		return time.Duration(next) * time.Microsecond
	}
	octave := next/4 - 1
	return time.Duration(4+next%4) << octave * time.Microsecond
}

// Record adds a duration.
func (h *Histogram) Record(d time.Duration) {
	h.Buckets[bucketOf(d)]++
	h.Sum += d
}

// Count returns the number of durations.
func (h *Histogram) Count() (n uint64) {
	for _, c := range h.Buckets {
		n += c
	}
	return n
}

// Add adds the durations of another histogram.
func (h *Histogram) Add(other *Histogram) {
	for i, n := range other.Buckets {
		h.Buckets[i] += n
	}
	h.Sum += other.Sum
}

// Since returns the durations that were recorded after earlier, a previous copy of h.
func (h *Histogram) Since(earlier *Histogram) Histogram {
	d := *h
	for i, n := range earlier.Buckets {
		d.Buckets[i] -= n
	}
	d.Sum -= earlier.Sum
	return d
}

// Quantile estimates the q-quantile of the recorded durations: it returns the upper bound of the bucket that contains
// the quantile. It returns 0 if h is empty.
func (h *Histogram) Quantile(q float64) time.Duration {
	left := uint64(q * float64(h.Count()))
	for i, n := range h.Buckets {
		if n > left {
			return bucketUpperBound(i)
		}
		left -= n
	}
	for i := histogramSize - 1; i >= 0; i-- {
		if h.Buckets[i] > 0 {
			return bucketUpperBound(i)
		}
	}
	return 0
}

// Below returns how many durations are shorter than a power of two of
// microseconds: 2^exponent µs.
func (h *Histogram) Below(exponent int) (n uint64) {
	for _, c := range h.Buckets[:bucketOf(time.Microsecond<<exponent)] {
		n += c
	}
	return n
}

// An atomicHistogram is a Histogram that goroutines may update concurrently.
//
// The sum is placed beside the buckets of the shortest durations, so that recording such a duration touches only one
// cache line. The padding keeps the read-only fields of an enclosing struct out of that line.
type atomicHistogram struct {
	_       cpu.CacheLinePad
	sum     atomic.Int64
	buckets [histogramSize]atomic.Uint64
}

func (r *atomicHistogram) record(d time.Duration) {
	r.buckets[bucketOf(d)].Add(1)
	r.sum.Add(int64(d))
}

func (r *atomicHistogram) read() (h Histogram) {
	for i := range r.buckets {
		h.Buckets[i] = r.buckets[i].Load()
	}
	h.Sum = time.Duration(r.sum.Load())
	return h
}
