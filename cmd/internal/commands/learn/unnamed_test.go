package learn

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

// A model has no declaration for a column that was empty, which must not shift the columns of a file without names.
func TestEmptyColumnsWithoutNames(t *testing.T) {
	text := repeat("s0;;9.25;", 30, func(i int) string { return fmt.Sprintf("s%d;;%d.5;", i%3, i*7%20) })
	folder(t, map[string]string{"t.csv": text})

	for header, file := range map[string]string{"no": strings.Replace(text, ";;", ";memo;", 2), "yes": text} {
		resultOf(t, "", "t.csv", "--type", "clustering", "--header", header)
		want, _ := predicted(t, text, "t.jubatus", "-", "--header", header)
		got, _ := predicted(t, file, "t.jubatus", "-")
		if len(got) != 32 || !slices.EqualFunc(got[2:], want[len(want)-30:], func(a, b []string) bool { return a[4] == b[4] }) {
			t.Errorf("--header %s: %q, want the clusters of %q", header, got, want)
		}
	}
}

// doubtfulHeaders have a first line that is a header by weak evidence alone. The keys are options that learn them.
var doubtfulHeaders = map[string]string{
	"--type anomaly": repeat(",2010,2015,2020", 60, func(i int) string {
		return fmt.Sprint("town", i, ",", 1000+i*733%8000, ",", 1000+i*371%8000, ",", 1000+i*577%8000)
	}),
	"--label spam --linear": repeat("links,size,spam", 60, func(i int) string {
		return fmt.Sprint(i*7%11, ",", i*5%13, ",", []string{"spam", "ham"}[i%2])
	}),
}

// expectPositions learns t.csv, and checks whether the model has keys such as column2, and that a warning has some advice.
func expectPositions(t *testing.T, options string, want bool, advice string) {
	t.Helper()
	p := resultOf(t, "", strings.Fields("t.csv "+options)...)
	config, err := os.ReadFile("t.json")
	if err != nil || strings.Contains(string(config), `"column2"`) != want {
		t.Errorf("with %s, the configuration is %s, %v", options, config, err)
	}
	if !strings.Contains(fmt.Sprint(p.Warnings), advice) {
		t.Errorf("with %s, the warnings are %q", options, p.Warnings)
	}
}

func TestContinuedModelKeepsItsPositions(t *testing.T) {
	for options, text := range doubtfulHeaders {
		folder(t, map[string]string{"t.csv": text})
		resultOf(t, "", strings.Fields("t.csv --header no --out stored "+options)...)

		continued := strings.TrimSuffix(options, " --linear") + " --from stored.jubatus"
		expectPositions(t, continued, true, "")
	}
}

func TestOptionsKeepTheirPositions(t *testing.T) {
	for options, text := range doubtfulHeaders {
		folder(t, map[string]string{"t.csv": text})
		expectPositions(t, options, false, "--header no")

		for _, option := range []string{"--ignore", "--text", "--number"} {
			folder(t, map[string]string{"t.csv": text})
			expectPositions(t, options+" "+option+" column2", true, "--header yes")
		}
	}
}

func TestConfigurationKeepsItsPositions(t *testing.T) {
	const options = "--type anomaly"
	folder(t, map[string]string{"t.csv": doubtfulHeaders[options]})
	resultOf(t, "", strings.Fields("t.csv --header no --out earlier "+options)...)
	expectPositions(t, options+" --config earlier.json", true, "--header yes")
}
