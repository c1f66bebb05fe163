package learn

import (
	"fmt"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/learner/embedded"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// widen writes a number with full-width characters.
func widen(number string) string {
	return strings.Map(func(r rune) rune { return r - '0' + '０' }, number)
}

func TestFullWidthDigitsInFiles(t *testing.T) {
	// scores returns a table in which every third row is spelled by a function.
	scores := func(spell func(string) string) string {
		return repeat("score\tprice\tgrade", 90, func(i int) string {
			fields := []string{fmt.Sprint(float64(i%41-9) / 2), fmt.Sprintf("%d,%03d.5", 1+i%5, i), fmt.Sprint(i % 4)}
			for j := range fields {
				if i%3 == 0 {
					fields[j] = spell(fields[j])
				}
			}
			return strings.Join(fields, "\t")
		})
	}
	folder(t, map[string]string{"narrow.tsv": scores(strings.Clone), "wide.tsv": scores(widen)})

	for _, label := range []string{"price", "grade"} {
		want := resultOf(t, "", "narrow.tsv", "--label", label, "--linear")
		got := resultOf(t, "", "wide.tsv", "--label", label, "--linear")
		if got.Type != want.Type || got.Results[0].Learned != want.Results[0].Learned || len(got.Warnings) != len(want.Warnings) {
			t.Errorf("%s: got %+v, want %+v", label, got, want)
		}
	}
}

// floors is a table in which every nth value of the column x has full-width digits.
func floors(n int) string {
	return repeat("x,y", 200, func(i int) string {
		x := fmt.Sprint(i * 7 % 8)
		if i%n == 0 {
			x = widen(x)
		}
		return x + []string{",a", ",b"}[i%2]
	})
}

func TestFullWidthDigitsAreNumbers(t *testing.T) {
	for _, options := range []string{"--linear", "--config second.json"} {
		for _, every := range []int{1, 3, 40} {
			folder(t, map[string]string{"t.csv": floors(every), "second.json": `{"edition": 2, "method": "adaptive"}`})
			result := resultOf(t, "", strings.Fields("t.csv --label y "+options)...)
			if kind := kinds(t, "t.jubatus")["x"]; kind != "number" || len(result.Warnings) > 0 {
				t.Errorf("%s, one in %d: the kind is %s, with the warnings %q", options, every, kind, result.Warnings)
			}
		}
	}
}

// A stored model may have learned such a column as texts.
func TestFullWidthDigitsOfStoredModel(t *testing.T) {
	const first = `{"method": "PA", "converter": {"string_rules": [{"key": "*", "type": "str", "sample_weight": "bin", "global_weight": "bin"}]}}`
	for _, options := range []string{"--linear", "--config first.json"} {
		folder(t, map[string]string{"t.csv": floors(1), "first.json": first})
		resultOf(t, "", strings.Fields("t.csv --label y --text x "+options)...)

		_, summary := predicted(t, "", "t.jubatus", "t.csv", "--label", "y")
		expect(t, summary, "Right: 100.0 %")
		if learned := resultOf(t, "", strings.Fields("t.csv --label y --from t.jubatus")...).Results[0].Learned; learned.Accuracy != 1 {
			t.Errorf("%s: the continued model has the result %+v", options, learned)
		}
	}
}

func TestFullWidthDigitsInCalls(t *testing.T) {
	for _, edition := range []string{"2", "3"} {
		for _, columns := range []string{"", `, "columns": {"x": "number"}`} {
			config := `{"edition": ` + edition + `, "method": "adaptive"` + columns + "}"
			m, err := embedded.Open(embedded.Config{Type: "regression", Text: config})
			if err != nil {
				t.Fatal(err)
			}
			defer m.Close()

			model := m.Regression("")
			for i := range 200 {
				row := client.Datum{"x": float64(i%40 - 20), "floor": []string{"９", "roof"}[i%2], "z": i % 3}
				if _, err := model.Train(t.Context(), client.Observation{Value: float64(i%40 + 30*(i%2)), Data: row}); err != nil {
					t.Fatal(err)
				}
			}

			y, err := model.Estimate(t.Context(), client.Datum{"x": "-12.5", "floor": "roof", "z": 1}, client.Datum{"x": "－１２．５", "floor": "roof", "z": 1})
			if err != nil || y[0] != y[1] {
				t.Errorf("%s: got %v, %v", config, y, err)
			}
			if all, err := model.GetColumns(t.Context()); err != nil || all[0].Key != "floor" || len(all[0].Values) != 2 {
				t.Errorf("%s: the categories have changed: %+v, %v", config, all, err)
			}
		}
	}
}
