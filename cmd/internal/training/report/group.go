package report

import (
	"context"
	"fmt"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/training"
	"github.com/jubatus/jubatus-go/cmd/internal/training/outliergroup"
)

// ShowGroup says whether some rows of an anomaly detector stand apart, and how to find them. A model in this process must
// have been saved, because it may change.
func (p *Report) ShowGroup(ctx context.Context, c *training.Candidate) {
	if p.Anomalies == nil || p.Interrupted {
		return
	}
	g, err := c.Sample.Find(ctx, c.Model, p.Columns)
	if err != nil {
		p.Warn(p.File, "cannot look for frequent outliers: "+err.Error())
	}
	if g == nil {
		return
	}

	p.Anomalies.Group = g
	rows := display.Count(g.Rows)
	if g.Among < c.Rows {
		rows += " of the first " + display.Count(g.Among)
	}
	fmt.Fprintf(p.out, "\n%s rows stand clearly apart from the others in %s. %s\n", rows, display.Some(g.Columns), adviceFor(g))
}

// adviceFor returns a sentence that says how to find a group.
func adviceFor(g *outliergroup.Group) string {
	if g.Found == 0 {
		return "The model has learned them as usual, so no threshold finds them. To get alarms, learn without them."
	}

	options := fmt.Sprint("--threshold ", g.Threshold)
	if g.RowByRow {
		options += " --row_by_row"
	}
	found := "all"
	if g.Found < g.Rows {
		found = display.Count(g.Found)
	}

	sentence := fmt.Sprintf("predict %s finds %s of them", options, found)
	if g.Others > 0 {
		sentence += fmt.Sprintf(", and about %s of the others", display.Count(g.Others))
	}
	return sentence + "."
}
