package stat

import (
	"errors"
	"fmt"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Pack implements engine.Engine:
//
//	[window_size, [[second, [key, value]]… oldest first],
//	 {key: [n, sum, sum of squares, max, min]}, e, n]
func (s *Stat) Pack(b []byte) []byte {
	b = mpack.AppendArrayHeader(b, 5)
	b = s.window.pack(b)
	b = mpack.AppendFloat64(b, s.shared.e)
	return mpack.AppendFloat64(b, s.shared.n)
}

func (w *window) pack(b []byte) []byte {
	b = mpack.AppendUint(b, w.size)
	b = mpack.AppendArrayHeader(b, int(w.len()))
	for i := w.first; i < w.next; i++ {
		e := w.at(i)
		b = mpack.AppendArrayHeader(b, 2)
		b = mpack.AppendUint(b, e.when)
		b = mpack.AppendArrayHeader(b, 2)
		b = mpack.AppendRaw(b, w.list[e.key].name)
		b = mpack.AppendFloat64(b, e.value)
	}
	b = mpack.AppendMapHeader(b, len(w.keys))
	for i := range w.list {
		k := &w.list[i]
		if k.n == 0 {
			continue
		}
		b = mpack.AppendRaw(b, k.name)
		b = mpack.AppendArrayHeader(b, 5)
		b = mpack.AppendUint(b, k.n)
		b = mpack.AppendFloat64(b, k.sum)
		b = mpack.AppendFloat64(b, k.squares)
		b = mpack.AppendFloat64(b, w.max(k))
		b = mpack.AppendFloat64(b, w.min(k))
	}
	return b
}

// errSize is the error for a model whose window has no room for any value.
var errSize = errors.New("window_size is 0")

// Unpack implements engine.Engine. From a peer's model, it takes only the
// shared part. From a file, it reads the running sums of the keys in the window
// and computes everything else from the window.
func (s *Stat) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	w, shared := newWindow(s.window.size), spread{}
	if s.env.Combine {
		w.keeps = func(key []byte) bool { return s.env.Owns(key, 1) }
	}
	d := mpack.Decode(r)
	d.Fields(w.readSize, w.readEntries, w.readSums, &shared.e, &shared.n)
	if err := d.Err(); err != nil {
		return nil, fmt.Errorf("stat model: %w", err)
	}
	return func() {
		s.shared = shared
		switch {
		case s.env.Combine:
			s.window = combine(s.window, w)
		case from == engine.FromFile:
			s.window = w
		}
	}, nil
}

// combine returns a window with all values of a and b, even if they exceed its size.
func combine(a, b *window) *window {
	all := newWindow(b.size)
	for i, j := a.first, b.first; i < a.next || j < b.next; {
		from, at := a, &i
		if i == a.next || j < b.next && b.at(j).when < a.at(i).when {
			from, at = b, &j
		}
		e := from.at(*at)
		all.append([]byte(from.list[e.key].name), e.value, e.when)
		*at++
	}
	for i := range all.list { // the running sums, as each server had them
		k := &all.list[i]
		k.sum, k.squares = 0, 0
		for _, w := range []*window{a, b} {
			if part := w.find([]byte(k.name)); part != nil {
				k.sum += part.sum
				k.squares += part.squares
			}
		}
	}
	return all
}

// Empty reports whether there are no values.
func (s *Stat) Empty() bool { return s.window.len() == 0 }

// Coverage returns the number of values that the engine stores, and the number in its cluster at the last MIX.
func (s *Stat) Coverage() (stored, total int) { return int(s.window.len()), int(s.shared.n) }

// KeepsOwn implements engine.Keeper.
func (s *Stat) KeepsOwn() {}

func (w *window) readSize(d *mpack.Decoder) {
	if w.size = d.Uint64(); w.size == 0 {
		d.Fail(errSize)
	}
}

func (w *window) readEntries(d *mpack.Decoder) {
	for range d.Array() {
		var when uint64
		var key []byte
		var value float64
		d.Fields(&when, func(d *mpack.Decoder) { d.Tuple(&key, &value) })
		if d.Err() != nil {
			return
		}
		if w.keeps == nil || w.keeps(key) {
			w.append(key, value, when)
		}
	}
}

// readSums reads {key: [n, sum, sum of squares, max, min]}.
func (w *window) readSums(d *mpack.Decoder) {
	for range d.Map() {
		var sum, squares, number float64
		var n uint64
		key := d.Raw()
		d.Fields(&n, &sum, &squares, &number, &number)
		if k := w.find(key); k != nil && d.Err() == nil {
			k.sum, k.squares = sum, squares
		}
	}
}
