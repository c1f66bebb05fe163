package learn

import (
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/internal/wire/declared"
)

// Releases before 1.7.0 learn local dates as texts. A script that trains such a model again may load it into a running
// server before 1.8.0, which would refuse a notation or not apply it. So a run that replaces the model keeps those columns as they were.

// textDatesMark ends the id of a model whose dates are texts for another reason, such as an unproven order. It does not
// bind the next run.
const textDatesMark = " dates=text"

// replacedColumns returns the columns of the model that this run replaces. If its id has textDatesMark, it returns only
// the columns of times.
func (r *run) replacedColumns() []declared.Column {
	columns, id := r.replacedModel()
	if strings.HasSuffix(id, textDatesMark) {
		return slices.DeleteFunc(columns, func(c declared.Column) bool { return c.Kind != cell.Time })
	}
	return columns
}

// datesMark returns the end of the id of the new model.
func (r *run) datesMark() string {
	if r.from == "" && r.Rows.HasOwnTextDates() {
		return textDatesMark
	}
	return ""
}
