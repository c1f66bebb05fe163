package learn

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"testing"
)

// A column that counts the rows is the input if all others are useless, also for predict.
func TestCounterAsOnlyInput(t *testing.T) {
	folder(t, map[string]string{
		"alone.csv":  repeat("x,y", 300, func(i int) string { return fmt.Sprintf("%d,%d", i, 2*i) }),
		"beside.csv": repeat("id,x,unit,note,code,y", 300, func(i int) string { return fmt.Sprintf("%d,%d,kg,,c%d,%d", i, i, i, 2*i) }),
	})
	for _, name := range []string{"alone", "beside"} {
		resultOf(t, "", name+".csv", "--label", "y")
		rows, _ := predicted(t, "", name+".jubatus", name+".csv")
		for _, x := range []int{50, 250} {
			row := rows[1+x]
			if got, err := strconv.ParseFloat(row[len(row)-1], 64); err != nil || math.Abs(got-float64(2*x)) > 30 {
				t.Errorf("%s: %q, want about %d", name, row, 2*x)
			}
		}
	}
}

func TestNoInput(t *testing.T) {
	folder(t, map[string]string{
		"t.csv":     repeat("row,user id,unit,note,w,n,y", 30, func(i int) string { return fmt.Sprintf("%d,%d,kg,,1,%d,%d", i, i*i, i%3, i%2) }),
		"label.csv": repeat("y", 30, strconv.Itoa),
		"same.csv":  "a,b\n1,x\n1,x\n",
		"line.csv":  repeat("x,y", 30, func(i int) string { return fmt.Sprintf("%d,%d", i, i%2) }),
		"1.conf":    `{"method": "PA", "converter": {"num_rules": [{"key": "*", "type": "num"}]}}`,
	})
	for args, want := range map[string]string{
		"t.csv -l y --weight w --ignore n": `from: "row" looks like row numbers (--number row uses it), "user id" looks like ids (--number 'user id' uses it), ` +
			`"unit" is always the same, "note" is empty, "w" is the weight, "n" is ignored`,
		"label.csv -l y":                "from: the table has no other column",
		"same.csv --type clustering":    `there is no column to learn from: "a" is always the same, "b" is always the same`,
		"line.csv -l y --config 1.conf": `"x" looks like row numbers (--number x uses it)`,
	} {
		if code, _, stderr := execute("", strings.Fields(args)...); code != 1 || !strings.Contains(stderr, want) {
			t.Errorf("%s: code %d, %s; want %s", args, code, stderr, want)
		}
	}
	resultOf(t, "", "t.csv", "-l", "y", "--ignore", "n", "--number", "row")
}

func TestCounterBesideOtherInputs(t *testing.T) {
	for name, test := range map[string]struct {
		column string
		label  func(i int) int
		warns  bool
	}{
		"trend":       {"step", func(i int) int { return 2*i + i*i%13 }, true},
		"season":      {"step", func(i int) int { return i % 50 }, true},
		"threshold":   {"step", func(i int) int { return i / 100 }, true},
		"independent": {"step", func(i int) int { return i * i * i % 101 }, false},
		"named id":    {"id", func(i int) int { return 2 * i }, false},
	} {
		folder(t, map[string]string{"t.csv": repeat(test.column+",noise,y", 200, func(i int) string { return fmt.Sprintf("%d,%d,%d", i, i%3, test.label(i)) })})
		code, _, stderr := execute("", "t.csv", "--label", "y")
		if code != 0 || strings.Contains(stderr, "add --number "+test.column) != test.warns {
			t.Errorf("%s: code %d, %s; want a warning: %v", name, code, stderr, test.warns)
		}
	}
}
