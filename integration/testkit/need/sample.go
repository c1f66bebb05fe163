package need

import (
	"os"
	"testing"
)

// Exhaustive reports whether tests run with all their seeds, cases and sizes. A plain go test runs a sample of them.
func Exhaustive() bool { return All() || Torturing() }

// Sample returns few in a plain go test, and all in an exhaustive run.
func Sample[T any](few, all T) T {
	if Exhaustive() {
		return all
	}
	return few
}

// Extra skips a test or a case that a plain go test has no time for. Unlike with CI, it also runs with -short.
func Extra(t testing.TB) {
	t.Helper()
	if !Exhaustive() {
		t.Skip("takes long; runs with JUBATUS_TEST_ALL=1")
	}
}

// Thorough reports whether tests run the further cases of a matrix, too, for which only the stage long has time.
// A test that asks this must be in the list shortened_tests of .ci/run, and must have a case that always runs.
func Thorough() bool { return os.Getenv("JUBATUS_TEST_THOROUGH") == "1" || Torturing() }

// Further skips a case unless the run is thorough.
func Further(t testing.TB) {
	t.Helper()
	if !Thorough() {
		t.Skip("a further case; runs with JUBATUS_TEST_THOROUGH=1")
	}
}
