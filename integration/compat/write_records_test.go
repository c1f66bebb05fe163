package compat

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
)

// saves writes a recommender whose last server has missed the latest save, and still has its file of an earlier one with
// the same id. The rows of that file were removed between the two saves.
func (w writer) saves(t *testing.T, dir string) {
	w.home = filepath.Join(dir, savedDir)
	check(t, os.Mkdir(w.home, 0o700))
	e := w.found(t, t.TempDir())
	e.configure(t, w.sample(t, "recommender/inverted_index"), dir)

	servers := e.startSavers(t, storedServer)
	proxy := e.proxy(t, "recommender").ready(t)
	awaitServerCount(t, proxy, len(servers))
	c := dial(t, proxy.addr)
	addRows := func(prefix string) {
		for i := range savedRows {
			call[bool](t, c, "update_row", clusterName, fmt.Sprint(prefix, i), datum(map[string]any{"x": float64(i) + 0.5}))
		}
		mix(t, servers...)
	}

	addRows(removedPrefix)
	call[map[string]string](t, c, "save", clusterName, saveID)
	for i := range savedRows {
		call[bool](t, c, "clear_row", clusterName, fmt.Sprint(removedPrefix, i))
	}
	addRows(keptPrefix)

	last := len(servers) - 1
	servers[last].stop(t, syscall.SIGTERM)
	awaitServerCount(t, proxy, last)
	call[map[string]string](t, c, "save", clusterName, saveID)

	for _, s := range servers[:last] {
		s.stop(t, syscall.SIGTERM)
	}
	keepEnsemble(t, e.dir, filepath.Join(dir, coordDir))
	w.expectLatestSave(t, copyDir(t, dir))
}

// references writes the directory of "jubatus up" after a crash during "model update". The present and the next
// configuration together exceed a request of etcd, so the record of the wanted models refers to them.
func (w writer) references(t *testing.T, dir string) {
	widen := func(config string) []byte { return []byte(config + strings.Repeat(" ", 800_000)) }
	const config = `{"method": "AROW", "parameter": {"regularization_weight": 1.0}, "converter": {"num_rules": [{"key": "*", "type": "num"}]}}`
	first := writeFile(t, widen(config), t.TempDir(), configFile)
	next := writeFile(t, widen(strings.Replace(config, "1.0", "2.0", 1)), dir, configFile)

	agent := w.foundMachine(t)
	w.run(t, "model", "create", wideName, "--type", "classifier", "--servers", 1, "--config", first, "--keep_for", 0)
	server := dial(t, w.awaitModels(t)[wideName][0])
	call[int](t, server, "train", wideName, []any{[]any{"learned", datum(map[string]any{"x": 1.5})}})
	record(t, dir, []exchange{newExchange(t, "get_labels", wideName)}, func(*testing.T) caller { return server })

	// The change cannot finish while the server is frozen.
	for _, status := range call[map[string]map[string]string](t, server, "get_status", wideName) {
		pid, err := strconv.Atoi(status["pid"])
		check(t, err)
		process, err := os.FindProcess(pid)
		check(t, err)
		check(t, process.Signal(syscall.SIGSTOP))
		defer func() { check(t, process.Signal(syscall.SIGCONT)) }()
	}
	w.start(t, 0, "model", "update", wideName, "--config", next, "--yes")

	machine := filepath.Join(storedHome, machineDir)
	log := glob(t, machine, "coordination", "*", "etcd", "member", "wal", "*.wal")[0]
	agent.await(t, "the record has references", func() bool {
		return bytes.Contains(readFile(t, log), []byte(`"next_config": "/jubatus/model_configs/`))
	})
	keepEnsemble(t, machine, filepath.Join(dir, machineDir))
}
