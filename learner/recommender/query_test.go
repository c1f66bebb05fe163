package recommender_test

import (
	"testing"

	"github.com/jubatus/jubatus-go/learner/embedded"
	"github.com/jubatus/jubatus-go/rpc/client"
)

func TestQueryIsComparedInItsOwnColumns(t *testing.T) {
	c, err := embedded.Open(embedded.Config{Type: "recommender", Text: `{"edition": 3, "method": "euclid", "columns": {"v": "vector"}}`})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	model := c.Recommender("")
	for id, row := range map[string]client.Datum{
		"near":    {"v": []float64{1, 0.1}, "views": 900},
		"average": {"v": []float64{1, 0.2}, "views": 500},
		"far":     {"v": []float64{1, 0.3}, "views": 100},
	} {
		if err := model.UpdateRow(t.Context(), id, row); err != nil {
			t.Fatal(err)
		}
	}

	got, err := model.SimilarRowFromDatum(t.Context(), client.Datum{"v": []float64{1, 0.1}}, 1)
	if err != nil || len(got) != 1 || got[0].ID != "near" {
		t.Errorf("a vector finds %v, %v", got, err)
	}
	got, err = model.SimilarRowFromDatum(t.Context(), client.Datum{"w": []float64{1, 0.1}}, 1)
	if err != nil || len(got) != 0 {
		t.Errorf("an unknown key finds %v, %v", got, err)
	}
}
