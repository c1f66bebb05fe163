package learn

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/kafkatest"
)

// Each refusal names its cause and writes no file, and its option makes the command succeed.
func TestAmbiguousInputIsRefused(t *testing.T) {
	table := func(header string, row func(i int) string) string { return repeat(header, 60, row) }
	withValues := func(values ...string) string {
		return table("x,y", func(i int) string { return fmt.Sprint(values[i%len(values)], ",", i%2) })
	}
	withTarget := func(code, step int) string {
		return table("x,y", func(i int) string {
			if i%10 == 3 {
				return fmt.Sprint(i%7, ",", code)
			}
			return fmt.Sprint(i%7, ",", i*step)
		})
	}
	ratings := func(stars func(i int) int) string {
		return table("u,i,r", func(i int) string { return fmt.Sprint("u", i%30/3, ",i", i%3, ",", stars(i)) })
	}
	folder(t, map[string]string{
		"plain.csv":    table("living area,z,y", func(i int) string { return fmt.Sprint(i%9, ",", i%5, ",", i%2) }),
		"renamed.csv":  table("area,z,y", func(i int) string { return fmt.Sprint(i%9, ",", i%5, ",", i%2) }),
		"unproven.csv": loads(40, germanTime),
		"swapped.csv": repeat("at,y", 120, func(i int) string {
			day := time.Date(2023, 1, 1+i, 0, 0, 0, 0, time.UTC)
			if day.Day() <= 12 {
				return fmt.Sprintf("2023-%02d-%02d,%d", day.Day(), day.Month(), i%2)
			}
			return fmt.Sprint(day.Format("02/01/2006"), ",", i%2)
		}),
		"central.csv":   table("at,y", func(i int) string { return fmt.Sprintf("2023-01-%02d 10:00:00 CST,%d", 1+i%28, i%2) }),
		"pacific.csv":   table("at,y", func(i int) string { return fmt.Sprintf("2023-01-%02d 10:00:00 PST,%d", 1+i%28, i%2) }),
		"berlin.csv":    table("at,y", func(i int) string { return fmt.Sprintf("2023-01-%02d 10:00:00 Europe/Berlin,%d", 1+i%28, i%2) }),
		"regions.csv":   labeled("EMEA", "APAC", `"NA"`),
		"answers.csv":   labeled("yes", "no", "NA"),
		"thousands.csv": table("z;y", func(i int) string { return fmt.Sprint([]string{"252", "1.006"}[i%2], ";", i%3) }),
		"code.csv":      withTarget(-999, 50),
		"far.csv":       withTarget(9999, 1),
		"stake.csv":     withTarget(-100, 5),
		"followers.csv": withValues("950", "1.2K", "12K"),
		"views.csv":     withValues("1.2K", "3.4M", "12K"),
		"weights.csv":   withValues("950", "800", "700", "1.2 kg", "2 kg", "3 kg"),
		"rates.csv":     table("x,y", func(i int) string { return fmt.Sprintf([]string{"%d,%d%%", "%d,0.%d"}[i%2], i%7, 10+i) }),
		"laps.csv":      table("x,y", func(i int) string { return fmt.Sprintf([]string{"1:%02d,%d", "1:%02d:10,%d"}[i%2], i%60, i%3) }),
		"likes.csv":     withValues("250", "400", "950", "210.5K", "480K", "700K"),
		"flats.csv":     withValues("12", "14B", "7K", "9K", "3M", "top"),
		"stars.csv":     ratings(func(i int) int { return i % 6 }),
		"bought.csv":    ratings(func(i int) int { return i % 2 }),
		"removed.csv":   ratings(func(i int) int { return (1 + i%5) * (1 - i/50) }),
	})
	resultOf(t, "", "plain.csv", "--label", "y", "--linear")

	const rate = " --user u --item i --rating r"
	for _, test := range []struct{ args, cause, remedy string }{
		{"predict plain.jubatus renamed.csv", `lacks "living area", which the model has learned, and has the unknown "area"`, "--ignore area"},
		{"learn renamed.csv -l y --from plain.jubatus", `lacks "living area"`, "--ignore area"},
		{"learn plain.csv -l y --test renamed.csv", `lacks "living area"`, "--ignore 1"},
		{"learn unproven.csv -l load", `"at" does not show what "01.01.2023 00:00" means. --dates`, "--dates dmy"},
		{"learn unproven.csv -l load", "--text at", "--text at"},
		{"learn swapped.csv -l y", `"at" has texts such as "13/01/2023"`, "--text at"},
		{"learn plain.csv -l y --from plain.jubatus --time z", `--time cannot apply to the column "z"`, "--time="},
		{"learn central.csv -l y", `the zone of "2023-01-01 10:00:00 CST" in the column "at"`, "--text at"},
		{"learn berlin.csv -l y", `the zone of "2023-01-01 10:00:00 Europe/Berlin"`, "--text at"},
		{"learn pacific.csv -l y", "", ""},
		{"learn regions.csv -l y", `NA in the column "y"`, "--missing="},
		{"learn regions.csv -l y", "--missing NA", "--missing NA"},
		{"learn answers.csv -l y", "", ""},
		{"learn thousands.csv -l y", `1.006 in the column "z"`, "--decimal comma"},
		{"learn code.csv -l y", "--missing=-999", "--missing=-999"},
		{"learn far.csv -l y", "--missing=9999", "--missing NA"},
		{"learn stake.csv -l y", "", ""},
		{"learn followers.csv -l y", `"x" has numbers on different scales, such as "950" and "12K"`, "--text x"},
		{"learn views.csv -l y", `"3.4M" and "12K"`, "--text x"},
		{"learn weights.csv -l y", `"950" and "3 kg"`, "--number x"},
		{"learn rates.csv -l y", `"0.69" and "68%"`, "--text y"},
		{"learn likes.csv -l y", `"950" and "700K"`, "--text x"},
		{"learn laps.csv -l y", `the column "x" does not show whether "1:58" begins with hours or minutes`, "--text x"},
		{"learn flats.csv -l y", "", ""},
		{"learn stars.csv" + rate, `the rating 0 in the column "r"`, "--zero dislike"},
		{"learn bought.csv" + rate, "", ""},
		{"learn removed.csv" + rate, "", ""},
	} {
		args := strings.Fields(test.args)
		if args[0] == "learn" {
			args = append(args, "--out", t.TempDir()+"/m")
		}

		if test.cause != "" {
			code, _, stderr := executeAny("", args...)
			_, err := os.Stat(args[len(args)-1] + modelFile)
			if code != 1 || !strings.Contains(stderr, test.cause) || err == nil {
				t.Errorf("%s: code %d, %s; want %s, and no model", test.args, code, stderr, test.cause)
			}
		}
		if code, _, stderr := executeAny("", append(args, strings.Fields(test.remedy)...)...); code != 0 {
			t.Errorf("%s %s: code %d, %s", test.args, test.remedy, code, stderr)
		}
	}
}

