package compat

// A nightly script runs learn again after an upgrade. It must get the same model, and its servers must be able to load that.

import (
	"encoding/json"
	"errors"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/internal/testkit/need"
	"github.com/jubatus/jubatus-go/internal/testkit/porttest"
)

// firstNightly is the earliest release whose learn is compared with the present one.
const firstNightly = "1.6.0"

func TestNightlyLearn(t *testing.T) {
	need.System(t) // it builds the releases
	t.Parallel()

	inputs := nightlyInputs(t)
	expectValidEntries(t, inputs)

	for _, input := range inputs {
		t.Run(input.name, func(t *testing.T) {
			t.Parallel()
			now := input.learnWith(t, current(t))

			for _, r := range releasesSince(firstNightly) {
				t.Run(r.number, func(t *testing.T) {
					was := input.learnWith(t, released(t, r.commit))
					expectOnlyEntries(t, r, input.name, nightlyDifferences(t, was, now))
				})
			}
		})
	}
}

// nightlyRun is what a program has made of an input.
type nightlyRun struct {
	exitCode int
	engine   string
	rows     int // as learn reports them; 0 for clustering
	config   []byte
	answers  [][]string // the output of predict for the input

	input, model string // paths
}

// learnWith runs learn and predict in an empty folder. A model from an earlier run would influence how learn reads the input.
func (in nightlyInput) learnWith(t *testing.T, p program) (r nightlyRun) {
	r.input = writeFile(t, []byte(in.content), p.home, in.file)
	r.model = filepath.Join(p.home, "model.jubatus")
	options := strings.Fields(in.options)
	if in.config != "" {
		options = append(options, "--config", writeFile(t, []byte(in.config), p.home, "given.json"))
	}

	out, err := p.try("learn", in.file, options, "--out", "model", "--format", "json")
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		t.Log(err)
		r.exitCode = exit.ExitCode()
		return r
	}
	check(t, err)

	var report struct {
		Type      string
		Anomalies struct{ Rows int }
		Results   []struct{ Learned struct{ Examples int } }
	}
	check(t, json.Unmarshal([]byte(out), &report))
	r.engine = report.Type
	r.rows = report.Anomalies.Rows
	if len(report.Results) > 0 {
		r.rows = report.Results[0].Learned.Examples
	}

	r.config = readFile(t, p.home, "model.json")
	r.answers = r.predictWith(t, p)
	return r
}

func (r nightlyRun) predictWith(t *testing.T, p program) [][]string {
	return readTable(t, p.run(t, "predict", r.model, r.input))
}

// nightlyDifferences compares the run of a release with that of the present program.
func nightlyDifferences(t *testing.T, was, now nightlyRun) differences {
	found := differences{}
	if was.exitCode != now.exitCode {
		found.add("learn", "exit code", "%d has become %d", was.exitCode, now.exitCode)
	} else if was.exitCode != 0 {
		found.add("untested", "learn", "both programs refuse the input")
	}
	if was.exitCode != 0 {
		return found
	}

	found.compareOutputs("stored model", was.answers, was.predictWith(t, current(t)))
	if now.exitCode != 0 {
		return found
	}

	if was.rows != now.rows {
		found.add("learn", "rows", "%d have become %d", was.rows, now.rows)
	}
	found.compareOutputs("new model", was.answers, now.answers)
	if !found.compareConfigs(t, was.config, now.config) {
		found.compareLoads(t, was, now)
	}
	return found
}

// compareOutputs adds the differences between two outputs of predict.
func (d differences) compareOutputs(kind string, want, got [][]string) {
	for name, details := range tableDifferences(want, got) {
		column, isColumn := strings.CutPrefix(name, "answers: predict.")
		if !isColumn {
			column = "shape"
		}
		d.add(kind, column, "%s", details)
	}
}

