package columns

import (
	"cmp"
	"errors"
	"math"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/shared"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// summary is what a node, or several, have learned about a column.
type summary struct {
	tally
	sample   sample
	usual    moments // of the numbers that were within the fences when they arrived
	frequent frequent
}

// tally is the part of a summary that is the same in whatever order its values are merged.
type tally struct {
	data    uint64              // that have the column
	kinds   [cell.Binary]uint64 // values by their kind, from cell.Number on
	numbers uint64              // numbers, times and vectors, of which these are the lengths
	low     float64             // of these numbers
	high    float64

	quoted, fractional bool   // whether a value was a string, and whether a number was no integer
	shortest, longest  uint32 // the numbers of elements of vectors
}

// kind returns the most frequent kind of values, so that all nodes agree after a MIX.
func (t *tally) kind() cell.Kind {
	best, most := cell.Unknown, uint64(0)
	for i, n := range t.kinds {
		if n > most {
			best, most = cell.Number+cell.Kind(i), n
		}
	}
	return best
}

func (t *tally) merge(b *tally) {
	t.data += b.data
	for i, n := range b.kinds {
		t.kinds[i] += n
	}
	if t.numbers == 0 {
		t.low, t.high = b.low, b.high
	} else if b.numbers > 0 {
		t.low, t.high = min(t.low, b.low), max(t.high, b.high)
	}
	t.numbers += b.numbers
	t.quoted, t.fractional = t.quoted || b.quoted, t.fractional || b.fractional
	if b.longest > 0 {
		t.shortest, t.longest = min(cmp.Or(t.shortest, b.shortest), b.shortest), max(t.longest, b.longest)
	}
}

// frequent counts the most frequent values of a column (Misra, Gries 1982). The counts are exact
// for up to maxFrequent different values, and otherwise too low.
type frequent []counted

type counted struct {
	value string
	count uint64
}

// Values of up to maxValue bytes are counted.
const maxFrequent, maxValue = 32, 64

func (f *frequent) add(value []byte) {
	if len(value) > maxValue {
		return
	}
	for i := range *f {
		if c := &(*f)[i]; c.value == string(value) {
			c.count++
			return
		}
	}
	if len(*f) < maxFrequent {
		*f = append(*f, counted{string(value), 1})
		return
	}
	f.subtract(1)
}

func (f *frequent) subtract(n uint64) {
	for i := range *f {
		(*f)[i].count -= min((*f)[i].count, n)
	}
	*f = slices.DeleteFunc(*f, func(c counted) bool { return c.count == 0 })
}

// mergeFrequent returns the counts of both, the highest first.
func mergeFrequent(a, b frequent) frequent {
	all := slices.Clone(a)
	for _, c := range b {
		if i := slices.IndexFunc(all, func(x counted) bool { return x.value == c.value }); i >= 0 {
			all[i].count += c.count
		} else {
			all = append(all, c)
		}
	}
	slices.SortFunc(all, func(x, y counted) int {
		return cmp.Or(cmp.Compare(y.count, x.count), strings.Compare(x.value, y.value))
	})
	if len(all) > maxFrequent {
		all.subtract(all[maxFrequent].count)
	}
	return all
}

var summaries = shared.Kind[summary]{Merge: mergeSummaries, Append: appendSummary, Read: readSummary}

func mergeSummaries(a, b summary) summary {
	a.merge(&b.tally)
	return summary{a.tally, mergeSamples(a.sample, b.sample), mergeMoments(a.usual, b.usual), mergeFrequent(a.frequent, b.frequent)}
}

// appendSummary appends
//
//	[data, [values of each kind], [numbers, low, high], [quoted, fractional], [shortest, longest],
//	 [[rank, number]…], [n, mean, squares], [[value, count]…]]
func appendSummary(b []byte, s summary) []byte {
	b = mpack.AppendUint(mpack.AppendArrayHeader(b, 8), s.data)
	b = mpack.AppendArrayHeader(b, len(s.kinds))
	for _, n := range s.kinds {
		b = mpack.AppendUint(b, n)
	}
	b = mpack.AppendUint(mpack.AppendArrayHeader(b, 3), s.numbers)
	b = mpack.AppendFloat64(mpack.AppendFloat64(b, s.low), s.high)
	b = mpack.AppendBool(mpack.AppendBool(mpack.AppendArrayHeader(b, 2), s.quoted), s.fractional)
	b = mpack.AppendUint(mpack.AppendUint(mpack.AppendArrayHeader(b, 2), uint64(s.shortest)), uint64(s.longest))
	b = mpack.AppendArrayHeader(b, len(s.sample))
	for _, r := range s.sample {
		b = mpack.AppendFloat64(mpack.AppendUint(mpack.AppendArrayHeader(b, 2), uint64(r.rank)), r.value)
	}
	b = mpack.AppendFloat64(mpack.AppendArrayHeader(b, 3), s.usual.n)
	b = mpack.AppendFloat64(mpack.AppendFloat64(b, s.usual.mean), s.usual.squares)
	return s.frequent.append(b)
}

func (f frequent) append(b []byte) []byte {
	b = mpack.AppendArrayHeader(b, len(f))
	for _, c := range f {
		b = mpack.AppendUint(mpack.AppendRaw(mpack.AppendArrayHeader(b, 2), c.value), c.count)
	}
	return b
}

var errInvalid = errors.New("the summary of a column is not valid")

func readSummary(d *mpack.Decoder) (s summary) {
	d.ArrayOf(8)
	s.data = d.Uint64()
	d.ArrayOf(len(s.kinds))
	for i := range s.kinds {
		s.kinds[i] = d.Uint64()
	}
	d.Tuple(&s.numbers, &s.low, &s.high)
	d.ArrayOf(2)
	s.quoted, s.fractional = d.Bool(), d.Bool()
	d.Tuple(&s.shortest, &s.longest)
	s.sample = mpack.List(d, func(d *mpack.Decoder) (r ranked) {
		d.Tuple(&r.rank, &r.value)
		return r
	})
	d.Tuple(&s.usual.n, &s.usual.mean, &s.usual.squares)
	s.frequent = mpack.List(d, func(d *mpack.Decoder) counted {
		d.ArrayOf(2)
		return counted{d.String(), d.Uint64()}
	})
	if !s.valid() {
		d.Fail(errInvalid)
		return summary{}
	}
	return s
}

// limit is the largest absolute value of a number in a summary: larger ones count as this, so
// that no sum overflows.
const limit = 1e100

func (s *summary) valid() bool {
	outside := func(x float64) bool { return !(math.Abs(x) <= limit) }
	m := s.usual
	return !outside(s.low) && !outside(s.high) && s.low <= s.high && !outside(m.mean/2) &&
		m.n >= 0 && m.n < 1e18 && m.squares >= 0 && m.squares <= 8*limit*limit*m.n &&
		len(s.sample) <= sampleSize && slices.IsSortedFunc(s.sample, compareRanked) &&
		!slices.ContainsFunc(s.sample, func(r ranked) bool { return outside(r.value) }) &&
		len(s.frequent) <= maxFrequent && !slices.ContainsFunc(s.frequent, func(c counted) bool { return len(c.value) > maxValue })
}
