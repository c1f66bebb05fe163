package embedded

import (
	"encoding/json"
	"math"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/client"
)

// taught returns a classifier that has learned a noisy rule.
func taught(t *testing.T, config string) client.Classifier {
	t.Helper()
	m, err := Open(Config{Type: "classifier", Text: config})
	if err != nil {
		t.Fatal(err)
	}
	c := m.Classifier("")
	for i := range 600 {
		label := string(rune('a' + (i%3+i%7/6)%3))
		if _, err := c.Train(t.Context(), client.Example{Label: label, Data: client.Datum{"x": i % 3, "text": "group " + string(rune('p'+i%3)), "id": i}}); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

// The probability of predict is the best score of the same model with "probabilities".
func TestProbability(t *testing.T) {
	datum := client.Datum{"x": 1, "text": "group q"}
	for _, edition := range []string{"1", "2", "3"} {
		config := `{"method": "adaptive", "edition": ` + edition
		direct := taught(t, config+`, "parameter": {"probabilities": true}}`)
		plain, err := direct.Predict(t.Context(), datum)
		if err != nil {
			t.Fatal(err)
		}
		want := 0.0
		for _, s := range plain.Scores {
			want = max(want, s.Score)
		}
		for _, c := range []client.Classifier{direct, taught(t, config+`}`)} {
			if got, p, err := c.PredictWithProbability(t.Context(), datum); err != nil || got.Label != "b" || !(math.Abs(p-want) < 1e-5) {
				t.Errorf("edition %s: got %q, %v, %v; want b, %v", edition, got.Label, p, err, want)
			}
		}
	}
}

func TestNoProbability(t *testing.T) {
	for config, datum := range map[string]client.Datum{
		`{"edition": 3, "method": "PA", "converter": "auto"}`: {"x": 1},
		`{"edition": 3, "method": "adaptive"}`:                {"unknown": 1},
	} {
		if got, p, err := taught(t, config).PredictWithProbability(t.Context(), datum); err != nil || got.ID == "" || !math.IsNaN(p) {
			t.Errorf("%s: got %v, %v, %v", config, got, p, err)
		}
	}
}

func TestDropped(t *testing.T) {
	for edition, want := range map[string]string{"2": `{}`, "3": `{"id":600,"text":600,"x":0}`} {
		c := taught(t, `{"method": "adaptive", "columns": {"id": "ignored", "text": "number"}, "edition": `+edition+`}`)
		dropped, err := c.GetDropped(t.Context())
		if got, _ := json.Marshal(dropped); err != nil || string(got) != want {
			t.Errorf("edition %s: got %s, %v; want %s", edition, got, err, want)
		}
		if columns, err := c.GetColumns(t.Context()); err != nil || len(columns) != 3 {
			t.Errorf("edition %s: the columns are %v, %v", edition, columns, err)
		}
	}
}

// Neighboring long ids stay apart, whatever their type. One beyond 64 bits is refused.
func TestLongIDs(t *testing.T) {
	m, err := Open(Config{Type: "classifier", Text: `{"edition": 3, "method": "adaptive", "columns": {"id": "category"}}`})
	if err != nil {
		t.Fatal(err)
	}
	c := m.Classifier("")
	ids := map[string]any{
		"921282716561251189": int64(921282716561251189), "921282716561251190": json.Number("921282716561251190"),
		"-921282716561251189": int64(-921282716561251189), "18446744073709551615": uint64(math.MaxUint64),
	}
	for range 50 {
		for text := range ids {
			if _, err := c.Train(t.Context(), client.Example{Label: text, Data: client.Datum{"id": text}}); err != nil {
				t.Fatal(err)
			}
		}
	}
	for text, id := range ids {
		if got, err := c.Predict(t.Context(), client.Datum{"id": id}); err != nil || got.Label != text {
			t.Errorf("%s is %q, %v", text, got.Label, err)
		}
	}
	if _, err := c.Predict(t.Context(), client.Datum{"id": json.Number("18446744073709551616")}); err == nil {
		t.Error("an id of 65 bits is accepted")
	}
}
