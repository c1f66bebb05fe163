package predict

import (
	"bufio"
	"cmp"
	"encoding/csv"
	"encoding/json"
	"io"
	"math"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
	"github.com/jubatus/jubatus-go/internal/cell"
)

// output writes rows with their answers, as CSV or as an object of JSON in each line.
type output struct {
	text    *bufio.Writer
	csv     *csv.Writer // nil for JSON
	rows    *examples.Converter
	places  map[string]int // the index of each input column in a CSV record
	answers []string       // the names of the answer columns
	record  []string
	fields  []string // the fields of the latest plain row
}

func newOutput(w io.Writer, format string, rows *examples.Converter, answers []string) *output {
	o := &output{text: bufio.NewWriterSize(w, 64<<10), rows: rows, places: map[string]int{}, answers: answers}
	var names []string
	for _, name := range o.inputNames() {
		if _, ok := o.places[name]; !ok {
			o.places[name], names = len(names), append(names, name)
		}
	}
	for i := range answers {
		for slices.Contains(names, answers[i]) {
			answers[i] += "_2"
		}
	}
	if format == "csv" {
		o.csv = csv.NewWriter(o.text)
		o.writeRecord(slices.Concat(names, answers))
	}
	return o
}

// inputNames returns the names of the columns in the first rows. It may contain duplicates.
func (o *output) inputNames() (names []string) {
	switch o.rows.Format() {
	case dataset.LIBSVM: // this format may have millions of columns
		return []string{"label", "features"}
	case dataset.VW:
		return []string{"label", "tag", "features"}
	case dataset.JSON:
		for _, row := range o.rows.First.All {
			for pair := range slices.Chunk(row.Fields, 2) {
				names = append(names, pair[0])
			}
		}
		return names
	}
	return o.rows.Names()
}

// write writes a row and its answers, which are strings or numbers. flush returns the error.
func (o *output) write(row dataset.Row, answers []any) {
	if o.csv != nil && o.rows.Separator() == ',' && row.Plain != "" && isVerbatim(row.Plain) {
		// The writer of CSV shares this buffer.
		o.text.WriteString(row.Plain) //nolint:errcheck // flush returns it
		o.record = append(o.record[:0], "")
		o.writeAnswers(answers)
		return
	}
	if row.Plain != "" {
		o.fields = slices.AppendSeq(o.fields[:0], strings.SplitSeq(row.Plain, string(rune(o.rows.Separator()))))
		row.Fields = o.fields
	}
	if o.csv == nil {
		o.writeObject(row, answers)
		return
	}
	o.record = slices.Grow(o.record[:0], len(o.places))[:len(o.places)]
	switch clear(o.record); {
	case o.rows.Format() == dataset.JSON:
		for pair := range slices.Chunk(row.Fields, 2) {
			if i, ok := o.places[pair[0]]; ok {
				o.record[i] = dataset.Unquote(pair[1])
			}
		}
	case o.rows.Format().Sparse():
		copy(o.record[1:], row.Fields)
		o.record[0], o.record[len(o.record)-1] = o.sparseFields(row)
	default:
		copy(o.record, row.Fields)
		for _, v := range row.Values {
			if i := int(v.Column); len(row.Fields) <= i && i < len(o.record) {
				o.record[i] = examples.Text(&v)
			}
		}
	}
	o.writeAnswers(answers)
}

