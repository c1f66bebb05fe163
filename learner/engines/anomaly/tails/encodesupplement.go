package tails

import (
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/learner/engines/anomaly/tails/gaussian"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// readNumbers reads an array of len(list) finite numbers into list.
func readNumbers(d *mpack.Decoder, list ...*float64) {
	d.ArrayOf(len(list))
	for _, x := range list {
		*x = d.Float64()
		check(d, -math.MaxFloat64, math.MaxFloat64, *x)
	}
}

// appendHabit appends [duels, lead, tail, changes, base, [present peak, earlier peak…]]. A peak is [from, to, height].
func appendHabit(b []byte, h habit) []byte {
	b = mpack.AppendFloat64(appendCount(mpack.AppendArrayHeader(b, 6), h.duels), h.lead)
	b = appendTail(b, &h.hourly)

	c := h.schedule
	b = mpack.AppendFloat64(appendCount(b, c.changes), c.base)
	b = mpack.AppendArrayHeader(b, 1+len(c.peaks))
	for _, p := range append([]peak{c.open}, c.peaks...) {
		b = appendNumbers(b, p.from, p.to, p.height)
	}
	return b
}

func readHabit(d *mpack.Decoder) habit {
	d.ArrayOf(6)
	h := habit{readCount(d), d.Float64(), readTail(d), schedule{changes: readCount(d), base: d.Float64()}}
	check(d, -h.duels, h.duels, h.lead)
	check(d, -finite.Limit, finite.Limit, h.schedule.base)

	peaks := mpack.List(d, func(d *mpack.Decoder) (p peak) {
		readNumbers(d, &p.from, &p.to, &p.height)
		return p
	})
	check(d, 1, 1+maxPeaks, float64(len(peaks)))
	if d.Err() == nil {
		h.schedule.open, h.schedule.peaks = peaks[0], peaks[1:]
	}
	return h
}

// appendRelation appends [rows ever, [[priority, rows before, [key…], [number…]]…], tail, restarts, rows at the fit, [its key…], its model].
// A row has no keys if they are those of the row before it, and a fit without keys has nil as its model.
func appendRelation(b []byte, r relation) []byte {
	b = appendCount(mpack.AppendArrayHeader(b, 7), r.count)
	b = mpack.AppendArrayHeader(b, len(r.rows))
	for i, row := range r.rows {
		keys := row.keys
		if i > 0 && slices.Equal(keys, r.rows[i-1].keys) {
			keys = nil
		}
		b = appendCount(mpack.AppendFloat64(mpack.AppendArrayHeader(b, 4), row.priority), row.at)
		b = appendNumbers(appendKeys(b, keys), row.values...)
	}

	b = appendCount(appendTail(b, &r.odd), r.restarts)
	b = appendKeys(appendCount(b, r.fit.at), r.fit.keys)
	if r.fit.model == nil {
		return mpack.AppendNil(b)
	}
	return r.fit.model.Append(b)
}

func readRelation(d *mpack.Decoder) relation {
	d.ArrayOf(7)
	r := relation{count: readCount(d), rows: readNumerics(d), odd: readTail(d), restarts: readCount(d)}
	r.fit = fit{at: readCount(d), keys: readKeys(d)}
	if len(r.fit.keys) == 0 {
		d.Skip()
		return r
	}

	r.fit.model = gaussian.Read(d)
	if r.fit.model.Columns() != len(r.fit.keys) {
		d.Fail(errInvalid)
	}
	return r
}

func readNumerics(d *mpack.Decoder) []*numeric {
	previous := &numeric{priority: -mostCounted}
	rows := mpack.List(d, func(d *mpack.Decoder) *numeric {
		d.ArrayOf(4)
		row := &numeric{d.Float64(), readCount(d), readKeys(d), mpack.List(d, (*mpack.Decoder).Float64)}
		if len(row.keys) == 0 {
			row.keys = previous.keys
		}

		check(d, previous.priority, mostCounted, row.priority)
		check(d, -finite.Limit, finite.Limit, row.values...)
		if len(row.keys) == 0 || len(row.values) != len(row.keys) {
			d.Fail(errInvalid)
		}
		previous = row
		return row
	})
	check(d, 0, relationRows, float64(len(rows)))
	return rows
}

func appendKeys(b []byte, keys []id) []byte {
	b = mpack.AppendArrayHeader(b, len(keys))
	for _, key := range keys {
		b = mpack.AppendUint(b, uint64(key))
	}
	return b
}

func readKeys(d *mpack.Decoder) []id {
	keys := mpack.List(d, func(d *mpack.Decoder) id { return id(d.Uint64()) })
	if len(keys) > gaussian.MaxColumns || !slices.IsSorted(keys) {
		d.Fail(errInvalid)
	}
	return keys
}
