package quality

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/learner/embedded"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// generate returns n rows.
func generate(n int, row func(i int, r *rand.Rand) observation) (rows []observation) {
	r := rand.New(rand.NewPCG(1, 2))
	for i := range n {
		rows = append(rows, row(i, r))
	}
	return rows
}

// The recommended classifier learns from data with the usual defects. The last 500 rows have none.
func TestUntidyData(t *testing.T) {
	const learned = 2000
	for name, spoil := range map[string]func(i int, d client.Datum) (temp any){
		"sometimes missing":  func(i int, d client.Datum) any { return when(i%6 == 0, nil, d["temp"]) },
		"added later":        func(i int, d client.Datum) any { return when(i < 500, nil, d["temp"]) },
		"away lately":        func(i int, d client.Datum) any { return when(i > 1600, "NA", d["temp"]) },
		"early outliers":     func(i int, d client.Datum) any { return when(i == 2 || i == 5, -12345, d["temp"]) },
		"sentinels":          func(i int, d client.Datum) any { return when(i%3 == 0, -999, d["temp"]) },
		"sentinels at first": func(i int, d client.Datum) any { return when(i < 100, -999, d["temp"]) },
		"zeros":              func(i int, d client.Datum) any { return when(i%10 == 0, 0, d["temp"]) },
		"strings":            func(_ int, d client.Datum) any { return fmt.Sprint(d["temp"]) },
		"ids":                func(i int, d client.Datum) any { d["id"] = fmt.Sprint("k", i); return d["temp"] },
	} {
		rows := generate(learned+500, func(i int, r *rand.Rand) observation {
			temp := 37.5 + r.NormFloat64()
			d := client.Datum{"temp": temp, "x": r.NormFloat64()}
			if i < learned {
				d["temp"] = spoil(i, d)
			}
			return observation{fmt.Sprint(temp > 37.5), d}
		})
		if got := answers(t, "adaptive", rows, learned); got < 0.95 {
			t.Errorf("%s: accuracy %.3f, want 0.95", name, got)
		}
	}
}

func when(condition bool, then, otherwise any) any {
	if condition {
		return then
	}
	return otherwise
}

func TestHourOfTime(t *testing.T) {
	rows := generate(300, func(i int, _ *rand.Rand) observation {
		at := time.Unix(1704067200+25639*int64(i), 0).In(time.FixedZone("", 9*3600))
		return observation{fmt.Sprint(at.Hour() >= 8 && at.Hour() < 20), client.Datum{"time": at.Format(time.RFC3339)}}
	})
	if got := answers(t, "adaptive", rows, 200); got < 0.95 {
		t.Errorf("accuracy %.3f, want 0.95", got)
	}
}

// A mistyped year does not harm the later estimates of a growing target whose noise is 5.
func TestWildTime(t *testing.T) {
	errorWith := func(years int) float64 {
		rows := generate(1090, func(i int, r *rand.Rand) observation {
			day := time.Date(2024, 1, 1+i, 0, 0, 0, 0, time.UTC)
			sales := 200 + 0.3*float64(i) + 5*r.NormFloat64()
			if isWeekend := day.Weekday()%6 == 0; isWeekend {
				sales += 30
			}
			if i == 500 {
				day = day.AddDate(years, 0, 0)
			}
			return observation{fmt.Sprint(sales), client.Datum{"day": day.Format(time.DateOnly)}}
		})
		return estimates(t, "adaptive", rows, 1000)
	}
	if right, wrong := errorWith(0), errorWith(100); wrong > 1.1*right {
		t.Errorf("RMSE %.3f with a mistyped year, %.3f without", wrong, right)
	}
}

// The forecast of a steady rise continues and levels off, in both directions and at any distance.
func TestDistantForecast(t *testing.T) {
	c := inProcess(t, "regression", "adaptive").Regression("")
	on := func(days int) client.Datum {
		return client.Datum{"day": time.Date(2024, 1, 1+days, 0, 0, 0, 0, time.UTC).Format(time.DateOnly)}
	}
	r := rand.New(rand.NewPCG(1, 2))
	for day := range 90 {
		_, err := c.Train(t.Context(), client.Observation{Value: 5000 + 2*float64(day) + 3*r.NormFloat64(), Data: on(day)})
		must(t, err)
	}

	const week, tolerance, furthest = 7, 30, 2000
	for _, direction := range []int{1, -1} {
		best := 0.0 // the largest change so far in the trend's direction
		for weeks := 0; weeks < 100000; weeks += 1 + weeks/50 {
			day := on(45 + direction*weeks*week)
			values, err := c.Estimate(t.Context(), day)
			must(t, err)

			change := float64(direction) * (values[0] - 5090)
			if change < best-tolerance || change > furthest {
				t.Fatalf("%v: the estimate has changed by %.0f, and earlier by %.0f", day, change, best)
			}
			best = max(best, change)
		}
		if best < 250 {
			t.Errorf("direction %d: the estimate changes by only %.0f", direction, best)
		}
	}
}

