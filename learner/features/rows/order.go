package rows

import "slices"

// arrange returns a sorted copy of in, using the memory of out. It first tries order, the permutation that sorted the previous
// datum, because most data have the same keys.
func arrange[T any](out, in []T, order *[]int32, compare func(a, b T) int) []T {
	out = slices.Grow(out[:0], len(in))[:len(in)]
	if len(*order) == len(in) {
		for i, from := range *order {
			out[i] = in[from]
		}
		if ascending(out, compare) {
			return out
		}
	}
	*order = (*order)[:0]
	for i := range in {
		*order = append(*order, int32(i))
	}
	slices.SortFunc(*order, func(i, j int32) int { return compare(in[i], in[j]) })
	for i, from := range *order {
		out[i] = in[from]
	}
	return out
}

// ascending is like slices.IsSortedFunc, and may be false for values with the same key. It saves the calls
// of compare for the two usual types.
func ascending[T any](list []T, compare func(a, b T) int) bool {
	switch list := any(&list).(type) {
	case *[]Number:
		for l, i := *list, 1; i < len(l); i++ {
			if l[i-1].Key.Hash >= l[i].Key.Hash {
				return false
			}
		}
		return true
	case *[]Category:
		for l, i := *list, 1; i < len(l); i++ {
			if l[i-1].Key.Hash >= l[i].Key.Hash {
				return false
			}
		}
		return true
	}
	return slices.IsSortedFunc(list, compare)
}
