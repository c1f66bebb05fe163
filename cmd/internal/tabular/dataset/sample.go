package dataset

import (
	"context"
	"math"
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset/charset"
)

// maxSampleRows limits the rows with which a model is asked about an encoding.
const maxSampleRows = 40

// sampleParser implements charset.Sample for the text from which a file's charset is chosen. That text begins with a line,
// but not always with the first. Errors are left to the file's own reader.
type sampleParser struct {
	text    string
	file    *Reader
	options Options
}

// Names returns those that the file's reader has found, or else those in the sample.
func (s sampleParser) Names(e *charset.Encoding) []string {
	if s.file.names.Len() > 0 {
		return s.file.names.All()
	}

	r, err := s.open(e)
	if err != nil {
		return nil
	}
	_, _ = r.Read() // The names of JSON come with a row.
	return r.names.All()
}

// Rows returns the first rows that have text outside of ASCII, in a name or in a value.
func (s sampleParser) Rows(e *charset.Encoding) (rows []charset.Cells) {
	s.options.Lazy = false
	r, err := s.open(e)
	for err == nil && len(rows) < maxSampleRows {
		var row Row
		row, err = r.Read()

		names := r.names.All()
		if s.followsHeader() {
			names = s.file.names.All()
		}
		if cells, foreign := cellsOf(row, names); foreign {
			rows = append(rows, cells)
		}
	}
	return rows
}

// followsHeader reports whether the sample is from a table whose columns are known already.
func (s sampleParser) followsHeader() bool {
	return s.file.names.Len() > 0 && (s.file.format == CSV || s.file.format == TSV)
}

func (s sampleParser) open(e *charset.Encoding) (*Reader, error) {
	o := s.options
	o.Encoding = e
	o.Skip = 0
	o.Fallback = nil
	if s.followsHeader() {
		o.Format = s.file.format
		o.Separator = s.file.separatedBy
		o.Header = "no"
	}
	return Open(context.Background(), strings.NewReader(s.text), o)
}

// cellsOf returns the values of a row by their names, and whether they have text outside of ASCII.
func cellsOf(row Row, names []string) (cells charset.Cells, foreign bool) {
	cells = charset.Cells{}
	for _, v := range row.Values {
		if int(v.Column) >= len(names) {
			continue
		}

		name := names[v.Column]
		foreign = foreign || !charset.IsASCII(name) || !charset.IsASCII(v.Text)
		number, err := strconv.ParseFloat(v.Text, 64)
		isNumeric := err == nil && !math.IsNaN(number) && !math.IsInf(number, 0)
		switch {
		case v.Kind == Number:
			cells[name] = v.Number
		case v.Kind == Unknown && isNumeric:
			cells[name] = number
		default:
			cells[name] = strings.Clone(v.Text)
		}
	}
	return cells, foreign
}
