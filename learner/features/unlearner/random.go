package unlearner

import (
	"strconv"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/kernels/mt19937"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Random evicts a random id.
type Random struct {
	size   int
	source *mt19937.Source
	evict  func(id string)

	ids    []string
	places map[string]int // indexes in ids
}

// NewRandom returns a Random for up to size ids, at least one.
func NewRandom(size int, seed uint32) *Random {
	u := &Random{size: size, source: mt19937.New(seed), evict: func(string) {}}
	u.Clear()
	return u
}

// OnEvict implements Unlearner.
func (u *Random) OnEvict(evict func(id string)) { u.evict = evict }

// CanTouch implements Unlearner. It always returns true.
func (u *Random) CanTouch([]byte) bool { return true }

// Has implements Unlearner.
func (u *Random) Has(id []byte) bool {
	_, ok := u.places[string(id)]
	return ok
}

// Touch implements Unlearner.
func (u *Random) Touch(id []byte) bool {
	switch {
	case u.Has(id):
	case len(u.ids) < u.size:
		u.places[string(id)] = len(u.ids)
		u.ids = append(u.ids, string(id))
	default:
		at := u.source.Intn(len(u.ids))
		u.evict(u.ids[at])
		delete(u.places, u.ids[at])
		u.ids[at] = string(id)
		u.places[u.ids[at]] = at
	}
	return true
}

// Remove implements Unlearner.
func (u *Random) Remove(id []byte) bool {
	at, ok := u.places[string(id)]
	if !ok {
		return false
	}
	last := len(u.ids) - 1
	u.ids[at] = u.ids[last]
	u.places[u.ids[at]] = at
	u.ids[last] = ""
	u.ids = u.ids[:last]
	delete(u.places, string(id))
	return true
}

// Clear implements Unlearner. It does not reset the generator.
func (u *Random) Clear() { u.ids, u.places = nil, map[string]int{} }

// Pack implements Unlearner: [{id: place}, [id…]].
func (u *Random) Pack(b []byte) []byte {
	b = mpack.AppendArrayHeader(b, 2)
	b = mpack.AppendMapHeader(b, len(u.ids))
	for i, id := range u.ids {
		b = mpack.AppendRaw(b, id)
		b = mpack.AppendUint(b, uint64(i))
	}
	b = mpack.AppendArrayHeader(b, len(u.ids))
	for _, id := range u.ids {
		b = mpack.AppendRaw(b, id)
	}
	return b
}

// Unpack implements Unlearner. It computes the places from the list of ids.
func (u *Random) Unpack(r *mpack.Reader, _ engine.Source) (commit func(), err error) {
	fresh, d := NewRandom(u.size, 0), mpack.Decode(r)
	d.Fields(func(r *mpack.Reader) error {
		if r.Kind() != mpack.Map { // an LRU has a list there
			return mpack.ErrType
		}
		return r.Skip()
	}, func(d *mpack.Decoder) {
		for _, id := range mpack.List(d, (*mpack.Decoder).String) {
			if _, ok := fresh.places[id]; !ok {
				fresh.places[id] = len(fresh.ids)
				fresh.ids = append(fresh.ids, id)
			}
		}
	})
	return func() { u.ids, u.places = fresh.ids, fresh.places }, d.Err()
}

// Status implements Unlearner.
func (u *Random) Status(set func(key, value string)) {
	set("num_unlearner_ids", strconv.Itoa(len(u.ids)))
}

// State implements engine.Stateful.
func (u *Random) State(s *engine.State) { s.Random(u.source) }
