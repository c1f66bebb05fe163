// Package rowids numbers the ids of rows from 0 to n-1 and finds them by id.
// It needs only a few bytes for each row besides the id itself.
package rowids

import (
	"encoding/binary"
	"hash/maphash"
	"math/bits"
)

// List contains the ids of rows 0 to n-1. They are stored in chunks, each
// preceded by its length, and found through an index. This needs much less
// memory than a map of strings. Methods that change it need exclusive access;
// the others may be called concurrently.
type List struct {
	refs    []uint32 // position of each id: the chunk and the offset in it
	chunks  [][]byte
	live    int // bytes of current ids
	garbage int // bytes of removed ids

	seed  maphash.Seed
	parts [indexParts]part
}

const (
	chunkBits = 18 // the bits of an offset in a chunk
	align     = 4  // alignment of ids in bytes
	chunkSize = align << chunkBits
	maxChunks = 1 << (32 - chunkBits)
	maxRows   = 1<<32 - 2

	minRoom = 64 // minimum growth of a chunk in bytes

	indexParts = 128
	firstSlots = 4 // the initial slots of a part

	minNumberBits = 8
)

// part is a part of the index, an open-addressed hash table with linear probing. A slot contains a
// row number + 1 and, in the remaining bits, part of the hash of its id, which avoids most
// comparisons of different ids. Parts grow by half their size, and independently, so that no single
// call has to copy everything. As they grow at different times, their average load is nearly
// constant.
type part struct {
	slots []uint32
	n     int
	bits  int // how many bits of a slot hold the row number + 1
}

func (p *part) mask() uint32 { return 1<<p.bits - 1 }

// tag returns the part of a hash that is stored in a slot.
func (p *part) tag(hash uint64) uint32 { return uint32(hash/indexParts) << p.bits }

// fit makes the bits for row numbers wide enough for a number.
func (p *part) fit(number uint32) {
	if number <= p.mask() {
		return
	}
	old, mask := p.bits, p.mask()
	p.bits = max(minNumberBits, bits.Len32(number))
	for i, s := range p.slots {
		p.slots[i] = s>>old<<p.bits | s&mask
	}
}

// New returns an empty list.
func New() List { return List{seed: maphash.MakeSeed()} }

// Len returns the number of ids.
func (d *List) Len() int { return len(d.refs) }

// At returns the id of a row. Its bytes never change, even if the row gets
// another number.
func (d *List) At(row int) []byte {
	ref := d.refs[row]
	b := d.chunks[ref>>chunkBits][ref&(1<<chunkBits-1)*align:]
	n, k := uint64(b[0]), 1
	if n >= 0x80 {
		n, k = binary.Uvarint(b)
	}
	return b[k : k+int(n) : k+int(n)]
}

// size returns the number of bytes for storing an id.
func size(id []byte) int {
	n := 1 + len(id)
	for l := len(id) >> 7; l > 0; l >>= 7 {
		n++
	}
	return (n + align - 1) &^ (align - 1)
}

// store stores an id and returns its position, or false if there is no room.
func (d *List) store(id []byte) (ref uint32, ok bool) {
	n, last := size(id), len(d.chunks)-1
	if last < 0 || len(d.chunks[last])+n > chunkSize {
		if len(d.chunks) == maxChunks {
			return 0, false
		}
		d.chunks = append(d.chunks, nil)
		last++
	}
	c := d.chunks[last]
	if len(c)+n > cap(c) {
		// Keep the unused memory small relative to the total.
		more := max(minRoom, (d.live+d.garbage)/8)
		c = append(make([]byte, 0, max(len(c)+n, min(chunkSize, len(c)+more))), c...)
	}
	ref = uint32(last)<<chunkBits | uint32(len(c)/align)
	end := len(c) + n
	c = binary.AppendUvarint(c, uint64(len(id)))
	c = append(c, id...)
	for len(c) < end {
		c = append(c, 0)
	}
	d.chunks[last] = c
	d.live += n
	return ref, true
}

func (d *List) hash(id []byte) uint64 { return maphash.Bytes(d.seed, id) }

func (d *List) part(hash uint64) *part { return &d.parts[hash&(indexParts-1)] }

