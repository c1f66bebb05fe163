// Package score compares a model's answers with the labels, and shows the result as text and as a curve.
package score

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/training/estimator"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
)

// Score is how good the answers to some examples were.
type Score struct {
	typ      string
	Rows     int
	Labels   map[string]int      // how often each label was the true one
	answers  map[string]*answers // by the label that was answered
	mistakes map[mistake]int
	mean     float64 // the mean of the true values so far

	// model is the sum of a classifier's right answers, or of a regression's squared errors. off is the sum of the
	// absolute errors.
	model, off float64
	// The same sums for the constant answer. Without one, a regression has the sums for the mean of all values, and
	// for the mean of the preceding values.
	baseline, baselineOff float64
	constant              *examples.Truth // the baseline's constant answer, if it was taken from other rows

	curve []segment
	span  int // rows in each point but the last
}

// answers counts the answers with a label, and the right ones of these.
type answers struct{ all, right int }

type mistake struct{ label, answer string }

// segment is a part of the curve: some successive rows.
type segment struct {
	rows int
	sum  float64 // the part of Score.model for these rows
}

// Limits on what a Score stores.
const (
	maxMistakes = 10000 // different kinds of mistakes
	maxSegments = 400
	maxOff      = 1e140 // the largest error, so that sums of squares stay finite
)

// New returns an empty score for a type of model.
func New(typ string) *Score {
	return &Score{typ: typ, Labels: make(map[string]int), answers: make(map[string]*answers), mistakes: make(map[mistake]int), span: 1}
}

// Usual returns the best constant answer for the rows so far: the most frequent label, or the mean.
func (s *Score) Usual() examples.Truth {
	usual := examples.Truth{Value: s.mean}
	for _, label := range slices.Sorted(maps.Keys(s.Labels)) {
		if s.Labels[label] > s.Labels[usual.Label] {
			usual.Label = label
		}
	}
	return usual
}

// CompareWith sets the baseline of an empty score for a test. The baseline must not depend on the test's labels.
func (s *Score) CompareWith(constant examples.Truth) { s.constant = &constant }

// Add compares the answer to an example with its label.
func (s *Score) Add(x examples.Truth, a estimator.Answer) {
	if s.typ != "classifier" {
		off := math.Abs(x.Value - a.Value)
		if !(off < maxOff) {
			off = maxOff
		}
		s.Count(x, off*off, off)
		return
	}
	given := s.answers[a.Label]
	if given == nil {
		given = &answers{}
		s.answers[a.Label] = given
	}
	given.all++
	if a.Label == x.Label {
		given.right++
		s.Count(x, 1, 0)
		return
	}
	s.Count(x, 0, 0)
	m := mistake{x.Label, a.Label}
	if len(s.mistakes) < maxMistakes || s.mistakes[m] > 0 {
		s.mistakes[m]++
	}
}

// Count counts an example. model and off are what the answer adds to the sums with
// these names.
func (s *Score) Count(x examples.Truth, model, off float64) {
	s.Rows++
	s.model += model
	s.off += off
	s.extend(model)
	if s.typ == "classifier" {
		s.Labels[x.Label]++
		return
	}
	if s.constant != nil {
		off := min(math.Abs(x.Value-s.constant.Value), maxOff)
		s.baseline, s.baselineOff = s.baseline+off*off, s.baselineOff+off
		return
	}
	distance := x.Value - s.mean
	s.mean += distance / float64(s.Rows)
	s.baseline += distance * (x.Value - s.mean)
	if s.Rows > 1 { // there is no mean before the first
		s.baselineOff += math.Abs(distance)
	}
}

