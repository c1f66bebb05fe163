package table

import (
	"math"
	"reflect"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
)

func TestPackedRowsKeepTheirValues(t *testing.T) {
	want := []dataset.Row{
		{Line: 2, Fields: []string{" a", ""}, Values: []dataset.Value{{Text: "a"}}},
		{Line: 1 << 30, Values: []dataset.Value{
			{Column: 1<<20 - 1, Kind: dataset.Number, Number: -math.MaxFloat64},
			{Column: 31, Kind: dataset.Text},
			{Column: 32, Kind: dataset.Text, Text: strings.Repeat("é\x00", 6000)},
			{Column: 0, Kind: dataset.Number, Number: math.SmallestNonzeroFloat64},
			{Column: 5, Text: "1.50"},
			{Column: 6, Kind: dataset.String, Text: "7"},
			{Column: 7, Kind: dataset.Number, Number: 1e18, Text: "1000000000000000001"},
		}},
		{Line: 4},
		{Line: 5, Values: []dataset.Value{{Kind: dataset.Number}}},
	}
	var p packer
	var rows packedRows
	for _, row := range want {
		rows = append(rows, p.pack(row))
	}
	for i, row := range rows.All {
		if len(row.Values) == 0 {
			row.Values = nil
		}
		if !reflect.DeepEqual(row, want[i]) || !reflect.DeepEqual(rows.At(i), want[i]) {
			t.Errorf("row %d is %.100v, want %.100v", i, row, want[i])
		}
	}
}
