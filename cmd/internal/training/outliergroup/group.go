// Package outliergroup finds a group of rows that lie far from all others, and the threshold at which an anomaly detector
// reports them.
//
// A score says how rare a row is, so frequent outliers score no higher than the oddest ordinary rows. The group is therefore
// recognized by its numbers, and only then scored.
package outliergroup

import (
	"math"
	"slices"
)

const (
	minGroup = 3  // the minimum size of a group
	maxShare = 20 // at most one in this many numbers belongs to a group
	minRatio = 2  // how many times farther from the median a group's numbers are than all others

	minLevels = 5 // the fewest different distances among the other numbers; flags and codes have fewer

	tailLength      = 30   // how many of the other numbers show how heavy their tail is
	minIndex        = 0.2  // the least tail index that is assumed, because rounded or bounded numbers seem to have none
	minSignificance = 20.0 // a Pareto tail has such a gap at a given rank less than once in a million times
)

// usualRange is the numbers of a column that are not in a group.
type usualRange struct{ median, radius float64 }

func (r usualRange) excludes(x float64) bool { return math.Abs(x-r.median) > r.radius }

// findGap reports whether a clear gap separates a group from the other numbers, and returns their range. It overwrites its argument.
func findGap(numbers []float64) (usual usualRange, found bool) {
	if len(numbers) < minGroup*maxShare {
		return usualRange{}, false
	}
	slices.Sort(numbers)
	median := numbers[len(numbers)/2]

	distances := numbers
	for i, x := range numbers {
		distances[i] = math.Abs(x - median)
	}
	slices.Sort(distances)
	slices.Reverse(distances)

	for size := len(distances) / maxShare; size >= minGroup; size-- {
		if isGroup(distances, size) {
			return usualRange{median, distances[size]}, true
		}
	}
	return usualRange{}, false
}

// isGroup reports whether the first of some descending distances are too far from the others to continue their tail.
func isGroup(distances []float64, size int) bool {
	others := distances[size:]
	if others[tailLength] == 0 {
		return false
	}
	ratio := distances[size-1] / others[0]
	if ratio < minRatio {
		return false
	}

	// A heavy tail has gaps, too. This is the negative log probability that a Pareto distribution has one so wide at this rank.
	significance := float64(size) * math.Log(ratio) / max(tailIndex(others), minIndex)
	levels := len(slices.Compact(slices.Clone(others)))
	return significance >= minSignificance && levels >= minLevels
}

// tailIndex returns Hill's estimate for some descending distances. It is higher for heavier tails.
func tailIndex(distances []float64) float64 {
	sum := 0.0
	for _, d := range distances[:tailLength] {
		sum += math.Log(d / distances[tailLength])
	}
	return sum / tailLength
}