// extend adds a row to the curve. If it has too many segments, they are merged in
// pairs.
func (s *Score) extend(one float64) {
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

// metric returns the accuracy or the RMSE of a number of rows, given their sum as in Score.model.
func (s *Score) metric(sum float64, rows int) float64 {
	if rows == 0 {
		return 0
	}
	if s.typ == "classifier" {
		return sum / float64(rows)
	}
	return math.Sqrt(sum / float64(rows))
}

// Result is what a score says in total. Main is the share of right answers of a
// classifier, and the root of the mean squared error of a regression, which also has
// a mean absolute error.
type Result struct {
	typ       string
	rows      int
	Main, mae float64
}

// Better reports whether a result is better than another one.
func (r Result) Better(than Result) bool {
	if r.typ == "classifier" {
		return r.Main > than.Main
	}
	return r.Main < than.Main
}

// MarshalJSON uses the names of get_evaluation.
func (r Result) MarshalJSON() ([]byte, error) {
	if r.typ == "classifier" {
		return json.Marshal(map[string]any{"examples": r.rows, "accuracy": r.Main})
	}
	return json.Marshal(map[string]any{"examples": r.rows, "rmse": r.Main, "mae": r.mae})
}

// Results returns the metrics of the model, and of the best constant answer: the most frequent label, or the mean.
func (s *Score) Results() (model, baseline Result) {
	model = Result{s.typ, s.Rows, s.metric(s.model, s.Rows), s.off / float64(max(s.Rows, 1))}
	baseline = Result{s.typ, s.Rows, s.metric(s.baseline, s.Rows), s.baselineOff / float64(max(s.Rows, 1))}
	for label, n := range s.Labels {
		if s.constant == nil || label == s.constant.Label {
			baseline.Main = max(baseline.Main, s.metric(float64(n), s.Rows))
		}
	}
	return model, baseline
}

// BeatsBaseline reports whether the model was better than the best constant answer. It compares all answers of a
// test, and otherwise the latest ones.
func (s *Score) BeatsBaseline() bool {
	model, baseline := s.Results()
	if s.constant == nil {
		model.Main = s.latest()
	}
	return model.Better(baseline)
}

// latest returns the accuracy or the RMSE for about the last third of the rows.
func (s *Score) latest() float64 {
	sum, rows := 0.0, 0
	for i := len(s.curve) - 1; i >= 0 && 3*rows < s.Rows; i-- {
		sum += s.curve[i].sum
		rows += s.curve[i].rows
	}
	return s.metric(sum, rows)
}

// worst returns the most frequent mistakes.
func (s *Score) worst(n int) (list []string) {
	order := slices.SortedFunc(maps.Keys(s.mistakes), func(a, b mistake) int {
		return cmp.Or(cmp.Compare(s.mistakes[b], s.mistakes[a]), cmp.Compare(a.label, b.label), cmp.Compare(a.answer, b.answer))
	})
	for _, m := range order {
		if m.answer != "" && len(list) < n {
			list = append(list, fmt.Sprintf("%s instead of %s (%d)", display.Cut(m.answer, 40), display.Cut(m.label, 40), s.mistakes[m]))
		}
	}
	return list
}

// LabelResult is how well a label was recognized.
type LabelResult struct {
	Label     string   `json:"label"`
	Rows      int      `json:"rows"`
	Recall    float64  `json:"recall"`    // the share of these rows with the right answer
	Precision *float64 `json:"precision"` // the share of its answers that were right; nil if it was never answered
}

// ByLabel returns the results of the labels, sorted by name. It returns nil if the answers are not known.
func (s *Score) ByLabel() (all []LabelResult) {
	if len(s.answers) == 0 {
		return nil
	}
	for _, label := range slices.Sorted(maps.Keys(s.Labels)) {
		given, rows := cmp.Or(s.answers[label], &answers{}), s.Labels[label]
		r := LabelResult{Label: label, Rows: rows, Recall: float64(given.right) / float64(rows)}
		if given.all > 0 {
			r.Precision = new(float64(given.right) / float64(given.all))
		}
		all = append(all, r)
	}
	return all
}

// Unlearned returns a warning about the labels of the rows that are not among those of a model.
func (s *Score) Unlearned(known []string) []string {
	rest := maps.Clone(s.Labels)
	for _, label := range known {
		delete(rest, label)
	}
	n := 0
	for _, rows := range rest {
		n += rows
	}
	if n == 0 {
		return nil
	}
	return []string{fmt.Sprintf("%s rows have labels that never occurred in training, so no answer can be right: %s. The model has %s",
		display.Count(n), display.Some(slices.Sorted(maps.Keys(rest))), display.Some(slices.Sorted(slices.Values(known))))}
}

// Constant describes the best constant answer.
func (s *Score) Constant() string {
	if s.typ == "classifier" {
		return "the most frequent label alone"
	}
	return "the mean alone"
}

// WriteMetrics shows how good the answers were. With learning, it also shows the metrics for the latest rows.
func (s *Score) WriteMetrics(w io.Writer, learning bool) {
	model, baseline := s.Results()
	name, latest := "Right", ""
	if s.typ != "classifier" {
		name = "RMSE"
	}
	if learning {
		latest = ", in the last third " + Format(s.typ, s.latest())
	}
	compared := func(x float64) string {
		if !learning && s.constant == nil { // the mean of the learned rows is not known
			return ""
		}
		return fmt.Sprintf(" (%s: %s)", s.Constant(), Format(s.typ, x))
	}
	fmt.Fprintf(w, "%s: %s%s%s\n", name, Format(s.typ, model.Main), latest, compared(baseline.Main))
	if s.typ != "classifier" {
		fmt.Fprintf(w, "MAE: %s%s\n", Format(s.typ, model.mae), compared(baseline.mae))
	}
}

const maxLabelsShown = 20

// WriteLabels shows the most frequent mistakes of a classifier, and how well it recognizes each label.
func (s *Score) WriteLabels(w io.Writer) {
	if worst := s.worst(3); len(worst) > 0 {
		fmt.Fprintf(w, "Most frequent mistakes: %s\n", strings.Join(worst, ", "))
	}
	all := s.ByLabel()
	if len(all) == 0 {
		return
	}
	if len(all) > maxLabelsShown {
		slices.SortStableFunc(all, func(a, b LabelResult) int { return cmp.Compare(a.Recall, b.Recall) })
	}
	lines := [][]string{{"label", "rows", "recall", "precision"}}
	for _, r := range all[:min(len(all), maxLabelsShown)] {
		precision := "never answered"
		if r.Precision != nil {
			precision = Format(s.typ, *r.Precision)
		}
		lines = append(lines, []string{display.Cut(r.Label, 40), display.Count(r.Rows), Format(s.typ, r.Recall), precision})
	}
	fmt.Fprintln(w)
	display.IndentedTable(w, lines)
	if more := len(all) - maxLabelsShown; more > 0 {
		fmt.Fprintf(w, "  and %s more, whose recall is no lower\n", display.Count(more))
	}
}

// Format formats a metric of a model.
func Format(typ string, v float64) string {
	switch {
	case typ == "classifier":
		return fmt.Sprintf("%.1f %%", 100*v)
	case v >= 1e6:
		return fmt.Sprintf("%.3g", v)
	case v >= 100:
		return fmt.Sprintf("%.0f", v)
	case v >= 10:
		return fmt.Sprintf("%.1f", v)
	case v >= 1:
		return fmt.Sprintf("%.2f", v)
	default:
		return fmt.Sprintf("%.3g", v)
	}
}
