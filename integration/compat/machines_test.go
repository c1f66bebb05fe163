package compat

// This file opens what a cluster of several machines stores.

import (
	"encoding/json"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

const (
	machinesFile = "machines.json" // their names
	auditFile    = "audit.log"

	spreadName = "shop" // a recommender with three servers on two machines
)

// One of two machines returns. It still lists the other one, and has an owner of each row, because the manifest says so.
func TestOneOfTwoMachines(t *testing.T) {
	need.CI(t)
	eachFormat(t, "machines", func(t *testing.T, dir string) {
		p := current(t)
		p.home = dir
		_, addr := p.resumeMachine(t, dir, "--audit", auditFile)
		waitUntil(t, "the gateway is open", func() bool { return isOpen(addr) })
		gateway := dial(t, addr)
		for _, e := range readCalls(t, dir) {
			waitUntil(t, "an owner answers "+string(e.Params), func() bool {
				_, err := e.send(t.Context(), gateway)
				return err == nil
			})
		}
		expectAnswers(t, gateway, dir)

		var names []string
		readJSON(t, &names, dir, machinesFile)
		if diff := cmp.Diff(names, p.machineNames(t)); diff != "" {
			t.Errorf("machines (-release +now):\n%s", diff)
		}

		var versions []keptVersion
		readJSON(t, &versions, dir, historyFile)
		expectAnswers(t, openModel(t, "recommender", p.export(t, spreadName, versions[0].Version)), dir)

		if list := p.run(t, "token", "list"); !regexp.MustCompile(`kiosk +query`).MatchString(list) {
			t.Errorf("the tokens are:\n%s", list)
		}
		waitUntil(t, "the new audit file has the stored commands", func() bool {
			return strings.Contains(string(readFile(t, dir, auditFile)), `"model create"`)
		})
	})
}

func TestBackupWithMachines(t *testing.T) {
	need.CI(t)
	eachFormat(t, "machines", func(t *testing.T, dir string) {
		file := filepath.Join(t.TempDir(), modelFile)
		current(t).run(t, "cluster", "extract", filepath.Join(dir, backupFile), "recommender/"+spreadName, file)
		expectAnswers(t, openModel(t, "recommender", file), dir)
	})
}

// machineNames returns the sorted names of a cluster's machines, including absent ones.
func (p program) machineNames(t testing.TB) (names []string) {
	t.Helper()
	var machines []struct{ Name string }
	check(t, json.Unmarshal([]byte(p.run(t, "machine", "list", "--format", "json")), &machines))

	for _, m := range machines {
		names = append(names, m.Name)
	}
	slices.Sort(names)
	return names
}
