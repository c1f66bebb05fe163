package tails

import (
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/shared"
	"github.com/jubatus/jubatus-go/learner/unlearner"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// table is a shared table with a limit: it removes the row that was not updated
// for the longest time.
type table[V any] struct {
	*shared.Table[V]
	kind   shared.Kind[V]
	recent *unlearner.LRU
	none   shared.Parts[V] // stays zero
}

func newTable[V any](size int, kind shared.Kind[V]) *table[V] {
	t := &table[V]{Table: shared.New(kind), kind: kind, recent: unlearner.NewLRU(size, isAllData)}
	t.recent.OnEvict(func(id string) {
		if i := t.Find([]byte(id)); i >= 0 {
			t.Remove(i)
		}
	})
	t.Accept = func(id []byte, _ V) bool { return t.recent.Touch(id) }
	return t
}

// parts returns the parts of a row, for reading.
func (t *table[V]) parts(id []byte) *shared.Parts[V] {
	if i := t.Find(id); i >= 0 {
		return t.Parts(i)
	}
	return &t.none
}

// own returns what this node has learned about an id since the last MIX. It adds
// a row if there is none.
func (t *table[V]) own(id []byte) *V {
	t.recent.Touch(id)
	return t.Own(t.Row(id))
}

// update is like own, and returns all parts. Only the last one may be changed.
func (t *table[V]) update(id []byte) *shared.Parts[V] {
	t.recent.Touch(id)
	i := t.Row(id)
	t.Own(i)
	return t.Parts(i)
}

func (t *table[V]) clear() {
	t.Clear()
	t.recent.Clear()
}

// Pack implements engine.Part: [{id: common part}, {id: diff}].
func (t *table[V]) Pack(b []byte) []byte {
	return t.AppendDiff(t.AppendCommon(mpack.AppendArrayHeader(b, 2)))
}

// Unpack implements engine.Part.
func (t *table[V]) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	fresh, d := shared.New(t.kind), mpack.Decode(r)
	d.Tuple(fresh.ReadCommon, func(d *mpack.Decoder) { fresh.ReadDiff(d, from) })
	return func() {
		t.Replace(fresh)
		t.recent.Clear()
		for _, id := range fresh.IDs() {
			t.recent.Touch([]byte(id))
		}
	}, d.Err()
}
