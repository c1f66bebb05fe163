package learn

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"math"
	"slices"
)

// anomalies are the oddest rows that a model has learned.
type anomalies struct {
	Rows    int      `json:"rows"`
	Highest []oddRow `json:"highest"` // sorted by score
}

// oddRow is a row, and the score that it had before it was learned.
type oddRow struct {
	Line  int     `json:"line"`
	Score float64 `json:"score"`
}

// maxOddRows is how many rows with the highest scores are shown.
const maxOddRows = 5

// learn trains a model with rows.
func (a *anomalies) learn(ctx context.Context, m *model, batch []example) error {
	for _, x := range batch {
		ctx, cancel := context.WithTimeout(ctx, callTimeout)
		added, err := m.Anomaly(m.name).Add(ctx, x.data)
		if cancel(); err != nil {
			return fmt.Errorf("line %d: %w", x.row.Line, err)
		}
		if a.Rows++; !math.IsNaN(added.Score) {
			a.Highest = append(a.Highest, oddRow{x.row.Line, min(added.Score, math.MaxFloat64)})
		}
	}
	slices.SortStableFunc(a.Highest, func(x, y oddRow) int { return cmp.Compare(y.Score, x.Score) })
	a.Highest = a.Highest[:min(len(a.Highest), maxOddRows)]
	return nil
}

func (a *anomalies) write(w io.Writer) {
	fmt.Fprintf(w, "\nEach of the %s rows was scored before it was learned. With the recommended method, scores from 3 are anomalies. The highest:\n\n", count(a.Rows))
	lines := [][]string{{"line", "score"}}
	for _, row := range a.Highest {
		lines = append(lines, []string{fmt.Sprint(row.Line), fmt.Sprintf("%.3g", row.Score)})
	}
	writeTable(w, lines)
}

// scores returns the answers of an anomaly detector.
func (m *model) scores(ctx context.Context, batch []example) (all []answer, err error) {
	all = make([]answer, len(batch))
	for i := 0; i < len(batch) && err == nil; i++ {
		ctx, cancel := context.WithTimeout(ctx, callTimeout)
		all[i].value, err = m.Anomaly(m.name).CalcScore(ctx, batch[i].data)
		cancel()
	}
	return all, err
}
