package tails

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/engine/finite"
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
	b = appendNumbers(mpack.AppendFloat64(b, t.peak), t.first...)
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

// appendProfile appends [values, new strings, summary…, tail], and the fields of edition 3 unless they are
// zero: [restarts, windows, summary of the window…].
func appendProfile(b []byte, p profile) []byte {
	fields := 8
	if p.restarts+p.window.index+p.window.numbers.n+p.window.numbers.glitches > 0 {
		fields++
	}
	b = appendCount(appendCount(mpack.AppendArrayHeader(b, fields), p.count), p.novel)
	b = appendTail(appendSummary(b, &p.numbers), &p.odd)
	if fields == 8 {
		return b
	}
	b = appendCount(appendCount(mpack.AppendArrayHeader(b, 7), p.restarts), p.window.index)
	return appendSummary(b, &p.window.numbers)
}

func readProfile(d *mpack.Decoder) profile {
	fields := d.Array()
	check(d, 8, 9, float64(fields))
	p := profile{count: readCount(d), novel: readCount(d), numbers: readSummary(d), odd: readTail(d)}
	if fields > 8 {
		d.ArrayOf(7)
		p.restarts, p.window = readCount(d), window{readCount(d), readSummary(d)}
	}
	return p
}

// appendSummary appends five fields: numbers, mean, squares, glitches, [first number…].
func appendSummary(b []byte, s *summary) []byte {
	b = mpack.AppendFloat64(mpack.AppendFloat64(appendCount(b, s.n), s.mean), s.squares)
	return appendNumbers(appendCount(b, s.glitches), s.first...)
}

func readSummary(d *mpack.Decoder) summary {
	s := summary{readCount(d), d.Float64(), d.Float64(), readCount(d), readFirst(d)}
	check(d, -2*finite.Limit, 2*finite.Limit, s.mean)
	check(d, 0, 2*memory, s.n)
	check(d, 0, 16*finite.Limit*finite.Limit*s.n, s.squares)
	if len(s.first) > 0 && s.n != float64(len(s.first)) {
		d.Fail(errInvalid)
	}
	return s
}

func appendNumbers(b []byte, list ...float64) []byte {
	b = mpack.AppendArrayHeader(b, len(list))
	for _, x := range list {
		b = mpack.AppendFloat64(b, x)
	}
	return b
}

// readFirst reads the numbers that wait for the end of the warm-up.
func readFirst(d *mpack.Decoder) []float64 {
	list := mpack.List(d, (*mpack.Decoder).Float64)
	check(d, 0, warmUp-1, float64(len(list)))
	check(d, -finite.Limit, finite.Limit, list...)
	return list
}
