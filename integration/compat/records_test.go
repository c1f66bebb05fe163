package compat

// This file opens the saves of clusters, and the records in etcd that formats 8 and 9 have added.

import (
	"fmt"
	"maps"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

// The recommender in the fixture "saves".
const (
	savers    = 3 // its servers
	saveID    = "nightly"
	savedRows = 12 // in each of its two saves

	removedPrefix = "removed" // of the rows of the earlier save
	keptPrefix    = "kept"    // of those of the latest
)

// wideName is the model in the fixture "references".
const wideName = "wide"

// Only the record of saves says that the file of one server is outdated. Without it, removed rows would return.
func TestRecordOfSaves(t *testing.T) {
	need.CI(t)
	eachFormat(t, "saves", func(t *testing.T, dir string) { current(t).expectLatestSave(t, dir) })
}

func (p program) expectLatestSave(t testing.TB, dir string) {
	e, servers := p.resumeSavers(t, dir, "recommender", savers)
	proxy := e.proxy(t, "recommender").ready(t)
	awaitServerCount(t, proxy, savers)

	c := dial(t, proxy.addr)
	call[bool](t, c, "clear", clusterName)
	call[bool](t, c, "load", clusterName, saveID)
	mix(t, servers...)

	for prefix, want := range map[string]bool{removedPrefix: false, keptPrefix: true} {
		for i := range savedRows {
			id := fmt.Sprint(prefix, i)
			numbers := call[[][]any](t, c, "decode_row", clusterName, id)[1]
			if exists := len(numbers) > 0; exists != want {
				t.Errorf("the row %s exists = %v, want %v", id, exists, want)
			}
		}
	}
}

// A new server has a file of an earlier save. Unless the record calls it superseded, it counts as one that a user has put there.
func TestSupersededFiles(t *testing.T) {
	need.CI(t)
	eachFormat(t, "superseded", func(t *testing.T, dir string) { current(t).expectLatestLabels(t, dir) })
}

func (p program) expectLatestLabels(t testing.TB, dir string) {
	e, servers := p.resumeSavers(t, dir, "classifier", savers)
	e.renameRecordedFiles(t, servers)
	expectBothLabels(t, servers)
}

// expectBothLabels checks that a load through the last server gives a classifier the labels of both its saves.
func expectBothLabels(t testing.TB, servers []*process) {
	c := dial(t, servers[len(servers)-1].addr)
	call[bool](t, c, "clear", clusterName)
	call[bool](t, c, "load", clusterName, saveID)
	mix(t, servers...)

	want := map[string]int{"earlier": 1, "latest": 1}
	if got := call[map[string]int](t, c, "get_labels", clusterName); !maps.Equal(got, want) {
		t.Errorf("the labels are %v, want %v", got, want)
	}
}

// renameRecordedFiles gives the files in a classifier's record of saves the names that they have with the servers' present ports.
func (e *ensemble) renameRecordedFiles(t testing.TB, servers []*process) {
	tree, path := e.tree(t), coord.ClusterPath("classifier", clusterName)+"/saves"
	node, err := tree.Get(t.Context(), path)
	check(t, err)

	text := string(node.Data)
	for i, s := range servers {
		text = strings.ReplaceAll(text, fmt.Sprint(host, "_", storedServer+i), strings.Replace(s.addr, ":", "_", 1))
	}
	_, err = tree.Replace(t.Context(), path, []byte(text), node.Version)
	check(t, err)
}

// Only the record says that two files have different results of MIX. Servers that loaded both would never agree.
func TestDivergedFiles(t *testing.T) {
	need.CI(t)
	eachFormat(t, "diverged", func(t *testing.T, dir string) { current(t).expectAgreement(t, dir) })
}

func (p program) expectAgreement(t testing.TB, dir string) {
	_, servers := p.resumeSavers(t, dir, "classifier", 2)
	call[bool](t, dial(t, servers[0].addr), "clear", clusterName)
	call[bool](t, dial(t, servers[0].addr), "load", clusterName, saveID)
	mix(t, servers...)

	first := call[map[string]int](t, dial(t, servers[0].addr), "get_labels", clusterName)
	second := call[map[string]int](t, dial(t, servers[1].addr), "get_labels", clusterName)
	if len(first) == 0 || !maps.Equal(first, second) {
		t.Errorf("the servers have the labels %v and %v, want the same ones", first, second)
	}
}

// Saves from before release 1.8.0 have no record, so only the servers' files say what belongs to them.
func TestSavesWithoutRecords(t *testing.T) {
	need.CI(t)
	eachFormat(t, "unrecorded", func(t *testing.T, dir string) { current(t).expectUnrecorded(t, dir) })
}

func (p program) expectUnrecorded(t testing.TB, dir string) {
	p.expectLatestSave(t, filepath.Join(dir, "recommender"))
	_, servers := p.resumeSavers(t, filepath.Join(dir, "classifier"), "classifier", savers)
	expectBothLabels(t, servers)
}

// resumeSavers starts the ensemble and the n servers of a fixture with saved files.
func (p program) resumeSavers(t testing.TB, dir, engine string, n int) (*ensemble, []*process) {
	p.home = filepath.Join(dir, savedDir)
	port := porttest.Reserve(t, n)
	ports := portMap{}
	for i := range n {
		ports[storedServer+i] = port + i
	}
	e := p.resumeEnsemble(t, dir, ports)
	return e, e.startSavers(t, engine, port, n)
}

// startSavers starts n servers at successive ports, and waits until all are active.
func (e *ensemble) startSavers(t testing.TB, engine string, port, n int) (servers []*process) {
	for i := range n {
		servers = append(servers, e.server(t, engine, clusterName, port+i))
	}
	mix(t, servers...)
	return servers
}

// awaitServerCount waits until a proxy calls n servers.
func awaitServerCount(t testing.TB, proxy *process, n int) {
	c := dial(t, proxy.addr)
	waitUntil(t, fmt.Sprint("the proxy has ", n, " servers"), func() bool {
		return len(call[map[string]map[string]string](t, c, "get_status", clusterName)) == n
	})
}

// A machine completes the change of a configuration to which the record of the wanted models only refers.
func TestReferencesToConfigurations(t *testing.T) {
	need.CI(t)
	eachFormat(t, "references", func(t *testing.T, dir string) {
		gateway := current(t).resumeModels(t, dir)
		if call[string](t, gateway, "get_config", wideName) != string(readFile(t, dir, configFile)) {
			t.Error("the model lacks its next configuration")
		}
		expectAnswers(t, gateway, dir)
	})
}
