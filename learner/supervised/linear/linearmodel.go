package linear

import (
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Pack appends the table in the format of models:
//
//	[W base, [{label: id}, {id: label}, next id], W diff, [version]]
//	W = {feature: {id: [weight, variance, 0.0]}}
//
// A table that is not shared has everything in the base and version 0.
func (t *Linear) Pack(b []byte) []byte {
	b = mpack.AppendArrayHeader(b, 4)
	b = t.packTable(b, func(n number, f *feature) *weights {
		if c := t.change(n); c != nil {
			return &c.base
		}
		return &f.weights
	})
	b = t.labels.pack(b)
	unchanged := &weights{} // shared by all features, to avoid an allocation for each
	b = t.packTable(b, func(n number, _ *feature) *weights {
		if c := t.change(n); c != nil {
			return &c.diff
		}
		return unchanged
	})
	b = mpack.AppendArrayHeader(b, 1)
	return mpack.AppendUint(b, t.version)
}

// packTable appends the base or the diff.
func (t *Linear) packTable(b []byte, part func(number, *feature) *weights) []byte {
	count := 0
	for n, f := range t.features.all() {
		if len(part(n, f).labels) > 0 {
			count++
		}
	}
	b = mpack.AppendMapHeader(b, count)
	for n, f := range t.features.all() {
		w := part(n, f)
		if len(w.labels) == 0 {
			continue
		}
		b = mpack.AppendRaw(b, f.key)
		b = mpack.AppendMapHeader(b, len(w.labels))
		for i, l := range w.labels {
			b = mpack.AppendUint(b, t.labels.slots[l].id)
			b = appendValue(b, w.at(i))
		}
	}
	return b
}

func appendValue(b []byte, v value) []byte {
	b = mpack.AppendArrayHeader(b, 3)
	b = mpack.AppendFloat64(b, v.weight)
	b = mpack.AppendFloat64(b, v.variance)
	return mpack.AppendFloat64(b, 0)
}

// readTriple reads [weight, variance, unused]; missing elements are 0.
func readTriple(d *mpack.Decoder) (t triple) {
	for i := range d.Array() {
		if i < len(t) {
			t[i] = d.Float64()
		} else {
			d.Skip()
		}
	}
	return t
}

// Unpack reads what Pack wrote, in this or another implementation, and returns a function that
// replaces the table's content. Missing elements at the end are empty. Unpack ignores entries of
// unregistered labels. In a base with variances, it also ignores entries of zeros, which some
// implementations leave, because a variance of 0 would prevent further changes. Entries that are
// not finite would make the others useless, so it ignores them, too.
//
// Unpack ignores the diff of a peer. It adds the diff of a file to the base if the table is not
// shared.
func (t *Linear) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	fresh := NewLinear(t.options)
	var ids map[uint64]Label
	var base, diff mpack.Reader // read when the labels are known
	d := mpack.Decode(r)
	d.Fields(
		func(r *mpack.Reader) error { return setAside(r, &base) },
		func(r *mpack.Reader) (err error) {
			fresh.labels, ids, err = unpackRegistry(r)
			return err
		},
		func(r *mpack.Reader) error { return setAside(r, &diff) },
		func(d *mpack.Decoder) { d.Fields(&fresh.version) },
	)
	if err := d.Err(); err != nil {
		return nil, err
	}
	if !t.options.Shared {
		fresh.version = 0
	}
	if err := readTable(&base, ids, fresh.enterBase); err != nil {
		return nil, err
	}
	enterDiff := fresh.enterDiff
	if from == engine.FromPeer {
		enterDiff = func([]byte, Label, value) {}
	}
	if err := readTable(&diff, ids, enterDiff); err != nil {
		return nil, err
	}
	return func() { t.linearState = fresh.linearState }, nil
}

// setAside sets object to a Reader of the next object in r, and skips that object.
func setAside(r, object *mpack.Reader) error {
	b, err := r.Object()
	*object = mpack.NewReader(b)
	return err
}

// readTable reads W, and resolves labels by their ids. It may be missing.
func readTable(r *mpack.Reader, ids map[uint64]Label, enter func([]byte, Label, value)) error {
	if r.Len() == 0 {
		return nil
	}
	d := mpack.Decode(r)
	for range d.Map() {
		key := d.Raw()
		for range d.Map() {
			id := d.Uint64()
			v := readTriple(d)
			if l, ok := ids[id]; ok && d.Err() == nil && v.finite() {
				enter(key, l, value{v[0], v[1]})
			}
		}
	}
	return d.Err()
}

// enterBase adds an entry of a model to the base. If an entry repeats, the last
// one is used.
func (t *Linear) enterBase(key []byte, l Label, v value) {
	if !t.void(v) {
		n := t.features.intern(t.features.index.Print(key), key)
		t.assign(t.features.at(n), l, v)
	}
}

// enterDiff adds an entry of a model to the diff, or to the base if the table
// is not shared.
func (t *Linear) enterDiff(key []byte, l Label, v value) {
	n := t.features.intern(t.features.index.Print(key), key)
	if t.options.Shared {
		t.setDiff(n, l, v)
		return
	}
	f := t.features.at(n)
	base, _ := f.get(l)
	t.assign(f, l, base.plus(v))
}

// void reports whether to ignore a base entry with the value v.
func (t *Linear) void(v value) bool {
	return t.options.Variance && v.weight == 0 && v.variance == 0
}
