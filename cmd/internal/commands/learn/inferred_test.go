package learn

import (
	"fmt"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/learner/embedded"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// declarationOf returns what the configuration m.json says about a column.
func declarationOf(t *testing.T, column string) string {
	t.Helper()
	config, err := os.ReadFile("m.json")
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(config), strconv.Quote(column)+": ")
	line, _, _ := strings.Cut(rest, "\n")
	withoutSyntax := strings.NewReplacer(`{"kind": `, "", `, "guessed": true`, "", `"`, "", "}", "")
	return withoutSyntax.Replace(strings.TrimSuffix(line, ","))
}

// every returns the texts of times that are some months and days apart.
func every(months, days int, layout string) func(int) string {
	return func(i int) string {
		return time.Date(2012, time.Month(1+i*months), 1+i*days, 0, 0, 0, 0, time.UTC).Format(layout)
	}
}

// counting returns the texts of numbers that grow by a step.
func counting(first, step int) func(int) string {
	return func(i int) string { return strconv.Itoa(first + i*step) }
}

func TestInferredDeclarations(t *testing.T) {
	const period, number, ignored = "time, notation: period", "number", "ignored"
	const labeled, clusters, anomalies = "--label y --linear", "--type clustering", "--type anomaly"
	clock := func(i int) string { return time.Unix(int64(i)*1237, 0).UTC().Format(time.TimeOnly) }
	repeatedID := func(i int) string { return strconv.Itoa(1000 + i%25*7) }
	for _, test := range []struct {
		name        string
		value       func(int) string
		model, want string
	}{
		{"x", every(1, 0, "2006-01"), labeled, period},
		{"x", every(1, 0, "Jan-06"), labeled, period},
		{"x", every(0, 1, "Jan-02"), labeled, ignored},
		{"x", every(0, 5, "Jan-02"), labeled, ignored},
		{"x", func(i int) string { return fmt.Sprintf("%d-W%02d", 2020+i/50, 1+i%50) }, labeled, period},
		{"x", func(i int) string { return fmt.Sprintf("%d-%d", 1000+i*9, 1+i%9) }, labeled, ignored},
		{"version", every(1, 0, "2006-1"), labeled, ignored},
		{"month", every(1, 0, "200601"), labeled, period},
		{"x", every(1, 0, "200601"), labeled, number},
		{"shipped", every(0, 1, "20060102"), labeled, "time, notation: ymd"},
		{"lot", every(0, 1, "20060102"), labeled, number},
		{"order date", counting(44562, 1), labeled, "time, notation: excel"},
		{"sales to date", counting(44562, 7), labeled, number},
		{"start", counting(1.6e9, 86400), clusters, "time"},
		{"shipped", counting(1.6e9, 86400), labeled, "time, zone: UTC"},
		{"rss", counting(1.6e9, 86400), anomalies, number},
		{"revenue", counting(1.6e9, 86400), labeled, number},
		{"x", counting(1.1e9, 1e7), labeled, number},

		{"x", counting(1960, 1), labeled, number},
		{"week", counting(1, 1), labeled, number},
		{"week", counting(1, 1), anomalies, ignored},
		{"x", counting(1, 1), labeled, ignored},

		{"CustomerID", counting(100, 7), labeled, ignored},
		{"Order No.", counting(100, 7), labeled, ignored},
		{"PAID", counting(100, 7), labeled, number},
		{"CustomerID", repeatedID, labeled, number},
		{"CustomerID", repeatedID, clusters, ignored},
		{"sensor_id", repeatedID, anomalies, "category"},

		{"x", clock, labeled, "number, notation: h:mm:ss"},
		{"x", clock, anomalies, ignored},
		{"x", played(23), labeled, "number, notation: m:ss"},
		{"x", played(59), labeled, "number, notation: m:ss"},
		{"x", withSeconds(8, 12), labeled, "number, notation: h:mm:ss"},
		{"x", withSeconds(0, 3), labeled, "number, notation: h:mm:ss"},
		{"x", func(i int) string { return played(12)(i) + " PM" }, labeled, "number, notation: h:mm:ss"},
		{"x", func(i int) string { return fmt.Sprint(8+i%3, ":30") }, labeled, "category"},

		{"x", func(i int) string { return fmt.Sprint(i*7%100, "%") }, labeled, number},
		{"x", func(i int) string { return fmt.Sprint(i*7%100, []string{"%", ""}[i%2]) }, labeled, "number, unit: %"},
		{"x", func(i int) string { return fmt.Sprint(i*70, "%") }, labeled, "number, unit: %"},
		{"x", func(i int) string { return fmt.Sprint(270+i*7%60, []string{"K", ""}[i%2]) }, labeled, "number, unit: K"},
		{"x", altitudes("m"), labeled, "number, unit: m"},
		{"x", altitudes("M"), labeled, "number, unit: M"},
		{"x", func(i int) string { return fmt.Sprint(1+i*7%60, []string{" kg", ""}[i%2]) }, labeled, "number, unit: kg"},
	} {
		folder(t, map[string]string{"t.csv": repeat(test.name+",z,y", 60, func(i int) string { return fmt.Sprint(test.value(i), ",", i%7, ",", i%13, ".5") })})
		resultOf(t, "", strings.Fields("t.csv --out m "+test.model)...)
		if got := declarationOf(t, test.name); got != test.want {
			t.Errorf("%s with %s, %s: %s, want %s", test.name, test.value(1), test.model, got, test.want)
		}
	}
}

