package cells

import (
	"encoding/binary"
	"errors"
	"math"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// AppendCenters appends a list with the center of each cell, as a raw of little-endian float32
// numbers.
func (x *Index) AppendCenters(b []byte) []byte {
	b = mpack.AppendArrayHeader(b, len(x.cells))
	for _, cell := range x.cells {
		b = mpack.AppendRawHeader(b, 4*Size)
		for _, v := range cell.center {
			b = binary.LittleEndian.AppendUint32(b, math.Float32bits(v))
		}
	}
	return b
}

var errCenter = errors.New("the center of a cell is not valid")

// ReadCenters reads what AppendCenters wrote, and adds empty cells.
func (x *Index) ReadCenters(d *mpack.Decoder) {
	for range d.Array() {
		raw := d.Raw()
		if d.Err() == nil && len(raw) != 4*Size {
			d.Fail(errCenter)
		}
		if d.Err() != nil {
			return
		}
		center := &Sketch{}
		for i := range center {
			center[i] = math.Float32frombits(binary.LittleEndian.Uint32(raw[4*i:]))
			if v := center[i]; !(-Longest <= v && v <= Longest) { // also true for NaN
				d.Fail(errCenter)
			}
		}
		x.addCell(center)
	}
}

// Restore adds a row to the given cell. It reports whether the cell exists and has room.
func (x *Index) Restore(all Rows, cell int, number uint32) bool {
	if cell < 0 || cell >= len(x.cells) || len(x.cells[cell].rows) >= mostRows {
		return false
	}
	all.Sketch(number, &x.sketch)
	x.put(all, uint32(cell), number, &x.sketch)
	return true
}
