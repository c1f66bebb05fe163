package columns

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine/shared"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// summary is what a server, or several, have learned about a column.
type summary struct {
	frequent frequent
	tally
	sample sample
	usual  moments // the moments of the numbers that were within the fences when they arrived
}

// addFrequent adds a category or an element of a set that the tally has just counted.
func (s *summary) addFrequent(value []byte) {
	s.frequent.add(value, s.of(cell.Category)+s.of(cell.Set))
}

// tally is the part of a summary that is the same in whatever order its values are merged.
type tally struct {
	data   uint64              // how many data have the column
	quoted bool                // whether a value was a string
	kinds  [cell.Binary]uint64 // values by their kind, from cell.Number on
	extent                     // covers the numbers, the times and the lengths of the vectors

	shortest, longest uint32 // the numbers of elements of vectors
}

// extent is the count and the range of some numbers.
type extent struct {
	numbers    uint64
	low, high  float64
	fractional bool // whether any number was not an integer
}

// has reports whether adding a number would only change the count.
func (e *extent) has(x float64) bool {
	return x >= e.low && x <= e.high && e.numbers > 0 && (e.fractional || x == float64(int64(x)))
}

func (e *extent) add(x float64) {
	if e.has(x) {
		e.numbers++
		return
	}
	if x = min(max(x, -limit), limit); x == 0 {
		x = 0 // turns -0 into 0
	}
	e.merge(extent{1, x, x, x != math.Trunc(x)})
}

func (e *extent) merge(b extent) {
	if e.numbers == 0 {
		e.low, e.high = b.low, b.high
	} else if b.numbers > 0 {
		e.low, e.high = min(e.low, b.low), max(e.high, b.high)
	}
	e.numbers += b.numbers
	e.fractional = e.fractional || b.fractional
}

// of returns the number of values of a kind.
func (t *tally) of(kind cell.Kind) uint64 { return t.kinds[kind-cell.Number] }

// kind returns the most frequent kind of values, so that all servers agree after a MIX.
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
	t.extent.merge(b.extent)
	t.quoted = t.quoted || b.quoted
	if b.longest > 0 {
		t.addLengths(b.shortest, b.longest)
	}
}

// count counts a value. first reports whether it is the first of its column in a datum.
func (t *tally) count(kind cell.Kind, first, quoted bool) {
	if first {
		t.data++
	}
	t.kinds[kind-cell.Number]++
	if quoted {
		t.quoted = true
	}
}

func (t *tally) addLengths(shortest, longest uint32) {
	t.shortest, t.longest = min(cmp.Or(t.shortest, shortest), shortest), max(t.longest, longest)
}

var summaries = shared.Kind[summary]{Merge: mergeSummaries, Append: appendSummary, Read: readSummary}

func mergeSummaries(a, b summary) summary {
	a.merge(&b.tally)
	return summary{mergeFrequent(a.frequent, b.frequent), a.tally, mergeSamples(a.sample, b.sample), mergeMoments(a.usual, b.usual)}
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
	s.frequent = readFrequent(d)
	if !s.valid() {
		d.Fail(errInvalid)
		return summary{}
	}
	return s
}

// limit is the largest absolute value of a number in a summary: larger ones are clamped, so that no
// sum overflows.
const limit = 1e100

func (s *summary) valid() bool {
	outside := func(x float64) bool { return !(math.Abs(x) <= limit) }
	m := s.usual
	return !outside(s.low) && !outside(s.high) && s.low <= s.high && !outside(m.mean/2) &&
		m.n >= 0 && m.n < 1e18 && m.squares >= 0 && m.squares <= 8*limit*limit*m.n &&
		len(s.sample) <= sampleSize && slices.IsSortedFunc(s.sample, compareRanked) &&
		!slices.ContainsFunc(s.sample, func(r ranked) bool { return outside(r.value) }) && s.frequent.valid()
}
