package learn

import (
	"bufio"
	"cmp"
	"encoding/csv"
	"io"
	"math"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/internal/cell"
)

// output writes rows with their answers, as CSV or as an object of JSON in each line.
type output struct {
	text    *bufio.Writer
	csv     *csv.Writer // nil for JSON
	rows    *converter
	width   int      // the number of the input's columns in CSV
	answers []string // the names of further ones
	record  []string
}

func newOutput(w io.Writer, format string, rows *converter, answers []string) *output {
	o := &output{text: bufio.NewWriter(w), rows: rows, answers: answers}
	names := rows.Names()
	if rows.Format().Sparse() { // which may have millions of columns
		names = []string{"label", "features"}
	}
	for i := range answers {
		for slices.Contains(names, answers[i]) {
			answers[i] += "_2"
		}
	}
	if format == "csv" {
		o.csv, o.width = csv.NewWriter(o.text), len(names)
		o.writeRecord(slices.Concat(names, answers))
	}
	return o
}

// write writes a row and its answers, which are strings or numbers. flush returns the error.
func (o *output) write(row dataset.Row, answers []any) {
	if o.csv == nil {
		o.writeObject(row, answers)
		return
	}
	o.record = slices.Grow(o.record[:0], o.width)[:o.width]
	clear(o.record)
	switch copy(o.record, row.Fields); {
	case row.Fields != nil:
	case o.rows.Format().Sparse():
		o.record[0], o.record[1] = o.sparseFields(row)
	default:
		for _, v := range row.Values {
			if int(v.Column) < o.width {
				o.record[v.Column] = text(&v)
			}
		}
	}
	for _, a := range answers {
		field, ok := a.(string)
		if !ok {
			field = format(a.(float64))
		}
		o.record = append(o.record, field)
	}
	o.writeRecord(o.record)
}

// sparseFields returns the label of a row, and its other values as NAME:VALUE.
func (o *output) sparseFields(row dataset.Row) (label, features string) {
	var all []string
	for _, v := range row.Values {
		if v.Column == 0 {
			label = text(&v)
		} else {
			all = append(all, o.rows.Names()[v.Column]+":"+text(&v))
		}
	}
	return label, strings.Join(all, " ")
}

func (o *output) writeRecord(fields []string) {
	for i, field := range fields {
		if isFormula(field) {
			fields[i] = "'" + field
		}
	}
	o.csv.Write(fields) //nolint:errcheck // flush returns it
}

// isFormula reports whether a spreadsheet may execute a field. Numbers with a sign are harmless.
func isFormula(field string) bool {
	field = strings.TrimLeft(field, " \t\r\n")
	if field == "" || !strings.ContainsRune("=+-@＝＋－＠", []rune(field[:min(len(field), 4)])[0]) || cell.Placeholder(field) {
		return false
	}
	_, plain := cell.Point.Parse(field)
	_, _, amount := cell.Amount(field)
	return !plain && !amount
}

func (o *output) writeObject(row dataset.Row, answers []any) {
	separator := "{"
	member := func(name string, value any) {
		if x, ok := value.(float64); ok && (math.IsNaN(x) || math.IsInf(x, 0)) {
			value = nil
		}
		o.text.WriteString(separator + encode(name) + ":" + encode(value)) //nolint:errcheck // flush returns it
		separator = ","
	}
	for _, v := range row.Values {
		var value any = v.Text
		if x, ok := parse(cell.Point, v.Text); v.Kind == dataset.Number {
			value = v.Number
		} else if c := o.rows.column(v.Column); ok && c.Use == asNumber && c.spelling.Notation == cell.Point {
			value = x
		}
		member(o.rows.Names()[v.Column], value)
	}
	for i, a := range answers {
		member(o.answers[i], a)
	}
	o.text.WriteString("}\n") //nolint:errcheck // as above
}

func (o *output) flush() (err error) {
	if o.csv != nil {
		o.csv.Flush()
		err = o.csv.Error()
	}
	return cmp.Or(err, o.text.Flush())
}

// warnings names the columns that began too late to be in the header.
func (o *output) warnings() []string {
	if names := o.rows.Names(); o.csv != nil && !o.rows.Format().Sparse() && len(names) > o.width {
		return []string{"the output lacks columns that the first rows do not have; --format json keeps them: " + some(names[o.width:])}
	}
	return nil
}
