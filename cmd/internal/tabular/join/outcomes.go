package join

import (
	"cmp"
	"fmt"
	"hash/maphash"
	"maps"
	"slices"
	"unique"

	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset"
)

// Outcomes has the outcomes that events may still need. It is not safe for concurrent use.
type Outcomes struct {
	Options
	seed    maphash.Seed
	first   map[uint64]outcome   // by the hash of the id
	further map[uint64][]outcome // of the ids with several, in the order of time
	size    int
}

type outcome struct {
	at    int64
	label unique.Handle[string]
}

// New returns an empty set.
func New(o Options) *Outcomes {
	return &Outcomes{Options: o, seed: maphash.MakeSeed(), first: map[uint64]outcome{}, further: map[uint64][]outcome{}}
}

// Len returns the number of outcomes.
func (o *Outcomes) Len() int { return o.size }

// Add adds the row of an outcome, and reports whether it is the first one with its id.
func (o *Outcomes) Add(rows *dataset.Reader, row dataset.Row, at int64) (first bool, err error) {
	id, found := text(rows, row, o.On.Outcome)
	if !found {
		return false, fmt.Errorf("the outcome has no id in the column %q", o.On.Outcome)
	}
	label, err := o.labelIn(rows, row)
	if err != nil {
		return false, err
	}
	key := maphash.String(o.seed, id)
	x := outcome{at, unique.Make(label)}
	earliest, known := o.first[key]
	o.size++
	if !known || at < earliest.at {
		o.first[key] = x
		x = earliest
	}
	if known {
		list := o.further[key]
		o.further[key] = slices.Insert(list, firstAfter(list, x.at), x)
	}
	return !known, nil
}

// firstAfter returns the index of the first outcome after a time.
func firstAfter(list []outcome, at int64) int {
	i, _ := slices.BinarySearchFunc(list, at+1, func(x outcome, at int64) int { return cmp.Compare(x.at, at) })
	return i
}

// Complete gives the row of an event the label of its first outcome in time, or else the other label. It reports whether
// there was an outcome.
func (o *Outcomes) Complete(rows *dataset.Reader, row *dataset.Row, at int64) (joined bool, err error) {
	id, found := text(rows, *row, o.On.Event)
	if !found {
		return false, fmt.Errorf("the event has no id in the column %q", o.On.Event)
	}
	label := o.Otherwise
	x, joined := o.find(maphash.String(o.seed, id), at)
	if joined {
		label = x.label.Value()
	}
	column, err := rows.AddColumn(o.Label)
	if err != nil {
		return false, err
	}
	own := func(v dataset.Value) bool { return v.Column == column }
	row.Values = append(slices.DeleteFunc(row.Values, own), dataset.Value{Text: label, Column: column})
	return joined, nil
}

func (o *Outcomes) find(key uint64, event int64) (outcome, bool) {
	x, found := o.first[key]
	if !found || o.Within == 0 {
		return x, found
	}
	from, to := o.Window(event)
	if list := o.further[key]; x.at < from && len(list) > 0 {
		x = list[min(firstAfter(list, from-1), len(list)-1)]
	}
	return x, from <= x.at && x.at <= to
}

// Forget removes the outcomes from before a time.
func (o *Outcomes) Forget(before int64) {
	maps.DeleteFunc(o.first, func(_ uint64, x outcome) bool { return x.at < before })
	o.size = len(o.first)
	for key, list := range o.further {
		list = slices.Delete(list, 0, firstAfter(list, before-1))
		o.size += len(list)
		if _, kept := o.first[key]; !kept && len(list) > 0 {
			o.first[key] = list[0]
			list = list[1:]
		}
		o.further[key] = list
		if len(list) == 0 {
			delete(o.further, key)
		}
	}
}
