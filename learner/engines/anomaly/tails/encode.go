package tails

import (
	"errors"
	"math"

	"github.com/jubatus/jubatus-go/learner/features/moments"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

var errInvalid = errors.New("a number in a model of tails is not valid")

// check fails d unless all numbers are between low and high.
func check(d *mpack.Decoder, low, high float64, list ...float64) {
	for _, x := range list {
		if !(x >= low && x <= high) {
			d.Fail(errInvalid)
		}
	}
}

// appendCount appends a number that is not negative in as few bytes as possible.
func appendCount(b []byte, n float64) []byte {
	switch {
	case n == math.Trunc(n):
		return mpack.AppendUint(b, uint64(n))
	case n == float64(float32(n)):
		return mpack.AppendFloat32(b, float32(n))
	default:
		return mpack.AppendFloat64(b, n)
	}
}

func readCount(d *mpack.Decoder) float64 {
	n := d.Float64()
	check(d, 0, 2*mostCounted, n)
	return n
}

// appendTail appends [data, {bin: data in it}].
func appendTail(b []byte, t *tail) []byte {
	b = appendCount(mpack.AppendArrayHeader(b, 2), float64(t.n))
	b = mpack.AppendMapHeader(b, len(t.bins))
	for _, x := range t.bins {
		b = appendCount(mpack.AppendInt(b, int64(x.at)), float64(x.count))
	}
	return b
}

func readTail(d *mpack.Decoder) (t tail) {
	const last = 4 * 1100 // no number is beyond 2^1100 or below 2^-1100
	d.ArrayOf(2)
	t.n = float32(readCount(d))
	t.bins = mpack.Entries(d, func(d *mpack.Decoder) bin {
		at, n := d.Int32(), readCount(d)
		check(d, -last, last, float64(at))
		return bin{int16(at), float32(n)}
	})
	sum := 0.0
	for i, x := range t.bins {
		sum += float64(x.count)
		if i > 0 && x.at <= t.bins[i-1].at {
			d.Fail(errInvalid)
		}
	}
	check(d, 0, 1.001*float64(t.n), sum)
	check(d, 0, 2*memory, float64(t.n))
	return t
}

// appendKey appends [data, moments of the numbers, tail].
func appendKey(b []byte, k key) []byte {
	b = appendCount(mpack.AppendArrayHeader(b, 3), k.count)
	return appendTail(moments.Append(b, k.numbers), &k.odd)
}

func readKey(d *mpack.Decoder) (k key) {
	d.ArrayOf(3)
	return key{readCount(d), moments.Read(d), readTail(d)}
}

// appendSeries appends [points, points until the next alarm, levels, [tail…]].
func appendSeries(b []byte, s series) []byte {
	b = appendCount(mpack.AppendArrayHeader(b, 4), s.points)
	b = appendLevels(appendCount(b, s.quiet), s.levels)
	b = mpack.AppendArrayHeader(b, views)
	for v := range s.odd {
		b = appendTail(b, &s.odd[v])
	}
	return b
}

func readSeries(d *mpack.Decoder) (s series) {
	d.ArrayOf(4)
	s.points, s.quiet, s.levels = readCount(d), readCount(d), readLevels(d)
	d.ArrayOf(views)
	for v := range s.odd {
		s.odd[v] = readTail(d)
	}
	return s
}

// numbers returns all fields of the levels except the hourly ones, in the order in which they are
// stored.
func (l *levels) numbers() [11]*float64 {
	return [...]*float64{&l.points, &l.repeated, &l.variance, &l.longTerm,
		&l.last, &l.short, &l.medium, &l.long, &l.center, &l.usual, &l.offset}
}

// appendLevels appends [numbers…, {hour: [points, mean]}].
func appendLevels(b []byte, l *levels) []byte {
	if l == nil {
		l = &levels{}
	}
	list := l.numbers()
	b = mpack.AppendArrayHeader(b, len(list)+1)
	for _, x := range list {
		b = mpack.AppendFloat64(b, *x)
	}
	n := 0
	for _, seen := range l.seen {
		n += int(min(seen, 1))
	}
	b = mpack.AppendMapHeader(b, n)
	for hour, seen := range l.seen {
		if seen > 0 {
			b = mpack.AppendArrayHeader(mpack.AppendUint(b, uint64(hour)), 2)
			b = mpack.AppendFloat64(mpack.AppendUint(b, uint64(seen)), l.hours[hour])
		}
	}
	return b
}

func readLevels(d *mpack.Decoder) *levels {
	const largest = 1e70 // leaves room for squares and differences
	l := &levels{}
	list := l.numbers()
	d.ArrayOf(len(list) + 1)
	for i, x := range list {
		*x = d.Float64()
		if i < 4 {
			check(d, 0, largest*largest, *x)
		} else {
			check(d, -largest, largest, *x)
		}
	}
	for range d.Map() {
		var seen uint32
		var mean float64
		hour := d.Uint32()
		d.Tuple(&seen, &mean)
		check(d, 0, hours-1, float64(hour))
		check(d, 1, medium, float64(seen))
		check(d, -largest, largest, mean)
		if d.Err() != nil {
			return l
		}
		l.seen[hour], l.hours[hour] = uint8(seen), mean
	}
	return l
}
