package learn

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"
)

func TestCompactDates(t *testing.T) {
	day := func(i int) time.Time { return time.Date(2024, 1, 1+i, 0, 0, 0, 0, time.UTC) }
	sales := func(header, format, layout string) string {
		return repeat(header, 100, func(i int) string { return fmt.Sprintf(format, day(i).Format(layout), 100.5+float64(i%7)) })
	}
	folder(t, map[string]string{
		"days.csv":    sales("at,sold", "%s,%v", "20060102"),
		"minutes.csv": sales("at,sold", "%s,%v", "200601021504"),
		"days.jsonl":  sales("", `{"at": %s, "sold": %v}`, "20060102"),
		"amounts.csv": repeat("at,sold", 100, func(i int) string { return fmt.Sprint(20240101+7*i, ",", 100.5+float64(i%7)) }),
	})

	for file, areDates := range map[string]bool{"days.csv": true, "minutes.csv": true, "days.jsonl": true, "amounts.csv": false} {
		resultOf(t, "", file, "--label", "sold", "--linear", "--out", "m", "--dates", "none")

		// A model that has learned numbers keeps getting them.
		want, _ := answersTo(t, "m.jubatus "+file)
		if got, _ := answersTo(t, "m.jubatus --dates ymd "+file); fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("%s: --dates changes the answers of a model of numbers", file)
		}

		resultOf(t, "", file, "--label", "sold", "--linear", "--out", "m")
		if config, err := os.ReadFile("m.json"); err != nil || strings.Contains(string(config), `"ymd"`) != areDates {
			t.Errorf("%s: the configuration is %s, %v", file, config, err)
		}
	}
}