// played returns durations of up to some minutes as players show them, of which every tenth is longer than an hour.
func played(minutes int) func(int) string {
	return func(i int) string {
		if i%10 == 0 {
			return fmt.Sprintf("1:%02d:03", i%60)
		}
		return fmt.Sprintf("%d:%02d", 1+i*7%minutes, i%60)
	}
}

// withSeconds returns times in some hours from the first on, of which every fifth has seconds.
func withSeconds(first, hours int) func(int) string {
	return func(i int) string {
		if i%5 == 0 {
			return fmt.Sprintf("%d:%02d:03", first+i%hours, i%60)
		}
		return fmt.Sprintf("%d:%02d", first+i%hours, i%60)
	}
}

// altitudes returns numbers of which every second has a unit. One of the others lacks its decimal point.
func altitudes(unit string) func(int) string {
	return func(i int) string {
		if i == 31 {
			return "190164"
		}
		return fmt.Sprint(400+i*31, []string{unit, ""}[i%2])
	}
}

// A value gets the answer of its plain number, from predict and from a server.
func TestSpellingsOfOneNumber(t *testing.T) {
	percent := func(i int) string { return fmt.Sprint(i, "%") }
	for _, test := range []struct {
		learned         func(int) string
		options, asked  string
		plain           float64
		onlyFromPredict bool
	}{
		{learned: func(i int) string { return strings.TrimPrefix(fmt.Sprintf("%d:%02d:30", i/70, i%70*6/7), "0:") }, asked: "55:09", plain: 3309},
		{learned: percent, asked: "64%", plain: 0.64},
		{learned: percent, options: "--config percent.json", asked: "64%", plain: 64},
		{learned: func(i int) string { return fmt.Sprint(float64(i) / 100) }, asked: "64 %", plain: 0.64},
		{learned: strconv.Itoa, asked: "64%", plain: 64, onlyFromPredict: true},
		{learned: counting(0, 20), asked: "$1,422.20", plain: 1422.2},
		{learned: func(i int) string { return fmt.Sprintf("%02d:%02d", i/5, i%5*12) }, asked: "2:30:05 PM", plain: 52205},
	} {
		folder(t, map[string]string{
			"t.csv":        repeat("x,y", 100, func(i int) string { return fmt.Sprint(test.learned(i*7%100), ",", i*7%100) }),
			"percent.json": `{"edition": 3, "method": "adaptive", "columns": {"x": {"kind": "number", "unit": "%"}}}`,
		})
		resultOf(t, "", strings.Fields("t.csv --label y --out m "+test.options)...)
		m, err := embedded.Open(embedded.Config{Type: "regression", Model: "m.jubatus"})
		if err != nil {
			t.Fatal(err)
		}
		served, err := m.Regression("").Estimate(t.Context(), client.Datum{"x": test.plain}, client.Datum{"x": test.asked})
		m.Close()
		if err != nil {
			t.Fatal(err)
		}

		rows, _ := predicted(t, "x,z\n"+strconv.Quote(test.asked)+",a\n", "m.jubatus", "-")
		got, _ := strconv.ParseFloat(rows[1][2], 64)
		want := float64(served[0])
		if want < 55 || want > 80 || math.Abs(got-want) > 0.01 || served[1] != served[0] && !test.onlyFromPredict {
			t.Errorf("%s %s: predict answers %v, and a server %v", test.asked, test.options, got, served)
		}
	}
}

// A model does not record the spelling of its target, so every run must read it alike.
func TestTargetInPercent(t *testing.T) {
	folder(t, map[string]string{"t.csv": repeat("x,y", 100, func(i int) string { return fmt.Sprint(i%20, ",", 5*(i%20), "%") })})
	for _, options := range []string{"--label y --linear", "--from t.jubatus --label y"} {
		resultOf(t, "", strings.Fields("t.csv "+options)...)
		rows, _ := predicted(t, "x\n10\n", "t.jubatus", "-")
		if got, _ := strconv.ParseFloat(rows[1][1], 64); math.Abs(got-50) > 2 {
			t.Errorf("%s: the estimate is %v, want 50", options, got)
		}
	}
}

func TestIntegersAreClassesIfTheyRepeat(t *testing.T) {
	for labels, want := range map[string]string{
		"150 180 240 300 360 210 270 330": "regression",
		"150 180 240 300 360 150 180 330": "regression",
		"150 180 240":                     "regression",
		"150 180 240 150 180 240":         "classifier",
		"0 1 2 1":                         "classifier",
		"0 1":                             "classifier",
	} {
		values := strings.Fields(labels)
		folder(t, map[string]string{"t.csv": repeat("x,y", len(values), func(i int) string { return fmt.Sprint(i*i, ",", values[i]) })})
		if got := resultOf(t, "", "t.csv", "--label", "y", "--linear").Type; got != want {
			t.Errorf("%s: %s, want %s", labels, got, want)
		}
	}
}

