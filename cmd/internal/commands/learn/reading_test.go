package learn

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

// printed returns what predict prints for some arguments.
func printed(t *testing.T, args ...string) string {
	t.Helper()
	code, stdout, stderr := executeAny("", append([]string{"predict"}, args...)...)
	if code != 0 {
		t.Fatalf("%q: code %d, %s", args, code, stderr)
	}
	return stdout
}

func expectConfigured(t *testing.T, file string, parts ...string) {
	t.Helper()
	text, err := os.ReadFile(file)
	for _, part := range parts {
		if err != nil || !strings.Contains(string(text), part) {
			t.Errorf("%s lacks %s: %s, %v", file, part, text, err)
		}
	}
}

func TestNewModelsRecordTheirColumns(t *testing.T) {
	folder(t, map[string]string{
		"a.csv":    repeat("zip,y", 40, func(i int) string { return fmt.Sprint(10115+i%4, ",", "ab"[i%2:][:1]) }),
		"own.json": `{"method": "adaptive"}`,
	})
	for _, option := range []string{"--compare", "--config=own.json"} {
		resultOf(t, "", "a.csv", "--label", "y", "--text", "zip", "--out", "m", option)
		expectConfigured(t, "m"+configFile, `"edition": 3`, `"zip": "category"`)
	}
}

func TestImportanceWeights(t *testing.T) {
	// Most rows have the label 1, but most of the weight has -1.
	folder(t, map[string]string{
		"a.vw": repeat("1 |f x:0.5", 300, func(i int) string { return fmt.Sprintf("%s |f x:0.%d", []string{"1", "1", "-1 10"}[i%3], i%7) }),
		"b.vw": "|f x:0.3\n",
	})
	for option, want := range map[string]string{"--force": "-1", "--ignore=|importance": "1"} {
		resultOf(t, "", "a.vw", "--out", "m", option)
		if got := printed(t, "m.jubatus", "b.vw", "--format", "json"); !strings.Contains(got, `"`+want+`"`) {
			t.Errorf("%s: got %s, want %s", option, got, want)
		}
		expectConfigured(t, "m"+configFile, `"sparse": true`)
	}

	if code, _, stderr := execute("", "a.vw", "--out", "m", "--compare"); code != 1 || !strings.Contains(stderr, "add --ignore '|importance'") {
		t.Errorf("--compare: code %d, %s", code, stderr)
	}
}

func TestLinesAreNotCut(t *testing.T) {
	words := []string{"refund", "parcel"}
	prose := func(comma string) string {
		return "Hello" + comma + "where is my refund\nHello" + comma + "where is my parcel now\n"
	}
	folder(t, map[string]string{
		"a.csv":      repeat("text,queue", 80, func(i int) string { return fmt.Sprintf("about my %s number %d,%[1]s", words[i%2], i) }),
		"spaced.txt": prose(", "), "spaced.csv": prose(", "), "tight.txt": prose(","), "labeled.txt": "my refund,refund\nmy parcel,parcel\n",
	})
	resultOf(t, "", "a.csv", "--label", "queue", "--out", "m")

	for file, want := range map[string]string{"spaced.txt": `parcel now",parcel`, "labeled.txt": "my parcel,parcel,parcel"} {
		if got := printed(t, "m.jubatus", file); !strings.Contains(got, want) {
			t.Errorf("%s: got %s", file, got)
		}
	}
	for _, file := range []string{"spaced.csv", "tight.txt"} {
		if code, _, stderr := executeAny("", "predict", "m.jubatus", file); code != 1 || !strings.Contains(stderr, "--input-format lines") {
			t.Errorf("%s: code %d, %s", file, code, stderr)
		}
		printed(t, "m.jubatus", file, "--header", "no")
	}
}
