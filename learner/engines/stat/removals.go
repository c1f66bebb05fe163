package stat

import (
	"cmp"
	"maps"
	"slices"
)

// removals remembers when keys were removed, so that the outdated copy of a server that was down
// does not bring their values back. The zero value has none.
type removals struct {
	byKey map[string]stamp
	bytes int
}

const (
	// maxRemovalBytes limits the memory of removals. At this limit, the older half is forgotten.
	maxRemovalBytes = 32 << 20
	// removalOverhead is about the memory that a removal needs besides its key.
	removalOverhead = 64
)

// set records the latest removal of a key, or forgets it if at is zero.
func (r *removals) set(key string, at stamp) {
	if _, known := r.byKey[key]; known {
		delete(r.byKey, key)
		r.bytes -= len(key) + removalOverhead
	}
	if at == (stamp{}) {
		return
	}

	if r.byKey == nil {
		r.byKey = map[string]stamp{}
	}
	r.byKey[key] = at
	r.bytes += len(key) + removalOverhead
	if r.bytes > maxRemovalBytes {
		r.forgetOldest()
	}
}

func (r *removals) forgetOldest() {
	oldestFirst := slices.SortedFunc(maps.Keys(r.byKey), func(a, b string) int {
		return cmp.Or(r.byKey[a].compare(r.byKey[b]), cmp.Compare(a, b))
	})
	for _, key := range oldestFirst {
		if r.bytes <= maxRemovalBytes/2 {
			return
		}
		r.set(key, stamp{})
	}
}
