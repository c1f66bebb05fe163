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
	for {
		asked := time.Now()
		if holds() {
			return time.Since(began)
		}

		waited := time.Since(began)
		if waited > limit {
			t.Fatalf("not within %v: %s", limit, what)
		}
		Pause(t, waited, time.Since(asked))
	}
}

// Pause waits until the next check of a condition. It leaves the processors to what the test waits for: the pause
// grows in a long wait, and after a costly check, such as one that starts a process.
func Pause(t testing.TB, waited, check time.Duration) {
	pause := min(max(waited/20, 2*time.Millisecond), 50*time.Millisecond)
	if _, measuring := t.(*testing.B); !measuring { // a benchmark would report the longer wait
		pause = max(pause, min(2*check, waited/4, time.Second))
	}
	time.Sleep(pause)
}
