package linear

import (
	"slices"

	"github.com/jubatus/jubatus-go/learner/features/rows"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/flat"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Index numbers features in the order of their arrival. A feature is identified by its hash, and its
// name is only for explanations. The number 0 stands for unknown features. The zero value is empty.
type Index struct {
	slots  []slot
	hashes []uint64 // indexed by number - 1, as is ends
	ends   []uint64 // where each name ends
	names  []byte

	numbering uint64 // see Numbering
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

// Prefetch starts to load the memory that Find needs for the hashes.
func (x *Index) Prefetch(hashes []uint64) { prefetchSlots(x.slots, hashes, rows.Spread) }

// prefetchAt is like Prefetch in a loop over many hashes, which has reached the index i.
func (x *Index) prefetchAt(hashes []uint64, i int) {
	const batch = 32
	if i%batch == 0 {
		x.Prefetch(hashes[i:min(i+batch, len(hashes))])
	}
}

func (x *Index) slot(hash uint64) *slot {
	for i, mask := hash*rows.Spread>>32, uint64(len(x.slots)-1); ; i++ {
		if s := &x.slots[i&mask]; s.id == 0 || s.low == uint32(hash) && s.high == uint32(hash>>32) {
			return s
		}
	}
}

// Add adds a feature that is unknown, with the name key+infix+value, and returns its number.
func (x *Index) Add(hash uint64, key, infix string, value []byte) uint32 {
	x.names = append(append(append(roomy(x.names, len(key)+len(infix)+len(value)), key...), infix...), value...)
	x.ends = append(roomy(x.ends, 1), uint64(len(x.names)))
	return x.enter(hash)
}

// enter gives the next number to a hash.
func (x *Index) enter(hash uint64) uint32 {
	x.hashes = append(roomy(x.hashes, 1), hash)
	id := uint32(len(x.hashes))
	if 2*len(x.hashes) > len(x.slots) {
		x.rehash(0)
	} else {
		*x.slot(hash) = slot{uint32(hash), uint32(hash >> 32), id}
	}
	return id
}

// expect makes room for n more features. further has the same meaning as in spacious.
func (x *Index) expect(n, further int) {
	if x.hashes, x.ends = spacious(x.hashes, n, further), spacious(x.ends, n, further); 2*(len(x.hashes)+n) > len(x.slots) {
		x.rehash(n * (1 + further))
	}
}

// spacious is like roomy. If the list must grow, it also gets room for further × n elements.
func spacious[T any](list []T, n, further int) []T {
	if cap(list)-len(list) >= n {
		return list
	}
	return roomy(list, n*(1+further))
}

// roomy returns a list with room for n more elements. It doubles lists of a few megabytes, which append would copy often.
func roomy[T any](list []T, n int) []T {
	if cap(list)-len(list) >= n {
		return list
	}
	// Unlike append, make does not touch the spare capacity.
	return append(make([]T, 0, len(list)+n+max(min(len(list), 1<<20), len(list)/4)), list...)
}

// rehash makes new slots with room for more features, and reports whether all hashes are different.
func (x *Index) rehash(more int) (different bool) {
	size := 64
	for size < 2*(len(x.hashes)+more) {
		size *= 2
	}
	different = true
	if len(x.slots) < size || len(x.slots) > 2*size {
		x.slots = make([]slot, size)
	} else {
		clear(x.slots)
	}
	for i, hash := range x.hashes {
		x.prefetchAt(x.hashes, i)
		s := x.slot(hash)
		different = different && s.id == 0
		*s = slot{uint32(hash), uint32(hash >> 32), uint32(i + 1)}
	}
	return different
}

// Name returns the name of a known feature.
func (x *Index) Name(id uint32) []byte {
	if id == 1 {
		return x.names[:x.ends[0]]
	}
	return x.names[x.ends[id-2]:x.ends[id-1]]
}

// retain keeps only the features in ids, which must be ascending, and renumbers them from 1.
func (x *Index) retain(ids []uint32) {
	old := *x
	x.hashes, x.names = x.hashes[:0], x.names[:0]
	ends := make([]uint64, len(ids), cap(x.ends))
	for i, id := range ids {
		x.hashes, x.names = append(x.hashes, old.hashes[id-1]), append(x.names, old.Name(id)...)
		ends[i] = uint64(len(x.names))
	}
	x.ends = ends
	x.numbering = 0
	x.rehash(0)
}

// append appends [hashes, lengths of the names, names].
func (x *Index) append(b []byte) []byte {
	lengths, before := make([]uint16, len(x.ends)), uint64(0)
	for i, end := range x.ends {
		lengths[i], before = uint16(end-before), end
	}
	return mpack.AppendRaw(flat.Append(flat.Append(mpack.AppendArrayHeader(b, 3), x.hashes), lengths), x.names)
}

// readIndex reads what append wrote. The index cannot find features before rehash.
func readIndex(d *mpack.Decoder) Index {
	d.ArrayOf(3)
	hashes, lengths, names := flat.Read[uint64](d), flat.Read[uint16](d), d.Raw()
	ends, end := make([]uint64, len(lengths)), uint64(0)
	for i, n := range lengths {
		end += uint64(n)
		ends[i] = end
	}
	if !flat.Require(d, len(ends) == len(hashes) && end == uint64(len(names))) {
		return Index{}
	}
	return Index{hashes: hashes, ends: ends, names: slices.Clone(names)}
}
