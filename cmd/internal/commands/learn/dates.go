package learn

import (
	"strings"

	"github.com/jubatus/jubatus-go/internal/wire/declared"
	"github.com/jubatus/jubatus-go/learner/config"
	"github.com/jubatus/jubatus-go/learner/modelfile"
)

// Releases before 1.7.0 learn local dates as texts. A script that trains such a model again may load it into a running
// server before 1.8.0, which would refuse a notation or not apply it. So a run that replaces the model keeps those columns as they were.

// textDatesMark ends the id of a model whose dates are texts for another reason, such as an unproven order. It does not
// bind the next run.
const textDatesMark = " dates=text"

// replacedColumns returns those of the model that this run replaces, unless that has the mark.
func (r *run) replacedColumns() []declared.Column {
	earlier, err := modelfile.Describe(r.prefix + modelFile)
	if err != nil || !isOwnID(earlier.ID) || strings.HasSuffix(earlier.ID, textDatesMark) {
		return nil
	}

	cfg, _ := config.Parse([]byte(earlier.Config)) // an invalid one has no columns
	columns, _ := declared.All(cfg)
	return columns
}

// datesMark returns the end of the id of the new model.
func (r *run) datesMark() string {
	if r.from == "" && r.Rows.HasOwnTextDates() {
		return textDatesMark
	}
	return ""
}
