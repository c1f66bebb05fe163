package recommender_test

import (
	"testing"

	"github.com/jubatus/jubatus-go/learner/embedded"
	"github.com/jubatus/jubatus-go/rpc/client"
	"github.com/jubatus/jubatus-go/rpc/outcome"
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
	if !outcome.Has(err, outcome.UnknownKeys) {
		t.Errorf("an unknown key finds %v, %v", got, err)
	}
}

func TestUpdateReplacesTheWordsOfAKey(t *testing.T) {
	const rule = `{"string_rules": [{"key": "*", "type": "str", "sample_weight": "bin", "global_weight": "bin"}]}`
	for config, replaces := range map[string]bool{
		`{"edition": 3, "method": "cosine"}`:                                    true,
		`{"edition": 2, "method": "euclid"}`:                                    true,
		`{"edition": 3, "method": "cosine", "converter": ` + rule + `}`:         true,
		`{"edition": 1, "method": "cosine", "converter": ` + rule + `}`:         false,
		`{"edition": 3, "method": "inverted_index", "converter": ` + rule + `}`: false,
	} {
		c, err := embedded.Open(embedded.Config{Type: "recommender", Text: config})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		model := c.Recommender("")
		for _, update := range [][3]string{
			{"red", "color", "red"}, {"blue", "color", "blue"}, {"blue", "size", "big"},
			{"painted", "color", "red"}, {"painted", "size", "big"}, {"painted", "color", "blue"},
		} {
			if err := model.UpdateRow(t.Context(), update[0], client.Datum{update[1]: update[2]}); err != nil {
				t.Fatal(err)
			}
		}

		got, err := model.SimilarRowFromID(t.Context(), "blue", 2)
		if err != nil || len(got) != 2 || (got[0].Score == got[1].Score) != replaces {
			t.Errorf("%s: got %v, %v", config, got, err)
		}
	}
}
