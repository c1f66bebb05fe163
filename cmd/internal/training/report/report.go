// Package report describes a table and the results of training, as text and as JSON.
package report

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/cmd/internal/training"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
	"github.com/jubatus/jubatus-go/cmd/internal/training/score"
)

// Report is the result of a run.
type Report struct {
	File    string            `json:"file"`
	Type    string            `json:"type"`
	Label   string            `json:"label"`
	Columns []examples.Column `json:"columns"`
	Sampled int               `json:"sampled,omitempty"` // the rows that Columns describe, if they are a sample
	examples.Order
	Skipped    int            `json:"skipped"`              // rows without a label or an id
	Weightless int            `json:"weightless,omitempty"` // rows with the weight 0
	Results    []methodResult `json:"results"`              // one, or one for each method, the best first
	Files      []string       `json:"files"`

	Warnings    []string   `json:"warnings,omitempty"`
	Interrupted bool       `json:"interrupted,omitempty"`
	Anomalies   *anomalies `json:"anomalies,omitempty"`
	Clusters    []cluster  `json:"clusters,omitempty"`
	Silhouette  *float64   `json:"silhouette,omitempty"` // the silhouette coefficient of the clusters; see engine.Clusterer
	Ranking     *ranking   `json:"ranking,omitempty"`
	Stored      int        `json:"stored,omitempty"` // the rows that a nearest neighbor model has learned

	trainer   *training.Trainer
	out, diag io.Writer // for the result as text, and for warnings
}

type methodResult struct {
	Method   string        `json:"method,omitempty"`
	Seconds  float64       `json:"seconds"`
	Learned  score.Result  `json:"learned"` // the result of predicting each row before it was learned
	Baseline score.Result  `json:"baseline"`
	Test     *score.Result `json:"test,omitempty"`
	TestBase *score.Result `json:"test_baseline,omitempty"`
	Error    string        `json:"error,omitempty"`

	Labels []score.LabelResult `json:"labels,omitempty"`     // from the test, if there is one
	Rare   *score.Rare         `json:"rare_label,omitempty"` // from the test, if there is one
}

// resultOf returns the result of a candidate with labels.
func resultOf(c *training.Candidate) methodResult {
	o := methodResult{Method: c.Method, Seconds: c.Seconds, Labels: c.Score().ByLabel(), Rare: c.Rare}
	o.Learned, o.Baseline = c.Learned.Results()
	if c.Tested != nil {
		test, base := c.Tested.Results()
		o.Test, o.TestBase = &test, &base
	}
	if c.Err != nil {
		o.Error = c.Err.Error()
	}
	return o
}

// Begin shows the columns, what will be done with them, and the order of the rows unless that is as in the file.
func Begin(r *training.Trainer, out, diag io.Writer) *Report {
	o := r.Order
	p := &Report{File: r.Rows.Name, Type: r.Rows.Type, Columns: r.Rows.Columns, Sampled: r.Rows.Sampled, Order: o, trainer: r, out: out, diag: diag}
	if examples.Supervised(p.Type) {
		p.Label = p.Columns[r.Rows.Label].Name
	}
	p.describe(out, r)
	switch label := display.Cut(p.Label, 40); {
	case o.Sorted && o.Shuffled:
		fmt.Fprintf(out, "The rows are sorted by %s, so they are learned in random order.\n", label)
	case o.Sorted && o.Kept:
		fmt.Fprintf(out, "The rows are sorted by %s. Models learn better from mixed rows, without --keep_order.\n", label)
	case o.ForHistory && r.Tests == nil:
		fmt.Fprintln(out, "The rows are learned in their order, and each label counts as known at once. If yours come later, the figures are too good.")
	case o.ForHistory && o.OrderedBy != "" && !o.Kept:
		fmt.Fprintf(out, "The rows are learned in the order of %s.\n", display.Cut(o.OrderedBy, 40))
	case o.Shuffled:
		fmt.Fprintln(out, "The rows are learned in random order. --keep_order keeps theirs.")
	}
	return p
}

