package learn

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/docs"
)

// outlierPeriod is the number of rows for each outlier in shiftedLoads.
const outlierPeriod = 100

// shiftedLoads returns a table of normal numbers, whose first column is shifted in 12 rows.
func shiftedLoads(header string, shift float64) string {
	r := rand.New(rand.NewPCG(1, 1))
	return repeat(header, 12*outlierPeriod, func(i int) string {
		load := r.NormFloat64()
		if (i+1)%outlierPeriod == 0 {
			load += shift
		}
		row := fmt.Sprintf("%.3f", load)
		for range strings.Count(header, ",") {
			row += fmt.Sprintf(",%.3f", r.NormFloat64())
		}
		return row
	})
}

func TestAdvisedThresholdFindsFrequentOutliers(t *testing.T) {
	advice := regexp.MustCompile(`12 rows stand clearly apart .* predict (.*) finds all of them`)
	for _, header := range []string{"load", "load,a,b,c"} {
		folder(t, map[string]string{"a.csv": shiftedLoads(header, 20)})
		_, stdout, _ := execute("", "a.csv", "--type", "anomaly")
		match := advice.FindStringSubmatch(stdout)
		if match == nil {
			t.Fatalf("%s: there is no advice in\n%s", header, stdout)
		}

		records, _ := predicted(t, "", append([]string{"a.jubatus", "a.csv"}, strings.Fields(match[1])...)...)
		reason := slices.Index(records[0], "reason")
		for i := outlierPeriod; i < len(records); i += outlierPeriod {
			expect(t, records[i][reason], "load ")
		}
	}
}

func TestThresholdChangesOnlyTheReasons(t *testing.T) {
	const scoreColumn, reasonColumn = 2, 3
	folder(t, map[string]string{"a.csv": shiftedLoads("load,a", 0)})
	if _, stdout, _ := execute("", "a.csv", "--type", "anomaly"); strings.Contains(stdout, "apart") {
		t.Errorf("ordinary rows have a group:\n%s", stdout)
	}

	for _, mode := range []string{"--row_by_row", "--learn"} {
		plain, _ := predicted(t, "", "a.jubatus", "a.csv", mode)
		for _, threshold := range []float64{0.5, 4} {
			records, _ := predicted(t, "", "a.jubatus", "a.csv", mode, "--threshold", fmt.Sprint(threshold))
			for i := 1; i < len(records); i++ {
				score, _ := strconv.ParseFloat(plain[i][scoreColumn], 64)
				marked := records[i][reasonColumn] != ""
				if records[i][scoreColumn] != plain[i][scoreColumn] || marked != (score >= threshold) {
					t.Fatalf("%s with the threshold %v: %q has become %q", mode, threshold, plain[i], records[i])
				}
			}
		}
	}
}

func TestRefusedThresholds(t *testing.T) {
	folder(t, map[string]string{"iris.csv": string(docs.Iris)})
	resultOf(t, "", "iris.csv", "--label", "species")
	for value, want := range map[string]string{"0": "above 0", "NaN": "above 0", "high": "a number", "2": "for an anomaly detector"} {
		_, _, stderr := executeAny("", "predict", "iris.jubatus", "iris.csv", "--threshold", value)
		expect(t, stderr, want)
	}
}
