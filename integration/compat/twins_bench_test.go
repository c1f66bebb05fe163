package compat

import (
	"slices"
	"testing"

	"github.com/jubatus/jubatus-go/internal/testkit/goal"
)

// BenchmarkGoalTwins compares the cost of the present program with that of each release, on the models that this has stored.
// The CPU time includes two starts and stops, updates and queries. Only the latest release sets a goal.
func BenchmarkGoalTwins(b *testing.B) {
	const limit = 1.2
	for _, r := range releasesSince(firstTwin) {
		for _, w := range workloads {
			b.Run(r.number+"/"+w.name, func(b *testing.B) {
				seconds, bytes := relativeCost(b, released(b, r.commit), w)
				report := func(what string, ratio float64) {
					what = w.name + ": " + what + " / that of " + r.number
					if r == releases[len(releases)-1] {
						goal.AtMost(b, what, ratio, limit)
					} else {
						goal.Figure(what, ratio)
					}
				}
				report("CPU time", seconds)
				report("memory", bytes)
			})
		}
	}
}

// relativeCost returns the present program's CPU time and the size of its model, divided by those of a release.
func relativeCost(b *testing.B, old program, w workload) (seconds, bytes float64) {
	const turns = 5
	now, stored := current(b), store(b, old, w)

	var was, is resumption
	var ratios []float64
	for range turns {
		was = stored.resume(b, old, stored.config)
		is = stored.resume(b, now, stored.config)
		ratios = append(ratios, is.seconds/was.seconds)
	}
	slices.Sort(ratios)
	return ratios[turns/2], stored.measure(b, now, is.dir) / stored.measure(b, old, was.dir)
}
