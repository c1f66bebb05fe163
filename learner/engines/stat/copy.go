package stat

import (
	"cmp"
	"errors"
	"fmt"
	"hash/fnv"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// keyCopy is what one server knows of a key in edition 2. Without values and a removal, it knows nothing.
type keyCopy struct {
	key string

	// unstamped has the values that precede all others; see series.stamps.
	unstamped []float64
	stamped   []stampedValue // the oldest first
	removed   stamp
}

type stampedValue struct {
	stamp
	value float64
}

func (c keyCopy) hasValues() bool { return len(c.unstamped)+len(c.stamped) > 0 }

func (c keyCopy) equal(other keyCopy) bool {
	return c.removed == other.removed && slices.Equal(c.unstamped, other.unstamped) && slices.Equal(c.stamped, other.stamped)
}

// merge returns the union of two copies, limited to size values and without the pushes before a removal.
//
// Unstamped values cannot be told apart. But no more are added while a key has two owners, so those of two copies differ only in
// how many have left the window. It is therefore enough to take them from one copy, which is c if it has any.
func (c keyCopy) merge(other keyCopy, size int64) keyCopy {
	merged := keyCopy{key: c.key, unstamped: c.unstamped, removed: later(c.removed, other.removed)}
	if len(merged.unstamped) == 0 {
		merged.unstamped = other.unstamped
	}
	if merged.removed != (stamp{}) {
		merged.unstamped = nil
	}

	// A push can have two stamps. The later one follows all updates that either server knew.
	all := slices.Concat(c.stamped, other.stamped)
	slices.SortFunc(all, func(a, b stampedValue) int { return cmp.Or(cmp.Compare(a.id, b.id), b.compare(a.stamp)) })
	all = slices.CompactFunc(all, func(a, b stampedValue) bool { return a.id == b.id })
	all = slices.DeleteFunc(all, func(v stampedValue) bool { return v.time < merged.removed.time })
	slices.SortFunc(all, func(a, b stampedValue) int { return a.compare(b.stamp) })

	merged.stamped = last(all, size)
	merged.unstamped = last(merged.unstamped, size-int64(len(merged.stamped)))
	return merged
}

// last returns the last n items, or all if there are fewer.
func last[T any](items []T, n int64) []T { return items[max(int64(len(items))-n, 0):] }

// digest returns a number that is the same for equal copies.
func (c keyCopy) digest() uint64 {
	h := fnv.New64a()
	h.Write(c.append(nil))
	return h.Sum64()
}

// append appends the encoded copy:
//
//	[key, [unstamped value…], [[time, id, value]…], time of the removal, id of the removal]
func (c keyCopy) append(b []byte) []byte {
	b = mpack.AppendRaw(mpack.AppendArrayHeader(b, 5), c.key)
	b = mpack.AppendArrayHeader(b, len(c.unstamped))
	for _, value := range c.unstamped {
		b = mpack.AppendFloat64(b, value)
	}
	b = mpack.AppendArrayHeader(b, len(c.stamped))
	for _, v := range c.stamped {
		b = mpack.AppendArrayHeader(b, 3)
		b = mpack.AppendUint(b, v.time)
		b = mpack.AppendUint(b, v.id)
		b = mpack.AppendFloat64(b, v.value)
	}
	b = mpack.AppendUint(b, c.removed.time)
	return mpack.AppendUint(b, c.removed.id)
}

// readCopy reads and checks what keyCopy.append wrote.
func (s *perKey) readCopy(d *mpack.Decoder) (c keyCopy) {
	readValue := func(d *mpack.Decoder) float64 {
		value := d.Float64()
		d.Fail(finite.Check(c.key, value))
		return value
	}

	d.ArrayOf(5)
	c.key = d.String()
	c.unstamped = mpack.List(d, readValue)
	c.stamped = mpack.List(d, func(d *mpack.Decoder) stampedValue {
		d.ArrayOf(3)
		return stampedValue{stamp{d.Uint64(), d.Uint64()}, readValue(d)}
	})
	c.removed = stamp{d.Uint64(), d.Uint64()}

	if n := len(c.unstamped) + len(c.stamped); int64(n) > s.size {
		d.Fail(s.errWindowSize(c.key, n))
	}
	if !slices.IsSortedFunc(c.stamped, func(a, b stampedValue) int { return a.compare(b.stamp) }) {
		d.Fail(fmt.Errorf("the key %.100q: %w", c.key, errUnordered))
	}
	return c
}

var errUnordered = errors.New("its values are not in the order of their stamps")

// copyOf returns this server's copy of a key. The model is locked.
func (s *perKey) copyOf(key string) keyCopy {
	c := keyCopy{key: key, removed: s.removals.byKey[key]}
	w := s.windows[key]
	if w == nil {
		return c
	}

	values := w.values.list()
	unstamped := len(values) - w.stamps.len()
	c.unstamped = values[:unstamped]
	for i, value := range values[unstamped:] {
		c.stamped = append(c.stamped, stampedValue{w.stamps.at(i), value})
	}
	return c
}

// replace makes c this server's copy of its key. The model is locked for writing.
func (s *perKey) replace(c keyCopy) {
	s.removals.set(c.key, c.removed)
	if !c.hasValues() {
		delete(s.windows, c.key)
		return
	}

	w := new(series)
	w.values.items = slices.Clone(c.unstamped)
	for _, v := range c.stamped {
		w.values.push(v.value, s.size)
		w.stamps.push(v.stamp, s.size)
	}
	s.windows[c.key] = w
}

// knownKeys returns the keys that have values or a removal, in any order. The model is locked.
func (s *perKey) knownKeys() []string {
	keys := make([]string, 0, len(s.windows))
	for key := range s.windows {
		keys = append(keys, key)
	}
	for key := range s.removals.byKey {
		if s.windows[key] == nil {
			keys = append(keys, key)
		}
	}
	return keys
}
