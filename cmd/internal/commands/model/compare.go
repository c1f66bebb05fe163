package model

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/command"
	"github.com/jubatus/jubatus-go/cmd/internal/display"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/cluster/routes"
	"github.com/jubatus/jubatus-go/internal/wire/outcome"
	"github.com/jubatus/jubatus-go/learner/evaluation"
	"github.com/jubatus/jubatus-go/learner/service"
	"github.com/jubatus/jubatus-go/learner/service/jsonwire"
)

// window is the quality of a model on its latest examples. It has the figures of a classifier or of a regression.
type window struct {
	Examples uint64   `json:"examples"`
	Accuracy *float64 `json:"accuracy,omitempty"`
	LogLoss  *float64 `json:"log_loss,omitempty"`
	MAE      *float64 `json:"mae,omitempty"`
	RMSE     *float64 `json:"rmse,omitempty"`

	Baselines map[string]float64 `json:"baselines,omitempty"` // missing before release 1.5.0
}

// sampleSize returns the effective number of answers on which the figures rest.
func (w window) sampleSize() float64 {
	if n, ok := w.Baselines["sample_size"]; ok {
		return n
	}
	return float64(w.Examples)
}

// trained reports whether the figures are those of a trained model. All examples of a classifier's first call
// count as wrong, whereas a regression leaves them out.
func (w window) trained() bool {
	return w.Accuracy == nil || uint64(w.Baselines["unanswered"]) <= w.Examples/50
}

// loss returns the mean of the examples' losses, and the variance of that mean. An example's loss is 1 for a wrong
// label, or the absolute error.
func (w window) loss() (mean, variance float64) {
	n := w.sampleSize()
	if w.Accuracy != nil {
		return 1 - *w.Accuracy, *w.Accuracy * (1 - *w.Accuracy) / n
	}
	return *w.MAE, max(*w.RMSE**w.RMSE-*w.MAE**w.MAE, 0) / n
}

// windows is the part of get_evaluation that a comparison needs.
type windows struct {
	Few  window `json:"last_500"`
	Many window `json:"last_5000"`
}

// comparison is the result of compare.
type comparison struct {
	Better     string `json:"better"` // current, challenger or undecided
	Reason     string `json:"reason"`
	Current    window `json:"current"`
	Challenger window `json:"challenger"`
	routes.Copies
}

const (
	undecided = "undecided"
	// leastExamples are needed for any decision.
	leastExamples = 200
	// leastSample answers are needed to estimate a standard error.
	leastSample = 50
	// margin is the number of standard errors by which a model must be better. These are those of independent
	// samples. Both models find the same examples hard, so chance is less likely than the usual 5 %.
	margin = 2
)

// decide compares two models on the largest window that has the same examples. Both get the same updates, so these
// are the windows of the same size, except for the updates that are on their way.
func decide(current, challenger windows) comparison {
	same := func(a, b window) bool {
		return min(a.Examples, b.Examples) >= max(a.Examples, b.Examples)*49/50 && a.trained() && b.trained()
	}
	c := comparison{Better: undecided, Current: current.Few, Challenger: challenger.Few}
	if same(current.Many, challenger.Many) {
		c.Current, c.Challenger = current.Many, challenger.Many
	}
	if !same(c.Current, c.Challenger) || min(c.Current.Examples, c.Challenger.Examples) < leastExamples ||
		min(c.Current.sampleSize(), c.Challenger.sampleSize()) < leastSample {
		c.Reason = "it is too early: the two have not answered enough of the same examples"
		return c
	}
	before, x := c.Current.loss()
	after, y := c.Challenger.loss()
	switch chance := margin * math.Sqrt(x+y); {
	case before-after > chance:
		c.Better, c.Reason = "challenger", "the challenger is better"
	case after-before > chance:
		c.Better, c.Reason = "current", "the current model is better"
	default:
		c.Reason = "it is too early to say: the difference could be chance"
	}
	return c
}