// Neither an id column nor early outliers among the targets harm a regression whose noise is 1.
func TestUntidyRegression(t *testing.T) {
	rows := generate(2500, func(i int, r *rand.Rand) observation {
		kind := r.IntN(3)
		target := when(i == 2 || i == 5, -9999, []float64{10, 20, 60}[kind]+r.NormFloat64())
		return observation{fmt.Sprint(target), client.Datum{"kind": "abc"[kind : kind+1], "id": fmt.Sprintf("k%x", r.Uint64())}}
	})
	if got := estimates(t, "adaptive", rows, 2000); got > 1.5 {
		t.Errorf("RMSE %.3f, want 1.5", got)
	}
}

// One example of each label is enough, and the spelling of words does not matter.
func TestFirstExamples(t *testing.T) {
	rows := []observation{{"spam", client.Datum{"t": "cheap pills café"}}, {"ham", client.Datum{"t": "see you soon"}},
		{"good", client.Datum{"t": "A+"}}, {"worse", client.Datum{"t": "A-"}}}
	for text, label := range map[string]string{"Pills": "spam", "pills!": "spam", "cheap\u00a0pills": "spam", "CAFE\u0301": "spam",
		"ｐｉｌｌｓ": "spam", "Soon.": "ham", "a+": "good", "a-": "worse"} {
		if answers(t, "adaptive", append(rows[:4:4], observation{label, client.Datum{"t": text}}), 4) != 1 {
			t.Errorf("%q is not %s", text, label)
		}
	}
}

func TestRatesOfCategories(t *testing.T) {
	m, err := embedded.Open(embedded.Config{Type: "classifier", Text: `{"edition":3,"method":"adaptive","parameter":{"probabilities":true}}`})
	if err != nil {
		t.Fatal(err)
	}
	defer m.Close()
	ads, rates, r := []string{"a", "17", "red shoes"}, []float64{0.01, 0.05, 0.2}, rand.New(rand.NewPCG(1, 2))
	examples := make([]client.Example, 30000)
	for i := range examples {
		examples[i] = client.Example{Label: fmt.Sprint(r.Float64() < rates[i%3]), Data: client.Datum{"ad": ads[i%3]}}
	}
	if _, err := m.Classifier("").Train(t.Context(), examples...); err != nil {
		t.Fatal(err)
	}
	for i, ad := range ads {
		scores, err := m.Classifier("").Classify(t.Context(), client.Datum{"ad": ad})
		if err != nil || math.Abs(scores[0][1].Score-rates[i]) > 0.01+rates[i]/5 {
			t.Errorf("%s: %v, %v; want the rate %v", ad, scores, err, rates[i])
		}
	}
}

// Without a known key, predict has no answer, but its datum can still be learned.
func TestNoKnownKey(t *testing.T) {
	ctx, known, unknown := t.Context(), client.Datum{"x": 1}, client.Datum{"y": 1, "x": "NA"}
	c := inProcess(t, "classifier", "adaptive").Classifier("")
	if _, err := c.Train(ctx, client.Example{Label: "a", Data: known}); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Explain(ctx, unknown); err == nil || !strings.Contains(err.Error(), "no key of the datum is known") {
		t.Errorf("explain: %v", err)
	}
	p, err := c.Predict(ctx, unknown)
	if err != nil || p.Label != "" || len(p.Scores) > 0 {
		t.Errorf("predict: %+v, %v", p, err)
	}
	if _, err := c.Label(ctx, p.ID, "b"); err != nil {
		t.Fatal(err)
	}
	if columns, err := c.GetColumns(ctx); err != nil || fmt.Sprint(columns) != "[{x number false 1 1 1 0 []} {y number false 1 1 1 0 []}]" {
		t.Errorf("columns: %v, %v", columns, err)
	}

	r := inProcess(t, "regression", "adaptive").Regression("")
	if _, err := r.Train(ctx, client.Observation{Value: 3, Data: known}); err != nil {
		t.Fatal(err)
	}
	v, err := r.Predict(ctx, unknown)
	if err != nil || !math.IsNaN(v.Value) {
		t.Errorf("predict: %+v, %v", v, err)
	}
	if off, err := r.Label(ctx, v.ID, 5); err != nil || off != 2 {
		t.Errorf("label: %v, %v", off, err)
	}
}
