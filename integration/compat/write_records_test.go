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
	"time"

	"github.com/jubatus/jubatus-go/coord/records/saverecord"
)

// saves writes a recommender whose last server has missed the latest save, and still has its file of an earlier one with
// the same id. The rows of that file were removed between the two saves.
func (w writer) saves(t *testing.T, dir string) {
	w.saveRowsTwice(t, dir, savers-1)
	w.expectLatestSave(t, copyDir(t, dir))
}

// unrecorded writes a recommender and a classifier, all of whose servers have taken part in two saves with one id.
func (w writer) unrecorded(t *testing.T, dir string) {
	t.Run("recommender", func(t *testing.T) { w.saveRowsTwice(t, filepath.Join(dir, "recommender"), savers) })
	t.Run("classifier", func(t *testing.T) {
		dir := filepath.Join(dir, "classifier")
		e, servers := w.startLabelers(t, dir, savers)
		proxy := e.proxy(t, "classifier").ready(t)
		saveLabel(t, proxy, "earlier", servers)
		saveLabel(t, proxy, "latest", servers)
		for _, s := range servers {
			s.stop(t, syscall.SIGTERM)
		}
		keepEnsemble(t, e.dir, filepath.Join(dir, coordDir))
	})
	w.expectUnrecorded(t, copyDir(t, dir))
}

// saveRowsTwice writes a recommender with two saves that have one id. Only some first servers are running for the latest.
func (w writer) saveRowsTwice(t *testing.T, dir string, running int) {
	w.home = filepath.Join(dir, savedDir)
	check(t, os.MkdirAll(w.home, 0o700))
	e := w.found(t, t.TempDir())
	e.configure(t, w.sample(t, "recommender/inverted_index"), dir)

	servers := e.startSavers(t, "recommender", storedServer, savers)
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

	for _, s := range servers[running:] {
		s.stop(t, syscall.SIGTERM)
	}
	awaitServerCount(t, proxy, running)
	call[map[string]string](t, c, "save", clusterName, saveID)

	for _, s := range servers[:running] {
		s.stop(t, syscall.SIGTERM)
	}
	keepEnsemble(t, e.dir, filepath.Join(dir, coordDir))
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

// startLabelers starts a classifier whose servers save their files in the fixture.
func (w writer) startLabelers(t *testing.T, dir string, n int) (*ensemble, []*process) {
	w.home = filepath.Join(dir, savedDir)
	check(t, os.MkdirAll(w.home, 0o700))
	e := w.found(t, t.TempDir())
	e.configure(t, w.sample(t, "classifier/arow"), dir)

	var servers []*process
	for i := range n {
		servers = append(servers, e.startLabeler(t, i))
		mix(t, servers...)
	}
	return e, servers
}

// startLabeler starts one of these servers. The successor of a killed one waits for its session to expire, which takes
// longest for the first.
func (e *ensemble) startLabeler(t *testing.T, i int) *process {
	seconds := 5
	if i == 0 {
		seconds = 25
	}
	return e.server(t, "classifier", clusterName, storedServer+i, "--zookeeper_timeout", seconds)
}

// saveLabel teaches a label to the running servers of a classifier, and saves their model.
func saveLabel(t *testing.T, proxy *process, label string, servers []*process) {
	awaitServerCount(t, proxy, len(servers))
	check(t, train(t.Context(), proxy.addr, label))
	mix(t, servers...)
	call[map[string]string](t, dial(t, proxy.addr), "save", clusterName, saveID)
}

// superseded writes a classifier whose last server has missed the latest save, and has then lost its state directory. It
// still has its file of an earlier save with the same id.
func (w writer) superseded(t *testing.T, dir string) {
	e, servers := w.startLabelers(t, dir, savers)
	proxy := e.proxy(t, "classifier").ready(t)

	saveLabel(t, proxy, "earlier", servers)
	last := len(servers) - 1
	servers[last].stop(t, syscall.SIGTERM)
	stopped := time.Now().Unix()
	waitUntil(t, "the files will not pass for one save", func() bool { return !saverecord.Near(stopped, time.Now().Unix()) })
	saveLabel(t, proxy, "latest", servers[:last])

	for _, s := range servers[:last] {
		s.stop(t, syscall.SIGTERM)
	}
	keepEnsemble(t, e.dir, filepath.Join(dir, coordDir))
	check(t, os.RemoveAll(glob(t, dir, coordDir, "servers", "*", fmt.Sprint(host, "_", storedServer+last))[0]))
	w.expectLatestLabels(t, copyDir(t, dir))
}

// diverged writes a classifier that was saved after each of its two servers had completed a MIX without the other.
func (w writer) diverged(t *testing.T, dir string) {
	e, servers := w.startLabelers(t, dir, 2)
	for i, s := range servers {
		check(t, train(t.Context(), s.addr, fmt.Sprint("server", i)))
	}
	store := saverecord.Store{Coordinator: e.tree(t), Type: "classifier", Name: clusterName}
	saveAfter := func(s *process, mixes uint64) {
		c := dial(t, s.ready(t).addr)
		waitUntil(t, fmt.Sprint("the model has ", mixes, " rounds of MIX"), func() bool {
			call[bool](t, c, "do_mix", []any{}...)
			call[map[string]string](t, c, "save", clusterName, "probe")
			probe, err := store.Latest(t.Context(), "probe")
			check(t, err)
			return probe.Parts[len(probe.Parts)-1].Mixes >= mixes
		})
		call[map[string]string](t, c, "save", clusterName, saveID)
	}

	// A killed server stays registered for a while, like one that cannot be reached.
	const mixes = 30
	servers[1].stop(t, syscall.SIGKILL)
	saveAfter(servers[0], mixes)
	servers[0].stop(t, syscall.SIGKILL)
	servers[1] = e.startLabeler(t, 1)
	saveAfter(servers[1], mixes)

	servers[0] = e.startLabeler(t, 0)
	mix(t, servers[1], servers[0])
	for _, s := range servers {
		s.stop(t, syscall.SIGTERM)
	}

	save, err := store.Latest(t.Context(), saveID)
	check(t, err)
	if p := save.Parts; len(p) != 2 || p[0].Mixes != p[1].Mixes || p[0].Model == p[1].Model {
		t.Fatalf("the parts are %+v, want two that differ only in their models", p)
	}
	keepEnsemble(t, e.dir, filepath.Join(dir, coordDir))
	w.expectAgreement(t, copyDir(t, dir))
}
