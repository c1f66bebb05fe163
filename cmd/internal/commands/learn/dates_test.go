package learn

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/learner/embedded"
	"github.com/jubatus/jubatus-go/rpc/client"
)

const (
	germanTime   = "02.01.2006 15:04"
	americanTime = "1/2/06 3:04 PM"
	serialTime   = "serial"
)

// hourIn returns the text of an hour of 2023 in a layout.
func hourIn(layout string, hour int) string {
	if layout == serialTime {
		return fmt.Sprintf("%.5f", 44927+float64(hour)/24)
	}
	return time.Date(2023, 1, 1, hour, 0, 0, 0, time.UTC).Format(layout)
}

// loads returns a table with a row for every seventh hour. The first 41 rows do not prove the order of day and month.
func loads(rows int, layouts ...string) string {
	return repeat("at;size;load", rows, func(i int) string {
		return fmt.Sprint(hourIn(layouts[i%len(layouts)], 7*i), ";", i%5, ";", 7*i%24+i%5)
	})
}

// answersTo returns the output of predict without its first column, and its warnings.
func answersTo(t *testing.T, args string) (answers, warnings string) {
	t.Helper()
	rows, warnings := predicted(t, "", strings.Fields(args)...)
	for _, row := range rows {
		answers += fmt.Sprintln(row[1:])
	}
	return answers, warnings
}

func TestNotationsGiveTheAnswersOfISO(t *testing.T) {
	folder(t, map[string]string{
		"iso.csv": loads(120, time.DateTime), "german.csv": loads(120, germanTime), "american.csv": loads(120, americanTime),
		"mixed.csv": loads(120, time.DateTime, americanTime), "serial.csv": loads(120, serialTime),
		"second.json": `{"edition": 2, "method": "adaptive"}`,
	})
	for _, model := range []string{"--label load --linear", "--label load --config second.json", "--type anomaly", "--type clustering"} {
		iso := resultOf(t, "", strings.Fields("iso.csv --out iso "+model)...)
		want, _ := answersTo(t, "iso.jubatus iso.csv")

		for file, options := range map[string]string{"german.csv": "", "american.csv": "--time 1", "mixed.csv": "", "serial.csv": "--dates excel"} {
			p := resultOf(t, "", strings.Fields(file+" --out local "+model+" "+options)...)
			if len(p.Warnings) != len(iso.Warnings) || p.OrderedBy != iso.OrderedBy {
				t.Errorf("%s %s: ordered by %q, with the warnings %q", file, model, p.OrderedBy, p.Warnings)
			}
			for _, queries := range []string{file, "iso.csv"} {
				if got, _ := answersTo(t, "local.jubatus "+queries); got != want {
					t.Errorf("%s %s: %s gets\n%.200s\nwant\n%.200s", file, model, queries, got, want)
				}
			}
		}
	}
}

func TestServerReadsTheNotation(t *testing.T) {
	folder(t, map[string]string{"german.csv": loads(60, germanTime), "serial.csv": loads(60, serialTime), "second.json": `{"edition": 2, "method": "adaptive"}`})
	for _, method := range []string{"--linear", "--config second.json"} {
		for file, value := range map[string]any{"german.csv": " 2/1/23 6 PM", "serial.csv --dates at=excel": 44928.75} {
			resultOf(t, "", strings.Fields(file+" --label load --out m --zone Asia/Tokyo "+method)...)
			m, err := embedded.Open(embedded.Config{Type: "regression", Model: "m.jubatus"})
			if err != nil {
				t.Fatal(err)
			}

			got, err := m.Regression("").Estimate(t.Context(),
				client.Datum{"at": value}, client.Datum{"at": "2023-01-02T09:00:00Z"}, client.Datum{"at": "2023-02-01T09:00:00Z"})
			m.Close()
			if err != nil || got[0] != got[1] || got[0] == got[2] {
				t.Errorf("%s %s: the estimates are %v, %v", file, method, got, err)
			}
		}
	}
}

func TestDatesThatStayTexts(t *testing.T) {
	folder(t, map[string]string{
		"long.csv":     loads(60, germanTime),
		"versions.csv": repeat("v;load", 60, func(i int) string { return fmt.Sprint("1.", 13+i%4, ".10;", i%17) }),
		"first.json":   `{"edition": 1, "method": "adaptive"}`,
	})
	for _, test := range [][2]string{
		{"versions.csv", "--text"},
		{"long.csv --dates none", "--dates dmy"},
		{"long.csv --config first.json", "2024-05-31"},
		{"long.csv --zone none", "--dates dmy"},
		{"long.csv --from m.jubatus --dates at=dmy", "has no effect"},
	} {
		p := resultOf(t, "", strings.Fields(test[0]+" --label load --out m")...)
		config, err := os.ReadFile("m.json")
		if err != nil || strings.Contains(string(config), `"time"`) || !strings.Contains(fmt.Sprint(p.Warnings), test[1]) {
			t.Errorf("%s: %v; warnings %q, configuration %s", test[0], err, p.Warnings, config)
		}
	}
}