func TestSpellingsOfOneLabel(t *testing.T) {
	for _, test := range []struct{ labels, args, want string }{
		{"Yes|yes|yes|YES.|no", "", "yes|yes|yes|yes|no"},
		{"New York|New York|New\u00a0York|Rome", "", "New York|New York|New York|Rome"},
		{"a|A|Aa|AA", "", "a|A|Aa|AA"},
		{"Yes|yes", "--text y", "Yes|yes"},
		{"yes|Yes|no", "--from both.jubatus", "yes|Yes|no"},
	} {
		labels := strings.Split(test.labels, "|")
		folder(t, map[string]string{"t.csv": labeled(labels...)})
		resultOf(t, "", "t.csv", "--label", "y", "--text", "y", "--out", "both")
		resultOf(t, "", strings.Fields("t.csv --label y "+test.args)...)
		records, stderr := predicted(t, "", "t.jubatus", "t.csv")
		if got := strings.Join(lastColumn(records, 2)[:len(labels)], "|"); got != test.want || !strings.HasPrefix(stderr, "Right: 100") {
			t.Errorf("%s %s: the answers are %s\n%s", test.labels, test.args, got, stderr)
		}
	}
}

func TestLabelNAInJSON(t *testing.T) {
	for labels, skipped := range map[[3]string]int{{`"EMEA"`, `"APAC"`, `"NA"`}: 0, {`"EMEA"`, `"APAC"`, "null"}: 20, {`"YES"`, `"NO"`, `"NA"`}: 20} {
		folder(t, map[string]string{"t.jsonl": repeat("", 60, func(i int) string { return fmt.Sprintf(`{"x": %d, "y": %s}`, i%3, labels[i%3]) })})
		if p := resultOf(t, "", "t.jsonl", "--label", "y", "--linear"); p.Skipped != skipped {
			t.Errorf("%s: %d rows are left out, want %d", labels, p.Skipped, skipped)
		}
	}
}

func TestBlankRowGetsNoAnswer(t *testing.T) {
	folder(t, map[string]string{"t.csv": repeat("x,z,y", 40, func(i int) string { return fmt.Sprint(i%7, ",", i%3, ",", i%7) })})
	for _, typ := range []string{"classifier", "regression"} {
		resultOf(t, "", "t.csv", "--label", "y", "--linear", "--type", typ)
		rows, stderr := predicted(t, "x,z,y\n,,3\n1,2,1\n", "t.jubatus", "-")
		if strings.Join(rows[1][3:], "") != "" || rows[2][3] == "" || !strings.Contains(stderr, "This is for 1 rows") {
			t.Errorf("%s: %q\n%s", typ, rows, stderr)
		}
	}
}

// Only the times of events sort ratings, not those that belong to a user or an item.
func TestRatingsAreSortedByTheirTimes(t *testing.T) {
	recommended := func(event, hour func(row int) int) [][]string {
		folder(t, map[string]string{"users.csv": "user\nu1\nu2\n", "log.csv": repeat("user,item,at", 200, func(row int) string {
			i := event(row)
			return fmt.Sprint("u", i%23, ",i", i/10+i%3, ",", hourIn(time.DateTime, hour(i)))
		})})
		resultOf(t, "", strings.Fields("log.csv --user user --item item")...)
		rows, _ := predicted(t, "", "log.jubatus", "users.csv")
		return rows
	}

	same := func(i int) int { return i }
	want := recommended(same, same)
	for name, got := range map[string][][]string{
		"newest first":  recommended(func(row int) int { return 199 - row }, same),
		"shuffled":      recommended(func(row int) int { return row * 37 % 200 }, same),
		"registrations": recommended(same, func(i int) int { return i % 23 }),
		"releases":      recommended(same, func(i int) int { return 100 - i/10 - i%3 }),
	} {
		if !slices.EqualFunc(got, want, slices.Equal) {
			t.Errorf("%s: %v, want %v", name, got, want)
		}
	}
}

func TestRatingZero(t *testing.T) {
	folder(t, map[string]string{"users.csv": "user\nu0\n", "t.csv": repeat("user,item,stars", 30, func(i int) string {
		return fmt.Sprint("u", i/3, ",i", i%3, ",", min(i, 4+i%2))
	})})
	for zero, want := range map[string]string{"dislike": "", "unrated": "i0"} {
		resultOf(t, "", strings.Fields("t.csv --user user --item item --rating stars --zero "+zero)...)
		if rows, _ := predicted(t, "", "t.jubatus", "users.csv", "--top", "1"); rows[1][1] != want {
			t.Errorf("%s: %q, want %q", zero, rows[1], want)
		}
	}
}
