package columns

import (
	"cmp"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/learner/engine/shared"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// frequent counts the most frequent values of a column (Misra, Gries 1982). The counts are exact
// for up to maxFrequent different values, and otherwise estimates that are usually too low.
type frequent struct {
	values []counted
	total  uint64 // the sum of the counts
}

type counted struct {
	value string
	count uint64
	hash  uint32 // saves most comparisons of values
}

// Values of up to maxValue bytes are counted.
const maxFrequent, maxValue = 32, 64

// Once more than crowded values are missing from the counts, only one value in 1<<sampleBits is counted, with
// that weight. Replacing a counter for nearly every value would cost more than learning from it.
const crowded, sampleBits = 1000, 4

func hashValue[T string | []byte](value T) (hash uint32) {
	for i := range len(value) {
		hash = 31*hash + uint32(value[i])
	}
	return hash
}

// add counts the nth value.
func (f *frequent) add(value []byte, n uint64) {
	switch {
	case n <= f.total+crowded:
		f.count(value, 1)
	case n*golden>>(64-sampleBits) == 0: // unlike a fixed stride, this has no period in common with the data
		f.count(value, 1<<sampleBits)
	}
}

func (f *frequent) count(value []byte, weight uint64) {
	if len(value) > maxValue {
		return
	}
	hash := hashValue(value)
	for i := range f.values {
		if c := &f.values[i]; c.hash == hash && c.value == string(value) {
			c.count += weight
			f.total += weight
			return
		}
	}
	if len(f.values) == maxFrequent {
		f.subtract(weight)
		return
	}
	f.values = append(f.values, counted{string(value), weight, hash})
	f.total += weight
}

func (f *frequent) subtract(n uint64) {
	for i := range f.values {
		less := min(f.values[i].count, n)
		f.values[i].count -= less
		f.total -= less
	}
	f.values = slices.DeleteFunc(f.values, func(c counted) bool { return c.count == 0 })
}

// mergeFrequent returns the counts of a and b together, the highest first.
func mergeFrequent(a, b frequent) frequent {
	all := slices.Clone(a.values)
	for _, c := range b.values {
		if i := slices.IndexFunc(all, func(x counted) bool { return x.value == c.value }); i >= 0 {
			all[i].count += c.count
		} else {
			all = append(all, c)
		}
	}
	slices.SortFunc(all, func(x, y counted) int {
		return cmp.Or(cmp.Compare(y.count, x.count), strings.Compare(x.value, y.value))
	})
	f := frequent{all, a.total + b.total}
	if len(all) > maxFrequent {
		f.subtract(all[maxFrequent].count)
	}
	return f
}

func (f frequent) append(b []byte) []byte {
	b = mpack.AppendArrayHeader(b, len(f.values))
	for _, c := range f.values {
		b = mpack.AppendUint(mpack.AppendRaw(mpack.AppendArrayHeader(b, 2), c.value), c.count)
	}
	return b
}

func readFrequent(d *mpack.Decoder) (f frequent) {
	f.values = mpack.List(d, func(d *mpack.Decoder) counted {
		d.ArrayOf(2)
		value, count := d.String(), d.Uint64()
		f.total += count
		return counted{value, count, hashValue(value)}
	})
	return f
}

func (f frequent) valid() bool {
	return len(f.values) <= maxFrequent && !slices.ContainsFunc(f.values, func(c counted) bool { return len(c.value) > maxValue })
}

// Frequent counts the most frequent values of a column for models that record their columns themselves.
type Frequent struct{ frequent }

// Add counts a value with a weight, and reports whether there was room for it.
func (f *Frequent) Add(value []byte, weight uint64) bool {
	before := f.total
	f.count(value, weight)
	return f.total > before
}

// Append appends [[value, count]…], the highest count first.
func (f Frequent) Append(b []byte) []byte { return mergeFrequent(f.frequent, frequent{}).append(b) }

// Frequents merges and encodes values of type Frequent.
var Frequents = shared.Kind[Frequent]{
	Merge:  func(a, b Frequent) Frequent { return Frequent{mergeFrequent(a.frequent, b.frequent)} },
	Append: func(b []byte, f Frequent) []byte { return f.append(b) },
	Read: func(d *mpack.Decoder) Frequent {
		f := readFrequent(d)
		if !f.valid() {
			d.Fail(errInvalid)
		}
		return Frequent{f}
	},
}
