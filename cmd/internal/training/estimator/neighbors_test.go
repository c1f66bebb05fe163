package estimator

import (
	"fmt"
	"testing"

	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
	"github.com/jubatus/jubatus-go/rpc/datum"
)

func TestRowsKeepTheLastOfEachID(t *testing.T) {
	const config = `{"edition": 3, "method": "euclid"}`
	m, err := Open(examples.NearestNeighbor, []byte(config), &examples.Knowledge{})
	if err != nil {
		t.Fatal(err)
	}
	defer m.Close()
	m.Top = 1

	var batch, last []examples.Example
	for i := range 150 {
		var d datum.Datum
		d.AddNum("x", float64(i))
		batch = append(batch, examples.Example{ID: fmt.Sprint(i / 3), Datum: d.Append(nil)})
		if i%3 == 2 {
			last = append(last, batch[i])
		}
	}
	if err := m.SetRows(t.Context(), batch); err != nil {
		t.Fatal(err)
	}

	answers, err := m.Answers(t.Context(), last)
	if err != nil {
		t.Fatal(err)
	}
	for i, answer := range answers {
		if nearest := answer.Neighbors[0]; nearest.ID != last[i].ID || nearest.Score != 0 {
			t.Errorf("the row %s has the neighbor %v", last[i].ID, nearest)
		}
	}
}
