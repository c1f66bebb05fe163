package learn

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// predict gives the rows of a later file the scores that learning gives them, and both name the reason for an alarm.
func TestPredictFollowsSeries(t *testing.T) {
	const learned, all, spike = 900, 1500, 1450
	var rows []string
	r, start := rand.New(rand.NewPCG(1, 1)), time.Date(2024, 5, 1, 0, 0, 0, 0, time.UTC)
	for i := range all {
		x := 50 + 30*math.Sin(float64(i)/40) + r.NormFloat64()
		if i == spike {
			x = 900
		}
		rows = append(rows, fmt.Sprintf("%s,%.2f", start.Add(time.Duration(i)*time.Minute).Format(time.DateTime), x))
	}
	folder(t, map[string]string{"a.csv": csvOf("at,=cpu", rows[:learned]), "b.csv": csvOf("at,=cpu", rows[learned:])})
	resultOf(t, "", "a.csv", "--type", "anomaly")
	saved := content(t, "a.jubatus")

	records, _ := predicted(t, "", "a.jubatus", "b.csv", "--explain")
	alarms := slices.DeleteFunc(records[1:], func(record []string) bool { return record[3] == "" })
	if len(alarms) == 0 || len(alarms) > 3 || content(t, "a.jubatus") != saved {
		t.Fatalf("the alarms are %q, or the model file has changed", alarms)
	}
	last := alarms[len(alarms)-1]
	expect(t, last[3], "'=cpu is 900, far from its mean of ")

	score, _ := strconv.ParseFloat(last[2], 64)
	_, stdout, _ := execute("", "b.csv", "--from", "a.jubatus")
	line := spike - learned + 2
	expect(t, stdout, fmt.Sprintf("%d   %.3g\n", line, score), fmt.Sprintf("%d: %s\n", line, last[3][1:]))
}

func TestPredictRowByRowListsALastingFault(t *testing.T) {
	const learned, healthy, faulty = 1200, 50, 50
	var rows []string
	r, start := rand.New(rand.NewPCG(1, 1)), time.Date(2024, 5, 1, 0, 0, 0, 0, time.UTC)
	for i := range learned + healthy + faulty {
		x := 20 + r.NormFloat64()
		if i >= learned+healthy {
			x += 50
		}
		rows = append(rows, fmt.Sprintf("%s,%.2f", start.Add(time.Duration(i)*time.Minute).Format(time.DateTime), x))
	}
	folder(t, map[string]string{"a.csv": csvOf("at,cpu", rows[:learned]), "b.csv": csvOf("at,cpu", rows[learned:])})
	resultOf(t, "", "a.csv", "--type", "anomaly")

	alarms := func(options ...string) (n int, summary string) {
		records, summary := predicted(t, "", append([]string{"a.jubatus", "b.csv", "--explain"}, options...)...)
		return len(slices.DeleteFunc(records[1:], func(record []string) bool { return record[3] == "" })), summary
	}
	n, summary := alarms()
	if n != 1 {
		t.Errorf("the fault raises %d alarms in its series", n)
	}
	expect(t, summary, "a lasting fault raises one alarm", "--row_by_row")

	if n, summary := alarms("--row_by_row"); n != faulty || strings.Contains(summary, "one alarm") {
		t.Errorf("row by row, there are %d alarms, and the summary is %q", n, summary)
	}
}

// Each pair of a shop and a till has its own series, which are too many and too irregular.
func TestWarningAboutDroppedPoints(t *testing.T) {
	header, numbers := "at,shop,till", ""
	for i := range 101 {
		header += fmt.Sprint(",load", i)
		numbers += fmt.Sprintf(",%d.5", i%7)
	}
	table := func(rows int) string {
		r := rand.New(rand.NewPCG(1, 1))
		return repeat(header, rows, func(i int) string {
			return fmt.Sprintf("2024-05-10 %02d:%02d,s%d,t%d%s", i/60, i%60, r.IntN(17), r.IntN(19), numbers)
		})
	}
	folder(t, map[string]string{"few.csv": table(10), "many.csv": table(1000)})

	for file, warns := range map[string]bool{"few.csv": false, "many.csv": true} {
		if _, _, stderr := execute("", file, "--type", "anomaly"); strings.Contains(stderr, "numbers were compared with other rows") != warns {
			t.Errorf("%s: %s", file, stderr)
		}
	}
}
