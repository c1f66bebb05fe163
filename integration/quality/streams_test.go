package quality

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/csv"
	"math"
	"slices"
	"strconv"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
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
	folder     string // of the data sets; "online" if it is empty
	regression bool
	series     []string // the columns that identify a series, if there are several
	copied     string   // an input that is itself an estimate of the target, if any

	// laterStarts is the number of further runs in a comparison of classifiers, each of which begins one row later. It
	// is for a stream whose error depends on chance, because a few hundred rows can have a third of it.
	laterStarts int

	rows    []observation
	targets []float64 // of a regression
}

// feedback is the way in which a model gets the labels of a stream.
type feedback struct {
	name  string
	byID  bool // through predict and label, instead of a query and train
	delay int  // the number of rows by which a label follows its prediction
}

var (
	byTrain     = feedback{name: "train"}
	byLabel     = feedback{name: "label", byID: true}
	byLateLabel = feedback{name: "late", byID: true, delay: lateBy}
)

var onlineStreams = []stream{
	{name: "corn", regression: true, series: []string{"state"}},
	{name: "demand", regression: true},
	{name: "livestock", regression: true, series: []string{"Animal", "State"}, copied: "YearBefore"},
	{name: "rain", regression: true},
	{name: "stocks", regression: true, series: []string{"Symbol"}, copied: "Open"},
	{name: "covid"},
	{name: "occupancy", laterStarts: 9},
	{name: "rodents"},
	{name: "tweets"},
}

// The section "Streams" has the errors of the recommended methods, and those of the baselines and peers.
func TestQualityOfStreams(t *testing.T) {
	page := qualityPage(t)
	tables := []*streamTable{{labels: "prompt", way: byTrain}, {labels: "late", way: byLateLabel}}
	peers := streamPeers(t)
	for _, s := range onlineStreams {
		s.load(t)
		for i, table := range tables {
			errors := s.baselines(table.way.delay)
			for _, name := range peerNames {
				errors = append(errors, peers[s.name][name][i])
			}
			table.add(&s, append(errors, s.errorAlone(t, table.way)))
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
		way   feedback
		limit float64
	}{
		// In a burst, the stack learns from late labels at its full pace.
		{stream{name: "corn", regression: true}, byLateLabel, 14},
		// A common category does not hide the upload of another one.
		{stream{name: "demand", regression: true}, byLateLabel, 340},
		// The stack ignores what the experts answered when they knew far less.
		{stream{name: "stocks", regression: true}, byLateLabel, 10.25},
		// Rows that depend on each other are weaker evidence for a burst.
		{stream{name: "tweets"}, byTrain, 0.462},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			c.load(t)
			if got := c.errorAlone(t, c.way); got > c.limit {
				t.Errorf("the error is %.4g, want at most %v", got, c.limit)
			}
		})
	}
}

func (s *stream) file() string { return cmp.Or(s.folder, "online") + "/" + s.name + ".csv.gz" }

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

// engine returns the type of the model that learns the stream.
func (s *stream) engine() string {
	if s.regression {
		return "regression"
	}
	return "classifier"
}

// errorAlone returns the error of the recommended method on one server.
func (s *stream) errorAlone(t *testing.T, way feedback) float64 {
	return s.errorOf(s.follow(t, inProcess(t, s.engine(), "adaptive"), way))
}

// follow returns the answers of an empty model to the rows.
func (s *stream) follow(t *testing.T, model *client.Client, way feedback) []float64 {
	switch {
	case s.regression && way.byID:
		return s.predictTargets(t, model.Regression(modelName), way.delay)
	case s.regression:
		return s.trainTargets(t, model.Regression(modelName))
	case way.byID:
		return s.predictLabels(t, model.Classifier(modelName), way.delay)
	}
	return s.trainLabels(t, model.Classifier(modelName))
}

func (s *stream) trainTargets(t *testing.T, c client.Regression) (answers []float64) {
	for i, row := range s.rows {
		values, err := c.Estimate(t.Context(), row.data)
		must(t, err)
		answers = append(answers, values[0])

		_, err = c.Train(t.Context(), client.Observation{Value: s.targets[i], Data: row.data})
		must(t, err)
	}
	return answers
}

func (s *stream) trainLabels(t *testing.T, c client.Classifier) (answers []float64) {
	for _, row := range s.rows {
		scores, err := c.Classify(t.Context(), row.data)
		must(t, err)
		answers = append(answers, softmaxOf(row.label, scores[0]))

		_, err = c.Train(t.Context(), client.Example{Label: row.label, Data: row.data})
		must(t, err)
	}
	return answers
}

func (s *stream) predictTargets(t *testing.T, c client.Regression, delay int) (answers []float64) {
	var ids []string
	for i, row := range s.rows {
		p, err := c.Predict(t.Context(), row.data)
		must(t, err)
		ids = append(ids, p.ID)
		answers = append(answers, p.Value)

		if i >= delay {
			_, err = c.Label(t.Context(), ids[i-delay], s.targets[i-delay])
			must(t, err)
		}
	}
	return answers
}

func (s *stream) predictLabels(t *testing.T, c client.Classifier, delay int) (answers []float64) {
	var ids []string
	for i, row := range s.rows {
		p, err := c.Predict(t.Context(), row.data)
		must(t, err)
		ids = append(ids, p.ID)
		answers = append(answers, softmaxOf(row.label, p.Scores))

		if i >= delay {
			_, err = c.Label(t.Context(), ids[i-delay], s.rows[i-delay].label)
			must(t, err)
		}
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
