package neighbors

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/search/index/cells"
	"github.com/jubatus/jubatus-go/learner/search/index/compact"
)

// rows is a list of rows in blocks, so that adding one never copies all.
type rows struct {
	blocks []*[blockRows]row
	n      int
}

const blockRows = 1024

type row struct {
	vector compact.Vector
	place  cells.Place // the row's place in a cell, or inPostings and the slot
}

const inPostings = 1<<32 - 1

// at returns a row. The pointer is valid until the row is removed.
func (r *rows) at(i int) *row { return &r.blocks[uint(i)/blockRows][uint(i)%blockRows] }

// Place implements cells.Rows.
func (r *rows) Place(row uint32) *cells.Place { return &r.at(int(row)).place }

// Sketch implements cells.Rows.
func (r *rows) Sketch(row uint32, s *cells.Sketch) { setSketch(s, &r.at(int(row)).vector) }

// setSketch sets s to the sketch of a vector.
func setSketch(s *cells.Sketch, v *compact.Vector) {
	*s = cells.Sketch{}
	for f, x := range v.All {
		s[f%cells.Size] += math.Float32frombits(math.Float32bits(float32(x)) ^ cells.Sign(f))
	}
	s.Rotate(float32(min(v.Unit, cells.Longest/compact.Largest)))
}

func (r *rows) add(x row) {
	if r.n == len(r.blocks)*blockRows {
		r.blocks = append(r.blocks, &[blockRows]row{})
	}
	r.n++
	*r.at(r.n - 1) = x
}

func (r *rows) removeLast() {
	r.n--
	*r.at(r.n) = row{}
	if free := r.n / blockRows; r.n%blockRows == 0 {
		r.blocks[free] = nil
		r.blocks = r.blocks[:free]
	}
}
