package learn

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// labeled returns a table whose column x decides between some labels.
func labeled(labels ...string) string {
	return repeat("x,y", 60, func(i int) string { return fmt.Sprintf("%c,%s", 'a'+i%len(labels), labels[i%len(labels)]) })
}

func TestLabelsThatLookLikeNumbers(t *testing.T) {
	for _, test := range []struct{ labels, args, want, warning string }{
		{"1234567890123456789 1234567890123456788", "", "1234567890123456789 1234567890123456788", ""},
		{"1.0 +2", "", "1 2", ""},
		{"1.1 1.10 2", "--type classifier", "1.1 1.1 2", `the label 1.1 stands for "1.1", "1.10". --text y keeps`},
		{"2E3 2F3", "", "2000 2F3", `the label 2000 stands for "2E3"`},
		{"1.1 1.10 2E3", "--text y", "1.1 1.10 2E3", ""},
	} {
		labels := strings.Fields(test.labels)
		folder(t, map[string]string{"t.csv": labeled(labels...)})
		warnings := strings.Join(resultOf(t, "", strings.Fields("t.csv --label y "+test.args)...).Warnings, "\n")
		records, stderr := predicted(t, "", "t.jubatus", "t.csv")
		if got := strings.Join(lastColumn(records, 2)[:len(labels)], " "); got != test.want || !strings.HasPrefix(stderr, "Right: 100") ||
			!strings.Contains(warnings, test.warning) || (warnings == "") != (test.warning == "") {
			t.Errorf("%s: the answers are %s\n%s\n%s", test.labels, got, warnings, stderr)
		}
	}
}

// Each format has its own spelling of booleans.
func TestBooleanLabels(t *testing.T) {
	files := map[string]string{
		"a.csv": labeled("True", "False"), "b.csv": labeled("TRUE", "FALSE"), "c.csv": labeled("1.0", "0.0"),
		"d.jsonl": strings.Repeat(`{"x": "a", "y": true}`+"\n"+`{"x": "b", "y": false}`+"\n", 30),
	}
	folder(t, files)
	for from := range files {
		for to := range files {
			p := resultOf(t, "", from, "--label", "y", "--linear", "--test", to, "--out", "m")
			if _, stderr := predicted(t, "", "m.jubatus", to); p.Results[0].Test.Accuracy != 1 || len(p.Warnings) > 0 || !strings.HasPrefix(stderr, "Right: 100") {
				t.Errorf("%s, then %s: %+v\n%s", from, to, p, stderr)
			}
		}
	}
}

// A file that does not show its decimal mark has the learned one only if that suits it.
func TestDecimalMarkOfAnotherFile(t *testing.T) {
	point := repeat("x,y", 200, func(i int) string { return fmt.Sprintf("%d.25,%d.5", i*7%40*50, i*7%40*100) })
	folder(t, map[string]string{"point.csv": point, "comma.csv": strings.NewReplacer(",", ";", ".", ",").Replace(point)})
	for _, test := range []struct{ model, file, decimal, same string }{
		{"comma", "x,z\n1.125,a\n", "point", "1.1250"},
		{"comma", "x;z\n1.125;a\n", "", "1125"},
		{"point", "x;z\n1,125;a\n", "comma", "1.1250"},
		{"point", "x;z\n1.125;a\n", "", "1.1250"},
	} {
		resultOf(t, "", test.model+".csv", "--label", "y", "--linear")
		code, _, stderr := executeAny(test.file, "predict", test.model+".jubatus", "-")
		if refused := code == 1 && strings.Contains(stderr, "--decimal"); refused != (test.decimal != "") {
			t.Errorf("%+v: code %d, %s", test, code, stderr)
		}

		got, _ := predicted(t, test.file, test.model+".jubatus", "-", "--decimal="+test.decimal)
		want, _ := predicted(t, `{"x": `+test.same+"}\n", test.model+".jubatus", "-")
		if !slices.Equal(lastColumn(got, 1), lastColumn(want, 1)) {
			t.Errorf("%+v: %q, want %q", test, got, want)
		}
	}
}
