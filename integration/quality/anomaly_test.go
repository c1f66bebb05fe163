package quality

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/learner/embedded"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// The scores of the Numenta Anomaly Benchmark in docs/quality.md are what the
// method tails reaches, and those published for others.
func TestQualityNAB(t *testing.T) {
	if os.Getenv("JUBATUS_QUALITY") == "" {
		t.Skip("set JUBATUS_QUALITY to measure the accuracy of all recommended methods")
	}
	files := archived(t, "nab.tar.gz")
	list := nabSeries(t, files)
	scores := map[string]map[string]float64{}
	if err := json.Unmarshal(files["results/final_results.json"], &scores); err != nil {
		t.Fatal(err)
	}
	// A published score checks how alarms are scored here.
	alarms := make([][]bool, len(list))
	for i := range list {
		alarms[i] = gaussianAlarms(list[i].values)
	}
	for _, p := range profiles {
		if got, want := nabScore(list, alarms, p.profile), scores["windowedGaussian"][p.name]; math.Abs(got-want) > 0.01 {
			t.Errorf("%s: the score of the windowed Gaussian is %.2f, published is %.2f", p.name, got, want)
		}
	}
	for i := range list {
		alarms[i] = tailsAlarms(t, list[i:i+1], func(*series) client.Datum { return client.Datum{} })[0]
	}
	const alone, together = "`tails`", "`tails`, all series in one model"
	for name, alarms := range map[string][][]bool{
		alone:    alarms,
		together: tailsAlarms(t, list, func(s *series) client.Datum { return client.Datum{"source": s.name} }),
	} {
		scores[name] = map[string]float64{}
		for _, p := range profiles {
			scores[name][p.name] = nabScore(list, alarms, p.profile)
		}
	}
	text, err := os.ReadFile("../../docs/quality.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{alone, together, "ARTime", "numenta", "knncad", "randomCutForest", "windowedGaussian", "random"} {
		line := "| " + name
		for _, p := range profiles {
			line += fmt.Sprintf(" | %.1f", scores[name][p.name])
		}
		t.Log(line + " |")
		if !strings.Contains(string(text), "\n"+line+" |\n") {
			t.Errorf("docs/quality.md does not have the line %s |", line)
		}
	}
}

// nabSeries returns all series in the order of their names.
func nabSeries(t *testing.T, files map[string][]byte) (list []series) {
	t.Helper()
	windows := map[string][][2]string{}
	if err := json.Unmarshal(files["labels/combined_windows.json"], &windows); err != nil {
		t.Fatal(err)
	}
	for _, name := range slices.Sorted(maps.Keys(windows)) {
		s := series{name: name}
		first := map[string]int{} // clocks are set back
		for line := range strings.Lines(string(files["data/"+name])) {
			at, value, _ := strings.Cut(strings.TrimSpace(line), ",")
			if at == "timestamp" {
				continue
			}
			parsed, err := time.Parse(time.DateTime, at)
			if err != nil {
				t.Fatal(err)
			}
			x, err := strconv.ParseFloat(value, 64)
			if err != nil {
				t.Fatal(err)
			}
			if _, ok := first[at]; !ok {
				first[at] = len(s.values)
			}
			s.times, s.values = append(s.times, parsed), append(s.values, x)
		}
		for _, w := range windows[name] {
			s.windows = append(s.windows, [2]int{first[w[0][:len(time.DateTime)]], first[w[1][:len(time.DateTime)]]})
		}
		list = append(list, s)
	}
	return list
}

// tailsAlarms returns which numbers are anomalies if one model with the example configuration
// learns the points of several series in turn. begin returns a datum without time and number.
func tailsAlarms(t *testing.T, list []series, begin func(*series) client.Datum) [][]bool {
	t.Helper()
	text, err := os.ReadFile("../../docs/examples/anomaly/tails.json")
	if err != nil {
		t.Fatal(err)
	}
	c, err := embedded.Open(embedded.Config{Type: "anomaly", Text: string(text)})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	alarms := make([][]bool, len(list))
	for i, more := 0, true; more; i++ {
		more = false
		for k := range list {
			s := &list[k]
			if i >= len(s.values) {
				continue
			}
			d := begin(s)
			d["timestamp"], d["value"] = s.times[i].Format(time.DateTime), s.values[i]
			added, err := c.Anomaly("").Add(context.Background(), d)
			if err != nil {
				t.Fatal(err)
			}
			alarms[k], more = append(alarms[k], added.Score >= 3), true
		}
	}
	return alarms
}

// gaussianAlarms returns the alarms of the detector "windowedGaussian" in the
// published results: numbers that are almost impossible if they have a normal
// distribution with the mean and deviation of the last 6400, updated every 100.
func gaussianAlarms(values []float64) (alarms []bool) {
	const window, step = 6400, 100
	mean, deviation := 0.0, 1.0
	end := 0 // of the window
	for i, x := range values {
		distance := math.Abs(x-mean) / deviation
		alarms = append(alarms, i > 0 && math.Erfc(distance/math.Sqrt2)/2 < 5e-13) // published scores have 12 digits
		if i < window || i+1-end == step {
			end = i + 1
			mean, deviation = spread(values[max(end-window, 0):end])
		}
	}
	return alarms
}

func spread(values []float64) (mean, deviation float64) {
	for _, x := range values {
		mean += x / float64(len(values))
	}
	for _, x := range values {
		deviation += (x - mean) * (x - mean) / float64(len(values))
	}
	return mean, max(math.Sqrt(deviation), 1e-6)
}
