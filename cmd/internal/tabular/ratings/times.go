package ratings

import (
	"fmt"
	"math"

	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset"
	"github.com/jubatus/jubatus-go/internal/cell"
)

// guessTime returns the only column in which a row has a date or a timestamp, or -1. Without --time, that column sorts
// nothing. It only shows which rows are one event, and whether the table is in the order of time.
func (r *Reader) guessTime(row dataset.Row) int {
	found := -1
	for i := range row.Values {
		v := &row.Values[i]
		column := int(v.Column)
		if column == r.user || column == r.item || column == r.rating {
			continue
		}

		_, isTime := cell.ParseTime([]byte(v.Text))
		if x, ok := r.number(v); ok {
			isTime = cell.LikeUnixTime(x) && cell.NamesTime(r.Names()[column])
		}
		if isTime && found >= 0 {
			return -1
		}
		if isTime {
			found = column
		}
	}
	return found
}

// timeOf returns the time of a row in Unix seconds, or the number that stands for it. Without --time, it may be NaN.
func (r *Reader) timeOf(row dataset.Row) (float64, error) {
	if v := valueOf(row, r.time); v != nil {
		if x, ok := r.number(v); ok && !math.IsNaN(x) {
			return x, nil
		}
		if t, ok := cell.ParseTime([]byte(v.Text)); ok {
			return float64(t.UnixMicro()) / 1e6, nil
		}
	}

	if r.Columns.Time == "" {
		return math.NaN(), nil
	}
	return 0, fmt.Errorf("--time: %.40q in the column %q is neither a number nor a time such as 2024-05-31 12:00:00", Name(row, r.time), r.Columns.Time)
}
