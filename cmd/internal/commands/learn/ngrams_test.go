package learn

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// transfers has texts whose label depends only on the order of their words.
var transfers = repeat("text,team,code,n,y", 200, func(i int) string {
	accounts := []string{"savings", "checking"}
	from, to := accounts[i%2], accounts[1-i%2]
	return fmt.Sprintf("move %d from %s to %s,front desk %d,c%d,%d,%s", i/2, from, to, i/2%3, i/2%50, i/2%7, from)
})

func TestNGramsTravelWithTheModel(t *testing.T) {
	folder(t, map[string]string{"t.csv": transfers})
	for _, args := range []string{"t.csv -l y --ngrams", "t.csv --from t.jubatus", "t.csv --from t.jubatus --ngrams"} {
		resultOf(t, "", strings.Fields(args)...)
		expect(t, content(t, "t.json"), `"text": {"kind": "text", "ngrams": true, "guessed": true}`)

		got, _ := predicted(t, "text\nfrom savings to checking\nfrom checking to savings\n", "t.jubatus", "-", "--header", "yes")
		if got[1][1] != "savings" || got[2][1] != "checking" {
			t.Errorf("%s: %q", args, got)
		}
	}
}

func TestColumnsWithNGrams(t *testing.T) {
	folder(t, map[string]string{"t.csv": transfers, "few.csv": "text,team,y\nmy card,x,a\nmy bill,x,b\nyour bill,y,b\n"})
	for args, want := range map[string][]string{
		"t.csv":                          {"text"},
		"t.csv --linear --text code":     {"text", "code"},
		"t.csv --ignore text":            {"team", "code"},
		"t.csv --text y --ignore team":   {"text"},
		"few.csv --type classifier":      {"text"},
		"t.csv --ignore y -l n --text 2": {"text", "team"},
	} {
		var got []string
		for _, c := range resultOf(t, "", strings.Fields("--ngrams -l y "+args)...).Columns {
			if c.NGrams {
				got = append(got, c.Name)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: %q have n-grams, want %q", args, got, want)
		}
	}
}

func TestNGramsAreSuggestedForShortTexts(t *testing.T) {
	long := strings.ReplaceAll(transfers, "move", strings.Repeat("please ", 40))
	folder(t, map[string]string{"t.csv": transfers, "long.csv": long, "2.conf": second})
	for args, want := range map[string]bool{
		"t.csv": true, "t.csv --ngrams": false, "long.csv": false, "t.csv --ignore text": false, "t.csv --config 2.conf": false,
	} {
		code, stdout, stderr := execute("", strings.Fields(args+" -l y")...)
		if code != 0 || strings.Contains(stdout, `"text" has short texts. Try --ngrams`) != want {
			t.Errorf("%s: code %d\n%s%s", args, code, stdout, stderr)
		}
	}
}

func TestNGramsMisuse(t *testing.T) {
	folder(t, map[string]string{"t.csv": transfers, "2.conf": second, "own.conf": `{"edition": 3, "method": "adaptive", "columns": {"text": "text"}}`})
	resultOf(t, "", "t.csv", "-l", "y", "--out", "plain")
	for args, want := range map[string]string{
		"-l y --config 2.conf":                           "--ngrams needs a single classifier or regression",
		"-l y --compare":                                 "--ngrams needs a single classifier or regression",
		"--type anomaly":                                 "--ngrams needs a single classifier or regression",
		"--user team --item code":                        "--ngrams needs a single classifier or regression",
		"-l y --config own.conf":                         "no column has n-grams",
		"--from plain.jubatus":                           "no column has n-grams",
		"-l y --ignore text --ignore team --ignore code": "--ngrams needs a column of texts",
	} {
		if code, _, stderr := execute("", strings.Fields("t.csv --ngrams "+args)...); code != 1 || !strings.Contains(stderr, want) {
			t.Errorf("%s: code %d, %s; want %s", args, code, stderr, want)
		}
	}
}
