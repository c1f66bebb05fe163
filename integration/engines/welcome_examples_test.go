package engines

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// The first configuration on the page of each engine works with texts, numbers,
// and both.
func TestFirstExamplesLearn(t *testing.T) {
	need.NoRace(t, harness.LongScenario)
	t.Parallel()
	tests := []struct {
		engine, config, name string
		teach                [][]string // calls: method, arguments
		ask                  []string
		answer               func(result any) string // the part of it that matters
		want                 string
	}{
		{
			"classifier", "arow", "text",
			[][]string{{"train", `[["spam", {"text": "cheap pills"}], ["ham", {"text": "see you at lunch"}]]`}},
			[]string{"classify", `[{"text": "lunch"}, {"text": "buy pills"}]`}, topLabels, "ham spam",
		},
		{
			"classifier", "arow", "numbers",
			[][]string{{"train", `[["cold", {"degrees": -8}], ["warm", {"degrees": 24}], ["cold", {"degrees": -2.5}], ["warm", {"degrees": 18}]]`}},
			[]string{"classify", `[{"degrees": 21}, {"degrees": -5}]`}, topLabels, "warm cold",
		},
		{
			"classifier", "arow", "both",
			[][]string{{"train", `[["ham", {"text": "see you at lunch", "price": 12}], ["spam", {"text": "cheap pills", "price": 950}], ["ham", {"text": "lunch tomorrow", "price": 15}], ["spam", {"text": "cheap watches", "price": 700}]]`}},
			[]string{"classify", `[{"text": "lunch", "price": 14}, {"text": "cheap pills", "price": 800}]`}, topLabels, "ham spam",
		},
		{
			"regression", "arow", "text",
			[][]string{{"train", `[[5, {"text": "great phone"}], [1, {"text": "awful phone"}]]`}},
			[]string{"estimate", `[{"text": "great"}, {"text": "awful"}]`}, order, "falling",
		},
		{
			"regression", "arow", "both",
			[][]string{{"train", `[[620, {"place": "old town", "rooms": 2}], [900, {"place": "suburb", "rooms": 3}]]`}},
			[]string{"estimate", `[{"place": "old town", "rooms": 1}, {"place": "old town", "rooms": 4}]`}, order, "rising",
		},
		{
			"anomaly", "lof", "text",
			[][]string{{"add_bulk", `[{"log": "ann logged in"}, {"log": "bob logged in"}, {"log": "eve logged in"}, {"log": "ann logged out"}, {"log": "bob logged out"}]`}},
			[]string{"calc_score", `{"log": "disk 7 in bay 3 has not answered for two minutes"}`}, outlier, "yes",
		},
		{
			"recommender", "cosine", "text",
			[][]string{{"update_row", `"alien"`, `{"plot": "a crew meets a monster in space"}`}, {"update_row", `"heat"`, `{"plot": "a thief robs a bank"}`}},
			[]string{"similar_row_from_datum", `{"plot": "monster from space"}`, "1"}, topRow, "alien",
		},
		{
			"recommender", "cosine", "both",
			[][]string{{"update_row", `"alien"`, `{"genre": "horror", "stars": 5}`}},
			[]string{"complete_row_from_datum", `{"genre": "horror"}`}, asJSON, `[[["genre","horror"]],[["stars",5]],[]]`,
		},
		{
			"nearest_neighbor", "euclid", "text",
			[][]string{{"set_row", `"alien"`, `{"plot": "a crew meets a monster in space"}`}, {"set_row", `"heat"`, `{"plot": "two men rob a bank"}`}},
			[]string{"neighbor_row_from_datum", `{"plot": "a crew and a monster in space"}`, "1"}, topRow, "alien",
		},
		{
			"nearest_neighbor", "euclid", "both",
			[][]string{{"set_row", `"cat"`, `{"coat": "fur", "weight": 4.5}`}, {"set_row", `"dog"`, `{"coat": "fur", "weight": 25}`}},
			[]string{"neighbor_row_from_datum", `{"coat": "fur", "weight": 5}`, "1"}, topRow, "cat",
		},
		{
			"clustering", "kmeans_small", "text",
			[][]string{{"push", `[["a", {"text": "space monster"}], ["b", {"text": "the space monster"}], ["c", {"text": "bank robbery"}], ["d", {"text": "big bank robbery"}], ["e", {"text": "bank robbery again"}]]`}},
			[]string{"get_nearest_members_light", `{"text": "monster"}`}, asJSON, `[[1,"a"],[1,"b"]]`,
		},
		{
			"weight", "tfidf", "both",
			[][]string{{"update", `{"text": "the cat", "size": 3}`}},
			[]string{"calc_weight", `{"text": "a dog", "size": 4}`}, asJSON, `[["size@num",4],["text$a@space#tf/idf",0.6931471805599453],["text$dog@space#tf/idf",0.6931471805599453]]`,
		},
	}
	for _, test := range tests {
		t.Run(test.engine+"/"+test.name, func(t *testing.T) {
			t.Parallel()
			config, err := os.ReadFile(filepath.Join(examples, test.engine, test.config+".json"))
			if err != nil {
				t.Fatal(err)
			}
			s := harness.Serve(t, "juba"+test.engine, string(config))
			for _, call := range test.teach {
				s.Command(t, call...)
			}
			if got := test.answer(s.Command(t, test.ask...)); got != test.want {
				t.Errorf("%q: %s, want %s", test.ask, got, test.want)
			}
		})
	}
}

// topLabels returns the label with the highest score for each datum.
func topLabels(result any) string {
	var all string
	for _, scores := range result.([]any) {
		var label string
		var top float64
		for i, s := range scores.([]any) {
			if score := s.([]any)[1].(float64); i == 0 || score > top {
				label, top = s.([]any)[0].(string), score
			}
		}
		if all != "" {
			all += " "
		}
		all += label
	}
	return all
}

// topRow returns the id of the first row.
func topRow(result any) string { return result.([]any)[0].([]any)[0].(string) }

// order describes how the second of two numbers compares with the first.
func order(result any) string {
	if result.([]any)[0].(float64) < result.([]any)[1].(float64) {
		return "rising"
	}
	return "falling"
}

// outlier reports whether a score is well above that of normal data, 1.
func outlier(result any) string {
	if score := result.(float64); score < 1.5 {
		return fmt.Sprint("no, score ", score)
	}
	return "yes"
}

func asJSON(result any) string {
	text, err := json.Marshal(result)
	if err != nil {
		return err.Error()
	}
	return string(text)
}