// writeAnswers completes and writes the record.
func (o *output) writeAnswers(answers []any) {
	for _, a := range answers {
		field, ok := a.(string)
		if !ok {
			field = display.Number(a.(float64))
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
			label = examples.Text(&v)
		} else {
			all = append(all, o.rows.Names()[v.Column]+":"+examples.Text(&v))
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

// isVerbatim reports whether a line with commas is written as it is: none of its fields needs quotes or is a formula.
func isVerbatim(line string) bool {
	if strings.Contains(line, `"`) || strings.Contains(line, "\r") {
		return false
	}
	for i := range len(line) {
		if harmless[line[i]] || i > 0 && line[i-1] != ',' {
			continue
		}
		field, _, _ := strings.Cut(line[i:], ",")
		first, _ := utf8.DecodeRuneInString(field)
		if unicode.IsSpace(first) || first == '\\' || isFormula(field) {
			return false
		}
	}
	return true
}

// harmless has the bytes that need no attention at the start of a field, and are the most frequent elsewhere.
var harmless = func() (set [256]bool) {
	for b := range rune(utf8.RuneSelf) {
		set[b] = unicode.IsLetter(b) || unicode.IsDigit(b) || b == ',' || b == '.'
	}
	return set
}()

// isFormula reports whether a spreadsheet may execute a field. Numbers with a sign are harmless.
func isFormula(field string) bool {
	if field == "" || harmless[field[0]] {
		return false
	}
	if _, number := cell.ShortDecimal(field); number {
		return false
	}
	field = strings.TrimLeft(field, " \t\r\n")
	if field == "" || !strings.ContainsRune("=+-@＝＋－＠", []rune(field[:min(len(field), 4)])[0]) || cell.Placeholder(field) {
		return false
	}
	if _, plain := cell.Point.Parse(field); plain {
		return false
	}
	_, _, amount := cell.Amount(field)
	return !amount
}

func (o *output) writeObject(row dataset.Row, answers []any) {
	separator := "{"
	member := func(name, literal string) {
		o.text.WriteString(separator + display.JSON(name) + ":" + literal) //nolint:errcheck // flush returns it
		separator = ","
	}
	switch o.rows.Format() {
	case dataset.JSON:
		for pair := range slices.Chunk(row.Fields, 2) {
			member(pair[0], pair[1])
		}
	case dataset.VW:
		for _, tag := range row.Fields {
			member("tag", display.JSON(tag))
		}
		row.Fields = nil
		fallthrough
	default:
		if row.Plain != "" {
			row.Values = o.rows.Split(row.Plain, nil)
		}
		for _, v := range written(row) {
			member(o.rows.Names()[v.Column], o.literal(v))
		}
	}
	for i, a := range answers {
		member(o.answers[i], answerLiteral(a))
	}
	o.text.WriteString("}\n") //nolint:errcheck // as above
}

// answerLiteral returns a string or a number in JSON.
func answerLiteral(a any) string {
	if x, ok := a.(float64); ok && (math.IsNaN(x) || math.IsInf(x, 0)) {
		a = nil
	}
	return display.JSON(a)
}

// written returns a row's values as the input spelled them, including marks for missing values.
func written(row dataset.Row) []dataset.Value {
	all := make([]dataset.Value, len(row.Fields))
	for _, v := range row.Values {
		if int(v.Column) < len(row.Fields) {
			all[v.Column] = v
		} else {
			all = append(all, v)
		}
	}
	for i, field := range row.Fields {
		all[i].Column, all[i].Text = int32(i), strings.TrimSpace(field)
	}
	return slices.DeleteFunc(all, func(v dataset.Value) bool { return v.Text == "" && v.Kind != dataset.Number })
}

// literal returns a value in JSON. A number keeps its digits.
func (o *output) literal(v dataset.Value) string {
	x, number := o.rows.PlainNumber(&v)
	switch {
	case !number:
		return display.JSON(v.Text)
	case json.Valid([]byte(v.Text)):
		return v.Text
	}
	return display.JSON(x)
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
	if o.csv == nil || o.rows.Format().Sparse() {
		return nil
	}
	late := slices.DeleteFunc(slices.Clone(o.rows.Names()), func(name string) bool {
		_, ok := o.places[name]
		return ok
	})
	if len(late) == 0 {
		return nil
	}
	return []string{"the output lacks columns that the first rows do not have; --format json keeps them: " + display.Some(late)}
}
