// Package goal compares measured times with their goals.
//
// Such measurements depend on the machine and on what else it does, so they never fail a test. A scenario that has both
// assertions and goals takes a testing.TB, and runs as a test and as a benchmark whose name begins with BenchmarkGoal.
// "task measure" runs these benchmarks one at a time.
package goal

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

// Measuring reports whether a scenario runs as a benchmark.
func Measuring(t testing.TB) bool {
	_, ok := t.(*testing.B)
	return ok
}

// Time reports a duration that should be at most limit.
func Time(t testing.TB, what string, got, limit time.Duration) {
	t.Helper()
	report(t, what, got.Round(10*time.Microsecond).String(), "at most "+limit.String(), got <= limit)
}

// Share reports a fraction, such as that of a core's time, that should be at most limit.
func Share(t testing.TB, what string, got, limit float64) {
	t.Helper()
	report(t, what, fmt.Sprintf("%.2f %%", 100*got), fmt.Sprintf("at most %g %%", 100*limit), got <= limit)
}

// Ratio reports how many times as long as base another function takes, which should be at most
// limit. It calls both in turns with each number below steps, and takes the median of the ratios,
// because other processes slow down some steps.
func Ratio(t testing.TB, what string, steps int, base, other func(step int), limit float64) {
	t.Helper()
	ratios := make([]float64, steps)
	for step := range ratios {
		var took [2]float64
		for k := range took {
			k ^= step % 2 // alternate the order: the second call finds a warm cache
			began := time.Now()
			[...]func(int){base, other}[k](step)
			took[k] = time.Since(began).Seconds()
		}
		ratios[step] = took[1] / took[0]
	}
	Median(t, what, ratios, limit)
}

// Median reports the median of ratios, which should be at most limit.
func Median(t testing.TB, what string, ratios []float64, limit float64) {
	t.Helper()
	got := slices.Sorted(slices.Values(ratios))[len(ratios)/2]
	report(t, what, fmt.Sprintf("%.2f", got), fmt.Sprint("at most ", limit), got <= limit)
}

// AtMost reports a measurement that should not exceed limit.
func AtMost(t testing.TB, what string, got, limit float64) {
	t.Helper()
	report(t, what, fmt.Sprintf("%.3g", got), fmt.Sprintf("at most %.3g", limit), got <= limit)
}

// AtLeast reports a ratio that should be at least limit.
func AtLeast(t testing.TB, what string, got, limit float64) {
	t.Helper()
	report(t, what, fmt.Sprintf("%.2f", got), fmt.Sprint("at least ", limit), got >= limit)
}

// Report prints a ratio that has no goal, in the same format as those that have one.
func Report(what string, got float64) {
	fmt.Printf("\ngoal %-6s %10.2f  %-14s %s\n", "none", got, "", what)
}

// report logs a measurement in a test. In a benchmark, it prints the measurement beside its goal, and fails if the goal
// is missed.
func report(t testing.TB, what, got, limit string, met bool) {
	t.Helper()
	if !Measuring(t) {
		t.Logf("%s: %s", what, got)
		return
	}
	status := "met"
	if !met {
		status = "MISSED"
		t.Fail()
	}
	// The name of a benchmark may have been printed without a newline.
	fmt.Printf("\ngoal %-6s %10s  %-14s %s\n", status, got, limit, what)
}
