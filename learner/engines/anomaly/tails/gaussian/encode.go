package gaussian

import (
	"errors"
	"math"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// largest limits the numbers of a model, so that their products are finite.
const largest = 1e100

var errInvalid = errors.New("a fitted distribution is not valid")

// Append appends [rows, [[center, deviation, limit, the column's precisions up to the diagonal…]…]].
func (m *Model) Append(b []byte) []byte {
	b = mpack.AppendFloat64(mpack.AppendArrayHeader(b, 2), m.rows)
	b = mpack.AppendArrayHeader(b, len(m.columns))
	for i, c := range m.columns {
		numbers := append([]float64{c.center, c.deviation, c.limit}, m.precision.row(i)[:i+1]...)
		b = mpack.AppendArrayHeader(b, len(numbers))
		for _, x := range numbers {
			b = mpack.AppendFloat64(b, x)
		}
	}
	return b
}

// Read reads what Append has written.
func Read(d *mpack.Decoder) *Model {
	above := func(low float64) float64 {
		x := d.Float64()
		if !(x > low && math.Abs(x) <= largest) {
			d.Fail(errInvalid)
		}
		return x
	}

	d.ArrayOf(2)
	m := &Model{rows: above(0)}
	size := d.Array()
	if size > MaxColumns {
		d.Fail(errInvalid)
		return m
	}

	m.precision = newMatrix(size)
	for i := range size {
		d.ArrayOf(4 + i)
		m.columns = append(m.columns, column{above(-largest), above(0), above(0)})
		for j := range i {
			m.precision.row(i)[j] = above(-largest)
			m.precision.row(j)[i] = m.precision.row(i)[j]
		}
		m.precision.row(i)[i] = above(0)
	}
	return m
}
