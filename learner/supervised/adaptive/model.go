package adaptive

import (
	"fmt"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Pack implements engine.Part:
//
//	[version, [factor, seen], [label…], base, changes]
//	base = {feature: [seen, {index of label: weight}]}
//	changes = {feature: [learned, {index of label: weight}]}
//
// The changes are what this server has learned since the last MIX.
func (t *Table) Pack(b []byte) []byte {
	b = mpack.AppendUint(mpack.AppendArrayHeader(b, 5), t.version)
	b = t.scale.append(mpack.AppendArrayHeader(b, 2))
	list := t.Listing()
	numbers, names := make([]uint32, len(t.labels.names)), make([]string, len(list))
	for i, l := range list {
		numbers[l], names[i] = uint32(i), t.Name(l)
	}
	b = appendNames(b, names)
	b = mpack.AppendMapHeader(b, t.rows-1)
	for n := uint32(1); n < uint32(t.rows); n++ {
		w := t.at(n).weights
		if c := t.change(n); c != nil {
			w = c.base
		}
		b = appendWeights(mpack.AppendRaw(b, t.at(n).key), float64(w.seen), w.cells, numbers)
	}
	b = mpack.AppendMapHeader(b, len(t.changed))
	var index cellIndex
	for _, n := range t.changed {
		p := t.changes[n].since(t.at(n), &index)
		b = appendWeights(mpack.AppendRaw(b, t.at(n).key), p.learned, p.cells, numbers)
	}
	return b
}

func appendWeights(b []byte, x float64, cells []cell, numbers []uint32) []byte {
	b = mpack.AppendArrayHeader(b, 2)
	if float64(float32(x)) == x {
		b = mpack.AppendFloat32(b, float32(x))
	} else {
		b = mpack.AppendFloat64(b, x)
	}
	b = mpack.AppendMapHeader(b, len(cells))
	for _, c := range cells {
		b = mpack.AppendFloat32(mpack.AppendUint(b, uint64(numbers[c.label])), c.weight)
	}
	return b
}

// Unpack implements engine.Part. It ignores the changes of a peer, which will
// share them itself.
func (t *Table) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	fresh := New(t.shared)
	var numbers []Label
	var index cellIndex
	read := func(enter func(n uint32, x float64, cells []cell)) func(d *mpack.Decoder) {
		return func(d *mpack.Decoder) {
			for range d.Map() {
				key := d.Raw()
				d.ArrayOf(2)
				x := d.Float64()
				cells := readCells(d, len(numbers), key)
				checkSeen(d, float32(x), key)
				if d.Err() != nil {
					return
				}
				for i := range cells {
					cells[i].label = numbers[cells[i].label]
				}
				enter(fresh.intern(fresh.index.Print(key), key), x, cells)
			}
		}
	}
	d := mpack.Decode(r)
	d.Tuple(&fresh.version,
		func(d *mpack.Decoder) { d.Tuple(&fresh.scale.factor, &fresh.scale.seen) },
		func(d *mpack.Decoder) {
			for range d.Array() {
				numbers = append(numbers, fresh.Register(d.Raw()))
			}
		},
		read(func(n uint32, x float64, cells []cell) {
			fresh.at(n).weights = weights{}
			fresh.at(n).merge(x, cells, &index)
		}),
		read(func(n uint32, x float64, cells []cell) {
			if from == engine.FromPeer || x == 0 {
				return
			}
			if t.shared && fresh.change(n) == nil {
				fresh.track(n).learned = x
			}
			fresh.at(n).merge(x, cells, &index)
		}))
	if !fresh.scale.valid() {
		d.Fail(errScale)
	}
	if err := d.Err(); err != nil {
		return nil, fmt.Errorf("adaptive weights: %w", err)
	}
	if !t.shared {
		fresh.version = 0
	}
	return func() { t.replace(fresh) }, nil
}

// merge adds other weights.
func (w *weights) merge(seen float64, cells []cell, index *cellIndex) {
	w.seen = min(w.seen+float32(min(seen, mostSeen)), mostSeen)
	index.reset(w)
	for _, c := range cells {
		index.add(c.label, c.weight)
	}
}
