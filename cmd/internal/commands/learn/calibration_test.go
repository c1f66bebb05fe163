package learn

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// numbersIn returns the numbers that the groups of a pattern match.
func numbersIn(t *testing.T, text, pattern string) (numbers []float64) {
	t.Helper()
	match := regexp.MustCompile(pattern).FindStringSubmatch(text)
	if match == nil {
		t.Fatalf("%q is not in:\n%s", pattern, text)
	}
	for _, group := range match[1:] {
		x, err := strconv.ParseFloat(group, 64)
		if err != nil {
			t.Fatal(err)
		}
		numbers = append(numbers, x)
	}
	return numbers
}

func TestRareLabel(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 0))
	folder(t, map[string]string{"loans.csv": loans(1), "pay.csv": repeat("amount,kind", 3000, func(int) string {
		amount := r.Float64()
		if amount > 0.9 && r.IntN(3) == 0 {
			return fmt.Sprintf("%.3f,fraud", amount)
		}
		return fmt.Sprintf("%.3f,good", amount)
	})})

	for _, options := range []string{"", "--test 50%"} {
		stdout, _ := mustRun(t, "", "learn pay.csv --label kind "+options)
		if got := numbersIn(t, stdout, `fraud is rare. Its average precision is (\S+) in .*\n\n +probability from`)[0]; got < 0.25 || got > 0.45 {
			t.Errorf("with %q, the average precision is %v, want about a third", options, got)
		}
		if strings.Contains(stdout, "say little") {
			t.Errorf("with %q, it denies that the amount helps:\n%s", options, stdout)
		}
	}
	if stdout, _ := mustRun(t, "", "learn loans.csv --label granted"); strings.Contains(stdout, "is rare") {
		t.Error(stdout)
	}

	stdout, _ := mustRun(t, "amount\n0.95\n", "predict pay.jubatus - --probability fraud")
	p := numbersIn(t, stdout, `probability,probability_of_fraud\n0.95,good,(\S+),(\S+)\n`)
	if sum := p[0] + p[1]; p[1] < 0.15 || sum < 0.99999 || sum > 1.00001 {
		t.Error(stdout)
	}
	expectRefusal(t, "predict pay.jubatus pay.csv --probability scam", `no label "scam"`)
	expectRefusal(t, "predict pay.jubatus pay.csv --quantiles 0.5", "--quantiles is for a regression")
}

// The errors of the last fifth are ten times as large, and the model's ranges come from these.
func TestRanges(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 0))
	row := func(i int) string {
		x := 100 * r.Float64()
		return fmt.Sprintf("%.2f,%.2f", x, 200+x+r.NormFloat64()*float64(1+9*(i/2400)))
	}
	folder(t, map[string]string{"sales.csv": repeat("x,y", 3000, row), "few.csv": repeat("x,y", 20, row)})

	mustRun(t, "", "learn sales.csv --label y --test 20%")
	stdout, _ := mustRun(t, "x\n50\n", "predict sales.jubatus - --quantiles 0.05,0.95")
	if q := numbersIn(t, stdout, `prediction,quantile_0.05,quantile_0.95\n50,\S+,(\S+),(\S+)\n`); q[0] < 228 || q[0] > 238 || q[1] < 262 || q[1] > 272 {
		t.Errorf("the range is %v, want about 250 ± 16", q)
	}

	mustRun(t, "", "learn few.csv --label y")
	expectRefusal(t, "predict few.jubatus few.csv --quantiles 0.5", "too few of its errors")
	expectRefusal(t, "predict sales.jubatus few.csv --quantiles 5,95", "above 0 and below 1")
	expectRefusal(t, "predict sales.jubatus few.csv --quantiles 0.5,0.5", "different numbers")
	expectRefusal(t, "predict sales.jubatus few.csv --probability y", "--probability is for a classifier")
}
