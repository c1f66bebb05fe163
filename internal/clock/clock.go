// Package clock guards against a wall clock that is wrong or gets set. It judges times that were stored or sent, which
// have no monotonic reading, and turns times into integers without losing that reading.
package clock

import "time"

// Tolerance is by how much two clocks may differ while both count as right.
const Tolerance = 5 * time.Second

// InFuture reports whether t is so far after now that one of their clocks must be wrong.
func InFuture(t, now time.Time) bool { return t.Sub(now) > Tolerance }

// Limit returns the time t of a past event, or now if t is in the future.
func Limit(t, now time.Time) time.Time {
	if InFuture(t, now) {
		return now
	}
	return t
}

// Anchor is like Limit, and gives the result the monotonic reading of now. So later steps of the clock do not change its age.
func Anchor(t, now time.Time) time.Time { return now.Add(Limit(t, now).Sub(now)) }
