package xlsx_test

import (
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/datasettest"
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
	unmerged, err := datasettest.Render(saved(t, sheetOf(t, rows...)), dataset.Options{})
	if err != nil {
		t.Fatal(err)
	}
	for merged, fills := range map[string]bool{
		"A5:A6":   true,
		"A5:A9":   true,  // the other values stay
		"A9:B9":   false, // a wide cell
		"A1:D2":   false, // a title
		"A3:A4":   false, // a header
		"A7:A8":   false, // both have the value
		"D7:D8":   false, // neither has one
		"A10:D10": false, // footnotes
		"A10:D12": false,
		"Z5:Z6":   false,
		"A6:A5":   false,
		"damaged": false,
	} {
		want := unmerged
		if fills {
			want = strings.Replace(want, "sold=3", "shop=north sold=3", 1)
		}
		file := saved(t, sheetOf(t, rows...), "</sheetData>", `</sheetData><mergeCells><mergeCell ref="`+merged+`"/></mergeCells>`)
		if got, err := datasettest.Render(file, dataset.Options{}); err != nil || got != want || fills && got == unmerged {
			t.Errorf("%s: got %q, %v; want %q", merged, got, err, want)
		}
	}
}

func TestMergedHeaderFillsNoRow(t *testing.T) {
	book := sheetOf(t, []any{"shop", "sold"}, []any{nil, 1}, []any{"south", 2})
	file := saved(t, book, "</sheetData>", `</sheetData><mergeCells><mergeCell ref="A1:A2"/></mergeCells>`)
	datasettest.Expect(t, file, dataset.Options{}, "sold=1\nshop=south sold=2\n")
}