func TestLaterFilesHaveTheModelsNotation(t *testing.T) {
	folder(t, map[string]string{
		"short.csv": loads(40, germanTime), "short-iso.csv": loads(40, time.DateTime),
		"american.csv": loads(60, americanTime), "iso.csv": loads(60, time.DateTime),
	})
	resultOf(t, "", strings.Fields("short.csv --label load --linear --dates dmy --out m")...)
	for file, iso := range map[string]string{"short.csv": "short-iso.csv", "american.csv": "iso.csv"} {
		want, _ := answersTo(t, "m.jubatus "+iso)
		got, warnings := answersTo(t, "m.jubatus "+file)
		if got != want || strings.Contains(warnings, "notation mdy") != (file == "american.csv") {
			t.Errorf("%s gets\n%.200s\nwant\n%.200s\n%s", file, got, want, warnings)
		}
	}
}

func TestWrongDatesOptions(t *testing.T) {
	folder(t, map[string]string{"short.csv": loads(40, germanTime), "long.csv": loads(60, germanTime), "serial.csv": loads(60, serialTime)})
	for args, want := range map[string]string{
		"long.csv --label load --dates german":                   "--dates is dmy",
		"long.csv --label load --dates when=dmy":                 `no column "when"`,
		"long.csv --label load --dates mdy":                      `"13.01.2023 06:00" in the column "at" is no time in the notation mdy`,
		"long.csv --label load --dates excel":                    "no column with serial numbers",
		"serial.csv --label load --time at":                      "add --dates excel",
		"short.csv --type anomaly --time at":                     "--dates dmy",
		"short.csv --user size --item load --time at":            "--dates dmy",
		"long.csv --user size --item load --time at --dates mdy": "no time in the notation mdy",
	} {
		if code, _, stderr := execute("", strings.Fields(args)...); code == 0 || !strings.Contains(stderr, want) {
			t.Errorf("%s: code %d, %s; want %s", args, code, stderr, want)
		}
	}
}

func TestRatingsAreSortedInAnyNotation(t *testing.T) {
	var want [][]string
	for _, layout := range []string{time.DateTime, germanTime, americanTime} {
		folder(t, map[string]string{"users.csv": "user\nu1\nu2\n", "log.csv": repeat("user;item;at", 200, func(row int) string {
			i := row * 37 % 200
			return fmt.Sprint("u", i%23, ";i", i/10+i%3, ";", hourIn(layout, 7*i))
		})})
		resultOf(t, "", strings.Fields("log.csv --user user --item item --time at")...)
		got, _ := predicted(t, "", "log.jubatus", "users.csv")
		if want == nil {
			want = got
		}
		if !slices.EqualFunc(got, want, slices.Equal) {
			t.Errorf("%s gives %v, want %v", layout, got, want)
		}
	}
}

// Only the events prove the order. Every other click is too late.
func TestOutcomesInANotation(t *testing.T) {
	var want string
	for _, layout := range []string{time.DateTime, germanTime} {
		folder(t, map[string]string{
			"views.csv":  repeat("id;at;size", 60, func(i int) string { return fmt.Sprint("v", i, ";", hourIn(layout, 7*i), ";", i%5) }),
			"clicks.csv": repeat("id;at", 30, func(i int) string { return fmt.Sprint("v", i, ";", hourIn(layout, 7*i+24+i%2*48)) }),
		})
		code, _, got := execute("", strings.Fields("views.csv --label y --outcomes clicks.csv --on id --within 2d --otherwise no --time at --ignore_silence")...)
		if want == "" {
			want = got
		}
		if code != 0 || got != want || !strings.Contains(got, "15") {
			t.Errorf("%s: code %d, %s\nwant %s", layout, code, got, want)
		}
	}
}

func TestDateFarFromAllOthersIsNamed(t *testing.T) {
	for _, c := range []struct{ layout, stray string }{{time.DateTime, "2032-01-15 10:00:00"}, {germanTime, "15.01.1923 10:00"}} {
		right := loads(120, c.layout)
		folder(t, map[string]string{"right.csv": right, "wrong.csv": strings.Replace(right, hourIn(c.layout, 7*50), c.stray, 1)})

		for file, want := range map[string]int{"right.csv": 0, "wrong.csv": 1} {
			warnings := strings.Join(resultOf(t, "", file, "--label", "load", "--linear").Warnings, "\n")
			named := fmt.Sprintf(`52: %q in the column "at" is far from the other times, which are from 2023-01-01 to 2023-02-04`, c.stray)
			if strings.Count(warnings, "is far from") != want || strings.Count(warnings, named) != want {
				t.Errorf("%s with %s has the warnings %q", file, c.stray, warnings)
			}
		}
	}
}

// A sample of 2,000 rows is used to rule out strays, but one that it lacks is still found.
func TestSingleStrayDateAmongManyIsNamed(t *testing.T) {
	for _, c := range []struct {
		layout, date string
		isStray      bool
	}{
		{time.DateTime, "2027-01-15 10:00:00", false},
		{time.DateTime, "2033-01-15 10:00:00", true},
		{time.DateTime, "2017-01-15 10:00:00", true},
		{germanTime, "15.01.2033 10:00", true},
	} {
		folder(t, map[string]string{"loads.csv": strings.Replace(loads(6000, c.layout), hourIn(c.layout, 7*50), c.date, 1)})
		warnings := strings.Join(resultOf(t, "", "loads.csv", "--label", "load", "--linear").Warnings, "\n")
		if strings.Contains(warnings, fmt.Sprintf(`52: %q in the column "at" is far from`, c.date)) != c.isStray {
			t.Errorf("%s has the warnings %q", c.date, warnings)
		}
	}
}
