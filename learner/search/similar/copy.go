package similar

import (
	"cmp"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// rowCopy has the original features of a row on one server. Times are as in package rowstore.
type rowCopy struct {
	id      []byte
	removed uint64 // when the row was last removed
	values  []value
}

type value struct {
	feature string
	number  float64
	time    uint64
}

// noFeature is the feature of the only value in the copy of a row that exists, but has no features.
const noFeature = ""

// copyOf returns this server's copy of a row. It has no values if there is none.
func (x *Index) copyOf(id []byte) rowCopy {
	row, exists := x.originals.Row(id)
	times, removed := x.originals.Times(id)
	if removed == stoodIn {
		removed = 0
	}
	c := rowCopy{id, removed, make([]value, len(row))}
	for i, e := range row {
		c.values[i] = value{x.originals.Name(e.Feature), e.Value, times.At(i)}
	}
	if exists && len(row) == 0 {
		c.values = []value{{noFeature, 0, times.At(0)}}
	}

	// This server's values were set after its removal of the row, even if its clock has gone back in between.
	for _, v := range c.values {
		if v.time > 0 {
			c.removed = min(c.removed, v.time)
		}
	}
	return c
}

// merge returns the latest value of each feature, unless the row was removed later. Of equally old
// values, all servers choose the same one.
func (c rowCopy) merge(other rowCopy) rowCopy {
	c.removed = max(c.removed, other.removed)
	all := slices.DeleteFunc(slices.Concat(c.values, other.values), func(v value) bool { return v.time < c.removed })
	slices.SortFunc(all, func(a, b value) int {
		return cmp.Or(cmp.Compare(a.feature, b.feature), cmp.Compare(b.time, a.time), cmp.Compare(b.number, a.number))
	})
	c.values = slices.CompactFunc(all, func(a, b value) bool { return a.feature == b.feature })
	if len(c.values) > 1 && c.values[0].feature == noFeature {
		c.values = c.values[1:]
	}
	return c
}

// digest returns a number that is the same for copies with the same values in any order, and 0
// if there are none.
func (c rowCopy) digest() (sum uint64) {
	const offset, prime = 14695981039346656037, 1099511628211 // the constants of FNV-1a
	for _, v := range c.values {
		h := uint64(offset)
		for shift := 0; shift < 64; shift += 8 {
			h = (h ^ math.Float64bits(v.number)>>shift&0xff) * prime
		}
		for i := range len(v.feature) {
			h = (h ^ uint64(v.feature[i])) * prime
		}
		sum += (h ^ h>>32) * prime // so that similar changes of two values do not cancel out
	}
	return sum
}

// append appends a raw with [id, removed, [[feature, number, time]…]].
func (c rowCopy) append(out []byte) []byte {
	b := mpack.AppendUint(mpack.AppendRaw(mpack.AppendArrayHeader(nil, 3), c.id), c.removed)
	b = mpack.AppendArrayHeader(b, len(c.values))
	for _, v := range c.values {
		b = mpack.AppendRaw(mpack.AppendArrayHeader(b, 3), v.feature)
		b = mpack.AppendUint(mpack.AppendFloat64(b, v.number), v.time)
	}
	return mpack.AppendRaw(out, b)
}

// readCopy reads what append wrote.
func readCopy(from *mpack.Decoder) rowCopy {
	r := mpack.NewReader(from.Raw())
	d := mpack.Decode(&r)
	d.ArrayOf(3)
	c := rowCopy{d.Raw(), d.Uint64(), mpack.List(d, func(d *mpack.Decoder) value {
		d.ArrayOf(3)
		v := value{d.String(), d.Float64(), d.Uint64()}
		d.Fail(finite.Check("a value of a row", v.number))
		return v
	})}
	from.Fail(d.Err())
	return c
}

// copyList is an encoded list of copies.
type copyList struct {
	n       int
	encoded []byte
}

func (l *copyList) add(c rowCopy) {
	l.n++
	l.encoded = c.append(l.encoded)
}

// full reports whether the list is large enough for a message.
func (l *copyList) full() bool { return len(l.encoded) >= 1<<20 }

func (l *copyList) append(b []byte) []byte {
	return append(mpack.AppendArrayHeader(b, l.n), l.encoded...)
}
