package tails

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/finite"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// appendStream appends [points, glitches, pause, peak, [first number…], [its hour…], levels, [tail…]], and the
// fields of edition 3 unless they are zero: [restarts, calm points, latest time, late points, period, regularity, intervals].
func appendStream(b []byte, s stream) []byte {
	t := s.track
	if t == nil {
		t = &track{}
	}
	fields := 8
	if t.restarts > 0 || t.calm > 0 || t.pace.latest != 0 || t.pace.period > 0 {
		fields++
	}
	b = mpack.AppendArrayHeader(b, fields)
	for _, x := range [...]float64{t.count, t.glitches, t.pause} {
		b = appendCount(b, x)
	}
	b = appendFirst(mpack.AppendFloat64(b, t.peak), t.first)
	b = mpack.AppendArrayHeader(b, len(t.firstHours))
	for _, hour := range t.firstHours {
		b = mpack.AppendUint(b, uint64(hour))
	}
	b = mpack.AppendArrayHeader(appendLevels(b, &t.levels), views)
	for v := range s.odd {
		b = appendTail(b, &s.odd[v])
	}
	if fields == 8 {
		return b
	}
	b = appendCount(appendCount(mpack.AppendArrayHeader(b, 7), t.restarts), t.calm)
	b = appendCount(mpack.AppendFloat64(b, t.pace.latest), t.pace.late)
	return appendTail(mpack.AppendFloat64(mpack.AppendFloat64(b, t.pace.period), t.pace.regular), &t.pace.intervals)
}

func readStream(d *mpack.Decoder) stream {
	fields := d.Array()
	check(d, 8, 9, float64(fields))
	t := &track{count: readCount(d), glitches: readCount(d), pause: readCount(d), peak: d.Float64(), first: readFirst(d)}
	t.firstHours = mpack.List(d, func(d *mpack.Decoder) uint8 {
		hour := d.Uint32()
		check(d, 0, hours-1, float64(hour))
		return uint8(hour)
	})
	t.levels = *readLevels(d)
	check(d, 0, rest, t.pause)
	check(d, 0, math.MaxFloat64, t.peak)
	if waiting := len(t.first); waiting != len(t.firstHours) || t.count != float64(waiting) && (waiting > 0 || t.count < warmUp) {
		d.Fail(errInvalid)
	}
	s := stream{track: t}
	d.ArrayOf(views)
	for v := range s.odd {
		s.odd[v] = readTail(d)
	}
	if fields > 8 {
		d.ArrayOf(7)
		t.restarts, t.calm, t.pace = readCount(d), readCount(d), pace{d.Float64(), readCount(d), d.Float64(), d.Float64(), readTail(d)}
		check(d, -math.MaxFloat64, math.MaxFloat64, t.pace.latest)
		check(d, t.pace.regular*1e-10, math.MaxFloat64, t.pace.period)
		check(d, 0, 2, t.pace.regular)
	}
	return s
}

// appendProfile appends [values, new strings, numbers, mean, squares, glitches, [first number…], tail].
func appendProfile(b []byte, p profile) []byte {
	b = mpack.AppendArrayHeader(b, 8)
	for _, x := range [...]float64{p.count, p.novel, p.numbers.n} {
		b = appendCount(b, x)
	}
	b = mpack.AppendFloat64(mpack.AppendFloat64(b, p.numbers.mean), p.numbers.squares)
	b = appendFirst(appendCount(b, p.numbers.glitches), p.numbers.first)
	return appendTail(b, &p.odd)
}

func readProfile(d *mpack.Decoder) profile {
	d.ArrayOf(8)
	p := profile{readCount(d), readCount(d), summary{readCount(d), d.Float64(), d.Float64(), readCount(d), readFirst(d)}, readTail(d)}
	s := &p.numbers
	check(d, -2*finite.Limit, 2*finite.Limit, s.mean)
	check(d, 0, 2*memory, s.n)
	check(d, 0, 16*finite.Limit*finite.Limit*s.n, s.squares)
	if len(s.first) > 0 && s.n != float64(len(s.first)) {
		d.Fail(errInvalid)
	}
	return p
}

// appendFirst appends the numbers that wait for the end of the warm-up.
func appendFirst(b []byte, list []float64) []byte {
	b = mpack.AppendArrayHeader(b, len(list))
	for _, x := range list {
		b = mpack.AppendFloat64(b, x)
	}
	return b
}

func readFirst(d *mpack.Decoder) []float64 {
	list := mpack.List(d, (*mpack.Decoder).Float64)
	check(d, 0, warmUp-1, float64(len(list)))
	check(d, -finite.Limit, finite.Limit, list...)
	return list
}
