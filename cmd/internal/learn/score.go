package learn

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
)

// score is how good the answers to some examples were.
type score struct {
	typ      string
	rows     int
	labels   map[string]int      // how often each label was right
	answers  map[string]*answers // by the label that was answered
	mistakes map[mistake]int
	mean     float64 // of the values so far

	// The sum of a classifier's right answers, or of a regression's squared errors, and
	// that of its absolute errors.
	model, off float64
	// The same errors for the mean: of all values, and of those before.
	baseline, baselineOff float64

	curve []segment
	span  int // rows in each point but the last
}

// answers counts the answers with a label, and the right ones of these.
type answers struct{ all, right int }

type mistake struct{ label, answer string }

// segment is a part of the curve: some successive rows.
type segment struct {
	rows int
	sum  float64 // as score.model
}

// Limits of what is kept.
const (
	maxMistakes = 10000 // different ones
	maxSegments = 400
	maxOff      = 1e140 // an error, so that sums of squares are finite
)

func newScore(typ string) *score {
	return &score{typ: typ, labels: make(map[string]int), answers: make(map[string]*answers), mistakes: make(map[mistake]int), span: 1}
}

// add compares the answer to an example with its label.
func (s *score) add(x truth, a answer) {
	if s.typ != "classifier" {
		off := math.Abs(x.value - a.value)
		if !(off < maxOff) {
			off = maxOff
		}
		s.count(x, off*off, off)
		return
	}
	given := s.answers[a.label]
	if given == nil {
		given = &answers{}
		s.answers[a.label] = given
	}
	if given.all++; a.label == x.label {
		given.right++
		s.count(x, 1, 0)
		return
	}
	s.count(x, 0, 0)
	m := mistake{x.label, a.label}
	if len(s.mistakes) < maxMistakes || s.mistakes[m] > 0 {
		s.mistakes[m]++
	}
}

// count counts an example. model and off are what the answer adds to the sums with
// these names.
func (s *score) count(x truth, model, off float64) {
	s.rows++
	s.model += model
	s.off += off
	s.extend(model)
	if s.typ == "classifier" {
		s.labels[x.label]++
		return
	}
	distance := x.value - s.mean
	s.mean += distance / float64(s.rows)
	s.baseline += distance * (x.value - s.mean)
	if s.rows > 1 { // there is no mean before the first
		s.baselineOff += math.Abs(distance)
	}
}

// extend adds a row to the curve. If it has too many segments, they are merged in
// pairs.
func (s *score) extend(one float64) {
	last := len(s.curve) - 1
	if last < 0 || s.curve[last].rows == s.span {
		if len(s.curve) == maxSegments {
			for i := range maxSegments / 2 {
				a, b := s.curve[2*i], s.curve[2*i+1]
				s.curve[i] = segment{a.rows + b.rows, a.sum + b.sum}
			}
			s.curve, s.span = s.curve[:maxSegments/2], 2*s.span
		}
		s.curve = append(s.curve, segment{})
		last = len(s.curve) - 1
	}
	s.curve[last].rows++
	s.curve[last].sum += one
}

// figure returns the share of right answers, or the root of the mean squared error,
// of some rows with a sum.
func (s *score) figure(sum float64, rows int) float64 {
	if rows == 0 {
		return 0
	}
	if s.typ == "classifier" {
		return sum / float64(rows)
	}
	return math.Sqrt(sum / float64(rows))
}

// result is what a score says in total. Main is the share of right answers of a
// classifier, and the root of the mean squared error of a regression, which also has
// a mean absolute error.
type result struct {
	typ       string
	rows      int
	main, mae float64
}

// better reports whether a result is better than another one.
func (r result) better(than result) bool {
	if r.typ == "classifier" {
		return r.main > than.main
	}
	return r.main < than.main
}

// MarshalJSON uses the names of get_evaluation.
func (r result) MarshalJSON() ([]byte, error) {
	if r.typ == "classifier" {
		return json.Marshal(map[string]any{"examples": r.rows, "accuracy": r.main})
	}
	return json.Marshal(map[string]any{"examples": r.rows, "rmse": r.main, "mae": r.mae})
}

// results returns the figures of the model, and those of the best answer that is
// always the same: the most frequent label, or the mean.
func (s *score) results() (model, baseline result) {
	model = result{s.typ, s.rows, s.figure(s.model, s.rows), s.off / float64(max(s.rows, 1))}
	baseline = result{s.typ, s.rows, s.figure(s.baseline, s.rows), s.baselineOff / float64(max(s.rows, 1))}
	for _, n := range s.labels {
		baseline.main = max(baseline.main, s.figure(float64(n), s.rows))
	}
	return model, baseline
}

// latest returns the figure for the last third of the rows, about.
func (s *score) latest() float64 {
	sum, rows := 0.0, 0
	for i := len(s.curve) - 1; i >= 0 && 3*rows < s.rows; i-- {
		sum += s.curve[i].sum
		rows += s.curve[i].rows
	}
	return s.figure(sum, rows)
}

// worst returns the most frequent mistakes.
func (s *score) worst(n int) (list []string) {
	order := slices.SortedFunc(maps.Keys(s.mistakes), func(a, b mistake) int {
		return cmp.Or(cmp.Compare(s.mistakes[b], s.mistakes[a]), cmp.Compare(a.label, b.label), cmp.Compare(a.answer, b.answer))
	})
	for _, m := range order {
		if m.answer != "" && len(list) < n {
			list = append(list, fmt.Sprintf("%s instead of %s (%d)", cut(m.answer, 40), cut(m.label, 40), s.mistakes[m]))
		}
	}
	return list
}

// labelResult is how well a label was recognized.
type labelResult struct {
	Label     string   `json:"label"`
	Rows      int      `json:"rows"`
	Recall    float64  `json:"recall"`    // the share of these rows with the right answer
	Precision *float64 `json:"precision"` // the share of its answers that were right; nil if it was never answered
}

// byLabel returns the results of the labels, sorted by name. It returns nil if the answers are not known.
func (s *score) byLabel() (all []labelResult) {
	if len(s.answers) == 0 {
		return nil
	}
	for _, label := range slices.Sorted(maps.Keys(s.labels)) {
		given, rows := cmp.Or(s.answers[label], &answers{}), s.labels[label]
		r := labelResult{Label: label, Rows: rows, Recall: float64(given.right) / float64(rows)}
		if given.all > 0 {
			r.Precision = new(float64(given.right) / float64(given.all))
		}
		all = append(all, r)
	}
	return all
}
