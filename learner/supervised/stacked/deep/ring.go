package deep

import (
	"sort"

	"github.com/jubatus/jubatus-go/learner/supervised/stacked/flat"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Limits of a ring. A number takes 12 bytes, and a category 2.
const (
	maxRows   = 1 << 14
	maxValues = 1 << 20
)

// ring keeps the latest rows for replay. Numbers are kept as they were, so that each replay sees them in
// the latest shape of their column. The zero value is empty.
type ring struct {
	examples []example // the oldest first
	values   Inputs    // the values of all examples, concatenated
	added    uint64    // the number of rows ever added, including dropped rows
}

// Truth is the label or target of a row, with its weight.
type Truth struct {
	Label  int // the label's number, or -1 if the label was deleted
	Target float64
	Weight float64
	// Deferred marks a row that gets no step of its own, and is only learned when replays draw it.
	Deferred bool
}

type example struct {
	Truth
	// Where the row's values end, and the sum of all weights up to the row. All are running totals, and wrap around.
	numbers, categories uint32
	n, m                uint16 // how many numbers and categories it has
	weights             uint64
}

// weightUnit is the part of the usual weight that counts as 1 in sums.
const weightUnit = 1.0 / (1 << 20)

func (x *example) units() uint64 { return uint64(x.Weight/weightUnit) + 1 }

func (r *ring) add(in *Inputs, t Truth) {
	var x example
	if n := len(r.examples); n > 0 {
		x = r.examples[n-1]
	}
	x.Truth, x.n, x.m = t, uint16(len(in.Numbers)), uint16(len(in.Categories))
	x.numbers, x.categories, x.weights = x.numbers+uint32(x.n), x.categories+uint32(x.m), x.weights+x.units()
	v := &r.values
	v.Columns, v.Numbers, v.Categories = append(v.Columns, in.Columns...), append(v.Numbers, in.Numbers...), append(v.Categories, in.Categories...)
	r.examples = append(r.examples, x)
	r.added++
	for len(r.examples) > maxRows || len(v.Numbers)+len(v.Categories) > maxValues {
		r.keep(len(r.examples) - 1)
	}
}

// keep drops all rows but the latest n.
func (r *ring) keep(n int) {
	for v := &r.values; len(r.examples) > n; r.examples = r.examples[1:] {
		x := &r.examples[0]
		v.Columns, v.Numbers, v.Categories = v.Columns[x.n:], v.Numbers[x.n:], v.Categories[x.m:]
	}
}

// inputs returns the inputs of row i.
func (r *ring) inputs(i int) Inputs {
	first, x := &r.examples[0], &r.examples[i]
	n, m := x.numbers-first.numbers+uint32(first.n), x.categories-first.categories+uint32(first.m)
	return Inputs{r.values.Columns[n-uint32(x.n) : n], r.values.Numbers[n-uint32(x.n) : n], r.values.Categories[m-uint32(x.m) : m]}
}

// draw returns the index of one of the first n rows, with a probability in proportion to its weight.
func (r *ring) draw(n int, random uint64) int {
	start := r.examples[0].weights - r.examples[0].units()
	at := random % (r.examples[n-1].weights - start)
	holds := func(i int) bool { return r.examples[i].weights-start > at }
	// If all weights are the usual one, the row follows directly from the random number.
	if i := int(at / (1/weightUnit + 1)); i < n && holds(i) && (i == 0 || !holds(i-1)) {
		return i
	}
	return sort.Search(n, holds)
}

// erase removes the values of the rows with a label. They keep their places.
func (r *ring) erase(label int) {
	for i := range r.examples {
		if x := &r.examples[i]; x.Label == label {
			in := r.inputs(i)
			x.Label = -1
			clear(in.Numbers)
			clear(in.Categories)
		}
	}
}

// append appends [added, sizes, truths, columns, numbers, categories, indexes of the deferred rows]. Each row has
// two sizes, and its label, target and weight.
func (r *ring) append(b []byte) []byte {
	var sizes, deferred []uint16
	var truths []float64
	for i, x := range r.examples {
		if x.Deferred {
			deferred = append(deferred, uint16(i))
		}
		sizes, truths = append(sizes, x.n, x.m), append(truths, float64(x.Label), x.Target, x.Weight)
	}
	b = flat.Append(flat.Append(mpack.AppendUint(mpack.AppendArrayHeader(b, 7), r.added), sizes), truths)
	b = flat.Append(flat.Append(flat.Append(b, r.values.Columns), r.values.Numbers), r.values.Categories)
	return flat.Append(b, deferred)
}

// MaxWeight limits the weight of a row, as a multiple of the usual one.
const MaxWeight = 1e3

// readRing reads what append wrote.
func readRing(d *mpack.Decoder, c *Context) (r ring) {
	members := d.Array()
	flat.Require(d, members == 6 || members == 7) // release 1.4.0 deferred no rows
	added, sizes, truths := d.Uint64(), flat.Read[uint16](d), flat.Within[float64](d, 1e110)
	all := Inputs{flat.Read[uint32](d), flat.Within[float64](d, 1e110), flat.Read[uint16](d)}
	flat.Require(d, 3*len(sizes) == 2*len(truths) && len(all.Columns) == len(all.Numbers) && added >= uint64(len(sizes)/2))
	for _, column := range all.Columns {
		flat.Require(d, int(column) < len(c.Columns) && c.Columns[column].Cuts() > 0)
	}
	for _, slot := range all.Categories {
		flat.Require(d, slot < valueSlots)
	}
	for ; len(sizes) >= 2 && d.Err() == nil; sizes, truths = sizes[2:], truths[3:] {
		n, m, t := int(sizes[0]), int(sizes[1]), Truth{Label: int(truths[0]), Target: truths[1], Weight: truths[2]}
		if flat.Require(d, n <= len(all.Numbers) && m <= len(all.Categories) && n+m > 0 && t.Weight >= 0 && t.Weight <= MaxWeight) {
			r.add(&Inputs{all.Columns[:n], all.Numbers[:n], all.Categories[:m]}, t)
			all = Inputs{all.Columns[n:], all.Numbers[n:], all.Categories[m:]}
		}
	}
	if members == 7 {
		for _, i := range flat.Read[uint16](d) {
			if flat.Require(d, int(i) < len(r.examples)) {
				r.examples[i].Deferred = true
			}
		}
	}
	r.added = added
	return r
}
