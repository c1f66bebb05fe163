package shape

import (
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/flat"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Weights only fit the shapes with which they were learned. If a single server has contributed to a MIX, the result has
// exactly its weights. So that server keeps its shapes, and the others adopt them, instead of all building new ones.

// Built is a shape, and the size of the sample from which a server has built it. The zero value is none.
type Built struct {
	shape  Shape
	sample int
}

// Unshared returns the shape if the other servers have a different one, and otherwise the zero value.
func (t *Tracker) Unshared() Built {
	if !t.rebuilt {
		return Built{}
	}
	return Built{t.Shape, t.built}
}

// Known reports whether there is a shape.
func (b *Built) Known() bool { return b.shape.used > 0 }

// PutOwn is like Put for a result to which only this server has contributed. The shape stays.
func (t *Tracker) PutOwn(d Diff, settled bool) {
	if d.known && d.generation == t.generation {
		t.absorb(d, settled)
		t.rebuilt = t.rebuilt && !settled
	}
}

// Adopt is like Put for a result to which only one other server has contributed. b is the result of that server's Unshared.
func (t *Tracker) Adopt(d Diff, settled bool, b *Built) {
	if !d.known || d.generation < t.generation {
		return
	}
	t.absorb(d, settled || d.generation > t.generation)

	switch {
	case len(t.sample) == 0:
	case b.Known():
		t.Shape, t.built = b.shape, b.sample
		t.admitted, t.rebuilt = 0, false
		t.watch.restart()
	case t.used == 0: // no valid diff leaves a server without a shape
		t.rebuild(true)
	}
}

// Append appends nil, or [size of the sample, numbers].
func (b *Built) Append(out []byte) []byte {
	if !b.Known() {
		return mpack.AppendNil(out)
	}
	out = mpack.AppendInt(mpack.AppendArrayHeader(out, 2), int64(b.sample))
	return b.shape.appendNumbers(out, b.shape.numbers())
}

// ReadBuilt reads what Built.Append wrote.
func ReadBuilt(d *mpack.Decoder) (b Built) {
	if mpack.Read(d, isNil) {
		return b
	}
	d.ArrayOf(2)
	b.sample = int(d.Int32())
	flat.Require(d, b.sample >= 0 && b.sample <= targetSample)
	if !b.shape.readNumbers(d, b.shape.numbers()) {
		return Built{}
	}
	return b
}
