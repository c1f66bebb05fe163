package score

import (
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/learner/feedback/calibration"
)

// This file reports the thresholds of a rare label.

// RareLabel returns the label with the fewest rows, if the best label alone is unlikely to find it: of two labels, one with less
// than a fifth of the rows.
func (s *Score) RareLabel() (label string, ok bool) {
	const (
		mostLabels = 10 // among more labels than this, some are always rare
		fewestRows = 20
		rareShare  = 0.4 // relative to the rows that a label would have if all labels were equally frequent
	)
	fewest := s.Rows
	for _, name := range slices.Sorted(maps.Keys(s.Labels)) {
		if rows := s.Labels[name]; fewestRows <= rows && rows < fewest {
			label, fewest = name, rows
		}
	}
	isRare := float64(fewest*len(s.Labels)) < rareShare*float64(s.Rows)
	return label, isRare && len(s.Labels) <= mostLabels
}

// Rare says how well the probabilities find a rare label.
type Rare struct {
	Label            string            `json:"label"`
	AveragePrecision float64           `json:"average_precision"`
	Thresholds       calibration.Table `json:"thresholds"`

	chance float64 // the average precision of a random ranking
}

// NewRare returns nil if the label has no thresholds.
func NewRare(label string, table calibration.Table) *Rare {
	if len(table) == 0 {
		return nil
	}
	return &Rare{label, table.AveragePrecision(), table, table[0].Precision}
}

// BeatsChance reports whether the probabilities find the label clearly better than a random ranking. It is false for nil.
func (r *Rare) BeatsChance() bool { return r != nil && r.AveragePrecision > 1.5*r.chance }

// Write shows the average precision, and the highest thresholds that find a quarter, a half, three quarters and nine tenths of the
// label's rows. which says what rows they are for.
func (r *Rare) Write(w io.Writer, which string) {
	if r == nil {
		return
	}
	fmt.Fprintf(w, "\n%s is rare. Its average precision is %.2f in %s (by chance: %.2g).\n\n",
		display.Cut(r.Label, 40), r.AveragePrecision, which, r.chance)

	percent := func(x float64) string { return Format("classifier", x) }
	lines := [][]string{{"probability from", "share of rows", "recall", "precision"}}
	wanted := []float64{0.25, 0.5, 0.75, 0.9}
	for _, x := range slices.Backward(r.Thresholds) {
		if len(wanted) > 0 && x.Recall >= wanted[0] {
			lines = append(lines, []string{fmt.Sprintf("%.4g", x.Probability), percent(x.Share), percent(x.Recall), percent(x.Precision)})
			wanted = slices.DeleteFunc(wanted, func(recall float64) bool { return recall <= x.Recall })
		}
	}
	display.IndentedTable(w, lines)
}
