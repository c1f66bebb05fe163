package compat

// The commands in this file choose a configuration themselves. A later release may choose
// another one, but only for new models.

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

// The names of files in the fixtures of these commands.
const (
	rowsFile        = "rows.jsonl"       // for "jubatus predict"
	predictionsFile = "predictions.json" // its column "prediction"
	argsFile        = "args"             // of "jubatus serve"
	idsFile         = "ids.json"         // of the servers of each wanted model
)

func TestLearnedModels(t *testing.T) {
	eachFormat(t, "learned", func(t *testing.T, dir string) {
		eachCase(t, dir, func(t *testing.T, engine, dir string) {
			expectAnswers(t, openModel(t, engine, filepath.Join(dir, modelFile)), dir)
		})
	})
}

func TestPredictWithLearnedModels(t *testing.T) {
	need.Long(t)
	eachFormat(t, "learned", func(t *testing.T, dir string) {
		eachCase(t, dir, func(t *testing.T, _, dir string) {
			if diff := difference(t, readFile(t, dir, predictionsFile), current(t).predict(t, dir)); diff != "" {
				t.Errorf("predictions (-release +now):\n%s", diff)
			}
		})
	})
}

// predict returns the column "prediction" of "jubatus predict" for the model and the rows in dir.
func (p program) predict(t testing.TB, dir string) json.RawMessage {
	t.Helper()
	var predictions []json.RawMessage
	for line := range strings.Lines(p.run(t, "predict", filepath.Join(dir, modelFile), filepath.Join(dir, rowsFile), "--format", "json")) {
		var row struct{ Prediction json.RawMessage }
		check(t, json.Unmarshal([]byte(line), &row))
		if row.Prediction == nil {
			t.Fatalf("there is no prediction in %s", line)
		}
		predictions = append(predictions, row.Prediction)
	}
	text, err := json.Marshal(predictions)
	check(t, err)
	return text
}

// With the same arguments, "jubatus serve" continues with its edition and its model.
func TestServeContinues(t *testing.T) {
	need.Long(t)
	eachFormat(t, "serve", func(t *testing.T, dir string) {
		eachCase(t, dir, func(t *testing.T, engine, dir string) {
			c := dial(t, current(t).serveIn(t, dir).addr)
			expectOwnConfig(t, c, "", dir)
			expectRelearned(t, engine, c, dir)
		})
	})
}

// serveIn runs "jubatus serve" with the arguments in dir, which is also its working directory and XDG_STATE_HOME.
func (p program) serveIn(t testing.TB, dir string) *process {
	t.Helper()
	p.home = dir
	port := porttest.Reserve(t, 1)
	return p.start(t, port, "serve", strings.Fields(string(readFile(t, dir, argsFile))), "--port", port, "--timeout", 600).ready(t)
}

// expectOwnConfig compares the configuration that a server uses, and so its edition, with the one in dir.
func expectOwnConfig(t testing.TB, c caller, name, dir string) {
	t.Helper()
	if got, want := call[string](t, c, "get_config", name), string(readFile(t, dir, configFile)); got != want {
		t.Fatalf("the configuration is %s, want %s", got, want)
	}
}

// After a reboot, the models of "jubatus model create" have their servers, editions and answers.
// A server that is added later gets the model's edition, too.
func TestWantedModels(t *testing.T) {
	need.Long(t)
	eachFormat(t, "wanted", func(t *testing.T, dir string) {
		p := current(t)
		p.home = dir
		gateway := p.resumeModels(t, dir)
		var want map[string][]string
		check(t, json.Unmarshal(readFile(t, dir, idsFile), &want))
		if diff := cmp.Diff(want, serverIDs(t, p.awaitModels(t))); diff != "" {
			t.Errorf("ids of servers (-release +now):\n%s", diff)
		}
		eachCase(t, filepath.Join(dir, "models"), func(t *testing.T, _, dir string) {
			expectOwnConfig(t, gateway, filepath.Base(dir), dir)
			expectAnswers(t, gateway, dir)
		})

		p.run(t, "model", "scale", "mail", 2)
		servers := p.awaitModels(t)["mail"]
		if len(servers) != 2 {
			t.Fatalf("the servers are %v, want two", servers)
		}
		for _, server := range servers {
			expectOwnConfig(t, dial(t, server), "mail", filepath.Join(dir, "models", "classifier", "mail"))
		}
	})
}

// challengerSuffix marks a challenger in "jubatus model list". Clients cannot call it.
const challengerSuffix = "@challenger"

// resumeModels runs "jubatus up" on a fixture, and returns its gateway when that has all servers.
func (p program) resumeModels(t testing.TB, dir string) caller {
	t.Helper()
	p.home = dir
	_, addr := p.resumeMachine(t, dir)
	models := p.awaitModels(t)
	waitUntil(t, "the gateway is open", func() bool { return isOpen(addr) })
	gateway := dial(t, addr)
	for name, servers := range models {
		if strings.HasSuffix(name, challengerSuffix) {
			continue
		}
		waitUntil(t, "the gateway has the servers of "+name, func() bool {
			var status map[string]any
			text, err := newExchange(t, "get_status", name).send(t.Context(), gateway)
			return err == nil && json.Unmarshal(text, &status) == nil && len(status) == len(servers)
		})
	}
	return gateway
}

// awaitModels waits until all wanted models are ready, and returns the addresses of their servers.
func (p program) awaitModels(t testing.TB) map[string][]string {
	t.Helper()
	servers := map[string][]string{}
	waitForCommand(t, "all models are ready", func() bool {
		var models []struct {
			Name, State string
			Servers     []string
		}
		out, err := p.try("model", "list", "--format", "json")
		ready := err == nil && json.Unmarshal([]byte(out), &models) == nil
		for _, m := range models {
			servers[m.Name], ready = m.Servers, ready && m.State == "ready"
		}
		return ready
	})
	return servers
}

// serverIDs returns the sorted ids of the servers of each model.
func serverIDs(t testing.TB, models map[string][]string) map[string][]string {
	t.Helper()
	ids := map[string][]string{}
	for name, servers := range models {
		for _, server := range servers {
			for _, status := range call[map[string]map[string]string](t, dial(t, server), "get_status", name) {
				ids[name] = append(ids[name], status["server_id"])
			}
		}
		slices.Sort(ids[name])
	}
	return ids
}
