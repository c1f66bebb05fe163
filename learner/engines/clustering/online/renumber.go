package online

import (
	"cmp"
	"maps"
	"slices"
)

// renumber changes the numbers of k clusters so that most points keep their earlier ones: the pairs of
// an earlier and a present cluster with the greatest weight of common points are matched first. The
// remaining clusters get the lowest free numbers, in the order of their first points.
func renumber(labels, earlier []int, k int, weight func(point int) int) {
	type pair struct{ present, earlier int }
	common := map[pair]int{}
	for i, label := range labels {
		if label != none && earlier[i] != none {
			common[pair{label, earlier[i]}] += weight(i)
		}
	}
	pairs := slices.SortedFunc(maps.Keys(common), func(a, b pair) int {
		return cmp.Or(common[b]-common[a], a.earlier-b.earlier, a.present-b.present)
	})
	numbers, taken := slices.Repeat([]int{none}, k), make([]bool, k)
	for _, p := range pairs {
		if numbers[p.present] == none && !taken[p.earlier] {
			numbers[p.present], taken[p.earlier] = p.earlier, true
		}
	}
	for i, label := range labels {
		if label == none {
			continue
		}
		if numbers[label] == none {
			numbers[label] = slices.Index(taken, false)
			taken[numbers[label]] = true
		}
		labels[i] = numbers[label]
	}
}
