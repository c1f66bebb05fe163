package dates

import (
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/internal/cell"
)

// Examine returns the evidence in a column of the rows in memory.
func Examine(t *table.Table, column int) (e Evidence) {
	for _, v := range t.First.Column(column) {
		e.Add(v.Text)
	}
	return e
}

// ISO returns the text of a value that is a time in ISO 8601, or rewrites one that is in a notation.
func ISO(v *dataset.Value, n cell.DateNotation) (string, bool) {
	if v.Kind == dataset.Number {
		return n.NumberToISO(v.Number)
	}
	return n.ToISO(v.Text)
}

// Time returns the time of a value in a column that is known to have times, unless it is a Unix time. A date that
// shows its own order needs no notation.
func Time(v *dataset.Value, n cell.DateNotation) (time.Time, bool) {
	if t, ok := cell.ParseTime([]byte(v.Text)); ok {
		return t, true
	}

	text, rewritten := ISO(v, n)
	if !rewritten {
		if date, ok := cell.ScanDate(v.Text); ok {
			text, _ = date.ISO(n)
		}
	}
	return cell.ParseTime([]byte(text))
}
