package quality

import (
	"bytes"
	"compress/gzip"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/programtest"
)

// This file measures whether what "jubatus learn" promises holds for the rows that follow its file.

// datedTable is a table in time order, with the label last.
type datedTable struct {
	header []string
	rows   [][]string
}

func readDated(t *testing.T, name string) datedTable {
	z, err := gzip.NewReader(bytes.NewReader(read(t, name+".csv.gz")))
	must(t, err)
	records, err := csv.NewReader(z).ReadAll()
	must(t, err)
	return datedTable{records[0], records[1:]}
}

// commands runs the program in a folder of its own.
type commands struct {
	t               *testing.T
	program, folder string
}

func newCommands(t *testing.T) commands {
	program, err := programtest.Current(t.TempDir(), false)
	must(t, err)
	return commands{t, program, t.TempDir()}
}

// run runs a command, with the given rows in t.csv.
func (c commands) run(header []string, rows [][]string, command string) []byte {
	var text bytes.Buffer
	must(c.t, csv.NewWriter(&text).WriteAll(slices.Concat([][]string{header}, rows)))
	must(c.t, os.WriteFile(filepath.Join(c.folder, "t.csv"), text.Bytes(), 0o600))

	cmd := exec.CommandContext(c.t.Context(), c.program, strings.Fields(command)...)
	cmd.Dir = c.folder
	out, err := cmd.Output()
	must(c.t, err)
	return out
}

// learnAndPredict learns the first tenths of a table, and predicts the next one with some options. It returns the report, and
// the predicted rows.
func (c commands) learnAndPredict(table datedTable, tenths int, options string) (report []byte, answers [][]string) {
	cut, end := len(table.rows)*tenths/10, len(table.rows)*(tenths+1)/10
	report = c.run(table.header, table.rows[:cut], fmt.Sprintf("learn t.csv --format json --label %d", len(table.header)))
	predicted := c.run(table.header, table.rows[cut:end], "predict t.jubatus t.csv "+options)
	answers, err := csv.NewReader(bytes.NewReader(predicted)).ReadAll()
	must(c.t, err)
	return report, answers[1:]
}

func (c commands) number(text string) float64 {
	x, err := strconv.ParseFloat(text, 64)
	must(c.t, err)
	return x
}

func meanOf(all []float64) (mean float64) {
	for _, x := range all {
		mean += x / float64(len(all))
	}
	return mean
}

// The section "Later rows" has the share of them in a model file's 90 % range.
func TestQualityOfLaterRanges(t *testing.T) {
	page, c := qualityPage(t), newCommands(t)
	var percents []float64
	for _, name := range []string{"corn", "demand", "livestock", "rain", "stocks"} {
		table := readDated(t, "online/"+name)
		for _, tenths := range []int{7, 9} {
			_, answers := c.learnAndPredict(table, tenths, "--quantiles 0.05,0.95")
			inside := 0
			for _, a := range answers {
				target, low, high := c.number(a[len(table.header)-1]), c.number(a[len(a)-2]), c.number(a[len(a)-1])
				if low <= target && target <= high {
					inside++
				}
			}
			percents = append(percents, 100*float64(inside)/float64(len(answers)))
		}
	}

	t.Logf("%.0f", percents)
	mean := meanOf(percents)
	if mean < 84 || slices.Min(percents) < 55 {
		t.Errorf("the ranges have %.0f %% of the targets, want 84 on average and 55 at worst", percents)
	}
	page.expectAs("%.0f", "targets in the 90 % range, in percent", mean, slices.Min(percents))
}

// lateFlights returns whether flights are over 45 minutes late, with what is known before they depart.
func lateFlights(c commands) datedTable {
	all := readDated(c.t, "messy/flights")
	table := datedTable{header: []string{"departure", "carrier", "origin", "dest", "distance", "late"}}
	for _, row := range all.rows {
		var own []string
		for _, name := range table.header[:len(table.header)-1] {
			own = append(own, row[slices.Index(all.header, name)])
		}
		table.rows = append(table.rows, append(own, strconv.FormatBool(c.number(row[len(row)-1]) > 45)))
	}
	slices.SortStableFunc(table.rows, func(a, b []string) int { return strings.Compare(a[0], b[0]) })
	return table
}

// The same section says by how much the recall of a threshold falls short.
func TestQualityOfLaterThresholds(t *testing.T) {
	page, c := qualityPage(t), newCommands(t)
	var shortfalls []float64
	for _, set := range []struct {
		table datedTable
		rare  string
	}{
		{readDated(t, "fraud/cards"), "1"}, {readDated(t, "fraud/traders"), "1"}, {readDated(t, "online/covid"), "positive"}, {lateFlights(c), "true"},
	} {
		for _, tenths := range []int{7, 9} {
			text, answers := c.learnAndPredict(set.table, tenths, "--probability "+set.rare)
			probability, promised := thresholdFor(t, text, 0.6)
			found, all := 0.0, 0.0
			for _, a := range answers {
				if a[len(set.table.header)-1] != set.rare {
					continue
				}
				all++
				if c.number(a[len(a)-1]) >= probability {
					found++
				}
			}
			shortfalls = append(shortfalls, 100*(promised-found/all))
		}
	}

	t.Logf("%.0f", shortfalls)
	if slices.Max(shortfalls) > 20 {
		t.Errorf("the recalls fall short by %.0f points, want at most 20", shortfalls)
	}
	page.expectAs("%.0f", "promised recall minus the real one, in points", meanOf(shortfalls), slices.Max(shortfalls))
}

// thresholdFor returns the highest threshold in a report that has at least a recall, and its own recall.
func thresholdFor(t *testing.T, text []byte, recall float64) (probability, promised float64) {
	var report struct {
		Results []struct {
			Rare struct {
				Thresholds []struct{ Probability, Recall float64 }
			} `json:"rare_label"`
		}
	}
	must(t, json.Unmarshal(text, &report))
	for _, x := range report.Results[0].Rare.Thresholds {
		if x.Recall >= recall {
			probability, promised = x.Probability, x.Recall
		}
	}
	if promised == 0 {
		t.Fatalf("the report has no thresholds: %s", text)
	}
	return probability, promised
}
