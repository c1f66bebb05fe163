// Package neighbors finds the vectors nearest to a vector by their exact Euclidean
// distances.
//
// Vectors that are near each other are in the same cell. For each vector, the cell
// contains a short code for its direction from the center. A search visits the
// nearest cells and computes the distances of those vectors that may be near enough
// according to their codes. It can miss a few of the nearest vectors.
//
// If vectors have few features in common, such as texts, an inverted index is faster. It
// misses none.
package neighbors

import (
	"sync"

	"github.com/jubatus/jubatus-go/learner/search/index/cells"
	"github.com/jubatus/jubatus-go/learner/search/index/compact"
)

// Index contains vectors as rows 0 to n-1. Methods that change it need exclusive
// access; the others may be called concurrently. The zero value is empty.
type Index struct {
	rows     rows
	features int // greater than all feature numbers
	overlap  overlap
	next     int // the row last re-indexed; rows take turns in descending order

	cells    cells.Index
	postings postings

	searches sync.Pool // of *search
}

// Len returns the number of rows.
func (x *Index) Len() int { return x.rows.n }

// Vector returns the vector of a row.
func (x *Index) Vector(row int) *compact.Vector { return &x.rows.at(row).vector }

// Set replaces the vector of a row, or adds a row if number is Len. The vector's feature numbers
// must be less than features.
func (x *Index) Set(number int, v compact.Vector, features int) {
	x.features = max(x.features, features)
	if number == x.rows.n {
		x.append(v)
	} else {
		x.overlap.change(&x.rows.at(number).vector, -1)
		x.leave(uint32(number))
		x.rows.at(number).vector = v
		x.overlap.change(&v, 1)
	}
	x.overlap.decide(x.rows.n)
	x.enter(uint32(number))

	// Another cell may now be nearer to an old row, or the other kind of index better. The
	// rows take turns in descending order, because new ones are added at the end.
	if x.next--; x.next < 0 || x.next >= x.rows.n {
		x.next = x.rows.n - 1
	}
	x.move(uint32(x.next))
}

// append adds a row that is not in a cell yet.
func (x *Index) append(v compact.Vector) {
	x.rows.add(row{vector: v})
	x.overlap.change(&v, 1)
}

// Remove removes a row. The last row gets its number.
func (x *Index) Remove(number int) {
	x.overlap.change(&x.rows.at(number).vector, -1)
	x.leave(uint32(number))
	last := x.rows.n - 1
	if number != last {
		moved := x.rows.at(last)
		*x.rows.at(number) = *moved
		if moved.place.Cell == inPostings {
			x.postings.slots[moved.place.At].row = uint32(number)
		} else {
			x.cells.Renumber(moved.place, uint32(number))
		}
	}
	x.rows.removeLast()
}

// enter adds a row to the postings or to the nearest cell.
func (x *Index) enter(number uint32) {
	r := x.rows.at(int(number))
	if x.overlap.low {
		r.place = cells.Place{Cell: inPostings, At: x.postings.add(number, &r.vector)}
		return
	}
	x.cells.Enter(&x.rows, number)
}

// leave removes a row from its cell or the postings.
func (x *Index) leave(number uint32) {
	r := x.rows.at(int(number))
	if r.place.Cell == inPostings {
		x.postings.remove(r.place.At, &r.vector)
		return
	}
	x.cells.Leave(&x.rows, number)
}

// move moves a row to where it would be added now.
func (x *Index) move(number uint32) {
	switch inCell := x.rows.at(int(number)).place.Cell != inPostings; {
	case inCell == x.overlap.low:
		x.leave(number)
		x.enter(number)
	case inCell:
		x.cells.Move(&x.rows, number)
	}
}

// overlap measures how many features rows have in common.
type overlap struct {
	rows         []uint32 // by feature: how many rows have it
	sum, squares float64  // the sum of the counts in rows, and of their squares
	low          bool
}

// change adds or removes a vector.
func (o *overlap) change(v *compact.Vector, by int) {
	for f, x := range v.All {
		if x == 0 {
			continue
		}
		for int(f) >= len(o.rows) {
			o.rows = append(o.rows, 0)
		}
		before := float64(o.rows[f])
		o.rows[f] += uint32(by)
		o.sum += float64(by)
		o.squares += float64(by) * (2*before + float64(by))
	}
}

// decide decides whether the overlap is low: whether few of n rows have a typical feature.
// Texts have a share of about 0.15, and images and tables more than half.
func (o *overlap) decide(n int) {
	const low, high = 0.25, 0.35 // the gap prevents frequent changes
	switch share := o.squares / (o.sum * float64(n)); {
	case share < low:
		o.low = true
	case share > high:
		o.low = false
	}
}
