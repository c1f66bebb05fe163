package positioned

import (
	"maps"
	"slices"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

const source = "topic"

// copied is the copy of a call with the records of source from one offset to another.
type copied struct {
	from, to          int64
	generation, epoch uint64
}

func (c copied) request() positions.Request {
	to := positions.Position{Generation: c.generation, Offset: c.to}
	r := positions.Request{Ranges: []positions.Range{{Source: source, From: c.from, To: to}}}
	for offset := c.from; offset < c.to; offset++ {
		r.Steps = append(r.Steps, positions.Step{Offset: offset + 1})
	}
	return r
}

// challenger is a model that receives copies.
type challenger struct {
	Copies
	stored positions.Map
}

// receive returns the offsets of the records in a copy that the challenger learns.
func (m *challenger) receive(c copied) (learned []int64) {
	r := c.request()
	for i, lacks := range m.Lacking(r, m.stored, c.epoch) {
		if lacks {
			learned = append(learned, c.from+int64(i))
		}
	}

	m.stored.Merge(m.Note(r, r.Reached(), m.stored, c.epoch))
	return learned
}

// A challenger learns each record once, in whichever order the copies arrive, unless a user has moved the position back.
func TestRecordsAreLearnedOnce(t *testing.T) {
	for name, test := range map[string]struct {
		earlier []copied
		last    copied
		want    []int64
	}{
		"the next copy":     {[]copied{{from: 0, to: 2}}, copied{from: 2, to: 4}, []int64{2, 3}},
		"a repeated copy":   {[]copied{{from: 0, to: 3}}, copied{from: 1, to: 4}, []int64{3}},
		"an overtaken copy": {[]copied{{from: 0, to: 1}, {from: 3, to: 4}, {from: 4, to: 5}}, copied{from: 0, to: 5}, []int64{1, 2}},
		"a hole that is partly filled": {
			[]copied{{from: 4, to: 5}, {from: 1, to: 3}}, copied{from: 0, to: 5}, []int64{0, 3},
		},
		"a move by the user": {[]copied{{from: 0, to: 3}}, copied{from: 1, to: 3, generation: 1}, []int64{1, 2}},
		"an overtaken copy after a move": {
			[]copied{{from: 0, to: 5}, {from: 2, to: 3, generation: 1}}, copied{from: 1, to: 4, generation: 1}, []int64{1, 3},
		},
		"a rollback to an earlier generation": {
			[]copied{{from: 0, to: 1, generation: 1}, {from: 1, to: 3}}, copied{from: 0, to: 4}, []int64{3},
		},
		"a hole of an earlier epoch": {[]copied{{from: 2, to: 3}}, copied{from: 0, to: 4, epoch: 1}, []int64{3}},
		"a hole of this epoch": {
			[]copied{{from: 1, to: 2}, {from: 3, to: 4, epoch: 1}}, copied{from: 0, to: 4, epoch: 1}, []int64{2},
		},
	} {
		m := challenger{stored: positions.Map{}}
		for _, c := range test.earlier {
			m.receive(c)
		}

		if got := m.receive(test.last); !slices.Equal(got, test.want) {
			t.Errorf("%s: the records %v are learned, want %v", name, got, test.want)
		}
	}
}

// A source keeps its latest holes, and copies without a hole displace none.
func TestNumberOfHoles(t *testing.T) {
	m := challenger{stored: positions.Map{}}
	end := int64(0)
	for range maxHoles + 1 {
		m.receive(copied{from: end + 1, to: end + 2})
		m.receive(copied{from: end + 2, to: end + 3})
		end += 3
	}

	if got := m.receive(copied{to: end}); len(got) != maxHoles || got[0] != 3 {
		t.Errorf("the records %v are learned", got)
	}
}

// A copy that has failed stores only the positions that it has reached. A note is stored, and has no holes.
func TestNoteStoresWhatWasReached(t *testing.T) {
	const note = source + "#last"
	r := copied{from: 2, to: 3}.request()
	r.AddNotes(positions.Map{note: {Offset: 7}})
	reached := positions.Map{note: {Offset: 7}}

	var c Copies
	if got := c.Note(r, reached, positions.Map{}, 0); !maps.Equal(got, reached) || len(c.holes) > 0 {
		t.Errorf("%v are stored, with the holes %v", got, c.holes)
	}
}
