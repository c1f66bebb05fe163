package quality

import (
	"bytes"
	"compress/gzip"
	"encoding/csv"
	"math"
	"slices"
	"strconv"
	"testing"

	"github.com/jubatus/jubatus-go/internal/testkit/need"
	"github.com/jubatus/jubatus-go/rpc/client"
)

const (
	warmup           = 500   // the number of first rows whose answers do not count
	lateBy           = 200   // the number of rows by which a late label follows its row
	floorProbability = 0.001 // lower ones count as this in the log loss
)

// stream is a table in time order, with the label last.
type stream struct {
	name       string
	regression bool
	series     []string // the columns that identify a series, if there are several
	copied     string   // an input that is itself an estimate of the target, if any

	rows    []observation
	targets []float64 // of a regression
}

var onlineStreams = []stream{
	{name: "corn", regression: true, series: []string{"state"}},
	{name: "demand", regression: true},
	{name: "livestock", regression: true, series: []string{"Animal", "State"}, copied: "YearBefore"},
	{name: "rain", regression: true},
	{name: "stocks", regression: true, series: []string{"Symbol"}, copied: "Open"},
	{name: "covid"},
	{name: "occupancy"},
	{name: "rodents"},
	{name: "tweets"},
}

// The section "Streams" has the errors of the recommended methods, and those of the baselines and peers.
func TestQualityOfStreams(t *testing.T) {
	page := qualityPage(t)
	tables := []*streamTable{{labels: "prompt"}, {labels: "late", delay: lateBy}}
	peers := streamPeers(t)
	for _, s := range onlineStreams {
		s.load(t)
		for i, table := range tables {
			errors := s.baselines(table.delay)
			for _, name := range peerNames {
				errors = append(errors, peers[s.name][name][i])
			}
			table.add(&s, append(errors, s.errorOf(s.follow(t, table.delay))))
		}
	}
	page.expectStreams(tables)
}

// Each of these streams is clearly worse without one of the rules for the order of rows.
func TestRulesOnStreams(t *testing.T) {
	need.Sequential(t)
	need.CI(t)
	for _, c := range []struct {
		stream
		delay int
		limit float64
	}{
		// In a burst, the stack learns from late labels at its full pace.
		{stream{name: "corn", regression: true}, lateBy, 14},
		// A common category does not hide the upload of another one.
		{stream{name: "demand", regression: true}, lateBy, 340},
		// The stack ignores what the experts answered when they knew far less.
		{stream{name: "stocks", regression: true}, lateBy, 10.25},
		// Rows that depend on each other are weaker evidence for a burst.
		{stream{name: "tweets"}, 0, 0.462},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			c.load(t)
			if got := c.errorOf(c.follow(t, c.delay)); got > c.limit {
				t.Errorf("the error is %.4g, want at most %v", got, c.limit)
			}
		})
	}
}

func (s *stream) file() string { return "online/" + s.name + ".csv.gz" }

// load reads the rows. A value is a number if it looks like one, and is missing if it is empty.
func (s *stream) load(t *testing.T) {
	z, err := gzip.NewReader(bytes.NewReader(read(t, s.file())))
	must(t, err)
	records, err := csv.NewReader(z).ReadAll()
	must(t, err)
	header := records[0]
	last := len(header) - 1
	for _, record := range records[1:] {
		data := client.Datum{}
		for i, text := range record[:last] {
			if x, err := strconv.ParseFloat(text, 64); err == nil {
				data[header[i]] = x
			} else if text != "" {
				data[header[i]] = text
			}
		}
		s.rows = append(s.rows, observation{record[last], data})
		if s.regression {
			target, err := strconv.ParseFloat(record[last], 64)
			must(t, err)
			s.targets = append(s.targets, target)
		}
	}
}

// errorOf returns the RMSE or log loss after the warm-up. The answer to a row is an estimate, or the
// probability of its right label.
func (s *stream) errorOf(answers []float64) float64 {
	sum := 0.0
	for i := warmup; i < len(answers); i++ {
		if s.regression {
			sum += math.Pow(answers[i]-s.targets[i], 2)
		} else {
			sum -= math.Log(max(answers[i], floorProbability))
		}
	}
	mean := sum / float64(len(answers)-warmup)
	if s.regression {
		return math.Sqrt(mean)
	}
	return mean
}

// follow returns the answers of an empty model that gets each label after a delay: through train if
// that is 0, and otherwise through label.
func (s *stream) follow(t *testing.T, delay int) []float64 {
	if s.regression {
		return s.followTargets(t, delay)
	}
	return s.followLabels(t, delay)
}

func (s *stream) followTargets(t *testing.T, delay int) (answers []float64) {
	c := inProcess(t, "regression", "adaptive").Regression("")
	var ids []string
	for i, row := range s.rows {
		p, err := c.Predict(t.Context(), row.data)
		must(t, err)
		ids = append(ids, p.ID)
		answers = append(answers, p.Value)
		if delay == 0 {
			_, err = c.Train(t.Context(), client.Observation{Value: s.targets[i], Data: row.data})
		} else if i >= delay {
			_, err = c.Label(t.Context(), ids[i-delay], s.targets[i-delay])
		}
		must(t, err)
	}
	return answers
}

func (s *stream) followLabels(t *testing.T, delay int) (answers []float64) {
	c := inProcess(t, "classifier", "adaptive").Classifier("")
	var ids []string
	for i, row := range s.rows {
		p, err := c.Predict(t.Context(), row.data)
		must(t, err)
		ids = append(ids, p.ID)
		answers = append(answers, softmaxOf(row.label, p.Scores))
		if delay == 0 {
			_, err = c.Train(t.Context(), client.Example{Label: row.label, Data: row.data})
		} else if i >= delay {
			_, err = c.Label(t.Context(), ids[i-delay], s.rows[i-delay].label)
		}
		must(t, err)
	}
	return answers
}

// softmaxOf returns the probability of a label, which is 0 if it has no score.
func softmaxOf(label string, scores []client.LabelScore) float64 {
	i := slices.IndexFunc(scores, func(s client.LabelScore) bool { return s.Label == label })
	if i < 0 {
		return 0
	}
	total := 0.0
	for _, s := range scores {
		total += math.Exp(s.Score - scores[i].Score)
	}
	return 1 / total
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