// summary returns the lines with the verdict.
func (c comparison) summary() string {
	text := strings.ToUpper(c.Reason[:1]) + activity.Visible(c.Reason[1:], 1000) + ".\n"
	if c.Missed > 0 {
		text += missedText(c.Missed)
	}
	return text
}

func missedText(n uint64) string {
	return fmt.Sprintf("Calls that the challenger has missed: %d.\n", n)
}

// statusLimit is how long a server or a proxy may take to report.
const statusLimit = 3 * time.Second

// comparison compares the models of a trial. One that does not answer leaves it undecided.
func (r *run) comparison(t trial) (c comparison, err error) {
	if t.Type != "classifier" && t.Type != "regression" {
		return c, fmt.Errorf("only classifiers and regressions measure their answers, so a %s model cannot be compared. "+
			"To examine its challenger: jubatus model export %s@challenger", t.Type, t.Name)
	}
	current, err := r.evaluate(t.Type, t.Current)
	if err != nil {
		err = fmt.Errorf("the current model: %w", err)
	}
	challenger, failed := r.evaluate(t.Type, t.Challenger)
	if failed != nil {
		err = fmt.Errorf("the challenger: %w", failed)
	}
	if outcome.Has(err, outcome.NotEvaluated) {
		return c, err
	}
	if c = decide(current, challenger); err != nil {
		c.Better, c.Reason = undecided, "there is no answer from "+err.Error()
	}
	c.Copies, err = r.copies(t.Pair)
	return c, err
}

// evaluate returns what all active servers of a cluster have measured.
func (r *run) evaluate(typ, cluster string) (w windows, err error) {
	servers, err := coord.FetchNodes(r.ctx, r.c, coord.ActivesPath(typ, cluster))
	if err == nil && len(servers) == 0 {
		err = errors.New("it has no active server")
	}
	if err != nil {
		return w, err
	}
	ctx, cancel := context.WithTimeout(r.ctx, statusLimit)
	defer cancel()
	table, _ := service.Lookup(typ)
	m, _ := table.Method("get_evaluation")
	results := make([][]byte, len(servers))
	for i, id := range servers {
		if results[i], err = r.network.Call(ctx, id.Addr(), m.Name, cluster, true); err != nil {
			return w, fmt.Errorf("%s: %w", id.Addr(), err)
		}
	}
	text, err := evaluation.Merge(nil, results)
	if err == nil {
		text, err = jsonwire.AppendResult(nil, m.Result.Type, text)
	}
	if err == nil {
		err = json.Unmarshal(text, &w)
	}
	return w, err
}

func (r *run) compare() error {
	t, err := r.findTrial()
	if err != nil {
		return err
	}
	c, err := r.comparison(t)
	if err != nil {
		return err
	}
	if command.WantsJSON(r.cli) {
		return json.NewEncoder(r.cli.App.Writer).Encode(c)
	}
	lines := [][]string{{"", "EXAMPLES", "MAE", "RMSE"}, c.Current.line("current"), c.Challenger.line("challenger")}
	if t.Type == "classifier" {
		lines[0] = []string{"", "EXAMPLES", "ACCURACY", "LOG LOSS"}
	}
	display.IndentedTable(r.cli.App.Writer, lines)
	r.printf("%s", c.summary())
	if c.Better == "challenger" {
		r.printf("To let it answer: jubatus model promote %s\n", t.Name)
	}
	return nil
}

// line returns the cells of a table.
func (w window) line(role string) []string {
	cells := []string{role, fmt.Sprint(w.Examples)}
	for _, x := range []*float64{w.Accuracy, w.LogLoss, w.MAE, w.RMSE} {
		if x != nil && w.Examples > 0 {
			cells = append(cells, fmt.Sprintf("%.4g", *x))
		}
	}
	return append(cells, "-", "-")[:4]
}
