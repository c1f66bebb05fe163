package linear

import (
	"slices"

	"github.com/jubatus/jubatus-go/learner/internal/rows"
	"github.com/jubatus/jubatus-go/learner/internal/stacked/flat"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Index numbers features in the order of their arrival. A feature is identified by its hash, and its
// name is only for explanations. The number 0 stands for unknown features. The zero value is empty.
type Index struct {
	slots  []slot
	hashes []uint64 // by number - 1, like ends
	ends   []uint64 // of the names
	names  []byte
}

type slot struct{ low, high, id uint32 }

// Len returns the number of features.
func (x *Index) Len() int { return len(x.hashes) }

// Find returns the number of a feature.
func (x *Index) Find(hash uint64) uint32 {
	if len(x.slots) == 0 {
		return 0
	}
	return x.slot(hash).id
}

// Prefetch starts to load the memory that Find needs for some hashes.
func (x *Index) Prefetch(hashes []uint64) { prefetchSlots(x.slots, hashes, rows.Spread) }

func (x *Index) slot(hash uint64) *slot {
	for i, mask := hash*rows.Spread>>32, uint64(len(x.slots)-1); ; i++ {
		if s := &x.slots[i&mask]; s.id == 0 || s.low == uint32(hash) && s.high == uint32(hash>>32) {
			return s
		}
	}
}

// Add adds a feature that is unknown, with the name key+infix+value, and returns its number.
func (x *Index) Add(hash uint64, key, infix string, value []byte) uint32 {
	x.names = append(append(roomy(x.names, len(key)+len(infix)+len(value)), key...), infix...)
	x.push(hash, value)
	id := uint32(len(x.hashes))
	if 2*len(x.hashes) > len(x.slots) {
		x.rehash()
	} else {
		*x.slot(hash) = slot{uint32(hash), uint32(hash >> 32), id}
	}
	return id
}

// push adds a feature that cannot be found before rehash, with the rest of its name.
func (x *Index) push(hash uint64, name []byte) {
	x.names = append(x.names, name...)
	x.hashes, x.ends = append(roomy(x.hashes, 1), hash), append(roomy(x.ends, 1), uint64(len(x.names)))
}

// roomy returns a list with room for n more elements. It doubles lists of a few megabytes, which append would copy often.
func roomy[T any](list []T, n int) []T {
	if cap(list)-len(list) >= n {
		return list
	}
	return slices.Grow(list, n+min(len(list), 1<<20))
}

// rehash makes new slots, and reports whether all hashes are different.
func (x *Index) rehash() (different bool) {
	size := 64
	for size < 2*len(x.hashes) {
		size *= 2
	}
	x.slots, different = make([]slot, size), true
	for i, hash := range x.hashes {
		s := x.slot(hash)
		different = different && s.id == 0
		*s = slot{uint32(hash), uint32(hash >> 32), uint32(i + 1)}
	}
	return different
}

// Name returns that of a known feature.
func (x *Index) Name(id uint32) []byte {
	if id == 1 {
		return x.names[:x.ends[0]]
	}
	return x.names[x.ends[id-2]:x.ends[id-1]]
}

// adopt returns the number of a feature of another index, and adds it if necessary.
func (x *Index) adopt(other *Index, id uint32) uint32 {
	hash := other.hashes[id-1]
	if own := x.Find(hash); own != 0 {
		return own
	}
	return x.Add(hash, "", "", other.Name(id))
}

// append appends [hashes, ends of the names, names].
func (x *Index) append(b []byte) []byte {
	return mpack.AppendRaw(flat.Append(flat.Append(mpack.AppendArrayHeader(b, 3), x.hashes), x.ends), x.names)
}

// readIndex reads what append wrote. The index cannot find features before rehash.
func readIndex(d *mpack.Decoder) (x Index) {
	d.ArrayOf(3)
	x.hashes, x.ends, x.names = flat.Read[uint64](d), flat.Read[uint64](d), slices.Clone(d.Raw())
	n := len(x.ends)
	if !flat.Require(d, n == len(x.hashes) && slices.IsSorted(x.ends) && (n == 0 && len(x.names) == 0 || n > 0 && x.ends[n-1] == uint64(len(x.names)))) {
		return Index{}
	}
	return x
}
