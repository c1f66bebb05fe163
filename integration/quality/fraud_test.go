package quality

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/rpc/client"
)

// fraudLabel is the rare label in the sets of fraud.
const fraudLabel = "1"

// fraudSet is a table in time order, whose labels arrive at midnight.
type fraudSet struct {
	name   string
	ids    []string
	delay  int    // the days from the first midnight after a row until its label arrives
	scored string // the first day that counts

	days [][]observation // including those without rows
	from int             // the index of the first day that counts
}

var (
	cards   = fraudSet{name: "cards", ids: []string{"card", "terminal"}, delay: 7, scored: "2018-05-23"}
	traders = fraudSet{name: "traders", ids: []string{"rater", "trader"}, scored: "2013-01-01"}
)

// The section "Fraud" has the average precision without and with the history of the ids.
func TestQualityOfFraud(t *testing.T) {
	page := qualityPage(t)
	for _, set := range []fraudSet{cards, traders} {
		set.load(t)
		var figures []float64
		for _, config := range []string{example(t, "classifier", "adaptive"), set.historyConfig()} {
			for _, way := range []feedback{byTrain, byLabel} {
				run := fraudRun{way: way, delays: [2]int{set.delay, set.delay}, to: len(set.days)}
				answers := run.follow(t, configured(t, "classifier", config), &set)
				figures = append(figures, averagePrecision(slices.Concat(answers[set.from:]...)))
			}
		}
		page.expectAs("%.2f", set.name, figures...)
	}
}

// The same section has the share of flagged rows if frauds are reported sooner than the other labels.
func TestQualityOfEarlyFrauds(t *testing.T) {
	page := qualityPage(t)
	for _, c := range []struct {
		set          fraudSet
		good, frauds int // their delays
		days         int // that count, from the first slow label on
	}{{cards, 6, 0, 14}, {cards, 29, 0, 8}, {traders, 29, 0, 200}} {
		c.set.load(t)
		first := c.set.from + c.good + 1
		run := fraudRun{way: byTrain, delays: [2]int{c.good, c.frauds}, imported: c.set.from, to: first + c.days}
		answers := slices.Concat(run.follow(t, inProcess(t, "classifier", "adaptive"), &c.set)[first:]...)

		frauds := shareOf(answers, func(a fraudAnswer) bool { return a.fraud })
		flagged := shareOf(answers, func(a fraudAnswer) bool { return a.probability > 0.5 })
		name := fmt.Sprintf("%s: %d; %d", c.set.name, c.frauds+1, c.good+1)
		page.expect(name, frauds, flagged, averagePrecision(answers))
	}
}

func (s *fraudSet) load(t *testing.T) {
	table := stream{name: s.name, folder: "fraud"}
	table.load(t)
	date := func(text string) time.Time {
		when, err := time.Parse(time.DateOnly, text[:len(time.DateOnly)])
		must(t, err)
		return when
	}

	start := date(table.rows[0].data["time"].(string))
	dayOf := func(text string) int { return int(date(text).Sub(start).Hours() / 24) }
	for _, row := range table.rows {
		day := dayOf(row.data["time"].(string))
		for len(s.days) <= day {
			s.days = append(s.days, nil)
		}
		s.days[day] = append(s.days[day], row)
	}
	s.from = dayOf(s.scored)
}

func (s *fraudSet) historyConfig() string {
	var columns []string
	for _, id := range s.ids {
		columns = append(columns, fmt.Sprintf(`%q: {"kind": "category", "history": true}`, id))
	}
	return `{"edition": 3, "method": "adaptive", "columns": {` + strings.Join(columns, ", ") + `}}`
}

// fraudRun is a way to follow a set of fraud.
type fraudRun struct {
	way      feedback
	delays   [2]int // of the other rows and of the frauds
	imported int    // the number of first days that are learned at once, and not answered
	to       int    // the first day that is left out
}

// fraudAnswer is the answer to a row.
type fraudAnswer struct {
	observation
	id          string
	fraud       bool
	probability float64
}

// follow returns the answers of each day. Each midnight, the model gets the labels that are due.
func (r fraudRun) follow(t *testing.T, model *client.Client, set *fraudSet) [][]fraudAnswer {
	c := model.Classifier(modelName)
	answers := make([][]fraudAnswer, r.to)
	due := map[int][]fraudAnswer{}
	for day, rows := range set.days[:r.to] {
		if day < r.imported {
			trainAll(t, c, rows)
			continue
		}

		for _, row := range rows {
			a := r.answer(t, c, row)
			answers[day] = append(answers[day], a)
			arrival := day + r.delays[0]
			if a.fraud {
				arrival = day + r.delays[1]
			}
			due[arrival] = append(due[arrival], a)
		}
		r.teach(t, c, due[day])
	}
	return answers
}

func (r fraudRun) answer(t *testing.T, c client.Classifier, row observation) fraudAnswer {
	a := fraudAnswer{observation: row, fraud: row.label == fraudLabel}
	if r.way.byID {
		p, err := c.Predict(t.Context(), row.data)
		must(t, err)
		a.id, a.probability = p.ID, softmaxOf(fraudLabel, p.Scores)
		return a
	}

	scores, err := c.Classify(t.Context(), row.data)
	must(t, err)
	a.probability = softmaxOf(fraudLabel, scores[0])
	return a
}

func (r fraudRun) teach(t *testing.T, c client.Classifier, due []fraudAnswer) {
	var rows []observation
	for _, a := range due {
		if r.way.byID {
			_, err := c.Label(t.Context(), a.id, a.label)
			must(t, err)
		} else {
			rows = append(rows, a.observation)
		}
	}
	trainAll(t, c, rows)
}

// trainAll sends some rows in one call.
func trainAll(t *testing.T, c client.Classifier, rows []observation) {
	var examples []client.Example
	for _, row := range rows {
		examples = append(examples, client.Example{Label: row.label, Data: row.data})
	}
	_, err := c.Train(t.Context(), examples...)
	must(t, err)
}

// averagePrecision returns the mean precision of the thresholds at which a further fraud is found.
func averagePrecision(answers []fraudAnswer) float64 {
	ranked := slices.Clone(answers)
	slices.SortStableFunc(ranked, func(a, b fraudAnswer) int { return cmp.Compare(b.probability, a.probability) })
	found, sum := 0.0, 0.0
	for i, a := range ranked {
		if a.fraud {
			found++
			sum += found / float64(i+1)
		}
	}
	return sum / found
}

func shareOf(answers []fraudAnswer, counts func(fraudAnswer) bool) (share float64) {
	for _, a := range answers {
		if counts(a) {
			share += 1 / float64(len(answers))
		}
	}
	return share
}
