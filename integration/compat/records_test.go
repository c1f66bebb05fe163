package compat

// This file opens the records in etcd that format 8 has added.

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/jubatus/jubatus-go/internal/testkit/need"
	"github.com/jubatus/jubatus-go/internal/testkit/porttest"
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
	p.home = filepath.Join(dir, savedDir)
	port := porttest.Reserve(t, savers)
	ports := portMap{}
	for i := range savers {
		ports[storedServer+i] = port + i
	}
	e := p.resumeEnsemble(t, dir, ports)
	servers := e.startSavers(t, port)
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

// startSavers starts the servers of the fixture "saves" at successive ports, and waits until all are active.
func (e *ensemble) startSavers(t testing.TB, port int) (servers []*process) {
	for i := range savers {
		servers = append(servers, e.server(t, "recommender", clusterName, port+i))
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
