package learn

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
)

// The rarer label wins by its weight, and rows with the weight 0 do not count.
func TestWeight(t *testing.T) {
	table := repeat("x;w;y", 1000, func(i int) string {
		return fmt.Sprintf("%d;%s", i%3, []string{"1;a", ";a", "-;a", "9,5;b", "0;c"}[i%5])
	})
	folder(t, map[string]string{"t.csv": table, "3.conf": third, "rows.conf": `{"edition": 3, "method": "adaptive", "converter": "auto"}`,
		"own.conf": `{"edition": 3, "method": "adaptive", "columns": {"w": "weight"}}`})
	for _, options := range []string{"--config 3.conf --weight w", "--config rows.conf --weight 2", "--config own.conf", "--config own.conf --weight W"} {
		p := resultOf(t, "", append(strings.Fields(options), "t.csv", "--label", "y")...)
		if p.Weightless != 200 || p.Skipped != 0 || p.Results[0].Learned.Examples != 800 {
			t.Errorf("%s: %+v", options, p)
		}
		for _, query := range []string{"x\n1\n", "x,w\n1,bad\n"} {
			got, stderr := predicted(t, query, "t.jubatus", "-", "--header", "yes")
			answer := got[1][len(got[1])-2:]
			if share, _ := strconv.ParseFloat(answer[1], 64); answer[0] != "b" || share < 0.65 || share > 0.87 || stderr != "" {
				t.Errorf("%s: %q, want b with 0.76\n%s", options, got, stderr)
			}
		}
	}
}

func TestWeightMisuse(t *testing.T) {
	folder(t, map[string]string{"t.csv": "x,w,neg,word,zero,y\n1,1,1,1,0,a\n2,2,-1,much,0,b\n", "t.svm": "1 1:2 2:1\n0 1:1\n", "2.conf": second, "3.conf": third,
		"none.conf": `{"edition": 3, "method": "adaptive", "columns": {}}`, "own.conf": `{"edition": 3, "method": "adaptive", "columns": {"w": "weight"}}`})
	for args, want := range map[string]string{
		"t.csv -l y --config 3.conf --weight neg":          `t.csv: line 3: the weight "-1" in the column "neg" is not a number of at least 0`,
		"t.csv -l y --config 3.conf --weight word":         `line 3: the weight "much"`,
		"t.csv -l y --config 3.conf --weight zero":         "all rows with a label have the weight 0",
		"t.csv -l y --config 3.conf --weight y":            "cannot be used in two ways",
		"t.csv -l y --config 3.conf --weight w --ignore w": "cannot be used in two ways",
		"t.csv -l y --config 3.conf --weight v":            `there is no column "v"`,
		"t.csv -l y --config 2.conf --weight w":            "--weight needs a single classifier or regression",
		"t.csv -l y --compare --weight w":                  "--weight needs a single classifier or regression",
		"t.csv --type anomaly --weight w":                  "--weight needs a single classifier or regression",
		"t.csv -l y --config none.conf --weight w":         `needs "columns": {"w": "weight"}`,
		"t.csv -l y --config own.conf --weight x":          `the weight of the model is the column "w", not "x"`,
		"t.svm --config 3.conf --weight 2":                 "cannot be the weight",
	} {
		if code, _, stderr := execute("", strings.Fields(args)...); code != 1 || !strings.Contains(stderr, want) {
			t.Errorf("%s: code %d, %s; want %s", args, code, stderr, want)
		}
	}
}
