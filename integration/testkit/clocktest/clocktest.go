// Package clocktest simulates the clock of a machine, whose wall time can be set while its monotonic time continues.
package clocktest

import (
	"sync/atomic"
	"time"
	"unsafe"
)

// Clock is a wall clock that differs from time.Now by an offset. The zero value is right. It may be used concurrently.
type Clock struct{ offset atomic.Int64 }

// Set makes the clock wrong by offset from now on. The result must lie between the years 1970 and 2157.
func (c *Clock) Set(offset time.Duration) { c.offset.Store(int64(offset)) }

// Offset returns how far the clock is ahead.
func (c *Clock) Offset() time.Duration { return time.Duration(c.offset.Load()) }

// Now is like time.Now on a machine with this clock: the difference of two results is the elapsed time, whatever Set has
// done in between. It must be called in a synctest bubble, whose time serves as the monotonic clock.
func (c *Clock) Now() time.Time {
	now := time.Now()
	return withMonotonic(now.Add(c.Offset()), now.UnixNano())
}

// layout is that of time.Time, whose API cannot set the two readings separately.
type layout struct {
	wall     uint64 // a flag for the monotonic reading, 33 bits of seconds since 1885, and 30 bits of nanoseconds
	ext      int64  // the monotonic reading
	location *time.Location
}

// withMonotonic returns the time wall with a monotonic reading in nanoseconds.
func withMonotonic(wall time.Time, monotonic int64) time.Time {
	const hasMonotonic = 1 << 63
	seconds := wall.Unix() - time.Date(1885, time.January, 1, 0, 0, 0, 0, time.UTC).Unix()
	t := layout{hasMonotonic | uint64(seconds)<<30 | uint64(wall.Nanosecond()), monotonic, time.Local}
	return *(*time.Time)(unsafe.Pointer(&t))
}