// modelNames describe the types whose names do not fit in a sentence.
var modelNames = map[string]string{"anomaly": "an anomaly detector", examples.NearestNeighbor: "a nearest neighbor model"}

// maxShown is how many columns are shown.
const maxShown = 40

// describe shows the columns and what will be done with them.
func (p *Report) describe(w io.Writer, r *training.Trainer) {
	rows := display.Count(len(r.Rows.First)) + " rows"
	if r.Tests != nil && r.Tests.HeldOut {
		rows += fmt.Sprintf(" to learn, %s to test first", display.Count(len(r.Tests.First)))
	} else if !r.Rows.Whole {
		rows = "the first " + rows
	}
	if p.Sampled > 0 {
		rows += fmt.Sprintf("; the values below are those of a sample of %s", display.Count(p.Sampled))
	}
	fmt.Fprintf(w, "%s: %s\n\n", display.Cut(p.File, 200), rows)
	lines := [][]string{{"column", "use", "values", "missing", "example"}}
	for i, c := range p.Columns {
		if i >= maxShown && i != r.Rows.Label {
			continue
		}
		if c.Why != "" {
			c.Use += ": " + c.Why
		}
		if c.History {
			c.Use = "id with a history"
		}
		if c.NGrams {
			c.Use += " with n-grams"
		}
		if c.Other > 0 {
			c.Values += fmt.Sprintf(", %s no number", display.Count(c.Other))
		}
		lines = append(lines, []string{display.Cut(c.Name, 40), c.Use, c.Values, share(c.Missing), display.Cut(c.Example, 40)})
	}
	if !slices.ContainsFunc(lines[1:], func(line []string) bool { return line[3] != "" }) {
		for i := range lines {
			lines[i] = slices.Delete(lines[i], 3, 4)
		}
	}
	display.IndentedTable(w, lines)
	if more := len(p.Columns) - maxShown; more > 0 {
		fmt.Fprintf(w, "  and %s more\n", display.Count(more))
	}
	fmt.Fprintln(w)
	if r.Rows.Reason == "" {
		fmt.Fprintf(w, "This trains %s.\n", cmp.Or(modelNames[p.Type], "a "+p.Type))
	} else {
		fmt.Fprintf(w, "%s %s, so this trains a %s.%s\n", display.Cut(p.Label, 40), r.Rows.Reason, p.Type, r.Rows.Advice)
	}
}

// share formats a share above 0 as a percentage. It never rounds up to 100 %.
func share(x float64) string {
	switch {
	case x == 0:
		return ""
	case x < 0.001:
		return "<0.1 %"
	case x < 1:
		x = min(x, 0.999)
	}
	return fmt.Sprintf("%.1f %%", 100*x)
}

// Warn shows warnings about a file.
func (p *Report) Warn(file string, warnings ...string) {
	for _, text := range warnings {
		p.Warnings = append(p.Warnings, file+": "+text)
	}
	display.Warn(p.diag, file, warnings...)
}

// Conclude shows the warnings about the rows, and the results of some candidates, of which the first is the best.
func (p *Report) Conclude(candidates []*training.Candidate) {
	best := candidates[0]
	p.Warn(p.File, best.Warnings...)
	if p.Interrupted = errors.Is(p.trainer.Stopped(), table.ErrInterrupted); p.Interrupted {
		fmt.Fprintln(p.out, "Interrupted. The model keeps what it has learned.")
	}
	if examples.Supervised(p.Type) {
		p.evaluate(p.out, candidates)
		return
	}
	if p.Type == "anomaly" {
		p.Anomalies = &anomalies{Rows: best.Rows, Highest: best.Oddest}
		p.Anomalies.write(p.out)
	}
	if p.Type == examples.NearestNeighbor {
		p.Stored, p.Skipped = best.Rows, best.Skipped
	}
	if best.Model.Remote {
		fmt.Fprintf(p.out, "\nThe server has learned %s rows.\n", display.Count(best.Rows))
	} else if p.Stored > 0 {
		fmt.Fprintf(p.out, "\nThe model has learned %s rows.\n", display.Count(p.Stored))
	}
}

