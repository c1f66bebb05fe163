package learn

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
)

// report is the result of a run.
type report struct {
	File    string   `json:"file"`
	Type    string   `json:"type"`
	Label   string   `json:"label"`
	Columns []column `json:"columns"`
	Sampled int      `json:"sampled,omitempty"` // the rows that Columns describe, if they are a sample
	order
	Skipped    int       `json:"skipped"`              // rows without a label
	Weightless int       `json:"weightless,omitempty"` // rows with the weight 0
	Results    []outcome `json:"results"`              // one, or one for each method, the best first
	Files      []string  `json:"files"`

	Warnings    []string   `json:"warnings,omitempty"`
	Interrupted bool       `json:"interrupted,omitempty"`
	Anomalies   *anomalies `json:"anomalies,omitempty"`
	Clusters    []cluster  `json:"clusters,omitempty"`

	trials []*trial
	diag   io.Writer // for warnings
}

// outcome is the result of a method.
type outcome struct {
	Method   string  `json:"method,omitempty"`
	Seconds  float64 `json:"seconds"`
	Learned  result  `json:"learned"` // every row before it was learned
	Baseline result  `json:"baseline"`
	Test     *result `json:"test,omitempty"`
	TestBase *result `json:"test_baseline,omitempty"`
	Error    string  `json:"error,omitempty"`

	Labels []labelResult `json:"labels,omitempty"` // in the test, if there is one
}

func (p *report) add(t *trial) {
	p.trials = append(p.trials, t)
	p.Skipped, p.Weightless = max(p.Skipped, t.skipped), t.weightless
}

// sort puts the best trial first, and those that failed last.
func (p *report) sort() {
	slices.SortStableFunc(p.trials, func(a, b *trial) int {
		switch {
		case a.failed == nil && (b.failed != nil || a.better(b)):
			return -1
		case b.failed == nil && (a.failed != nil || b.better(a)):
			return 1
		default:
			return 0
		}
	})
}

func (p *report) writeJSON(w io.Writer) error {
	for _, t := range p.trials {
		o := outcome{Method: t.method, Seconds: t.seconds, Labels: t.score().byLabel()}
		o.Learned, o.Baseline = t.learned.results()
		if t.tested != nil {
			test, base := t.tested.results()
			o.Test, o.TestBase = &test, &base
		}
		if t.failed != nil {
			o.Error = t.failed.Error()
		}
		p.Results = append(p.Results, o)
	}
	e := json.NewEncoder(w)
	e.SetIndent("", "  ")
	return e.Encode(p)
}

// maxShown is how many columns are shown.
const maxShown = 40

// describe shows the columns and what will be done with them.
func (p *report) describe(w io.Writer, r *run) {
	rows := count(len(r.train.ahead)) + " rows"
	if r.tests != nil && strings.HasSuffix(r.test, "%") {
		rows = fmt.Sprintf("%s rows to learn, %s to test", count(len(r.train.ahead)), count(len(r.tests.ahead)))
	} else if !r.train.whole {
		rows = "the first " + rows
	}
	if p.Sampled > 0 {
		rows += fmt.Sprintf("; the values below are those of a sample of %s", count(p.Sampled))
	}
	fmt.Fprintf(w, "%s: %s\n\n", cut(p.File, 200), rows)
	lines := [][]string{{"column", "use", "values", "example"}}
	for i, c := range p.Columns {
		if i >= maxShown && i != r.schema.label {
			continue
		}
		if c.Why != "" {
			c.Use += ": " + c.Why
		}
		if c.Other > 0 {
			c.Values += fmt.Sprintf(", %s no number", count(c.Other))
		}
		lines = append(lines, []string{cut(c.Name, 40), c.Use, c.Values, cut(c.Example, 40)})
	}
	writeTable(w, lines)
	if more := len(p.Columns) - maxShown; more > 0 {
		fmt.Fprintf(w, "  and %s more\n", count(more))
	}
	fmt.Fprintln(w)
	if r.schema.why == "" {
		fmt.Fprintf(w, "This trains %s.\n", cmp.Or(map[string]string{"anomaly": "an anomaly detector"}[p.Type], "a "+p.Type))
	} else {
		fmt.Fprintf(w, "%s %s, so this trains a %s.%s\n", cut(p.Label, 40), r.schema.why, p.Type, r.schema.other)
	}
}

