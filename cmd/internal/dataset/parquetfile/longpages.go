package parquetfile

import (
	"bytes"

	"github.com/parquet-go/parquet-go"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
)

// This file examines the pages of a Parquet file for lists that are too long. Counting their elements needs no
// further memory, whereas naming as many as the limit allows takes about 200 MB.

// checkedChunk is the chunk of a plain list. Reading it fails at a page with a row of too many columns.
type checkedChunk struct {
	parquet.ColumnChunk
	convert converter
}

func (c checkedChunk) Pages() parquet.Pages { return checkedPages{c.ColumnChunk.Pages(), c.convert} }

type checkedPages struct {
	parquet.Pages
	convert converter
}

func (p checkedPages) ReadPage() (parquet.Page, error) {
	page, err := p.Pages.ReadPage()
	if err == nil && hasLongRow(page.RepetitionLevels()) && hasTooManyColumns(page.Values(), p.convert) {
		parquet.Release(page)
		return nil, rowdata.ErrColumns
	}
	return page, err
}

// hasLongRow reports whether a row has more than rowdata.MaxColumns elements, including missing ones. Each row begins with
// the repetition level 0.
func hasLongRow(repetitions []byte) bool {
	for further := range bytes.SplitSeq(repetitions, []byte{0}) {
		if len(further) >= rowdata.MaxColumns {
			return true
		}
	}
	return false
}

// hasTooManyColumns reports whether a row has more than rowdata.MaxColumns elements that are not missing.
func hasTooManyColumns(values parquet.ValueReader, convert converter) bool {
	var buffer [chunkBuffer]parquet.Value
	columns := 0
	for {
		n, _ := values.ReadValues(buffer[:]) // an error occurs again when the rows are read
		if n == 0 {
			return false
		}

		for _, stored := range buffer[:n] {
			if stored.RepetitionLevel() == 0 {
				columns = 0
			}
			if convert.uses(stored) {
				columns++
			}
			if columns > rowdata.MaxColumns {
				return true
			}
		}
	}
}
