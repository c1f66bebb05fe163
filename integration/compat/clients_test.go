package compat

import (
	"bytes"
	"context"
	"encoding/json"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// The names of files in the fixture "clients".
const (
	releaseFile = "release"     // the number of the release whose client has taught the models
	reportFile  = "report.json" // what that client has got from them
)

// A release's Python client has taught every kind of value to servers and estimators. With their model files and pickles,
// the present client must send each value in the form that the model has learned, and so get the release's results.
func TestModelsOfPythonClients(t *testing.T) {
	need.System(t)
	eachFormat(t, "clients", func(t *testing.T, dir string) {
		var want clientReport
		readJSON(t, &want, dir, reportFile)
		steps := clientSteps{release: string(readFile(t, dir, releaseFile)), dir: dir}
		got := steps.run(t, "resume", root, current(t))

		for _, name := range want.Learned {
			if !slices.Contains(got.Learned, name) {
				t.Errorf("%s: the release predicts the right labels, but the present client and program do not", name)
			}
		}
		for _, name := range slices.Sorted(maps.Keys(want.Results)) {
			if diff := difference(t, want.Results[name], got.Results[name]); diff != "" {
				t.Errorf("%s (-release +now):\n%s", name, diff)
			}
		}
	})
}

// clients writes that fixture.
func (w writer) clients(t *testing.T, dir string) {
	source := checkout(t, *writeCommit)
	number := regexp.MustCompile(`\d+\.\d+\.\d+`).FindString(w.run(t, "--version"))
	writeFile(t, []byte(number), dir, releaseFile)

	clientSteps{number, dir}.run(t, "train", source, w.program)

	// Programs after 1.5.0 read bytes as a string if they are UTF-8, and count them in other columns, whatever the client is.
	resuming := w.program
	if number == "1.5.0" {
		resuming = current(t)
	}
	writeJSON(t, clientSteps{number, copyDir(t, dir)}.run(t, "resume", source, resuming), dir, reportFile)
}

// clientSteps runs clients_steps.py on the models of a release, which are in dir.
type clientSteps struct{ release, dir string }

// clientReport is the output of a step.
type clientReport struct {
	Results map[string]json.RawMessage
	Learned []string // the kinds of values from which a classifier predicts the right labels
}

// run runs a step with the client of a source tree, which starts the program p.
func (s clientSteps) run(t *testing.T, step, source string, p program) (report clientReport) {
	t.Helper()
	need.Tools(t, "python3")
	client, err := filepath.Abs(filepath.Join(source, "rpc", "python"))
	check(t, err)

	ctx, cancel := context.WithTimeout(t.Context(), deadline)
	defer cancel()
	cmd := exec.CommandContext(ctx, "python3", "-B", need.File(t, "integration/compat/clients_steps.py"), step, s.release)
	cmd.Dir = s.dir
	cmd.Env = append(os.Environ(), "JUBATUS_PROGRAM="+p.path, "PYTHONPATH="+client+":"+need.Downloaded(t, "python-tables-2"))
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s with the client in %s: %v\n%s", step, client, err, &stderr)
	}

	check(t, json.Unmarshal(out, &report))
	if len(report.Learned) == 0 {
		t.Fatalf("%s with the client in %s: no label is right", step, client)
	}
	return report
}
