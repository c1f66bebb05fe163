package tails

import (
	"maps"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/shared"
	"github.com/jubatus/jubatus-go/learner/engines/anomaly/retention"
	"github.com/jubatus/jubatus-go/learner/features/columns"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// supplement is what edition 3 learns from release 1.6.0 on. It is stored and sent where earlier releases skip it.
type supplement struct {
	habits    *store[habit]    // by series
	relations *table[relation] // by the name of their series, or allRows
	prefixes  *table[float64]  // how many different words have followed a pattern prefix
	incidents incidents        // open incidents in the rows that this server has learned

	// legacy is set for a model that was stored without a supplement. A supplement can double a model's size, and changes which
	// data raise alarms. So the model stays without one, even after clear, until a MIX shows that its cluster has one.
	legacy bool
}

// supplemented reports whether the detector learns and uses its supplement.
func (m *Detector) supplemented() bool { return m.third && !m.legacy }

func newSupplement() supplement {
	return supplement{
		habits:    newStore(shared.Kind[habit]{Merge: mergeHabits, Append: appendHabit, Read: readHabit}),
		relations: newTable(maxRelations, relation.updates, shared.Kind[relation]{Merge: mergeRelations, Append: appendRelation, Read: readRelation}),
		prefixes:  newTable(usualPrefixes, countedUpdates, shared.Kind[float64]{Merge: math.Max, Append: appendCount, Read: readCount}),
		incidents: incidents{},
	}
}

// shares returns the memory shares of the supplement's tables. Rows without their own relation use allRows, and so are not lost.
func (u *supplement) shares() []retention.Share {
	return []retention.Share{
		{Index: u.prefixes.index, Name: "beginnings of patterns", Ample: 8 << 10, Tight: 256},
		{Index: u.relations.index},
	}
}

func (u *supplement) clear() {
	u.habits.Clear()
	u.relations.clear()
	u.prefixes.clear()
	clear(u.incidents)
}

// trailing is a table whose diff follows those that earlier releases know; see package mix.
type trailing[V any] struct {
	*store[V]
	of *supplement
}

// Trailing marks a mixable that earlier releases lack; see trailingMixable in package mix.
func (trailing[V]) Trailing() {}

// Put implements engine.Mixable.
func (t trailing[V]) Put(r *mpack.Reader) (ok bool, err error) {
	ok, err = t.store.Put(r)
	if len(t.IDs()) > 0 {
		t.of.legacy = false
	}
	return ok, err
}

func (u *supplement) mixables() []engine.Mixable {
	return []engine.Mixable{trailing[habit]{u.habits, u}, trailing[relation]{u.relations.store, u}, trailing[float64]{u.prefixes.store, u}}
}

// state saves or restores the eviction order of the tables. The states of earlier releases end before it.
func (u *supplement) state(s *engine.State) {
	if s.Reading() && !s.More() {
		return
	}
	s.Part(retention.New(usualSeries, nil)) // the format has an index of the habits, which need none
	s.Part(u.relations.index)
	s.Part(u.prefixes.index)
}

// examplePart is the part of a model with the example. The supplement is a fourth element of that datum.
type examplePart struct {
	example *columns.Example
	scales  scalesPart
	*supplement
}

// datumLists is the number of elements that readers of a datum use.
const datumLists = 3

func (p examplePart) parts() engine.Parts {
	return engine.Parts{p.habits, p.relations, p.prefixes, p.incidents, p.scales}
}

// Pack implements engine.Part.
func (p examplePart) Pack(b []byte) []byte {
	if p.legacy {
		return p.example.Pack(b)
	}

	lists := p.example.Pack(nil)[1:] // without the header
	b = append(mpack.AppendArrayHeader(b, datumLists+1), lists...)
	return p.parts().Pack(b)
}

// Unpack implements engine.Part.
func (p examplePart) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	again := mpack.Decode(new(*r))
	setExample, err := p.example.Unpack(r, from)
	if err != nil {
		return nil, err
	}

	var setSupplement func()
	again.Fields(nil, nil, nil, func(d *mpack.Decoder) {
		setSupplement = mpack.Read(d, func(r *mpack.Reader) (func(), error) { return p.parts().Unpack(r, from) })
	})
	return func() {
		setExample()
		p.legacy = setSupplement == nil
		if p.legacy {
			p.clear()
		} else {
			setSupplement()
		}
	}, again.Err()
}

// incidents holds the open incidents, by view.
type incidents map[id]incident

// Pack implements engine.Part: {view: [rows before, calm rows, alarms, largest oddness]}.
func (all incidents) Pack(b []byte) []byte {
	b = mpack.AppendMapHeader(b, len(all))
	for _, view := range slices.Sorted(maps.Keys(all)) {
		c := all[view]
		b = appendNumbers(mpack.AppendUint(b, uint64(view)), c.began, c.calm, c.alarms, c.peak)
	}
	return b
}

// Unpack implements engine.Part.
func (all incidents) Unpack(r *mpack.Reader, _ engine.Source) (commit func(), err error) {
	fresh, d := incidents{}, mpack.Decode(r)
	for n := d.Map(); n > 0 && d.Err() == nil; n-- {
		var c incident
		view := id(d.Uint64())
		readNumbers(d, &c.began, &c.calm, &c.alarms, &c.peak)
		check(d, 0, 8*mostCounted, c.began, c.calm, c.alarms)
		fresh[view] = c
	}
	return func() {
		clear(all)
		maps.Copy(all, fresh)
	}, d.Err()
}
