package neighbors

import (
	"errors"

	"github.com/jubatus/jubatus-go/learner/search/index/cells"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Pack appends [[vector…], [center…], [cell…]]: the vectors as in messages, the centers of the
// cells as raws of little-endian float32 numbers, and the cell of each row, where rows in the
// inverted index have the number of cells instead. This way, nothing has to be searched to load a
// model.
func (c *Column) Pack(b []byte) []byte {
	b = mpack.AppendArrayHeader(b, 3)
	b = mpack.AppendArrayHeader(b, c.Len())
	w := c.Writer()
	for row := range c.Len() {
		b = w.Append(b, row)
	}
	b = c.cells.AppendCenters(b)
	b = mpack.AppendArrayHeader(b, c.Len())
	for i := range c.rows.n {
		b = mpack.AppendUint(b, uint64(min(c.rows.at(i).place.Cell, uint32(c.cells.Len()))))
	}
	return b
}

var errCells = errors.New("vectors are not in cells")

// Unpack reads what Pack wrote into an empty column.
func (c *Column) Unpack(d *mpack.Decoder) {
	d.ArrayOf(3)
	r := c.Reader()
	for range d.Array() {
		r.Read(d)
		if d.Err() != nil {
			return
		}
		c.append(r.local())
	}
	c.Index.features = c.features.Len()
	c.cells.ReadCenters(d)
	if d.Err() != nil {
		return
	}
	if d.Array() != c.rows.n {
		d.Fail(errCells)
	}
	for i := range c.rows.n {
		n, r := int(d.Uint32()), c.rows.at(i)
		switch {
		case d.Err() != nil:
			return
		case n == c.cells.Len():
			r.place = cells.Place{Cell: inPostings, At: c.postings.add(uint32(i), &r.vector)}
		case !c.cells.Restore(&c.rows, n, uint32(i)):
			d.Fail(errCells)
			return
		}
	}
	c.overlap.decide(c.Len())
}
