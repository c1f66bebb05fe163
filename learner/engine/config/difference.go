package config

import (
	"slices"
)

// This file names what differs between two configurations, for messages.

// DifferentKeys returns the sorted keys that only one of two objects has, or whose values differ. Either object may be nil.
func DifferentKeys(a, b *Value) (keys []string) {
	for _, object := range []*Value{a, b} {
		if object == nil {
			continue
		}
		for _, m := range object.Members {
			x, _ := a.Member(m.Name)
			y, _ := b.Member(m.Name)
			if !Equal(x, y) {
				keys = append(keys, m.Name)
			}
		}
	}

	slices.Sort(keys)
	return slices.Compact(keys)
}

// DifferentPaths is like DifferentKeys, but looks one level deeper where both have an object, as in "parameter.hash_num".
func DifferentPaths(a, b *Value) (paths []string) {
	for _, key := range DifferentKeys(a, b) {
		x, _ := a.Member(key)
		y, _ := b.Member(key)
		bothObjects := x != nil && y != nil && x.Kind == Object && y.Kind == Object
		if !bothObjects {
			paths = append(paths, key)
			continue
		}

		for _, inner := range DifferentKeys(x, y) {
			paths = append(paths, key+"."+inner)
		}
	}
	return paths
}
