package stacked

import (
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/learner/supervised/stacked/flat"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// labels gives each label of a classifier a number and a place. Weights are stored by number, which stays the same until the
// label is deleted. Numbers differ between servers, and are used again. Answers are listed by place, which is the index in order.
//
// Each index of names is either in order or in free.
type labels struct {
	names []string // indexed by number; empty for a free number
	order []int    // the numbers in use, sorted by their names
	free  []int    // the unused numbers, in ascending order
}

// find returns the place of a label in the order, or where it would be.
func (l *labels) find(name []byte) (place int, found bool) {
	from, to := 0, len(l.order)
	for from < to {
		if middle := (from + to) / 2; l.names[l.order[middle]] < string(name) {
			from = middle + 1
		} else {
			to = middle
		}
	}
	return from, from < len(l.order) && l.names[l.order[from]] == string(name)
}

// add returns the place of a label, and adds it if necessary.
func (l *labels) add(name []byte) int {
	place, found := l.find(name)
	if found {
		return place
	}

	number := len(l.names)
	if len(l.free) > 0 {
		number, l.free = l.free[0], l.free[1:]
	} else {
		l.names = append(l.names, "")
	}
	l.names[number] = string(name)
	l.order = slices.Insert(l.order, place, number)
	return place
}

// remove removes the label at a place.
func (l *labels) remove(place int) {
	number := l.order[place]
	l.names[number] = ""
	l.order = slices.Delete(l.order, place, place+1)

	at, _ := slices.BinarySearch(l.free, number)
	l.free = slices.Insert(l.free, at, number)
}

// append appends the names by number, with nil for those that are free.
func (l *labels) append(b []byte) []byte {
	b = mpack.AppendArrayHeader(b, len(l.names))
	for number, name := range l.names {
		if _, free := slices.BinarySearch(l.free, number); free {
			b = mpack.AppendNil(b)
		} else {
			b = mpack.AppendRaw(b, name)
		}
	}
	return b
}

func readLabels(d *mpack.Decoder) (l labels) {
	for number, n := 0, d.Array(); number < n && d.Err() == nil; number++ {
		if mpack.Read(d, func(r *mpack.Reader) (bool, error) { return r.SkipNil(), nil }) {
			l.names = append(l.names, "")
			l.free = append(l.free, number)
		} else {
			l.names = append(l.names, d.String())
			l.order = append(l.order, number)
		}
	}

	slices.SortFunc(l.order, func(a, b int) int { return strings.Compare(l.names[a], l.names[b]) })
	for i := 1; i < len(l.order); i++ {
		flat.Require(d, l.names[l.order[i-1]] != l.names[l.order[i]])
	}
	return l
}

// translate maps the numbers of the labels to those of another model, which number returns. Free numbers map to -1. It calls
// number in the order of the names, so that all servers add new labels in the same order.
func (l *labels) translate(number func(name []byte) int) []int {
	numbers := slices.Repeat([]int{-1}, len(l.names))
	for _, own := range l.order {
		numbers[own] = number([]byte(l.names[own]))
	}
	return numbers
}
