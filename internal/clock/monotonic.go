package clock

import "time"

var start = time.Now()

// Monotonic is like t.UnixNano, but as if the wall clock had not been set since the process started. Results are only for
// comparisons within the process.
func Monotonic(t time.Time) int64 { return start.UnixNano() + int64(t.Sub(start)) }

// MonotonicNow returns Monotonic of the present time.
func MonotonicNow() int64 { return Monotonic(time.Now()) }