func TestLabelNAIsRefusedWhereItCannotBeReadAgain(t *testing.T) {
	regions := []string{"EMEA", "APAC", "NA"}
	table := labeled(regions...)
	objects := lines(60, func(i int) string { return fmt.Sprintf(`{"x": %d, "y": %q}`, i%3, regions[i%3]) })
	folder(t, map[string]string{
		"events.csv":     repeat("id,x", 60, func(i int) string { return fmt.Sprint(i, ",", i%3) }),
		"outcomes.jsonl": lines(60, func(i int) string { return fmt.Sprintf(`{"id": %d, "y": %q}`, i, regions[i%3]) }),
	})
	topic := kafkatest.Imitate(t).Topic(t, 1)
	topic.Write(t, strings.Split(strings.TrimSpace(objects), "\n")...)

	for _, test := range []struct{ stdin, args string }{
		{table, "-"},
		{objects, "-"},
		{"", topic.URL + " --since 2h"},
		{"", "events.csv --outcomes outcomes.jsonl --on id --otherwise no"},
	} {
		args := strings.Fields(test.args + " --label y --linear --out " + t.TempDir() + "/m")
		if code, _, stderr := execute(test.stdin, args...); code != 1 || !strings.Contains(stderr, `NA in the column "y"`) {
			t.Errorf("%s: code %d, %s", test.args, code, stderr)
		}

		if code, _, stderr := execute(test.stdin, append(args, "--missing=")...); code != 0 {
			t.Fatalf("%s --missing=: %s", test.args, stderr)
		}
		if labels, err := openClassifier(t, args[len(args)-1]+modelFile).GetLabels(t.Context()); labels["NA"] != 20 {
			t.Errorf("%s --missing=: the labels are %v, %v", test.args, labels, err)
		}
	}
}
