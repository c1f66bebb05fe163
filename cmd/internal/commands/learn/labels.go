package learn

import (
	"fmt"
	"sync"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
)

// marksWithoutNA are the usual marks for missing values, except the one that is also North America and Namibia.
var marksWithoutNA = []string{"?", "N/A", "n/a", "#N/A", "NaN", "nan", "null", "NULL"}

const adviceForNA = `For a label, add --missing ""; otherwise add --missing NA`

// columnSet has the names of some columns. It is safe for concurrent use.
type columnSet struct{ names sync.Map }

func (s *columnSet) add(name string) {
	if !s.has(name) {
		s.names.Store(name, true)
	}
}

func (s *columnSet) has(name string) bool {
	_, found := s.names.Load(name)
	return found
}

// checkLabelNA returns an error if NA has been taken for a missing value by default, among labels that resemble it.
func (r *run) checkLabelNA() error {
	isLost := r.Rows.Type == "classifier" && r.withNA.has(r.Rows.Names()[r.Rows.Label])
	if !isLost || r.input.Missing != nil || !r.Rows.LabelsResembleNA() {
		return nil
	}
	return fmt.Errorf("%s: NA in the column %.40q may be a label or a missing value. %s", r.Rows.Name, r.Rows.Names()[r.Rows.Label], adviceForNA)
}

// canKeepLabelNA reports whether the input can be read again with NA as a label. Its format must have a null of its own.
func (r *run) canKeepLabelNA() bool {
	rereadable := r.topic == nil && r.outcomes == nil && r.file != "-" && !r.Rows.Pipe()
	return rereadable && (r.Rows.Format() == dataset.JSON || r.Rows.Format() == dataset.Parquet)
}
