package compat

// This file writes what format 10 has added to clusters: second copies of updates, predictions and keys, and eras of ids.

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
)

// startOnTwoMachines starts two servers that take each other for another machine. They have short sessions, for keepCrashed.
func (e *ensemble) startOnTwoMachines(t *testing.T, s sample, port int) (servers []*process) {
	e.configure(t, s, t.TempDir())
	for i := range 2 {
		t.Setenv("JUBATUS_MACHINE", fmt.Sprint("machine", i))
		servers = append(servers, e.server(t, s.engine, clusterName, port+i, "--zookeeper_timeout", 10))
		mix(t, servers...)
	}
	return servers
}

// keepCrashed copies the directory of an ensemble to dir, once the sessions of its killed servers have expired.
func (e *ensemble) keepCrashed(t *testing.T, dir string, engines ...string) {
	tree := e.tree(t)
	for _, engine := range engines {
		waitUntil(t, "the servers' sessions have expired", func() bool {
			nodes, err := tree.List(t.Context(), coord.NodesPath(engine, clusterName), nil)
			return err == nil && len(nodes) == 0
		})
	}
	keepEnsemble(t, e.dir, filepath.Join(dir, coordDir))
}

// stateOf returns the state directory of the server at a port.
func (e *ensemble) stateOf(t testing.TB, port int) string {
	return glob(t, e.dir, "servers", "*", fmt.Sprint(host, "_", port))[0]
}

// copies writes a classifier that has lost the second of its two machines. No MIX has shared that one's last update.
func (w writer) copies(t *testing.T, dir string) {
	t.Run("crash", func(t *testing.T) {
		e := w.found(t, t.TempDir())
		servers := e.startOnTwoMachines(t, sample{"classifier", "linear", linearConfig}, storedServer)
		owner := dial(t, servers[1].addr)
		train := func(label string) {
			call[int](t, owner, "train", clusterName, []any{[]any{label, datum(map[string]any{"x": 0.5})}})
		}
		train("mixed")
		mix(t, servers...)
		train("copied")
		pair{script: script{t: t}, servers: servers}.kill()

		check(t, os.RemoveAll(e.stateOf(t, storedServer+1)))
		e.keepCrashed(t, dir, "classifier")

		holder := t.TempDir()
		check(t, os.CopyFS(filepath.Join(holder, stateDir), os.DirFS(e.stateOf(t, storedServer))))
		replayed := w.modelOpener("classifier", w.replay(t, holder))(t)
		if labels := call[map[string]int](t, replayed, "get_labels", ""); labels["copied"] > 0 {
			t.Fatalf("the holder's own journal has the labels %v", labels)
		}
	})
	w.expectCopiedUpdate(t, copyDir(t, dir))
}

// mirrors writes two models that have lost the machine with their waiting predictions. The regression's still need
// their labels. The classifier has a default label, so its labels wait, too.
func (w writer) mirrors(t *testing.T, dir string) {
	const withDefault = `{"edition": 3, "method": "adaptive", "parameter": {"linear": true}, "label_timeout": 600, "default_label": "no"}`

	t.Run("crash", func(t *testing.T) {
		e := w.found(t, t.TempDir())
		classifiers := e.startOnTwoMachines(t, sample{"classifier", "clicks", withDefault}, storedServer)
		regressions := e.startOnTwoMachines(t, sample{"regression", "linear", linearConfig}, storedServer+2)

		classifier := dial(t, classifiers[1].addr)
		for hour := range mirroredLabels {
			data, _, _ := payment(hour)
			id := call[[]any](t, classifier, "predict", clusterName, data)[0]
			call[any](t, classifier, "label", clusterName, id, "yes")
		}

		regression := model{dial(t, regressions[1].addr), "regression", clusterName}
		regression.train(t, region("north"), 20)
		labels := regression.predict(t, region("south"), 4)
		// An owner brings its mirror up to date before it answers a label.
		writeJSON(t, takeFirst(t, regression, dir, labels), dir, callsFile)

		pair{script: script{t: t}, servers: append(classifiers, regressions...)}.kill()
		check(t, os.RemoveAll(e.stateOf(t, storedServer+1)))
		check(t, os.RemoveAll(e.stateOf(t, storedServer+3)))
		e.keepCrashed(t, dir, "classifier", "regression")
	})
	w.expectMirroredPredictions(t, copyDir(t, dir))
}

// startTwoOwners starts two servers of stat and their proxy, and waits until both servers own each key.
func (e *ensemble) startTwoOwners(t *testing.T) (servers []*process, proxy *process) {
	servers = e.startOnTwoMachines(t, statOfKeys, storedServer)
	proxy = e.proxy(t, "stat").ready(t)
	awaitServerCount(t, proxy, len(servers))
	e.awaitTwoOwners(t, clusterName)
	return servers, proxy
}

// keepTwoOwners ends these processes and keeps their data. The first server is killed, so that it writes no checkpoint.
func (e *ensemble) keepTwoOwners(t *testing.T, dir string, servers []*process, proxy *process) {
	servers[0].stop(t, syscall.SIGKILL)
	servers[1].stop(t, syscall.SIGTERM)
	proxy.stop(t, syscall.SIGTERM)
	e.keepCrashed(t, dir, "stat")
}

