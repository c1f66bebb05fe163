// Package numbering assigns the numbers 0, 1, 2, … to names in the order in
// which they are added. Single names cannot be removed.
package numbering

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/kernels/keyindex"
	"github.com/jubatus/jubatus-go/learner/kernels/prefetch"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Numbering maps names to numbers and back. Methods that change it need
// exclusive access; the others may be called concurrently.
type Numbering struct {
	index *keyindex.Index
	names []string
}

// New returns an empty Numbering.
func New() *Numbering { return &Numbering{index: keyindex.New()} }

// Len returns the number of names.
func (n *Numbering) Len() int { return len(n.names) }

// Name returns the name with a number.
func (n *Numbering) Name(number uint32) string { return n.names[number] }

// Names returns all names by their numbers. The caller must not change them.
func (n *Numbering) Names() []string { return n.names }

// Find returns the number of a name, if it has one.
func (n *Numbering) Find(name []byte) (number uint32, ok bool) {
	return n.index.Lookup(n.index.Print(name))
}

// FindAll is like Find for many names at once, which is faster in a large
// Numbering. It appends a number or None for each of the names 0 to count-1.
func (n *Numbering) FindAll(numbers []uint32, count int, name func(i int) []byte) []uint32 {
	var prints [atOnce]keyindex.Print
	var lines prefetch.Lines
	for start := 0; start < count; start += atOnce {
		some := prints[:min(atOnce, count-start)]
		for i := range some {
			some[i] = n.index.Print(name(start + i))
		}
		n.index.Prefetch(&lines, some)
		for i := range some {
			number, ok := n.index.Lookup(some[i])
			if !ok {
				number = None
			}
			numbers = append(numbers, number)
		}
	}
	return numbers
}

// None is the result of FindAll for unknown names.
const None = math.MaxUint32

// atOnce is the number of names for which memory is prefetched together.
const atOnce = prefetch.Most / 2

// Intern returns the number of a name and assigns the next one if it is new.
func (n *Numbering) Intern(name []byte) uint32 {
	print := n.index.Print(name)
	if number, ok := n.index.Lookup(print); ok {
		return number
	}
	number := uint32(len(n.names))
	n.index.Add(print, number)
	n.names = append(n.names, string(name))
	return number
}

// Pack appends [{name: number}, {number: name}, next number].
func (n *Numbering) Pack(b []byte) []byte { return Pack(b, n.names) }

// Pack appends a numbering of distinct names in their order.
func Pack(b []byte, names []string) []byte {
	b = mpack.AppendArrayHeader(b, 3)
	b = mpack.AppendMapHeader(b, len(names))
	for number, name := range names {
		b = mpack.AppendRaw(b, name)
		b = mpack.AppendUint(b, uint64(number))
	}
	b = mpack.AppendMapHeader(b, len(names))
	for number, name := range names {
		b = mpack.AppendUint(b, uint64(number))
		b = mpack.AppendRaw(b, name)
	}
	return mpack.AppendUint(b, uint64(len(names)))
}

// Renumbered maps the encoded numbers of names to those assigned by Read.
type Renumbered map[uint64]uint32

var (
	errUnknown = errors.New("a number has no name")
	errTwice   = errors.New("two names have one number")
)

// Read reads an encoded number and returns the new one.
func (m Renumbered) Read(d *mpack.Decoder) uint32 {
	number, ok := m[d.Uint64()]
	if !ok {
		d.Fail(errUnknown)
	}
	return number
}

// Read reads what Pack wrote. It renumbers the names without gaps, in the order
// of their old numbers. Missing elements at the end are empty.
func Read(d *mpack.Decoder) (*Numbering, Renumbered) {
	type entry struct {
		name   []byte
		number uint64
	}
	var entries []entry
	d.Fields(func(d *mpack.Decoder) {
		entries = mpack.Entries(d, func(d *mpack.Decoder) entry { return entry{d.Raw(), d.Uint64()} })
	})
	slices.SortFunc(entries, func(a, b entry) int { return cmp.Compare(a.number, b.number) })
	n, numbers := New(), make(Renumbered, len(entries))
	for _, e := range entries {
		if _, ok := numbers[e.number]; ok || len(n.names) == None {
			d.Fail(errTwice)
			break
		}
		numbers[e.number] = n.Intern(e.name)
	}
	return n, numbers
}
