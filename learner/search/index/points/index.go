package points

import (
	"github.com/jubatus/jubatus-go/learner/kernels/rowids"
	"github.com/jubatus/jubatus-go/learner/search/index/cells"
)

// index proposes candidates among the first rows of a column, for one scale. It uses an inverted
// index if the rows have few features in common, and cells otherwise.
type index struct {
	column   *Column
	scale    *scale
	inverted bool
	places   []cells.Place // by row; in an inverted index, At is the slot

	frame    frame
	cells    cells.Index
	postings postings

	point point // reusable buffer for updates
}

// covers reports whether there is an index, and whether it has a place for a row.
func (x *index) covers(row int) bool { return x != nil && row < len(x.places) }

// grow adds a place for the next row.
func (x *index) grow() { x.places = append(rowids.Grow(x.places, 1), cells.Place{}) }

func (x *index) enter(row uint32) {
	if x.inverted {
		x.places[row].At = x.postings.add(row, x.pointOf(row))
	} else {
		x.cells.Enter(x, row)
	}
}

func (x *index) leave(row uint32) {
	if x.inverted {
		x.postings.remove(x.places[row].At, x.pointOf(row))
	} else {
		x.cells.Leave(x, row)
	}
}

// pointOf returns the point of a row, which is valid until the next call.
func (x *index) pointOf(row uint32) *point {
	x.column.setPoint(&x.point, x.column.rows.at(int(row)), x.scale, 0)
	return &x.point
}

// Place implements cells.Rows.
func (x *index) Place(row uint32) *cells.Place { return &x.places[row] }

// Sketch implements cells.Rows.
func (x *index) Sketch(row uint32, s *cells.Sketch) { x.frame.sketch(x.pointOf(row), s) }