// compareConfigs adds the differences between two configurations, and reports whether they are equal.
func (d differences) compareConfigs(t *testing.T, want, got []byte) bool {
	var was, is struct{ Columns map[string]json.RawMessage }
	check(t, json.Unmarshal(want, &was))
	check(t, json.Unmarshal(got, &is))

	for key := range was.Columns {
		if is.Columns[key] == nil || len(is.Columns) != len(was.Columns) {
			d.add("configuration", "keys", "%s has become %s", want, got)
			return false
		}
	}
	for key, declaration := range was.Columns {
		if difference(t, declaration, is.Columns[key]) != "" {
			d.add("configuration", key, "%s has become %s", declaration, is.Columns[key])
		}
	}

	if diff := difference(t, withoutColumns(t, want), withoutColumns(t, got)); diff != "" {
		d.add("configuration", "settings", "%s", diff)
	}
	return difference(t, want, got) == ""
}

func withoutColumns(t *testing.T, config []byte) json.RawMessage {
	var members object
	check(t, json.Unmarshal(config, &members))
	delete(members, "columns")

	rest, err := json.Marshal(members)
	check(t, err)
	return rest
}

// compareLoads adds a difference for each model that answers differently in a present server with the other's configuration.
func (d differences) compareLoads(t *testing.T, was, now nightlyRun) {
	withOld, withNew := was.serve(t), now.serve(t)
	defer withOld.stop(t, syscall.SIGKILL)
	defer withNew.stop(t, syscall.SIGKILL)

	compare := func(subject string, r nightlyRun, own, other *twinServer) {
		want, refusal := r.askAfterLoad(t, own)
		if refusal != nil {
			t.Fatalf("a server refuses the %s with its own configuration: %v", subject, refusal)
		}

		got, refusal := r.askAfterLoad(t, other)
		if refusal != nil {
			d.add("refused load", subject, "%v", refusal)
		} else if diff := difference(t, want, got); diff != "" {
			d.add("answers after load", subject, "%.600s", diff)
		}
	}
	compare("new model", now, withNew, withOld)
	compare("stored model", was, withOld, withNew)
}

// serve starts a present server with the run's configuration and an empty model.
func (r nightlyRun) serve(t *testing.T) *twinServer {
	p, port := current(t), porttest.Reserve(t, 1)
	config := writeFile(t, r.config, p.home, configFile)
	return &twinServer{process: p.listen(t, "juba"+r.engine, port, "-f", config, "-d", p.home).ready(t)}
}

// askAfterLoad replaces a server's model by that of the run. It returns the answers to the first rows, or the error of load.
func (r nightlyRun) askAfterLoad(t *testing.T, s *twinServer) (answers json.RawMessage, refusal any) {
	saved := s.send(t, []httpCall{post("save", "nightly")})[0]
	for _, path := range saved.value.(object) {
		writeFile(t, readFile(t, r.model), path.(string))
	}
	if loaded := s.send(t, []httpCall{post("load", "nightly")})[0]; loaded.value != true {
		return nil, loaded.value
	}

	var values []any
	for _, a := range s.send(t, r.queries()) {
		values = append(values, a.value)
	}
	answers, err := json.Marshal(values)
	check(t, err)
	return answers, nil
}

// queries returns calls with the first rows as a client would send them: unlike predict, it does not rewrite dates.
func (r nightlyRun) queries() (calls []httpCall) {
	const count = 30
	header, rows := r.answers[0], r.answers[1:]
	for _, row := range rows[:min(len(rows), count)] {
		values := object{}
		for i, field := range row {
			if x, err := strconv.ParseFloat(field, 64); err == nil {
				values[header[i]] = x
			} else if field != "" {
				values[header[i]] = field
			}
		}
		for _, answer := range []string{"prediction", "probability", "score", "cluster"} {
			delete(values, answer)
		}

		calls = append(calls, map[string]httpCall{
			"classifier": post("classify", []any{values}),
			"regression": post("estimate", []any{values}),
			"anomaly":    post("calc_score", values),
			"clustering": post("get_nearest_center", values),
		}[r.engine])
	}
	return calls
}
