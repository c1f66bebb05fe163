package learn

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestOrder(t *testing.T) {
	// Only the last fifth has the labels c and d.
	table := repeat("at,x,y", 200, func(i int) string {
		return fmt.Sprintf("%s,%d,%c", time.Unix(int64(i)*3600, 0).UTC().Format(time.RFC3339), i%2, 'a'+i%2+i/160*2)
	})
	folder(t, map[string]string{"t.csv": table, "2.conf": second, "3.conf": third,
		"sorted.csv": repeat("x,y", 100, func(i int) string { return fmt.Sprintf("%d,%c", i%7, 'a'+i/50) })})
	for options, want := range map[string]string{
		"t.csv --config 3.conf":                   "true at [c d]",
		"t.csv --config 3.conf --ignore at":       "true at [c d]",
		"t.csv --config 3.conf --keep_order":      "false at [c d]",
		"t.csv --config 2.conf":                   "false at [c d]",
		"sorted.csv --config 2.conf":              "true  [a b]",
		"sorted.csv --config 3.conf":              "true  [a b]",
		"sorted.csv --config 3.conf --keep_order": "false  [b]",
	} {
		p := resultOf(t, "", append(strings.Fields(options), "--label", "y", "--test", "20%")...)
		var labels []string
		for _, l := range p.Results[0].Labels {
			labels = append(labels, l.Label)
		}
		if got := fmt.Sprint(p.Shuffled, " ", p.OrderedBy, " ", labels); got != want {
			t.Errorf("%s: %s, want %s", options, got, want)
		}
	}
	var answers []string
	for _, options := range [][]string{nil, nil, {"--keep_order"}} {
		_, stdout, _ := execute("", append(options, "t.csv", "--label", "y", "--config", "3.conf")...)
		if !strings.Contains(stdout, "40 of the latest rows by at") || strings.Contains(stdout, "few rows") {
			t.Errorf("%q:\n%s", options, stdout)
		}
		got, _ := predicted(t, "", "t.jubatus", "t.csv")
		answers = append(answers, fmt.Sprint(got))
	}
	if answers[0] != answers[1] || answers[0] == answers[2] {
		t.Error("the answers must be the same in each run, and differ with --keep_order")
	}
}
