package bandit

import (
	"cmp"
	"slices"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// arms numbers the registered arms, and locally deleted arms for which MIX still delivers other
// servers' results. Numbers are reused after an arm is deleted.
type arms struct {
	numbers map[string]uint32
	list    []arm // by number
	free    []uint32
	order   []uint32 // arm numbers in order of registration
	sorted  []uint32 // arm numbers sorted by name
}

type arm struct {
	name  string
	place int // the index in arms.order; -1 if the arm is not registered
}

func newArms() *arms { return &arms{numbers: map[string]uint32{}} }

// number returns the number of a name and assigns one if it has none.
func (a *arms) number(name []byte) uint32 {
	if n, ok := a.numbers[string(name)]; ok {
		return n
	}
	n := uint32(len(a.list))
	if last := len(a.free) - 1; last >= 0 {
		n, a.free = a.free[last], a.free[:last]
	} else {
		a.list = append(a.list, arm{})
	}
	a.list[n] = arm{string(name), -1}
	a.numbers[a.list[n].name] = n
	return n
}

// find returns the number of an arm and its place in the order, or -1 if it is
// not registered.
func (a *arms) find(name []byte) (n uint32, place int) {
	if n, ok := a.numbers[string(name)]; ok {
		return n, a.list[n].place
	}
	return 0, -1
}

// register registers an arm and reports whether it was not registered before.
func (a *arms) register(name []byte) bool {
	n, ok := a.enqueue(name)
	if ok {
		a.sorted = slices.Insert(a.sorted, a.rank(n), n)
	}
	return ok
}

// enqueue appends an arm to the order unless it is registered.
func (a *arms) enqueue(name []byte) (n uint32, ok bool) {
	n = a.number(name)
	if a.list[n].place >= 0 {
		return n, false
	}
	a.list[n].place = len(a.order)
	a.order = append(a.order, n)
	return n, true
}

// rank returns the place of an arm among the sorted ones.
func (a *arms) rank(n uint32) int {
	i, _ := slices.BinarySearchFunc(a.sorted, n, a.compare)
	return i
}

func (a *arms) compare(m, n uint32) int { return cmp.Compare(a.list[m].name, a.list[n].name) }

// remove deletes a registered arm.
func (a *arms) remove(n uint32) {
	i := a.rank(n)
	a.sorted = slices.Delete(a.sorted, i, i+1)
	place := a.list[n].place
	a.order = slices.Delete(a.order, place, place+1)
	for i, n := range a.order[place:] {
		a.list[n].place = place + i
	}
	delete(a.numbers, a.list[n].name)
	a.list[n] = arm{}
	a.free = append(a.free, n)
}

// append appends [name…] in the order of registration.
func (a *arms) append(b []byte) []byte {
	b = mpack.AppendArrayHeader(b, len(a.order))
	for _, n := range a.order {
		b = mpack.AppendRaw(b, a.list[n].name)
	}
	return b
}

// read registers what append wrote.
func (a *arms) read(d *mpack.Decoder) {
	for _, name := range mpack.List(d, (*mpack.Decoder).Raw) {
		a.enqueue(name)
	}
	a.sorted = slices.SortedFunc(slices.Values(a.order), a.compare)
}
