package stacked

import (
	"bytes"
	"iter"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/kernels/layers"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/deep"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/flat"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Limits of a reservoir.
const (
	reservoirRows  = 2048
	reservoirBytes = 2 << 20
	reservoirSpan  = 1 << 15
)

// reservoir is a random sample of about the latest reservoirSpan rows (Vitter 1985). The zero value is empty.
// It never has more than reservoirRows rows or reservoirBytes bytes.
type reservoir struct {
	rows    []keptRow
	bytes   int    // the total length of the rows' data
	offered uint64 // how many rows it was offered, but at most reservoirSpan
}

// keptRow is an encoded datum, optionally followed by its past, with its label or target.
type keptRow struct {
	datum []byte
	deep.Truth
}

// offer adds a row with some probability, and drops random rows to make room for it.
func (r *reservoir) offer(datum []byte, truth deep.Truth, random uint64) {
	if len(datum) == 0 || len(datum) > reservoirBytes/64 {
		return
	}

	// A full reservoir takes a row with the probability len(r.rows)/r.offered.
	r.offered = min(r.offered+1, reservoirSpan)
	full := func() bool { return len(r.rows) >= reservoirRows || r.bytes+len(datum) > reservoirBytes }
	if full() && random%r.offered >= uint64(len(r.rows)) {
		return
	}

	// The new row reuses the memory of a dropped one, unless that would waste more than half of it.
	var memory []byte
	for full() {
		last, dropped := len(r.rows)-1, r.draw(random>>32)
		r.bytes -= len(dropped.datum)
		if cap(dropped.datum) <= 2*len(datum) {
			memory = dropped.datum[:0]
		}
		*dropped = r.rows[last]
		r.rows = slices.Delete(r.rows, last, last+1)
	}
	r.add(append(memory, datum...), truth)
}

// add adds a row, and takes over the memory of its datum.
func (r *reservoir) add(datum []byte, truth deep.Truth) {
	r.rows = append(r.rows, keptRow{datum, truth})
	r.bytes += len(datum)
}

// draw returns a random row. The reservoir must not be empty.
func (r *reservoir) draw(random uint64) *keptRow { return &r.rows[random%uint64(len(r.rows))] }

// sample yields n random rows, unless there are none.
func (r *reservoir) sample(n int, seed uint64) iter.Seq[keptRow] {
	return func(yield func(keptRow) bool) {
		for i := range uint64(n) {
			if len(r.rows) == 0 || !yield(*r.draw(layers.Scramble(seed + i))) {
				return
			}
		}
	}
}

// erase drops the rows with a label.
func (r *reservoir) erase(label int) {
	r.rows = slices.DeleteFunc(r.rows, func(x keptRow) bool {
		if x.Label == label {
			r.bytes -= len(x.datum)
		}
		return x.Label == label
	})
}

// append appends [offered, [[datum, label, target, weight]…]].
func (r *reservoir) append(b []byte) []byte {
	b = mpack.AppendUint(mpack.AppendArrayHeader(b, 2), r.offered)
	b = mpack.AppendArrayHeader(b, len(r.rows))
	for _, x := range r.rows {
		b = mpack.AppendInt(mpack.AppendRaw(mpack.AppendArrayHeader(b, 4), x.datum), int64(x.Label))
		b = mpack.AppendFloat64(mpack.AppendFloat64(b, x.Target), x.Weight)
	}
	return b
}

// readReservoir reads what append wrote. known reports whether the model has a label.
func readReservoir(d *mpack.Decoder, known func(label int) bool) (r reservoir) {
	d.ArrayOf(2)
	r.offered = min(d.Uint64(), reservoirSpan)
	for i, n := 0, d.Array(); i < n && flat.Require(d, n <= reservoirRows); i++ {
		d.ArrayOf(4)
		datum := d.Raw()
		t := deep.Truth{Label: int(d.Int32()), Target: d.Float64(), Weight: d.Float64()}
		valid := known(t.Label) && math.Abs(t.Target) <= 1e110 && t.Weight >= 0 && t.Weight <= deep.MaxWeight
		if flat.Require(d, valid && r.bytes+len(datum) <= reservoirBytes) {
			r.add(bytes.Clone(datum), t)
		}
	}
	return r
}
