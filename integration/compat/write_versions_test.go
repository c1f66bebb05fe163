package compat

import (
	"path/filepath"
	"syscall"
	"testing"
)

// keepLong keeps the versions of a fixture from expiring.
const keepLong = "--keep_for=36500d"

// recordVersions writes the versions of a model and their answers to dir.
func (w writer) recordVersions(t *testing.T, engine, name, dir string) {
	all := w.history(t, name)
	if len(all) < 2 {
		t.Fatalf("the versions are %v, want several", all)
	}
	writeJSON(t, all, dir, historyFile)
	for _, v := range all {
		w.recordModel(t, engine, w.export(t, name, v.Version), v.answers(dir), model{engine: engine}.reads(t, "north", "south"))
	}
}

// versions writes the directory of "jubatus serve" with the versions that export and clear keep.
func (w writer) versions(t *testing.T, dir string) {
	for _, engine := range []string{"classifier", "regression"} {
		t.Run(engine, func(t *testing.T) {
			dir := filepath.Join(dir, engine, servedDir)
			writeFile(t, []byte(engine+" "+keepLong), dir, argsFile)
			server := w.serveIn(t, dir)
			m := model{dial(t, server.addr), engine, ""}
			m.train(t, region("north"), regionRows)
			w.run(t, "model", "export", server.addr, filepath.Join(t.TempDir(), modelFile))
			m.train(t, region("south"), regionRows)
			call[bool](t, m, "clear", "")
			w.recordVersions(t, engine, server.addr, dir)
			server.stop(t, syscall.SIGTERM)
			writeFile(t, []byte(engine), dir, argsFile) // the state directory remembers the option
		})
	}
}

// promoted writes the directory of "jubatus up" with a model of edition 2 that its challenger has replaced.
// Both have left a version.
func (w writer) promoted(t *testing.T, dir string) {
	agent := w.foundMachine(t)
	earlier := writeFile(t, []byte(`{"edition": 2, "method": "adaptive"}`), dir, challengerDir, configFile)
	later := writeFile(t, []byte(w.recommended(t, "classifier").config), dir, currentDir, configFile)
	w.run(t, "model", "create", promotedName, "--type", "classifier", "--config", earlier, keepLong)
	m := model{dial(t, address(storedAgent+gatewayOffset)), "classifier", promotedName}
	m.train(t, region("north"), regionRows)
	w.run(t, "model", "try", promotedName, "--config", later)
	m.train(t, region("south"), regionRows)
	models := w.awaitModels(t)
	challenger := dial(t, models[promotedName+challengerSuffix][0])
	waitUntil(t, "the challenger has learned the copied call", func() bool {
		labels := call[map[string]int](t, challenger, "get_labels", "")
		return labels["high"]+labels["low"] == regionRows
	})
	for _, servers := range models {
		mix(t, &process{addr: servers[0]}) // which rounds weights
	}
	for range 3 {
		w.run(t, "model", "promote", promotedName, "--yes")
	}
	w.recordVersions(t, "classifier", promotedName, dir)
	agent.stop(t, syscall.SIGTERM)
	keepEnsemble(t, filepath.Join(storedHome, machineDir), filepath.Join(dir, machineDir))

	for _, role := range []string{currentDir, challengerDir} {
		record(t, filepath.Join(dir, role), m.reads(t, "north", "south"), func(t *testing.T) caller {
			p := program{w.path, copyDir(t, dir)}
			gateway := p.resumeModels(t, p.home)
			if role == challengerDir {
				p.run(t, "model", "promote", promotedName, "--yes")
			}
			return gateway
		})
	}
}

// ancestors writes the directories of "jubatus serve" and "jubatus up", each with a classifier that was rolled back.
func (w writer) ancestors(t *testing.T, dir string) {
	rollBack := func(m model, name, dir string) {
		m.train(t, region("north"), regionRows)
		call[bool](t, m, "clear", m.name) // which keeps a version
		m.train(t, region("south"), regionRows)
		w.run(t, "model", "rollback", name, "--to", 1, "--yes")

		w.recordVersions(t, m.engine, name, dir)
		writeJSON(t, w.discarded(t, name), dir, discardedFile)
	}

	served := filepath.Join(dir, servedDir)
	writeFile(t, []byte("classifier "+keepLong), served, argsFile)
	server := w.serveIn(t, served)
	rollBack(model{dial(t, server.addr), "classifier", ""}, server.addr, served)
	server.stop(t, syscall.SIGTERM)

	agent := w.foundMachine(t)
	w.run(t, "model", "create", promotedName, "--type", "classifier", keepLong)
	rollBack(model{dial(t, address(storedAgent+gatewayOffset)), "classifier", promotedName}, promotedName, dir)
	agent.stop(t, syscall.SIGTERM)
	keepEnsemble(t, filepath.Join(storedHome, machineDir), filepath.Join(dir, machineDir))
}
