package compat

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// The names of files in the fixtures of versions and challengers.
const (
	historyFile   = "history.json"   // the output of "jubatus model history"
	answersDir    = "answers"        // with a directory for each version
	currentDir    = "current"        // the configuration and answers of the promoted model
	challengerDir = "challenger"     // those of the model that it has replaced
	servedDir     = "served"         // the directory of "jubatus serve"
	discardedFile = "discarded.json" // the versions that a rollback has discarded
)

// promotedName is the name of the classifier whose challenger was promoted.
const promotedName = "mail"

// keptVersion has the fields that release 1.4.0 prints for a version.
type keptVersion struct {
	Version, Examples, Size int
	Time, Cause             string
	Quality                 map[string]float64
}

// history returns the versions of a model, given its name or address.
func (p program) history(t testing.TB, name string) (all []keptVersion) {
	t.Helper()
	check(t, json.Unmarshal([]byte(p.run(t, "model", "history", name, "--format", "json")), &all))
	return all
}

// export returns the path of a file with a version of a model.
func (p program) export(t testing.TB, name string, version int) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), modelFile)
	p.run(t, "model", "export", name, path, "--at", version)
	return path
}

func (v keptVersion) answers(dir string) string {
	return filepath.Join(dir, answersDir, fmt.Sprint(v.Version))
}

// expectVersions checks that a model has the versions in dir with their answers, and returns them.
// It may have kept another one since it started.
func (p program) expectVersions(t testing.TB, engine, name, dir string) (want []keptVersion) {
	t.Helper()
	readJSON(t, &want, dir, historyFile)
	got := p.history(t, name)
	if diff := cmp.Diff(want, got[:min(len(got), len(want))]); diff != "" {
		t.Fatalf("versions (-release +now):\n%s", diff)
	}
	for _, v := range want {
		expectAnswers(t, openModel(t, engine, p.export(t, name, v.Version)), v.answers(dir))
	}
	return want
}

func TestVersionsOfServer(t *testing.T) {
	need.Long(t)
	eachFormat(t, "versions", func(t *testing.T, dir string) {
		eachCase(t, dir, func(t *testing.T, engine, dir string) {
			p := current(t)
			addr := p.serveIn(t, dir).addr
			first := p.expectVersions(t, engine, addr, dir)[0]
			p.run(t, "model", "rollback", addr, "--to", first.Version, "--yes")
			expectAnswers(t, dial(t, addr), first.answers(dir))
		})
	})
}

// After a reboot, the promoted model answers, the name has its versions, and a second promote goes back.
func TestPromotedChallenger(t *testing.T) {
	need.Long(t)
	eachFormat(t, "promoted", func(t *testing.T, dir string) {
		p := current(t)
		p.home = dir
		gateway := p.resumeModels(t, dir)
		expectOwnConfig(t, gateway, promotedName, filepath.Join(dir, currentDir))
		expectAnswers(t, gateway, filepath.Join(dir, currentDir))
		p.expectVersions(t, "classifier", promotedName, dir)

		p.run(t, "model", "promote", promotedName, "--yes")
		expectOwnConfig(t, gateway, promotedName, filepath.Join(dir, challengerDir))
		expectAnswers(t, gateway, filepath.Join(dir, challengerDir))
	})
}

// discarded returns the numbers of the versions from which a model does not descend. There must be some.
func (p program) discarded(t testing.TB, name string) (numbers []int) {
	t.Helper()
	var all []struct {
		Version   int
		Discarded bool
	}
	check(t, json.Unmarshal([]byte(p.run(t, "model", "history", name, "--format", "json")), &all))

	for _, v := range all {
		if v.Discarded {
			numbers = append(numbers, v.Version)
		}
	}
	if len(numbers) == 0 {
		t.Fatalf("%s descends from all its versions: %v", name, all)
	}
	return numbers
}

// A standalone server and a cluster still know which versions a rollback has discarded.
func TestAncestors(t *testing.T) {
	need.Long(t)
	eachFormat(t, "ancestors", func(t *testing.T, dir string) {
		p := current(t)
		p.home = dir
		served := filepath.Join(dir, servedDir)
		addr := p.serveIn(t, served).addr
		p.resumeModels(t, dir)

		for name, dir := range map[string]string{addr: served, promotedName: dir} {
			p.expectVersions(t, "classifier", name, dir)

			var want []int
			readJSON(t, &want, dir, discardedFile)
			if diff := cmp.Diff(want, p.discarded(t, name)); diff != "" {
				t.Errorf("discarded versions of %s (-release +now):\n%s", name, diff)
			}
		}
	})
}
