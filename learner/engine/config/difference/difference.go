// Package difference names what differs between two configurations, for messages.
package difference

import (
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine/config"
)

// Keys returns the sorted keys that two objects do not have in common, or with other values. Either may be nil.
func Keys(a, b *config.Value) (keys []string) {
	for _, object := range []*config.Value{a, b} {
		if object == nil {
			continue
		}
		for _, m := range object.Members {
			x, _ := a.Member(m.Name)
			y, _ := b.Member(m.Name)
			if !config.Equal(x, y) {
				keys = append(keys, m.Name)
			}
		}
	}

	slices.Sort(keys)
	return slices.Compact(keys)
}

// Paths is like Keys, but looks one level deeper where both have an object, as in "parameter.hash_num".
func Paths(a, b *config.Value) (paths []string) {
	for _, key := range Keys(a, b) {
		x, _ := a.Member(key)
		y, _ := b.Member(key)
		bothObjects := x != nil && y != nil && x.Kind == config.Object && y.Kind == config.Object
		if !bothObjects {
			paths = append(paths, key)
			continue
		}

		for _, inner := range Keys(x, y) {
			paths = append(paths, key+"."+inner)
		}
	}
	return paths
}