// home returns the slot at which probing starts.
func (p *part) home(hash uint64) int { return int(hash >> 32 * uint64(len(p.slots)) >> 32) }

// next returns the slot after i.
func (p *part) next(i int) int {
	if i++; i < len(p.slots) {
		return i
	}
	return 0
}

// distance returns the number of probing steps between two slots.
func (p *part) distance(from, to int) int {
	if to < from {
		to += len(p.slots)
	}
	return to - from
}

// Find returns the row of an id, or -1 if there is none.
func (d *List) Find(id []byte) int {
	hash := d.hash(id)
	p := d.part(hash)
	if p.n == 0 {
		return -1
	}
	tag, mask := p.tag(hash), p.mask()
	for i := p.home(hash); ; i = p.next(i) {
		s := p.slots[i]
		if s == 0 {
			return -1
		}
		if s&^mask != tag {
			continue
		}
		if row := int(s&mask - 1); string(d.At(row)) == string(id) {
			return row
		}
	}
}

// Add appends a new id. It returns false if there is no room, that is, beyond 2^32 - 2 ids or a
// total of 16 GB.
func (d *List) Add(id []byte) bool {
	if len(d.refs) >= maxRows {
		return false
	}
	ref, ok := d.store(id)
	if !ok {
		return false
	}
	d.refs = append(Grow(d.refs, 1), ref)
	hash := d.hash(id)
	p := d.part(hash)
	if 4*(p.n+1) > 3*len(p.slots) {
		old := p.slots
		p.slots = make([]uint32, slots(len(old), hash))
		for _, s := range old {
			if s != 0 {
				number := s & p.mask()
				p.enter(d.hash(d.At(int(number-1))), number)
			}
		}
	}
	number := uint32(len(d.refs))
	p.fit(number)
	p.enter(hash, number)
	p.n++
	return true
}

// slots returns the new size of a part with n slots. The initial sizes depend
// on the hash of an id, so that the parts grow at different times.
func slots(n int, hash uint64) int {
	switch {
	case n < firstSlots:
		return firstSlots
	case n == firstSlots:
		return 2*firstSlots + int(hash%firstSlots)
	default:
		return n + n/2
	}
}

// enter stores a row number + 1, for which the slots must be wide enough.
func (p *part) enter(hash uint64, number uint32) {
	i := p.home(hash)
	for p.slots[i] != 0 {
		i = p.next(i)
	}
	p.slots[i] = p.tag(hash) | number
}

// slot returns the part and the slot of a row.
func (d *List) slot(row int) (p *part, i int) {
	hash := d.hash(d.At(row))
	p = d.part(hash)
	slot := p.tag(hash) | uint32(row+1)
	for i = p.home(hash); p.slots[i] != slot; {
		i = p.next(i)
	}
	return p, i
}

// Remove removes the id of a row. The last row gets its number.
func (d *List) Remove(row int) {
	last := len(d.refs) - 1
	n := size(d.At(row))
	p, gap := d.slot(row)
	for i := p.next(gap); p.slots[i] != 0; i = p.next(i) {
		// A later entry may fill the gap if its home slot is at the gap or before.
		home := p.home(d.hash(d.At(int(p.slots[i]&p.mask() - 1))))
		if p.distance(home, i) >= p.distance(gap, i) {
			p.slots[gap] = p.slots[i]
			gap = i
		}
	}
	p.slots[gap] = 0
	p.n--
	if row != last {
		p, i := d.slot(last)
		p.slots[i] = p.slots[i]&^p.mask() | uint32(row+1)
		d.refs[row] = d.refs[last]
	}
	d.refs = d.refs[:last]
	d.live -= n
	d.garbage += n
	if d.garbage > d.live && d.garbage > chunkSize/4 {
		d.compact()
	}
}

// compact moves the current ids to new chunks, which are not larger than the
// old ones.
func (d *List) compact() {
	old := List{refs: d.refs, chunks: d.chunks}
	refs := make([]uint32, len(d.refs))
	d.chunks, d.live, d.garbage = nil, 0, 0
	for row := range refs {
		refs[row], _ = d.store(old.At(row))
	}
	d.refs = refs
}
