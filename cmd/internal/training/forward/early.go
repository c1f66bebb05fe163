package forward

import (
	"math"
	"slices"
)

// earlyRows returns how many of the latest rows are in a table only because their labels arrive early. An export of payments
// can end with a month of nothing but frauds, whose test would say nothing. Such rows follow the last one with the usual
// label, and are far fewer per day than the others. order has the rows in the order of their times.
func earlyRows(order []int, times []float64, labels []string) int {
	const fewest, thin = 16, 1.0 / 3

	counts := map[string]int{}
	for _, label := range labels {
		counts[label]++
	}
	end := len(order)
	for end > 0 && 2*counts[labels[order[end-1]]] <= len(order) {
		end--
	}
	first := slices.IndexFunc(order[:end], func(row int) bool { return !math.IsNaN(times[row]) })
	if first < 0 || len(order)-end < fewest {
		return 0
	}

	// The longest pause does not count, because it may be a holiday or a mistyped year.
	span, pause := 0.0, 0.0
	for i := end + 1; i < len(order); i++ {
		step := times[order[i]] - times[order[i-1]]
		span += step
		pause = max(pause, step)
	}
	perTime := float64(end-first) / (times[order[end-1]] - times[order[first]])
	if early := len(order) - end; float64(early) < thin*perTime*(span-pause) {
		return early
	}
	return 0
}

// insertEarly inserts the rows with early labels among the shuffled others. The model notices them best in one run, when it
// has learned most other rows, including the newest one. The remaining rows then restore the shares of the labels.
func insertEarly(order []int, at int, early []int, newest int) []int {
	if i := slices.Index(order, newest); i >= at {
		order[i], order[at] = order[at], order[i]
		at++
	}
	return slices.Concat(order[:at], early, order[at:])
}
