package xlsx_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset/datasettest"
)

func TestMergedCells(t *testing.T) {
	rows := [][]any{
		{"Sales"},
		{},
		{"shop", "sold", nil, "returned"},
		{nil, "pieces", nil, "pieces"},
		{"north", 1, nil, 2},
		{nil, 3, nil, 4},
		{"south", 5, nil, nil},
		{"south", 7, nil, nil},
		{"west", nil, nil, 8},
		{"Source: the shops"},
	}
	for merged, warns := range map[string]bool{
		"A5:A6":   true,
		"A9:B9":   true,
		"A1:D2":   false, // a title
		"A3:A4":   false, // a header
		"B5:C5":   false, // a wide cell
		"A7:A8":   false, // both have the value
		"D7:D8":   false, // neither has one
		"A10:D10": false, // footnotes
		"A10:D12": false,
		"Z5:Z6":   false,
		"A6:A5":   false,
		"damaged": false,
	} {
		file := saved(t, sheetOf(t, rows...), "</sheetData>", `</sheetData><mergeCells><mergeCell ref="`+merged+`"/></mergeCells>`)
		got, err := datasettest.Render(file, dataset.Options{})
		if err != nil || strings.Contains(got, "merged cells such as "+merged) != warns {
			t.Errorf("%s: got %q, %v", merged, got, err)
		}
	}
}

func TestMixedPercentFormats(t *testing.T) {
	for formatted, want := range map[string]string{
		"B2:B3": "the cell B2 has a percent format, but B4 does not",
		"B3:B4": "the cell B3 has a percent format, but B2 does not",
		"B2:B4": "", // the header, 0 and a text need no format
		"B5:B6": "",
	} {
		book := sheetOf(t, []any{"shop", 2024}, []any{"a", 0.5}, []any{"b", 0.6}, []any{"c", 0.7}, []any{"d", 0}, []any{"e", "none"})
		first, last, _ := strings.Cut(formatted, ":")
		id, err := book.NewStyle(&excelize.Style{NumFmt: 9})
		if err := errors.Join(err, book.SetCellStyle("Sheet1", first, last, id)); err != nil {
			t.Fatal(err)
		}

		got, err := datasettest.Render(saved(t, book), dataset.Options{Header: "yes"})
		if err != nil || !strings.Contains(got, want) || want == "" && strings.Contains(got, "percent") {
			t.Errorf("%s: got %q, %v", formatted, got, err)
		}
	}
}
