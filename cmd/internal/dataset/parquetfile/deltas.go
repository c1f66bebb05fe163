package parquetfile

import (
	"encoding/binary"
	"math"
	"slices"
	"strings"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"
)

// hasWideDeltas reports whether a column of 32 bits may have differences of 33 bits. DuckDB writes those, and parquet-go
// decodes them wrongly, without an error.
func hasWideDeltas(file *parquet.File, column *parquet.Column) bool {
	if column.Type().Kind() != parquet.Int32 || !strings.HasPrefix(file.Metadata().CreatedBy, "DuckDB") {
		return false
	}

	return slices.ContainsFunc(file.Metadata().RowGroups, func(g format.RowGroup) bool {
		if column.Index() >= len(g.Columns) {
			return false
		}
		chunk := &g.Columns[column.Index()].MetaData
		return slices.Contains(chunk.Encoding, format.DeltaBinaryPacked) && spansHalfRange(&chunk.Statistics)
	})
}

// spansHalfRange reports whether the values of a chunk, signed or not, span more than half the range of 32 bits.
func spansHalfRange(s *format.Statistics) bool {
	if len(s.MinValue) != 4 || len(s.MaxValue) != 4 {
		return false
	}
	return binary.LittleEndian.Uint32(s.MaxValue)-binary.LittleEndian.Uint32(s.MinValue) > math.MaxInt32
}
