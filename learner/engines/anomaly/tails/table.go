package tails

import (
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/shared"
	"github.com/jubatus/jubatus-go/learner/engines/anomaly/retention"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// store is a shared table that is a part of a model.
type store[V any] struct {
	*shared.Table[V]
	kind shared.Kind[V]
	none shared.Parts[V] // returned for missing rows; stays zero
}

func newStore[V any](kind shared.Kind[V]) *store[V] {
	return &store[V]{Table: shared.New(kind), kind: kind}
}

// parts returns the parts of a row, for reading.
func (t *store[V]) parts(id []byte) *shared.Parts[V] {
	if i := t.Find(id); i >= 0 {
		return t.Parts(i)
	}
	return &t.none
}

// change returns the parts of a row, and adds the row if it is missing. Only the last part may be changed.
func (t *store[V]) change(id []byte) *shared.Parts[V] {
	i := t.Row(id)
	t.Own(i)
	return t.Parts(i)
}

func (t *store[V]) remove(id string) {
	if i := t.Find([]byte(id)); i >= 0 {
		t.Remove(i)
	}
}

// Pack implements engine.Part: [{id: common part}, {id: diff}].
func (t *store[V]) Pack(b []byte) []byte {
	return t.AppendDiff(t.AppendCommon(mpack.AppendArrayHeader(b, 2)))
}

// Unpack implements engine.Part.
func (t *store[V]) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	fresh, d := shared.New(t.kind), mpack.Decode(r)
	d.Tuple(fresh.ReadCommon, func(d *mpack.Decoder) { fresh.ReadDiff(d, from) })
	return func() { t.Replace(fresh) }, d.Err()
}

// table is a store with a limit. Package retention decides which rows it has.
type table[V any] struct {
	*store[V]
	index   *retention.Index
	updates func(V) float64 // how many data a part of a row stands for
	evicted func(id string) // may be nil

	discarded shared.Parts[V] // receives the changes of rows that have no room
}

func newTable[V any](usual int, updates func(V) float64, kind shared.Kind[V]) *table[V] {
	t := &table[V]{store: newStore(kind), updates: updates}
	t.index = retention.New(usual, func(id string) {
		t.remove(id)
		if t.evicted != nil {
			t.evicted(id)
		}
	})
	t.Accept = func(id []byte, v V) bool { return t.index.Merge(id, updates(v)) }
	return t
}

// admit is like change, but returns nil if the row has no room.
func (t *table[V]) admit(id []byte) *shared.Parts[V] {
	if !t.index.Touch(id) {
		return nil
	}
	return t.change(id)
}

// update is like change. If the row has no room, changes of the result have no effect.
func (t *table[V]) update(id []byte) *shared.Parts[V] {
	if p := t.admit(id); p != nil {
		return p
	}
	t.discarded = shared.Parts[V]{}
	return &t.discarded
}

// own is like update, and returns only what this server has learned since the last MIX.
func (t *table[V]) own(id []byte) *V { return &t.update(id)[2] }

func (t *table[V]) clear() {
	t.Clear()
	t.index.Clear()
}

// Unpack implements engine.Part. It keeps all rows, even beyond the limit.
func (t *table[V]) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	replace, err := t.store.Unpack(r, from)
	return func() {
		replace()
		t.index.Clear()

		ids := t.IDs()
		for _, id := range ids {
			p := t.parts([]byte(id))
			t.index.Restore(id, t.updates(p[0])+t.updates(p[2]), len(ids))
		}
	}, err
}