// warn shows warnings about a file.
func (p *report) warn(file string, warnings ...string) {
	for _, text := range warnings {
		p.Warnings = append(p.Warnings, file+": "+text)
		showWarning(p.diag, file, text)
	}
}

// warnOfInput shows what was unusual about the rows that were learned.
func (p *report) warnOfInput(r *run, values *problems) {
	p.warn(r.file, slices.Concat(r.train.Notes(), r.schema.guesses(), r.schema.storedAsStrings(), values.warnings())...)
	if p.Interrupted = errors.Is(r.stopped(), errInterrupted); p.Interrupted {
		fmt.Fprintln(r.out, "Interrupted. The model keeps what it has learned.")
	}
}

// conclude shows the warnings, and how good the best model is, or those of all methods. A
// classifier has these labels.
func (p *report) conclude(r *run, best *trial, labels []string) {
	w := r.out
	p.warnOfInput(r, &best.learning)
	p.warn(r.file, append(spellings(best.learned.labels), r.schema.mergedLabels()...)...)
	var mismatches []string
	if best.tested != nil {
		mismatches = append(r.tests.mismatches(), unlearned(best.tested.labels, labels)...)
		if r.tests.Reader == r.train.Reader {
			p.warn(r.file, append(best.testing.warnings(), mismatches...)...)
		} else {
			p.warn(r.test, slices.Concat(r.tests.Notes(), r.tests.guessedMarks(), best.testing.warnings(), mismatches)...)
		}
	}
	if p.Skipped > 0 {
		fmt.Fprintf(w, "%s rows have no label and were left out. --missing says which values are missing.\n", count(p.Skipped))
	}
	if p.Weightless > 0 {
		fmt.Fprintf(w, "%s rows have the weight 0 and were left out.\n", count(p.Weightless))
	}
	fmt.Fprintln(w)
	if p.sort(); len(p.trials) > 1 {
		p.compare(w)
		return
	}
	score := best.score()
	score.writeFigures(w, best.tested == nil)
	if best.tested != nil {
		fmt.Fprintf(w, "This is for %s rows that were not learned.\n", count(best.tested.rows))
	} else {
		fmt.Fprintln(w, "Every row was predicted before it was learned.")
	}
	if best.passes > 1 {
		fmt.Fprintf(w, "Because there are few rows, the model has learned them %d times.\n", best.passes)
	}
	_, baseline := score.results()
	if latest := (result{typ: p.Type, main: score.latest()}); !latest.better(baseline) && len(mismatches) == 0 {
		fmt.Fprintf(w, "That is no better than %s: the other columns say little about %s.\n", score.constant(), cut(p.Label, 40))
	}
	score.writeLabels(w)
}

// constant names the best answer that is always the same.
func (s *score) constant() string {
	if s.typ == "classifier" {
		return "the most frequent label alone"
	}
	return "the mean alone"
}

// writeFigures shows how good the answers were. With learning, it also shows that for the latest ones.
func (s *score) writeFigures(w io.Writer, learning bool) {
	model, baseline := s.results()
	name, latest := "Right", ""
	if s.typ != "classifier" {
		name = "RMSE"
	}
	if learning {
		latest = ", in the last third " + write(s.typ, s.latest())
	}
	fmt.Fprintf(w, "%s: %s%s (%s: %s)\n", name, write(s.typ, model.main), latest, s.constant(), write(s.typ, baseline.main))
	if s.typ != "classifier" {
		fmt.Fprintf(w, "MAE: %s (%s: %s)\n", write(s.typ, model.mae), s.constant(), write(s.typ, baseline.mae))
	}
}

