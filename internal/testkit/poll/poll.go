// Package poll waits for conditions in tests.
package poll

import (
	"testing"
	"time"
)

// Limit is how long Until waits. It is only reached when a test fails, so it
// allows for a busy machine.
const Limit = time.Minute

// Until waits until a condition holds, and returns how long that took. After Limit,
// the test fails with a message that contains what.
func Until(t testing.TB, what string, holds func() bool) time.Duration {
	t.Helper()
	return Within(t, Limit, what, holds)
}

// Within is like Until with another limit. On the real clock, that must be longer
// than Limit: goals for speed belong in package goal.
func Within(t testing.TB, limit time.Duration, what string, holds func() bool) time.Duration {
	t.Helper()
	began := time.Now()
	for !holds() {
		waited := time.Since(began)
		if waited > limit {
			t.Fatalf("not within %v: %s", limit, what)
		}
		// Long waits leave the processors to what they wait for.
		time.Sleep(min(max(waited/20, 2*time.Millisecond), 50*time.Millisecond))
	}
	return time.Since(began)
}
