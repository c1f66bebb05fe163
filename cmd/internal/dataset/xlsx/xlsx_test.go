package xlsx_test

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/datasettest"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/xlsx"
)

// sheetOf returns a workbook with some rows.
func sheetOf(t *testing.T, rows ...[]any) *excelize.File {
	book := excelize.NewFile()
	for i, row := range rows {
		if err := book.SetSheetRow("Sheet1", fmt.Sprint("A", i+1), &row); err != nil {
			t.Fatal(err)
		}
	}
	return book
}

// saved returns the file of a workbook, with pairs of old and new texts replaced in its XML.
func saved(t *testing.T, book *excelize.File, replace ...string) io.Reader {
	t.Helper()
	file, err := book.WriteToBuffer()
	if err != nil {
		t.Fatal(err)
	}
	archive, err := zip.NewReader(bytes.NewReader(file.Bytes()), int64(file.Len()))
	if err != nil {
		t.Fatal(err)
	}
	var b bytes.Buffer
	w := zip.NewWriter(&b)
	for _, part := range archive.File {
		from, _ := part.Open()
		text, _ := io.ReadAll(from)
		to, _ := w.Create(part.Name)
		io.WriteString(to, strings.NewReplacer(replace...).Replace(string(text)))
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return &b
}

func TestNumberFormats(t *testing.T) {
	const noon = 45356.5
	for _, test := range []struct {
		value   any
		want    string
		formats []any // codes, or the ids of built-in formats
	}{
		{noon, "=2024-03-05T12:00:00", []any{
			"yyyy.mm.dd", "yyyymmdd", "dd. mm. yyyy", "mm/yyyy", "yyyy", "mmmm", "dddd", "DD.MM.YY;@", "h:mm", "hh:mm:ss.000", `[=0]"";d/m`,
			`[$-C0A]d "de" mmmm "de" yyyy`, `[$-F800]dddd\,\ mmmm\ dd`, `yyyy"년" m"월"`, "[$-411]ge.m.d", 14, 17, 22, 31, 57,
		}},
		{45356, "=2024-03-05", []any{14}},
		{45356 + 15.6/rowdata.SecondsPerDay, "=2024-03-05T00:00:15.6", []any{22}},
		{15, "=1900-01-15", []any{14}},
		{-349, "=1899-01-15", []any{14}},
		{1e10, "=10000000000", []any{14}},
		{14.5 / 24, "=14:30:00", []any{"h:mm", "h:mm AM/PM", 18, 21}},
		{0, "=00:00:00", []any{21}},
		{1.25, "=108000", []any{"[h]:mm:ss", "[mm]:ss.0", "[Red][S]", 46}},
		{-1.5 / rowdata.SecondsPerDay, "=-1.5", []any{46}},
		{123456789, "=123456789", []any{"000-00-0000", `0"日"`, `0 "marks"`, `0\d`, `General" days"`, `0"%"`, "[Red]0_m", "0 kg", "[$-407]#,##0", ";;;", 11, 49}},
		{0.75, "=0.75", []any{"?/?", "# ??/??", "0.0E+00", "00", 0, 12}},
		{1.125, ":1.125", []any{0, 2}},
		{0.64, "=64%", []any{"0%", "0.0 %;[Red]-0.0 %", 9, 10}},
		{0.07, "=7%", []any{9}},
		{0.01125, "=1.1250%", []any{9}},
		{1234, "=01234", []any{"00000", "00000;@"}},
		{int64(1234567890123456789), "=1234567890123456789", []any{0, 1}},
		{"45356", "=45356", []any{14, 9, `"id-"@`}},
		{"1.500", "=1.500", []any{49}},
		{true, "=TRUE", []any{0, 14}},
	} {
		for _, format := range test.formats {
			t.Run(fmt.Sprint(test.value, " as ", format), func(t *testing.T) {
				var style excelize.Style
				if code, ok := format.(string); ok {
					style.CustomNumFmt = &code
				} else {
					style.NumFmt = format.(int)
				}
				book := sheetOf(t, []any{"v"}, []any{test.value})
				id, err := book.NewStyle(&style)
				if err := errors.Join(err, book.SetCellStyle("Sheet1", "A2", "A2", id)); err != nil {
					t.Fatal(err)
				}
				datasettest.Expect(t, saved(t, book), dataset.Options{Header: "yes"}, "v"+test.want+"\n")
			})
		}
	}
}

func TestDatesFrom1904(t *testing.T) {
	book := sheetOf(t, []any{"v"}, []any{43894})
	id, err := book.NewStyle(&excelize.Style{NumFmt: 14})
	if err := errors.Join(err, book.SetCellStyle("Sheet1", "A2", "A2", id), book.SetWorkbookProps(&excelize.WorkbookPropsOptions{Date1904: new(true)})); err != nil {
		t.Fatal(err)
	}
	datasettest.Expect(t, saved(t, book), dataset.Options{}, "v=2024-03-05\n")
	datasettest.Expect(t, saved(t, book, ` r="A1"`, "", ` r="A2"`, "", ` r="1"`, "", ` r="2"`, ""), dataset.Options{}, "v=2024-03-05\n")
}

func TestFormulaResults(t *testing.T) {
	const first, second = `<c r="B2"><v>7</v></c>`, `<c r="B3"><v>8</v></c>`
	const zero = `<c><f>A1</f><v>0</v></c>`
	for _, test := range []struct {
		first, second string
		calculate     bool   // whether the workbook asks for that
		want          string // empty if the column is refused
	}{
		{`<c><f>A1</f><v/></c>`, `<c t="str"><f>A1</f></c>`, false, ""},
		{`<c><f>A1</f></c>`, second, false, ""},
		{first, `<c><f>SUM(B2)</f></c>`, false, "a=1 b=7\na=2\n! line 3: " + string(rowdata.NoResult) + "\n"},
		{`<c t="str"><f>""</f><v></v></c>`, `<c><f>A1</f><v>2.5</v></c>`, false, "a=1\na=2 b=2.5\n"},
		{zero, zero, true, ""},
		{first, zero, true, "a=1 b=7\na=2 b=0\n! line 3: " + string(rowdata.ZeroResult) + "\n"},
		{zero, zero, false, "a=1 b=0\na=2 b=0\n"},
		{zero, `<c><f>A1</f><v>1</v></c>`, true, "a=1 b=0\na=2 b=1\n"},
	} {
		book := sheetOf(t, []any{"a", "b"}, []any{1, 7}, []any{2, 8})
		if err := book.SetCalcProps(&excelize.CalcPropsOptions{FullCalcOnLoad: &test.calculate}); err != nil {
			t.Fatal(err)
		}
		render := func(o dataset.Options) (string, error) {
			return datasettest.Render(saved(t, book, first, test.first, second, test.second), o)
		}
		got, err := render(dataset.Options{})
		refused := err != nil && strings.Contains(err.Error(), `"b" has formulas that were never calculated, as in row 2`)
		if got != test.want || refused != (test.want == "") {
			t.Errorf("%s %s: got %q, %v; want %q", test.first, test.second, got, err, test.want)
		}

		predicts := dataset.Options{Names: []string{"a"}, Learned: map[string]bool{"a": true}}
		for _, withoutB := range []dataset.Options{{Ignore: []string{"b"}}, {Ignore: []string{"2"}}, predicts} {
			if _, err := render(withoutB); err != nil {
				t.Errorf("%s %s with %+v: %v", test.first, test.second, withoutB, err)
			}
		}
	}
}

func TestTotalsAreLeftOut(t *testing.T) {
	book := sheetOf(t, []any{"a", "b"}, []any{"x", 1}, []any{"y", 2}, []any{"Total", 3}, []any{"z", 4})
	if err := book.AddTable("Sheet1", &excelize.Table{Range: "A1:B4"}); err != nil {
		t.Fatal(err)
	}
	datasettest.Expect(t, saved(t, book), dataset.Options{}, "a=x b=1\na=y b=2\na=Total b=3\na=z b=4\n")
	datasettest.Expect(t, saved(t, book, "<table ", `<table totalsRowCount="1" `), dataset.Options{}, "a=x b=1\na=y b=2\na=z b=4\n! line 4: "+string(rowdata.Totals)+"\n")
}

func TestLinesOfSheetsAreRows(t *testing.T) {
	book := sheetOf(t, []any{"two\nlines"}, []any{"a", "b"}, []any{"x\ny", 1}, []any{"a", "b"}, []any{"z", 2})
	datasettest.Expect(t, saved(t, book), dataset.Options{Skip: 1}, "a=x\ny b=1\na=z b=2\n! line 4: "+string(rowdata.HeaderAgain)+"\n")
}

// A cell is read whatever its spelling, or is an error with its line.
func TestSpellingsOfCells(t *testing.T) {
	const usual = `<c r="A3"><v>7</v></c>`
	file := func(cell string) io.Reader {
		return saved(t, sheetOf(t, []any{"n", "w"}, []any{5, "x"}, []any{7}), usual, cell, "<t>x</t>", "<r><t>a_x0009_</t></r><r><t>b</t></r><rPh><t>c</t></rPh>")
	}
	for cell, want := range map[string]string{
		`<c r="A3" s=""><v>8</v></c>`:                                        "n=8",
		`<c r="" s=" 0 " t=""><v> 8 </v></c>`:                                "n=8",
		`<c r="A3" s="99"><v>8</v></c>`:                                      "n=8",
		`<c r="B3" s="" t="s"><v>0</v></c><c r="A3"><v>8</v></c>`:            "n=8 w=n",
		`<c s=""/><c t="inlineStr"><is><t>y</t><rPh><t>z</t></rPh></is></c>`: "w=y",
	} {
		datasettest.Expect(t, file(cell), dataset.Options{Header: "yes"}, "n=5 w=a\tb\n"+want+"\n")
	}
	for _, cell := range []string{`<c s="x"><v>8</v></c>`, `<c t="s"><v>99</v></c>`, `<c t="s"><v>x</v></c>`, `<c r="3"><v>8</v></c>`, `<c><v>8&</v></c>`} {
		if _, err := datasettest.Render(file(cell), dataset.Options{}); err == nil || !strings.Contains(err.Error(), "line 3: ") {
			t.Errorf("%s: %v", cell, err)
		}
	}
}

func TestEmptyRowsOfSheets(t *testing.T) {
	datasettest.Expect(t, saved(t, sheetOf(t, []any{"a", "b"}, []any{1, 2}, nil, []any{3, 4}, []any{""})), dataset.Options{}, "a=1 b=2\n\na=3 b=4\n")
}

// The parts have sizes but no content, so extracting them would give another error.
func TestALargeArchiveIsRefusedBeforeItIsExtracted(t *testing.T) {
	for first, want := range map[string]error{"[Content_Types].xml": xlsx.ErrWorkbook, "table.csv": xlsx.ErrNoSheets} {
		var b bytes.Buffer
		w := zip.NewWriter(&b)
		for _, name := range []string{first, "other"} {
			if _, err := w.CreateRaw(&zip.FileHeader{Name: name, UncompressedSize64: xlsx.MaxWorkbook/2 + 1}); err != nil {
				t.Fatal(err)
			}
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}

		if _, err := datasettest.Render(&b, dataset.Options{}); !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", first, err, want)
		}
	}
}

func TestTheLimitOfCellsIsNamed(t *testing.T) {
	book := sheetOf(t, []any{"x"})
	if err := book.SetCellValue("Sheet1", "XFD9000", 1); err != nil {
		t.Fatal(err)
	}

	if _, err := datasettest.Render(saved(t, book), dataset.Options{}); !errors.Is(err, xlsx.ErrSheet) {
		t.Errorf("got %v", err)
	}
}