// owners writes the two owners of stat's keys, each of which has missed updates. The first has its own in the journal, and
// the second in a checkpoint.
func (w writer) owners(t *testing.T, dir string) {
	t.Run("crash", func(t *testing.T) {
		e := w.found(t, t.TempDir())
		servers, proxy := e.startTwoOwners(t)

		push := func(to *process, key string, value float64) {
			call[bool](t, dial(t, to.addr), "push", clusterName, key, value)
		}
		push(proxy, "shared", 1)
		push(proxy, "removed", 1)

		// The first server collects this value when it returns.
		servers[0].stop(t, syscall.SIGTERM)
		push(proxy, "collected", 5)
		t.Setenv("JUBATUS_MACHINE", "machine0")
		servers[0] = e.server(t, "stat", clusterName, storedServer, "--zookeeper_timeout", 10)
		mix(t, servers[1], servers[0])

		push(servers[0], "shared", 10)
		push(servers[1], "shared", 100)
		call[bool](t, dial(t, servers[1].addr), "remove_key", clusterName, "removed")
		record(t, filepath.Join(dir, replayedDir), sumsOfKeys(t, ""), func(t *testing.T) caller { return dial(t, servers[0].addr) })

		e.keepTwoOwners(t, dir, servers, proxy)

		first := e.stateOf(t, storedServer)
		journals := glob(t, first, "journal-*")
		if !strings.Contains(string(readFile(t, journals[len(journals)-1])), "put_keys_here") {
			t.Fatal("the journal has no record of put_keys_here")
		}
		check(t, os.CopyFS(filepath.Join(dir, replayedDir, stateDir), os.DirFS(first)))
	})
	w.expectReplay(t, "stat", filepath.Join(dir, replayedDir))
	w.expectCollectedKeys(t, copyDir(t, dir))
}

// tags writes the two owners of a key with one value. The first has it only in its journal, and the second in a checkpoint.
func (w writer) tags(t *testing.T, dir string) {
	t.Run("crash", func(t *testing.T) {
		e := w.found(t, t.TempDir())
		servers, proxy := e.startTwoOwners(t)
		call[bool](t, dial(t, proxy.addr), "push", clusterName, "shared", 1.5)

		e.keepTwoOwners(t, dir, servers, proxy)
	})
	w.expectOneValue(t, copyDir(t, dir))
}

var statOfKeys = sample{"stat", "keys", `{"edition": 2, "window_size": 100}`}

func sumsOfKeys(t testing.TB, name string) []exchange {
	return []exchange{newExchange(t, "sum", name, "shared"), newExchange(t, "sum", name, "collected")}
}

// awaitTwoOwners waits until the manifest of a stat model gives each key two owners, and these have collected their keys.
func (e *ensemble) awaitTwoOwners(t testing.TB, name string) {
	store := manifest.Store{Coordinator: e.tree(t), Type: "stat", Name: name}
	waitUntil(t, "all keys have two owners", func() bool {
		m, err := store.Read(t.Context())
		return err == nil && m.Ring.Copies == 2 && m.Collected(m.Ring.Layout().Since)
	})
}

// doubled writes the directory of "jubatus up" with a stat model whose keys have two owners, and with an option to remember.
func (w writer) doubled(t *testing.T, dir string) {
	t.Run("machine", func(t *testing.T) {
		agent := w.foundMachine(t, "--audit", auditFile)
		w.run(t, "model", "create", doubledName, "--type", "stat", "--servers", 2)
		waitForCommand(t, "the wanted model is doubled", func() bool {
			_, err := w.try("model", "scale", doubledName, 3)
			return err == nil
		})
		w.awaitModels(t)

		gateway := dial(t, address(storedAgent+gatewayOffset))
		var reads []exchange
		for i := range 12 {
			call[bool](t, gateway, "push", doubledName, fmt.Sprint("key", i), float64(i)+0.5)
			reads = append(reads, newExchange(t, "sum", doubledName, fmt.Sprint("key", i)))
		}
		record(t, dir, reads, func(*testing.T) caller { return gateway })

		agent.stop(t, syscall.SIGTERM)
		keepEnsemble(t, filepath.Join(storedHome, machineDir), filepath.Join(dir, machineDir))
	})
	w.expectDoubledModel(t, copyDir(t, dir))
}

// eras writes an ensemble whose generator of ids was lost, so that its ids are of a later era.
func (w writer) eras(t *testing.T, dir string) {
	const firstOfNextEra = 1 << 32

	e := w.found(t, t.TempDir())
	e.configure(t, w.sample(t, "graph/graph_wo_index"), dir)
	server := e.server(t, "graph", clusterName, storedServer, "--state", "none").ready(t)
	check(t, e.tree(t).Delete(t.Context(), coord.IDGeneratorPath("graph", clusterName)))

	id := call[string](t, dial(t, server.addr), "create_node", clusterName)
	if number, err := strconv.ParseUint(id, 10, 64); err != nil || number < firstOfNextEra {
		t.Fatalf("the id %s is of no later era", id)
	}
	writeFile(t, []byte(id), dir, lastIDFile)
	server.stop(t, syscall.SIGTERM)
	keepEnsemble(t, e.dir, filepath.Join(dir, coordDir))
}
