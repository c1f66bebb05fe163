package learn

import (
	"fmt"

	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/table"
)

// marksWithoutNA are the usual marks for missing values, except the one that is also North America and Namibia.
var marksWithoutNA = []string{"?", "N/A", "n/a", "#N/A", "NaN", "nan", "null", "NULL"}

// needsLabelNA reports whether NA is among labels that resemble it, but has been taken for a missing value by default. That is an
// error unless the format has null for those.
func (r *run) needsLabelNA(input dataset.Options, first table.Ahead) (bool, error) {
	rereadable := r.topic == nil && r.outcomes == nil && r.file != "-" && !r.Rows.Pipe()
	if input.Missing != nil || !rereadable || !r.Rows.MayHaveLabelNA() {
		return false, nil
	}

	input.Missing = marksWithoutNA
	t, err := table.OpenAll(r.reading, r.files, nil, input, first, nil)
	if err != nil {
		return false, err
	}
	defer t.Close()

	name := r.Rows.Names()[r.Rows.Label]
	column, _ := t.Index(name)
	for _, v := range t.First.Column(int(column)) {
		switch {
		case v.Text != "NA":
		case t.Format() == dataset.JSON || t.Format() == dataset.Parquet:
			return true, nil
		default:
			return false, fmt.Errorf(`%s: NA in the column %.40q may be a label or a missing value. For a label, add --missing ""; otherwise add --missing NA`, r.file, name)
		}
	}
	return false, nil
}
