package report

import (
	"fmt"
	"io"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/training"
	"github.com/jubatus/jubatus-go/cmd/internal/training/outliergroup"
)

// anomalies are the oddest rows that a model has learned.
type anomalies struct {
	Rows    int                 `json:"rows"`
	Highest []training.OddRow   `json:"highest"` // sorted by score
	Group   *outliergroup.Group `json:"group,omitempty"`
}

func (a *anomalies) write(w io.Writer) {
	fmt.Fprintf(w, "\nEach of the %s rows was scored before it was learned. With the recommended method, scores from 3 are anomalies. The highest:\n\n", display.Count(a.Rows))
	lines := [][]string{{"line", "score"}}
	for _, row := range a.Highest {
		lines = append(lines, []string{strings.TrimSpace(fmt.Sprint(row.File, " ", row.Line)), fmt.Sprintf("%.3g", row.Score)})
	}
	display.IndentedTable(w, lines)

	heading := "\nThe reasons:\n\n"
	for i, row := range a.Highest {
		if row.Reason != "" {
			fmt.Fprintf(w, "%s  %s: %s\n", heading, display.Cut(lines[1+i][0], maxReason), display.Cut(row.Reason, maxReason))
			heading = ""
		}
	}
}

// maxReason limits the characters of a reason in the text.
const maxReason = 300
