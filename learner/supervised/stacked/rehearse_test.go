package stacked

import (
	"math"
	"testing"

	"github.com/jubatus/jubatus-go/learner/features/rows"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Targets that keep growing move their scale all the time. A refit for each move would cost far more than the rows themselves.
func TestRefitsStayWithinTheirBudget(t *testing.T) {
	m := New(Options{Declarations: rows.NewSource(nil), Regression: true, Linear: true})
	reader := rows.NewReader(rows.NewSource(nil))
	var row rows.Row
	var s Scratch
	most := 0.0
	for i := range 4000 {
		var d datum.Datum
		d.AddNum("x", float64(i))
		if err := reader.Read(nil, new(mpack.NewReader(d.Append(nil))), &row); err != nil {
			t.Fatal(err)
		}
		if err := m.Begin(&row, &s, true); err != nil {
			t.Fatal(err)
		}
		m.LearnValue(&row, &s, math.Exp(float64(i)/50))
		most = max(most, m.rehearsal.refitted)
	}

	if most <= refitBudget || most > refitBudget+mostRefitRows {
		t.Errorf("refits were up to %v rows ahead, want the budget of %d and at most one more refit", most, refitBudget)
	}
}
