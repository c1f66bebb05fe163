package lshindex

import (
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
)

// State implements engine.Stateful: the rows that were removed. Their serial numbers, which
// they get back, are between those of the other rows.
func (x *Index) State(s *engine.State) {
	ids := slices.Sorted(maps.Keys(x.formers.byID))
	n := s.Len(len(ids), maxFormers)
	if n == 0 {
		return // the model has the order of the rows, which is enough
	}
	x.PassSerials(s)
	if s.Reading() {
		x.formers = formers{byID: map[string]*former{}, again: map[uint64][]*former{}}
	}
	for i := range n {
		f := &former{}
		if !s.Reading() {
			f = x.formers.byID[ids[i]]
		}
		id, serial := f.id, f.serial
		s.Bytes(&id)
		s.Uint64(&serial)
		buckets := make([]uint64, s.Len(len(f.buckets), maxOld))
		copy(buckets, f.buckets)
		for j := range buckets {
			s.Uint64(&buckets[j])
		}
		if !s.Reading() {
			continue
		}
		*f = former{id: id, serial: serial, buckets: buckets}
		x.formers.byID[string(id)] = f
		if row, ok := x.Find(id); ok {
			x.formers.set(f, x.layout().buckets(x.Record(row)))
		}
	}
}
