package compat

import (
	"bytes"
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
)

// tableFile writes rows of the table as JSON lines. With an engine, they have its target as "y".
func tableFile(t testing.TB, engine string, from, to int, path ...string) string {
	var lines bytes.Buffer
	for i := from; i < to; i++ {
		row, y := tableRow(i)
		if engine != "" {
			row["y"] = target(engine, y)
		}
		check(t, json.NewEncoder(&lines).Encode(row))
	}
	return writeFile(t, lines.Bytes(), path...)
}

// learn writes a model of "jubatus learn" to dir, and returns its configuration.
func (w writer) learn(t testing.TB, engine, dir string, args ...string) sample {
	work := t.TempDir()
	w.run(t, "learn", tableFile(t, engine, 0, 600, work, rowsFile), "--label", "y", "--out", filepath.Join(work, "model"), args)
	_, c := w.standalone(t, engine, "-m", writeFile(t, readFile(t, work, modelFile), dir, modelFile))
	s := sample{engine, "learned", call[string](t, c, "get_config", "")}
	newScript(t, s).expectTable(c, "")
	return s
}

// learned writes models of "jubatus learn", with and without the network.
func (w writer) learned(t *testing.T, dir string) {
	for _, engine := range []string{"classifier", "regression"} {
		for name, args := range map[string][]string{"network": nil, "linear": {"--linear"}} {
			t.Run(engine+"/"+name, func(t *testing.T) {
				dir := filepath.Join(dir, engine, name)
				calls := newScript(t, w.learn(t, engine, dir, args...))
				w.recordModel(t, engine, filepath.Join(dir, modelFile), dir, append(calls.reads(""), newExchange(t, "get_config", "")))
				tableFile(t, "", 1000, 1020, dir, rowsFile)
				writeFile(t, w.predict(t, dir), dir, predictionsFile)
			})
		}
	}
}

// serve writes what "jubatus serve" keeps without a configuration file.
func (w writer) serve(t *testing.T, dir string) {
	for path, args := range map[string]string{
		"classifier/type":  "classifier",
		"classifier/state": "classifier --state spam --datadir .",
		"classifier/file":  modelFile,
		"regression/type":  "regression",
	} {
		t.Run(path, func(t *testing.T) {
			dir, s := filepath.Join(dir, path), w.recommended(t, filepath.Dir(path))
			if args == modelFile {
				s = w.learn(t, s.engine, dir, "--linear")
			}
			writeFile(t, []byte(args), dir, argsFile)
			writeFile(t, []byte(s.config), dir, configFile)
			calls := newScript(t, s)
			// SIGTERM leaves a checkpoint, and SIGKILL a journal.
			for _, signal := range []syscall.Signal{syscall.SIGTERM, syscall.SIGKILL} {
				server := w.serveIn(t, dir)
				c := dial(t, server.addr)
				sendAll(t, c, calls.updates("", 20))
				calls.expectTable(c, "")
				server.stop(t, signal)
			}
			recordRelearned(t, s, dir, slices.Concat(calls.reads(""), calls.updates("", 4), calls.reads("")), func(t *testing.T) caller {
				return dial(t, w.serveIn(t, copyDir(t, dir)).addr)
			})
		})
	}
}

// wanted writes the directory of "jubatus up" with models that were created without a file.
// The manifest of stat has a ring.
func (w writer) wanted(t *testing.T, dir string) {
	agent, reads := w.foundMachine(t), map[string][]exchange{}
	for _, m := range []struct {
		engine, name string
		servers      int
	}{{"classifier", "mail", 1}, {"regression", "price", 1}, {"stat", "load", 2}} {
		w.run(t, "model", "create", m.name, "--type", m.engine, "--servers", m.servers)
		s, path := w.recommended(t, m.engine), filepath.Join("models", m.engine, m.name)
		writeFile(t, []byte(s.config), dir, path, configFile)
		calls, gateway := newScript(t, s), dial(t, address(storedAgent+gatewayOffset))
		sendAll(t, gateway, calls.updates(m.name, 30))
		mix(t, &process{addr: w.awaitModels(t)[m.name][0]}) // which rounds weights
		calls.expectTable(gateway, m.name)
		// The entropy of stat depends on the time of the first MIX.
		reads[path] = slices.DeleteFunc(calls.reads(m.name), func(e exchange) bool { return strings.Contains(e.Method, "entropy") })
	}
	ids, err := json.Marshal(serverIDs(t, w.awaitModels(t)))
	check(t, err)
	writeFile(t, ids, dir, idsFile)
	agent.stop(t, syscall.SIGTERM)
	keepEnsemble(t, filepath.Join(storedHome, machineDir), filepath.Join(dir, machineDir))
	for path, calls := range reads {
		record(t, filepath.Join(dir, path), calls, func(t *testing.T) caller { return w.resumeModels(t, copyDir(t, dir)) })
	}
}
