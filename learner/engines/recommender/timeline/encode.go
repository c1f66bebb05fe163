package timeline

import (
	"errors"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

var errRange = errors.New("a number in the users' histories is out of range")

// Pack appends [summary, [user, item, evidence, rows], retired, {id: history}].
func (t *Timeline) Pack(b []byte) []byte {
	b = t.Summary.Append(mpack.AppendArrayHeader(b, 4))
	b = appendNumbers(b, t.sorting.user, t.sorting.item, t.sorting.evidence, t.sorting.rows)
	b = mpack.AppendUint(b, uint64(t.retired))

	b = mpack.AppendMapHeader(b, t.activity.Len())
	t.activity.Ascend(func(a active) bool {
		id := t.users.names[a.user]
		b = t.AppendHistory(mpack.AppendRaw(b, id), id)
		return true
	})
	return b
}

// ReadStored reads what Pack wrote.
func ReadStored(d *mpack.Decoder) *Stored {
	d.ArrayOf(4)
	s := &Stored{summary: *ReadSummary(d), histories: map[string]History{}}
	d.Tuple(&s.sorting.user, &s.sorting.item, &s.sorting.evidence, &s.sorting.rows)
	s.retired = readCounter(d)

	for n := d.Map(); n > 0 && d.Err() == nil; n-- {
		id := d.String()
		s.histories[id] = ReadHistory(d)
	}
	return s
}

// AppendHistory appends the history of a user:
//
//	[latest, events, arrival, secondhand, withdrawn, [[source, offset]…], [[item, time, count]…]]
//
// Sources and items are the hashes of their names.
func (t *Timeline) AppendHistory(b []byte, id string) []byte {
	u := t.find(id)
	b = mpack.AppendArrayHeader(b, 7)
	b = mpack.AppendUint(b, u.latest)
	b = mpack.AppendUint(b, u.events)
	b = mpack.AppendInt(b, u.arrival)
	b = mpack.AppendBool(b, u.secondhand)
	b = mpack.AppendUint(b, uint64(u.withdrawn))

	b = mpack.AppendArrayHeader(b, len(u.deliveries))
	for _, d := range u.deliveries {
		b = appendNumbers(b, d.source, d.offset)
	}

	b = mpack.AppendArrayHeader(b, len(u.entries))
	for _, e := range u.entries {
		b = appendNumbers(b, t.items.list[e.item].hash, e.time, uint64(e.count))
	}
	return b
}

// ReadHistory reads what AppendHistory wrote.
func ReadHistory(d *mpack.Decoder) (h History) {
	d.ArrayOf(7)
	h.latest = readCounter(d)
	h.events = readCounter(d)
	h.arrival = d.Int64()
	h.secondhand = d.Bool()
	h.withdrawn = d.Uint32()

	h.deliveries = mpack.List(d, func(d *mpack.Decoder) delivery {
		d.ArrayOf(2)
		return delivery{d.Uint64(), d.Uint64()}
	})
	h.stamps = mpack.List(d, func(d *mpack.Decoder) itemStamp {
		d.ArrayOf(3)
		return itemStamp{d.Uint64(), stamp{readCounter(d), max(d.Uint32(), 1)}}
	})
	slices.SortFunc(h.stamps, compareHashes)
	return h
}

// Append appends [now, mixed, [time, hash] of the horizon, rehearsals, bursts, long bursts, drift, drift tests, returns, [blend…]].
// A blend is a list of vectors: the weights, and then the rows of the curvature.
func (s *Summary) Append(b []byte) []byte {
	b = mpack.AppendUint(mpack.AppendArrayHeader(b, 10), s.now)
	b = mpack.AppendUint(b, s.mixed)
	b = appendNumbers(b, s.horizon.time, s.horizon.hash)
	b = mpack.AppendUint(b, s.rehearsals)
	for _, x := range []float64{s.order.bursts, s.order.longBursts, s.order.drift, s.order.driftTests, s.order.returns} {
		b = mpack.AppendFloat64(b, x)
	}

	b = mpack.AppendArrayHeader(b, audiences)
	for i := range s.blends {
		b = s.blends[i].weights.append(mpack.AppendArrayHeader(b, 1+signals))
		for _, row := range &s.blends[i].curvature {
			b = row.append(b)
		}
	}
	return b
}

// ReadSummary reads what Append wrote.
func ReadSummary(d *mpack.Decoder) *Summary {
	d.ArrayOf(10)
	s := &Summary{now: readCounter(d), mixed: readCounter(d)}
	d.ArrayOf(2)
	s.horizon = moment{readCounter(d), d.Uint64()}
	s.rehearsals = readCounter(d)
	s.order = order{readFloat(d), readFloat(d), readFloat(d), readFloat(d), readFloat(d)}

	d.ArrayOf(audiences)
	for i := range s.blends {
		b := &s.blends[i]
		d.ArrayOf(1 + signals)
		b.weights = readVector(d)
		for j := range b.curvature {
			b.curvature[j] = readVector(d)
			if b.curvature[j][j] < 0 {
				d.Fail(errRange)
			}
		}
	}
	return s
}

func (v *vector) append(b []byte) []byte {
	b = mpack.AppendArrayHeader(b, signals)
	for _, x := range v {
		b = mpack.AppendFloat64(b, x)
	}
	return b
}

func readVector(d *mpack.Decoder) (v vector) {
	d.ArrayOf(signals)
	for i := range v {
		v[i] = readFloat(d)
	}
	return v
}

func readFloat(d *mpack.Decoder) float64 {
	const limit = 1e12
	x := d.Float64()
	if !(math.Abs(x) <= limit) {
		d.Fail(errRange)
	}
	return x
}

func appendNumbers(b []byte, numbers ...uint64) []byte {
	b = mpack.AppendArrayHeader(b, len(numbers))
	for _, n := range numbers {
		b = mpack.AppendUint(b, n)
	}
	return b
}

// readCounter reads a number and checks that it is far from overflowing.
func readCounter(d *mpack.Decoder) uint64 {
	n := d.Uint64()
	if n > math.MaxInt64/2 {
		d.Fail(errRange)
	}
	return n
}
