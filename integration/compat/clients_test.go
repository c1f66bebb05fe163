package compat

import (
	"bytes"
	"context"
	"encoding/json"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/jubatus/jubatus-go/internal/testkit/need"
)

// A release's Python client and program learn every kind of value. With these models, the present client must get
// the same results as the release's. Both use the present program for that, so that any difference is the client's.
func TestReleasedPythonClients(t *testing.T) {
	eachTwin(t, func(t *testing.T, r release, old program) {
		need.Tools(t, "python3")
		now := current(t)
		source := checkout(t, r.commit)
		steps := clientSteps{release: r.number, dir: t.TempDir()}

		trained := steps.run(t, "train", source, old)
		want := steps.run(t, "resume", source, now)
		got := steps.run(t, "resume", root, now)

		for _, name := range trained.Learned {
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
	client, err := filepath.Abs(filepath.Join(source, "rpc", "python"))
	check(t, err)

	ctx, cancel := context.WithTimeout(t.Context(), deadline)
	defer cancel()
	cmd := exec.CommandContext(ctx, "python3", "-B", need.File(t, "integration/compat/clients_steps.py"), step, s.release)
	cmd.Dir = s.dir
	cmd.Env = append(os.Environ(), "JUBATUS_PROGRAM="+p.path, "PYTHONPATH="+client+":"+need.Downloaded(t, "python-tables-1"))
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