// maxLabelsShown is how many labels are shown with their recall and precision.
const maxLabelsShown = 20

// writeLabels shows the most frequent mistakes of a classifier, and how well it recognizes each label.
func (s *score) writeLabels(w io.Writer) {
	if worst := s.worst(3); len(worst) > 0 {
		fmt.Fprintf(w, "Most frequent mistakes: %s\n", strings.Join(worst, ", "))
	}
	all := s.byLabel()
	if len(all) == 0 {
		return
	}
	if len(all) > maxLabelsShown {
		slices.SortStableFunc(all, func(a, b labelResult) int { return cmp.Compare(a.Recall, b.Recall) })
	}
	lines := [][]string{{"label", "rows", "recall", "precision"}}
	for _, r := range all[:min(len(all), maxLabelsShown)] {
		precision := "never answered"
		if r.Precision != nil {
			precision = write(s.typ, *r.Precision)
		}
		lines = append(lines, []string{cut(r.Label, 40), count(r.Rows), write(s.typ, r.Recall), precision})
	}
	fmt.Fprintln(w)
	writeTable(w, lines)
	if more := len(all) - maxLabelsShown; more > 0 {
		fmt.Fprintf(w, "  and %s more, whose recall is no lower\n", count(more))
	}
}

// compare shows a line for each method, and one for the baseline.
func (p *report) compare(w io.Writer) {
	figure, constant := "right", "the most frequent label"
	if p.Type != "classifier" {
		figure, constant = "RMSE", "the mean"
	}
	_, baseline := p.trials[0].score().results()
	lines := [][]string{{"method", figure, "time", ""}}
	place := 1 // of the baseline
	for _, t := range p.trials {
		model, _ := t.score().results()
		line := []string{t.method, write(p.Type, model.main), fmt.Sprintf("%.2f s", t.seconds), ""}
		if t.failed != nil {
			line[1], line[3] = "", cut(t.failed.Error(), 100)
		} else if model.better(baseline) {
			place++
		}
		lines = append(lines, line)
	}
	writeTable(w, slices.Insert(lines, place, []string{constant, write(p.Type, baseline.main), "", ""}))
}

// next shows the files and the commands to go on with. request is the first row, or empty if that is long.
func (p *report) next(w io.Writer, r *run, request string) {
	what := map[string]string{modelFile: "the model", configFile: "its configuration", curveFile: "the learning curve"}
	if len(p.trials) > 1 {
		what[modelFile] += ", " + p.trials[0].method
	}
	fmt.Fprintln(w)
	for _, file := range p.Files {
		fmt.Fprintf(w, "%s: %s\n", cut(file, 200), what[filepath.Ext(file)])
	}
	addr, path, model := "localhost:9199", "/v1/", quote(r.addr)
	if r.addr == "" {
		model = quote(p.Files[0])
	} else if addr = r.addr; r.name != "" {
		path, model = path+r.name+"/", model+" --name "+quote(r.name)
	}
	fmt.Fprintf(w, "\nAdd the answers to the rows of a file:\n\n  %s %s FILE\n\n", r.called("predict"), model)
	if r.addr == "" {
		fmt.Fprintf(w, "Start a server with the model:\n\n  %s %s\n", r.called("serve"), model)
	} else {
		fmt.Fprintf(w, "The server's page shows what it does: http://%s/\n", addr)
	}
	if request != "" {
		method := map[string]string{"classifier": "classify", "regression": "estimate", "anomaly": "calc_score", "clustering": "get_nearest_cluster"}[p.Type]
		fmt.Fprintf(w, "\nAsk the server about the first row:\n\n  curl %s -d %s\n", quote(addr+path+method), quote(request))
	}
}
