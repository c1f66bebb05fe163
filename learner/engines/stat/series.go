package stat

import (
	"cmp"
	"slices"

	"github.com/jubatus/jubatus-go/rpc/wire/updateid"
)

// ring has the latest items of a sequence.
type ring[T any] struct {
	items  []T
	oldest int
}

// push adds an item, in place of the oldest one if the ring already has size items.
func (r *ring[T]) push(item T, size int64) {
	if int64(len(r.items)) < size {
		r.items = append(r.items, item)
		return
	}
	r.items[r.oldest] = item
	r.oldest = (r.oldest + 1) % len(r.items)
}

func (r *ring[T]) len() int { return len(r.items) }

// at returns item i, counted from the oldest.
func (r *ring[T]) at(i int) T { return r.items[(r.oldest+i)%len(r.items)] }

// list returns a copy of the items, the oldest first.
func (r *ring[T]) list() []T { return slices.Concat(r.items[r.oldest:], r.items[:r.oldest]) }

// stamp identifies a push or a removal in a cluster with two owners for each key, and orders the
// updates of one key. The zero value precedes all others.
type stamp struct {
	// time is the time in the update's tag, raised if necessary to follow all updates of the key
	// that the server knew. So wrong clocks do not change the order of the updates.
	time uint64
	id   uint64 // the id in the update's tag
}

func (s stamp) compare(other stamp) int {
	return cmp.Or(cmp.Compare(s.time, other.time), cmp.Compare(s.id, other.id))
}

func later(a, b stamp) stamp {
	if a.compare(b) < 0 {
		return b
	}
	return a
}

// next returns the stamp for the tagged update that follows s.
func (s stamp) next(tag updateid.Tag) stamp { return stamp{max(tag.Time, s.time+1), tag.ID} }

// series is the window of a key in edition 2.
type series struct {
	values ring[float64]

	// stamps has the stamps of the latest values. Earlier values come from a time when the key had
	// one owner, or from a loaded file.
	stamps ring[stamp]

	// counted caches whether this server counts the key in its diffs, and countedIn is the perKey.shareNumber for which
	// that was determined.
	counted   bool
	countedIn uint64
}

// latest returns the stamp of the latest value, or zero. w may be nil.
func (w *series) latest() stamp {
	if w == nil || w.stamps.len() == 0 {
		return stamp{}
	}
	return w.stamps.at(w.stamps.len() - 1)
}

// has reports whether the window has the value of the push with a tag. w may be nil.
func (w *series) has(tag updateid.Tag) bool {
	if w == nil {
		return false
	}
	// No stamp is earlier than its tag, so the search usually ends at once.
	for i := w.stamps.len() - 1; i >= 0 && w.stamps.at(i).time >= tag.Time; i-- {
		if w.stamps.at(i).id == tag.ID {
			return true
		}
	}
	return false
}
