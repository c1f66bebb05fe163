// Package monotonic turns times into integers, such as those in atomic variables, without losing their monotonic reading.
package monotonic

import "time"

var start = time.Now()

// Nanos is like t.UnixNano, but as if the wall clock had not been set since the process started. Results are only for
// comparisons within the process.
func Nanos(t time.Time) int64 { return start.UnixNano() + int64(t.Sub(start)) }

// Now returns Nanos of the present time.
func Now() int64 { return Nanos(time.Now()) }
