// Package sparse stores many sparse vectors of named features compactly and
// computes distances between them. Each feature name is stored once and
// identified by a number. Sums are computed in the order of the names' bytes,
// so distances are bit-identical on all servers.
package sparse

import (
	"bytes"
	"cmp"
	"slices"
	"sort"
	"strings"
)

// Vector is a vector of interned features, in the order of their names. It is
// immutable; vectors may share their keys.
type Vector struct {
	Keys   []uint32
	Values []float64
}

// Keys numbers the names of features from 0 and maintains their order. Methods
// that change it need exclusive access; the others may be called concurrently.
type Keys struct {
	ids   map[string]uint32
	names []string

	// order has the ids that existed at the last Rank, in the order of their
	// names. places has the position of each id: 2i+1 for the one at index i of
	// order, and the even number between its neighbors for a newer one. Places
	// compare like names if at least one of the two has been ranked.
	order  []uint32
	places []uint32

	last []uint32 // the keys of the vector interned last
}

// NewKeys returns an empty Keys.
func NewKeys() *Keys { return &Keys{ids: map[string]uint32{}} }

// Len returns the number of names.
func (k *Keys) Len() int { return len(k.names) }

// Name returns the name of an id.
func (k *Keys) Name(id uint32) string { return k.names[id] }

// id returns the number of a name and assigns one if it has none.
func (k *Keys) id(name []byte) uint32 {
	if id, ok := k.ids[string(name)]; ok {
		return id
	}
	s := string(name)
	return k.enter(s)
}

func (k *Keys) enter(name string) uint32 {
	id := uint32(len(k.names))
	k.ids[name] = id
	k.names = append(k.names, name)
	k.places = append(k.places, k.gap(name))
	return id
}

// gap returns the place of a name that is not ranked.
func (k *Keys) gap(name string) uint32 {
	i := sort.Search(len(k.order), func(i int) bool { return k.names[k.order[i]] >= name })
	return 2 * uint32(i)
}

// Rank computes the place of every name in the order. It invalidates rows that
// were located before.
func (k *Keys) Rank() {
	old := k.order
	if len(old) == len(k.names) {
		return
	}
	fresh := make([]uint32, 0, len(k.names)-len(old))
	for id := len(old); id < len(k.names); id++ {
		fresh = append(fresh, uint32(id))
	}
	slices.SortFunc(fresh, func(a, b uint32) int {
		// Existing places already order most names.
		if c := cmp.Compare(k.places[a], k.places[b]); c != 0 {
			return c
		}
		return strings.Compare(k.names[a], k.names[b])
	})
	order := make([]uint32, 0, len(k.names))
	for _, id := range fresh {
		for len(old) > 0 && k.places[old[0]] < k.places[id] {
			order, old = append(order, old[0]), old[1:]
		}
		order = append(order, id)
	}
	k.order = append(order, old...)
	for i, id := range k.order {
		k.places[id] = 2*uint32(i) + 1
	}
}

// Intern returns vector i of a batch with interned features.
func (k *Keys) Intern(b *Batch, i int) Vector {
	from, to := b.bounds(i)
	v := Vector{Values: slices.Clone(b.values[from:to])}
	if shared := k.shared(b, from, to); shared != nil {
		v.Keys = shared
		return v
	}
	v.Keys = make([]uint32, to-from)
	for j := range v.Keys {
		v.Keys[j] = k.id(b.key(from + j))
	}
	k.last = v.Keys
	return v
}

// shared returns the keys of the last interned vector if they equal features
// from to to of the batch, as is often the case.
func (k *Keys) shared(b *Batch, from, to int) []uint32 {
	if len(k.last) != to-from {
		return nil
	}
	for j, id := range k.last {
		if string(b.key(from+j)) != k.names[id] {
			return nil
		}
	}
	return k.last
}

// Adopt converts a vector that is interned in other keys.
func (k *Keys) Adopt(v Vector, from *Keys) Vector {
	same := len(k.last) == len(v.Keys)
	for j := 0; same && j < len(v.Keys); j++ {
		same = k.names[k.last[j]] == from.names[v.Keys[j]]
	}
	if same {
		return Vector{Keys: k.last, Values: v.Values}
	}
	keys := make([]uint32, len(v.Keys))
	for j, id := range v.Keys {
		name := from.names[id]
		have, ok := k.ids[name]
		if !ok {
			have = k.enter(name)
		}
		keys[j] = have
	}
	k.last = keys
	return Vector{Keys: keys, Values: v.Values}
}

// Batch collects vectors before they are interned. The zero value is empty and
// ready to use.
type Batch struct {
	names  []byte
	ends   []int // end of every feature's name
	values []float64
	rows   []int // the number of features up to the end of every vector
}

// Source is a vector with named features, such as a converter returns.
type Source interface {
	Len() int
	Key(i int) []byte
	Value(i int) float64
}

// Add adds a vector whose keys are in ascending order without duplicates.
func (b *Batch) Add(v Source) {
	for i := range v.Len() {
		b.feature(v.Key(i), v.Value(i))
	}
	b.rows = append(b.rows, len(b.values))
}

func (b *Batch) feature(name []byte, value float64) {
	b.names = append(b.names, name...)
	b.ends = append(b.ends, len(b.names))
	b.values = append(b.values, value)
}

// Feature is a named value.
type Feature struct {
	Name  []byte
	Value float64
}

// AddUnsorted adds a vector whose features may be in any order. If there are
// several with the same name, the last one is used. AddUnsorted sorts the
// slice.
func (b *Batch) AddUnsorted(v []Feature) {
	slices.SortStableFunc(v, func(a, b Feature) int { return bytes.Compare(a.Name, b.Name) })
	for i, f := range v {
		if i+1 == len(v) || !bytes.Equal(f.Name, v[i+1].Name) {
			b.feature(f.Name, f.Value)
		}
	}
	b.rows = append(b.rows, len(b.values))
}

// Size returns the memory usage of the batch in bytes.
func (b *Batch) Size() int { return len(b.names) + 16*len(b.values) + 8*len(b.rows) }

// Reset empties the batch but keeps its memory.
func (b *Batch) Reset() {
	b.names, b.ends, b.values, b.rows = b.names[:0], b.ends[:0], b.values[:0], b.rows[:0]
}

func (b *Batch) bounds(i int) (from, to int) {
	if i > 0 {
		from = b.rows[i-1]
	}
	return from, b.rows[i]
}

func (b *Batch) key(i int) []byte {
	start := 0
	if i > 0 {
		start = b.ends[i-1]
	}
	return b.names[start:b.ends[i]]
}
