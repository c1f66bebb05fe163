package dump

import (
	"errors"
	"fmt"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// The types of a table's columns.
const (
	floatColumn  = 8
	doubleColumn = 9
	bitsColumn   = 10
)

var columnTypes = map[uint32]string{floatColumn: "float", doubleColumn: "double", bitsColumn: "bit_vector"}

var errTable = errors.New("the columns of its table have different numbers of rows")

type tableColumn struct {
	Type   string `json:"type"`
	Bits   uint32 `json:"bit_vector_length"`
	values []any  // the values of all rows
}

// width returns the number of values in each row.
func (c tableColumn) width() int { return max(1, (int(c.Bits)+63)/64) }

type tableRow struct {
	Values  [][]any `json:"values"`
	Owner   string  `json:"owner"`
	Version uint64  `json:"version"`
}

// table returns the signatures of a nearest neighbor model.
func table(d *mpack.Decoder) object {
	d.ArrayOf(6)
	ids := mpack.List(d, (*mpack.Decoder).String)
	d.Skip()
	rows := mpack.List(d, func(d *mpack.Decoder) (row tableRow) {
		d.Tuple(wrapped(&row.Owner), &row.Version)
		return row
	})
	columns := mpack.List(d, readColumn)
	clock := d.Uint64()
	d.Skip()
	for _, c := range columns {
		if len(c.values) != c.width()*len(ids) {
			d.Fail(errTable)
		}
	}
	if len(rows) != len(ids) {
		d.Fail(errTable)
	}
	if d.Err() != nil {
		return nil
	}
	data := map[string]tableRow{}
	for i, row := range rows {
		for _, c := range columns {
			row.Values = append(row.Values, c.values[i*c.width():][:c.width()])
		}
		data[name(ids[i])] = row
	}
	return object{"schema": columns, "data": data, "clock": clock}
}

func readColumn(d *mpack.Decoder) (c tableColumn) {
	var code uint32
	d.ArrayOf(2)
	d.Tuple(&code, &c.Bits)
	c.Type = columnTypes[code]
	if c.Type == "" {
		d.Fail(fmt.Errorf("a column has the unknown type %d", code))
	}
	c.values = mpack.List(d, func(d *mpack.Decoder) any {
		if code == bitsColumn {
			return int64(d.Uint64()) // the original prints signed words
		}
		return float(d)
	})
	return c
}
