package docs

import (
	"regexp"
	"strings"
	"testing"
)

// step is a command of a console block, with the output that the block shows for it.
type step struct{ command, output string }

func stepsOf(block string) []step {
	var steps []step
	for _, text := range strings.Split("\n"+block, "\n$ ")[1:] {
		command, output, _ := strings.Cut(text, "\n")
		steps = append(steps, step{command, output})
	}
	return steps
}

// These comments before a block say how its outputs are compared. CONTRIBUTING.md describes them.
const (
	figuresVary   = "figures vary"
	onlyFirstLine = "only the first line is fixed"
	exitsWithOne  = "exits with 1"
	notRun        = "not run: "
)

// varying lists the parts of outputs that differ between runs, each with the text that replaces it in a comparison.
var varying = []struct {
	pattern     *regexp.Regexp
	replacement string
}{
	{regexp.MustCompile(`\d{4}-\d\d-\d\d( \d\d:\d\d(:\d\d(\.\d+)?)?)?`), "TIME"},
	{regexp.MustCompile(`process \d+`), "process PID"},
	{regexp.MustCompile(`"id":"[^"]+"`), `"id":ID`},
	{regexp.MustCompile(`/[a-z0-9]{52}\b`), "/INVITATION"},
	{regexp.MustCompile(`classifier-[0-9a-f]{16}\b`), "classifier-HASH"},
	{regexp.MustCompile(`[\w.-]+-[0-9a-f]{8}\b`), "NODE"},
	{regexp.MustCompile(`\b[A-Z2-7]{12}\b`), "SERVER"},
	{regexp.MustCompile(`(\.\d{6})\d+`), "$1"}, // Processors round the last digits differently.
	{regexp.MustCompile(` +`), " "},            // A table's columns are as wide as their varying values.
}

var figures = regexp.MustCompile(`\d+(\.\d+)*`)

// sameOutput reports whether a command has printed what a page shows. comment is the one before the block, if any.
func sameOutput(printed, shown, comment string) bool {
	return fixedPart(printed, comment) == fixedPart(shown, comment)
}

// fixedPart returns an output without the parts that differ between runs.
func fixedPart(output, comment string) string {
	output = strings.TrimSpace(output)
	for _, part := range varying {
		output = part.pattern.ReplaceAllString(output, part.replacement)
	}

	switch comment {
	case figuresVary:
		output = figures.ReplaceAllString(output, "0")
	case onlyFirstLine:
		output, _, _ = strings.Cut(output, "\n")
	}
	return output
}

func TestSameOutput(t *testing.T) {
	for _, test := range []struct {
		printed, shown, comment string
		want                    bool
	}{
		{"vm-0123abcd  2027-01-04 10:00:00\n", "laptop-89abcdef 2026-05-31 12:00:01", "", true},
		{`{"id":"a","score":0.12345678}`, `{"id":"b","score":0.12345679}`, "", true},
		{`{"id":"a","score":0.12345678}`, `{"id":"a","score":0.12445678}`, "", false},
		{"3 servers", "2 servers", "", false},
		{"3 servers", "2 servers", figuresVary, true},
		{"3 servers", "3 nodes", figuresVary, false},
		{"saved\nwarning", "saved", "", false},
		{"saved\nwarning", "saved", onlyFirstLine, true},
		{"failed\nwarning", "saved\nwarning", onlyFirstLine, false},
		{"3 servers", "…", "", false},
	} {
		if got := sameOutput(test.printed, test.shown, test.comment); got != test.want {
			t.Errorf("sameOutput(%q, %q, %q) = %v", test.printed, test.shown, test.comment, got)
		}
	}
}
