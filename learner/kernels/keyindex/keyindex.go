// Package keyindex maps keys to numbers by their fingerprints. It does not
// store the keys, so a lookup usually reads only one cache line and compares no
// strings.
package keyindex

import (
	"hash/maphash"
	"unsafe"

	"github.com/jubatus/jubatus-go/learner/kernels/prefetch"
)

// Index is an open-addressed hash table with linear probing. It is divided into
// parts that grow independently, so that no single call has to copy everything.
// Methods that change it need exclusive access; the others may be called
// concurrently.
type Index struct {
	seeds [2]maphash.Seed
	parts [parts]part
}

// Print is the fingerprint of a key: a hash with secret seeds. With 71 bits,
// the probability that any two of ten million keys collide is about one in
// fifty million.
type Print struct {
	part  uint8
	check uint64
}

type slot struct {
	check  uint64 // the check bits of the fingerprint
	number uint32
	used   bool
}

const parts = 1 << 7

type part struct {
	slots []slot
	n     int
}

// New returns an empty index.
func New() *Index { return &Index{seeds: [2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}} }

// Print returns the fingerprint of a key in this index.
func (x *Index) Print(key []byte) Print {
	return Print{uint8(maphash.Bytes(x.seeds[0], key) % parts), maphash.Bytes(x.seeds[1], key)}
}

// Lookup returns the number of a key, or false if it has none.
func (x *Index) Lookup(print Print) (number uint32, ok bool) {
	p := &x.parts[print.part%parts]
	if p.n == 0 {
		return 0, false
	}
	mask := uint64(len(p.slots) - 1)
	for i := print.check & mask; ; i = (i + 1) & mask {
		s := &p.slots[i]
		if !s.used || s.check == print.check {
			return s.number, s.used
		}
	}
}

// Prefetch starts to load the first slots for many lookups, up to the capacity
// of lines.
func (x *Index) Prefetch(lines *prefetch.Lines, prints []Print) {
	for _, print := range prints {
		if p := &x.parts[print.part%parts]; p.n > 0 {
			lines.Add(unsafe.Pointer(&p.slots[print.check&uint64(len(p.slots)-1)]))
		}
	}
	lines.Load()
}

// Add adds a new key with a number.
func (x *Index) Add(print Print, number uint32) {
	p := &x.parts[print.part%parts]
	if 4*(p.n+1) > 3*len(p.slots) {
		old := p.slots
		p.slots = make([]slot, max(8, 2*len(old)))
		for _, s := range old {
			if s.used {
				p.enter(s)
			}
		}
	}
	p.enter(slot{print.check, number, true})
	p.n++
}

func (p *part) enter(s slot) {
	mask := uint64(len(p.slots) - 1)
	i := s.check & mask
	for p.slots[i].used {
		i = (i + 1) & mask
	}
	p.slots[i] = s
}
