package compat

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/learner"
	"github.com/jubatus/jubatus-go/learner/engines"
)

// The names of files in fixtures.
const (
	modelFile  = "model.jubatus"
	configFile = "config.json"
	stateDir   = "state"
)

func newNode(t testing.TB, o learner.Options) *learner.Server {
	t.Helper()
	factory, ok := engines.Lookup(o.Type)
	if !ok {
		t.Fatalf("there is no engine %s", o.Type)
	}
	o.Program, o.Addr, o.Bind = "juba"+o.Type, host, host
	n, err := learner.New(o, factory)
	check(t, err)
	return n
}

// openModel opens a model file in this process, as --model_file does.
func openModel(t testing.TB, engine, path string) caller {
	t.Helper()
	n := newNode(t, learner.Options{Type: engine, ModelPath: path})
	check(t, n.Open(""))
	return n.RPCServer()
}

func TestModelFiles(t *testing.T) {
	eachFormat(t, "models", func(t *testing.T, dir string) {
		eachCase(t, dir, func(t *testing.T, engine, dir string) {
			expectModel(t, openModel(t, engine, filepath.Join(dir, modelFile)), dir)
		})
	})
}

// expectModel is expectAnswers, except for gmm in format 1. Its files have points, from
// which clusters are computed, and that computation was corrected before format 2 (see
// docs/differences.md). So only the points are compared.
func expectModel(t *testing.T, c caller, dir string) {
	t.Helper()
	if !strings.Contains(t.Name(), "/format1/clustering/gmm") {
		expectAnswers(t, c, dir)
		return
	}
	const method = "get_core_members_light"
	points := func(clusters [][][]any) (all []string) {
		for _, p := range slices.Concat(clusters...) {
			all = append(all, fmt.Sprintf("%v with the weight %.6g", p[1], p[0]))
		}
		return slices.Sorted(slices.Values(all))
	}
	calls := readCalls(t, dir)
	var stored [][][]any
	check(t, json.Unmarshal(calls[slices.IndexFunc(calls, func(e exchange) bool { return e.Method == method })].Result, &stored))
	if diff := cmp.Diff(points(stored), points(call[[][][]any](t, c, method, ""))); diff != "" {
		t.Errorf("points (-release +now):\n%s", diff)
	}
}

// Each directory has a checkpoint, and the journal of a server that was killed. The stored
// calls include further updates, whose effect depends on the state of random generators.
func TestStateDirectories(t *testing.T) { eachFormat(t, "states", expectStates) }

// Later formats have such directories only for the configurations of "jubatus config".
func TestStateDirectoriesOfStarters(t *testing.T) { eachFormat(t, "starters", expectStates) }

func expectStates(t *testing.T, dir string) {
	sampleCases(t, dir, func(t *testing.T, engine, dir string) {
		expectRelearned(t, engine, openState(t, engine, dir), dir)
	})
}

// Models with many rows or series keep their answers, also after this program has stored them again.
func TestContinuedModels(t *testing.T) {
	need.Long(t)
	eachFormat(t, "continued", func(t *testing.T, dir string) {
		eachCase(t, dir, func(t *testing.T, engine, dir string) {
			saved := filepath.Join(dir, savedDir)
			expectAnswers(t, openModel(t, engine, filepath.Join(saved, modelFile)), saved)

			// A server writes a checkpoint when it stops.
			t.Run("first start", func(t *testing.T) { expectAnswers(t, openState(t, engine, dir), dir) })
			t.Run("second start", func(t *testing.T) { expectAnswers(t, openState(t, engine, dir), dir) })
		})
	})
}

// savedDir has a model file and its answers, beside the state directory of the same model.
const savedDir = "saved"

// Earlier releases skip these parts of models, so a program that lost them would open the files without an error.
func TestSupplements(t *testing.T) {
	eachFormat(t, "supplements", func(t *testing.T, dir string) {
		eachCase(t, dir, func(t *testing.T, engine, dir string) {
			saved := filepath.Join(dir, savedDir)
			expectAnswers(t, openModel(t, engine, filepath.Join(saved, modelFile)), saved)
			expectAnswers(t, openState(t, engine, dir), dir)
		})
	})
}

// openState runs a server in this process, as --state does.
func openState(t testing.TB, engine, dir string) caller {
	t.Helper()
	listener, err := net.Listen("tcp", address(0))
	check(t, err)
	serving, done := make(chan struct{}), make(chan struct{})
	n := newNode(t, learner.Options{
		Type: engine, ConfigPath: filepath.Join(dir, configFile), State: filepath.Join(dir, stateDir), DataDir: dir,
		Listener: listener, Port: storedServer, Serving: func() { close(serving) },
	})
	ctx, stop := context.WithCancel(context.Background())
	go func() {
		defer close(done)
		defer listener.Close()
		if err := n.Run(ctx); err != nil {
			t.Error(err)
		}
	}()
	t.Cleanup(func() {
		stop()
		<-done
	})
	select {
	case <-serving:
	case <-done:
		t.FailNow()
	}
	return dial(t, listener.Addr().String())
}

// The journals of a cluster's servers also have the results of MIX, and the rows and nodes
// that other servers have sent.
func TestStateDirectoriesOfClusters(t *testing.T) {
	eachFormat(t, "members", func(t *testing.T, dir string) {
		p := current(t)
		sampleCases(t, dir, func(t *testing.T, engine, dir string) {
			expectRelearned(t, engine, openModel(t, engine, p.replay(t, dir)), dir)
		})
	})
}

// replay replays the whole journal of a fixture and returns the path of the model.
func (p program) replay(t testing.TB, dir string) string {
	t.Helper()
	model := filepath.Join(t.TempDir(), modelFile)
	p.run(t, "journal", "--until", "2200-01-01 00:00:00", "--output", model, filepath.Join(dir, stateDir))
	return model
}