// evaluate shows how good a model with labels is, or those of all methods.
func (p *Report) evaluate(w io.Writer, candidates []*training.Candidate) {
	for _, c := range candidates {
		p.Results = append(p.Results, resultOf(c))
		p.Skipped, p.Weightless = max(p.Skipped, c.Skipped), max(p.Weightless, c.Weightless)
	}
	best, r := candidates[0], p.trainer
	p.Warn(p.File, r.Rows.LabelWarnings()...)
	var mismatches []string
	if best.Tested != nil && !r.Tests.HeldOut {
		mismatches = append(r.Tests.Mismatches(), best.Tested.Unlearned(best.TestedLabels)...)
		p.Warn(r.Tests.Name, append(best.TestWarnings, mismatches...)...)
	}
	if p.Skipped > 0 {
		fmt.Fprintf(w, "%s rows have no label and were left out. --missing says which values are missing.\n", display.Count(p.Skipped))
	}
	if p.Weightless > 0 {
		fmt.Fprintf(w, "%s rows have the weight 0 and were left out.\n", display.Count(p.Weightless))
	}
	fmt.Fprintln(w)
	if len(candidates) > 1 {
		p.compare(w, candidates)
		if best.Tested != nil {
			p.describeTest(w, best)
		}
		return
	}
	counted := best.Score()
	counted.WriteMetrics(w, best.Tested == nil)
	which := "the latest rows"
	if best.Tested != nil {
		which = "the test"
		p.describeTest(w, best)
	} else {
		fmt.Fprintln(w, "Every row was predicted before it was learned.")
	}
	if best.Passes > 1 {
		fmt.Fprintf(w, "Because there are few rows, the model has learned them %d times.\n", best.Passes)
	}
	isUseful := counted.BeatsBaseline() || best.Rare.BeatsChance()
	if !isUseful && len(mismatches) == 0 {
		fmt.Fprintf(w, "That is no better than %s: the other columns say little about %s.\n", counted.Constant(), display.Cut(p.Label, 40))
	}
	counted.WriteLabels(w)
	best.Rare.Write(w, which)
}

// describeTest says which rows have tested a candidate.
func (p *Report) describeTest(w io.Writer, c *training.Candidate) {
	rows := display.Count(c.Tested.Rows)
	switch {
	case !p.trainer.Tests.HeldOut:
		fmt.Fprintf(w, "This is for %s rows that were not learned.\n", rows)
		return
	case p.OrderedBy != "":
		fmt.Fprintf(w, "This is for %s of the latest rows by %s. The model has learned them after this test.\n", rows, display.Cut(p.OrderedBy, 40))
	default:
		fmt.Fprintf(w, "This is for %s rows. The model has learned them after this test.\n", rows)
	}
	for _, sentence := range c.Tested.Unlearned(c.TestedLabels) {
		fmt.Fprintf(w, "In the test, %s.\n", sentence)
	}
}

// compare shows a line for each method, and one for the baseline.
func (p *Report) compare(w io.Writer, candidates []*training.Candidate) {
	metric, constant := "right", "the most frequent label"
	if p.Type != "classifier" {
		metric, constant = "RMSE", "the mean"
	}
	_, baseline := candidates[0].Score().Results()
	lines := [][]string{{"method", metric, "time", ""}}
	place := 1 // the baseline's place in the ranking
	for _, c := range candidates {
		model, _ := c.Score().Results()
		line := []string{c.Method, score.Format(p.Type, model.Main), fmt.Sprintf("%.2f s", c.Seconds), ""}
		if c.Err != nil {
			line[1], line[3] = "", display.Cut(c.Err.Error(), 100)
		} else if model.Better(baseline) {
			place++
		}
		lines = append(lines, line)
	}
	display.IndentedTable(w, slices.Insert(lines, place, []string{constant, score.Format(p.Type, baseline.Main), "", ""}))
}
