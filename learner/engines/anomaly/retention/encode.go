package retention

import (
	"container/list"
	"errors"
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

var errInvalid = errors.New("the record of a table's updates is not valid")

// Pack implements engine.Part: [[id…], [empty id?], history]. Without the history, that is the state of an
// unlearner.LRU, which skips further elements. docs/internals/formats.md has the layout.
func (x *Index) Pack(b []byte) []byte {
	b = mpack.AppendArrayHeader(b, 3)
	b = mpack.AppendArrayHeader(b, len(x.entries))
	for e := range x.all {
		b = mpack.AppendRaw(b, e.id)
	}

	b = mpack.AppendArrayHeader(b, x.Len()-len(x.entries))
	if x.hasEmpty {
		b = mpack.AppendRaw(b, "")
	}

	p := &x.probes
	b = mpack.AppendArrayHeader(b, 3)
	b = appendNumbers(b, uint64(x.limit), x.hour, x.clock, p.returns, p.deserving, p.longest, p.turn, p.until)

	b = mpack.AppendArrayHeader(b, len(x.entries))
	for e := range x.all {
		var unmixed uint64
		if e.unmixed {
			unmixed = 1
		}
		b = appendNumbers(b, e.last, e.gap, uint64(e.hour), uint64(e.updates), unmixed)
	}

	b = mpack.AppendArrayHeader(b, len(p.slots))
	for _, slot := range slices.Sorted(maps.Keys(p.slots)) {
		s := p.slots[slot]
		b = appendNumbers(b, s.hash, s.last, s.gap, s.updates)
	}
	return b
}

// all yields the entries in reverse order of eviction.
func (c *contents) all(yield func(*entry) bool) {
	for _, l := range []*list.List{c.established, c.probation} {
		for element := l.Front(); element != nil; element = element.Next() {
			if !yield(element.Value.(*entry)) {
				return
			}
		}
	}
}

func appendNumbers(b []byte, numbers ...uint64) []byte {
	b = mpack.AppendArrayHeader(b, len(numbers))
	for _, n := range numbers {
		b = mpack.AppendUint(b, n)
	}
	return b
}

// Unpack implements engine.Part, and needs exclusive access. Without a history, the ids keep the updates that Restore
// has given them.
func (x *Index) Unpack(r *mpack.Reader, _ engine.Source) (commit func(), err error) {
	fresh := New(x.usual, x.evict)
	var entries []*entry

	d := mpack.Decode(r)
	d.Fields(
		func(d *mpack.Decoder) {
			entries = x.entriesOf(mpack.List(d, (*mpack.Decoder).String))
			fresh.clock = uint64(len(entries))
		},
		func(d *mpack.Decoder) { fresh.hasEmpty = len(mpack.List(d, (*mpack.Decoder).String)) > 0 },
		func(d *mpack.Decoder) { fresh.readHistory(d, entries) },
	)

	for _, e := range slices.Backward(entries) {
		if fresh.entries[e.id] == nil {
			fresh.insert(e)
		}
	}
	return func() { *x = *fresh }, d.Err()
}

// entriesOf returns entries for ids of which only the order is known, the latest first.
func (x *Index) entriesOf(ids []string) []*entry {
	entries := make([]*entry, len(ids))
	for i, id := range ids {
		entries[i] = &entry{id: id, last: uint64(len(ids) - i), gap: uint64(len(ids))}
		if element := x.entries[id]; element != nil {
			entries[i].updates = element.Value.(*entry).updates
		}
	}
	return entries
}

func (x *Index) readHistory(d *mpack.Decoder, entries []*entry) {
	var limit uint32
	p := &x.probes
	d.ArrayOf(3)
	d.Tuple(&limit, &x.hour, &x.clock, &p.returns, &p.deserving, &p.longest, &p.turn, &p.until)
	x.limit = int(limit)

	d.ArrayOf(len(entries))
	for _, e := range entries {
		var updates, unmixed uint64
		d.Tuple(&e.last, &e.gap, &e.hour, &updates, &unmixed)
		if e.last > x.clock || updates > mature {
			d.Fail(errInvalid)
		}
		e.updates = uint8(updates)
		e.unmixed = unmixed != 0
	}

	p.slots = map[uint64]probe{}
	for n := d.Array(); n > 0 && d.Err() == nil; n-- {
		var s probe
		d.Tuple(&s.hash, &s.last, &s.gap, &s.updates)
		p.slots[slotOf(s.hash)] = s
	}
}
