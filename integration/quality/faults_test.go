package quality

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/rpc/client"
)

// faultSets are the data sets with many columns and labeled faults. The first rows of each run are not measured.
var faultSets = []struct {
	name  string
	first int
}{{"plant", 1000}, {"pump", 400}, {"servers", 4032}, {"connections", 2000}}

// faultRun is what one new model learns.
type faultRun struct {
	Rows   []client.Datum `json:"rows"`
	Faulty []bool         `json:"faulty"`
}

// detection has the ROC AUC, the average precision, and the false alarms in 1,000 healthy rows.
type detection [3]float64

// The figures for many columns in docs/quality.md are those of tails and its peers.
func TestQualityFaults(t *testing.T) {
	if os.Getenv("JUBATUS_QUALITY") == "" {
		t.Skip("set JUBATUS_QUALITY to measure the accuracy of all recommended methods")
	}
	page, err := os.ReadFile("../../docs/quality.md")
	must(t, err)

	for _, set := range faultSets {
		t.Run(set.name, func(t *testing.T) {
			runs := readRuns(t, set.name)
			own, peers := detectFaults(t, runs, set.first), detectorPeers(t, set.name, runs, set.first)

			line := "| " + set.name + " |"
			for _, d := range []detection{own, peers["IsolationForest"], peers["kNN"], peers["HalfSpaceTrees"]} {
				line += fmt.Sprintf(" %.2f / %.2f / %.1f |", d[0], d[1], d[2])
			}
			t.Log(line)
			if !strings.Contains(string(page), "\n"+line+"\n") {
				t.Errorf("docs/quality.md does not have the line %s", line)
			}
		})
	}
}

// readRuns returns the runs of a data set.
func readRuns(t *testing.T, name string) (runs []faultRun) {
	z, err := gzip.NewReader(bytes.NewReader(read(t, "detect/"+name+".csv.gz")))
	must(t, err)
	records, err := csv.NewReader(z).ReadAll()
	must(t, err)

	var current any
	for _, record := range records[1:] {
		row := client.Datum{}
		for i, key := range records[0] {
			row[key] = record[i]
			if x, err := strconv.ParseFloat(record[i], 64); err == nil {
				row[key] = x
			}
		}
		if row["run"] != current {
			runs, current = append(runs, faultRun{}), row["run"]
		}

		run := &runs[len(runs)-1]
		run.Rows, run.Faulty = append(run.Rows, row), append(run.Faulty, row["fault"] == 1.0)
		delete(row, "run")
		delete(row, "fault")
	}
	if name == "plant" {
		return plantRuns(runs[0], runs[1:])
	}
	return runs
}

// plantRuns puts the plant's healthy run before each other one, and adds times and labels.
func plantRuns(healthy faultRun, others []faultRun) []faultRun {
	const beforeFault, period = 160, 3 * time.Minute
	start := time.Date(2024, 1, 1, 0, 0, 0, 0, time.UTC)

	runs := make([]faultRun, len(others))
	for k := range runs {
		runs[k].Rows = slices.Concat(healthy.Rows, others[k].Rows)
		for i, row := range runs[k].Rows {
			row["at"] = start.Add(time.Duration(i) * period).Format(time.RFC3339)
			runs[k].Faulty = append(runs[k].Faulty, i >= len(healthy.Rows)+beforeFault)
		}
	}
	return runs
}

// detectFaults returns the mean figures of tails.
func detectFaults(t *testing.T, runs []faultRun, first int) (mean detection) {
	for _, run := range runs {
		model := inProcess(t, "anomaly", "tails").Anomaly("")
		scores := map[bool][]float64{}
		for i, row := range run.Rows {
			added, err := model.Add(t.Context(), row)
			must(t, err)
			if i >= first {
				scores[run.Faulty[i]] = append(scores[run.Faulty[i]], added.Score)
			}
		}
		for i, figure := range detectionOf(scores[true], scores[false]) {
			mean[i] += figure / float64(len(runs))
		}
	}
	return mean
}

// detectionOf returns the figures for some scores, which it sorts. It treats ties as scikit-learn does.
func detectionOf(faulty, healthy []float64) detection {
	slices.Sort(faulty)
	slices.Sort(healthy)
	atLeast := func(sorted []float64, x float64) float64 {
		below, _ := slices.BinarySearch(sorted, x)
		return float64(len(sorted) - below)
	}

	var area, precision float64
	for _, x := range faulty {
		below, _ := slices.BinarySearch(healthy, x)
		atMost, _ := slices.BinarySearchFunc(healthy, x, func(a, b float64) int { return cmp.Or(cmp.Compare(a, b), -1) })
		area += float64(below+atMost) / float64(2*len(healthy))
		precision += atLeast(faulty, x) / (atLeast(faulty, x) + atLeast(healthy, x))
	}
	n := float64(len(faulty))
	return detection{area / n, precision / n, 1000 * atLeast(healthy, 3) / float64(len(healthy))}
}

// detectorPeers returns the figures of detectors.py. They are measured if JUBATUS_RIVER_PYTHON is set, and otherwise read from a file.
func detectorPeers(t *testing.T, name string, runs []faultRun, first int) (peers map[string]detection) {
	file := "testdata/" + name + "_peers.json"
	python := os.Getenv("JUBATUS_RIVER_PYTHON")
	if python == "" {
		t.Logf("the peers' figures are from %s: to measure them, set JUBATUS_RIVER_PYTHON as docs/quality.md describes", file)
		text, err := os.ReadFile(file)
		must(t, err)
		must(t, json.Unmarshal(text, &peers))
		return peers
	}

	input, err := json.Marshal(runs)
	must(t, err)
	cmd := exec.CommandContext(t.Context(), python, "detectors.py", strconv.Itoa(first))
	cmd.Stdin, cmd.Stderr = bytes.NewReader(input), os.Stderr
	text, err := cmd.Output()
	must(t, err)
	must(t, json.Unmarshal(text, &peers))
	if *updateStreams {
		must(t, os.WriteFile(file, text, 0o644))
	}
	return peers
}
