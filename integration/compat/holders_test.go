package compat

// This file opens the second copies that format 10 has added to clusters.

import (
	"fmt"
	"maps"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

const (
	mirroredLabels = 3          // of the classifier in the fixture "mirrors"
	replayedDir    = "replayed" // in the fixture "owners": the first server's state directory, and its own answers
	doubledName    = "load"     // the model in the fixture "doubled"
)

// One acknowledged update is only among the copies that the remaining server holds.
func TestCopiesOfUpdates(t *testing.T) {
	need.CI(t)
	eachFormat(t, "copies", func(t *testing.T, dir string) { current(t).expectCopiedUpdate(t, dir) })
}

func (p program) expectCopiedUpdate(t testing.TB, dir string) {
	port := porttest.Reserve(t, 1)
	holder := p.resumeEnsemble(t, dir, portMap{storedServer: port}).server(t, "classifier", clusterName, port)
	mix(t, holder)

	want := map[string]int{"mixed": 1, "copied": 1}
	if got := call[map[string]int](t, dial(t, holder.addr), "get_labels", clusterName); !maps.Equal(got, want) {
		t.Errorf("the labels are %v, want %v", got, want)
	}
}

// The remaining servers take over the predictions and labels of lost ones, from the mirrors that the records in etcd name.
func TestMirrorsOfPredictions(t *testing.T) {
	need.CI(t)
	eachFormat(t, "mirrors", func(t *testing.T, dir string) { current(t).expectMirroredPredictions(t, dir) })
}

func (p program) expectMirroredPredictions(t testing.TB, dir string) {
	// The classifier learns its labels when their predictions have expired.
	expireMirror(t, dir, "classifier")

	port := porttest.Reserve(t, 2)
	e := p.resumeEnsemble(t, dir, portMap{storedServer: port, storedServer + 2: port + 1})
	holders := map[string]*process{
		"classifier": e.server(t, "classifier", clusterName, port),
		"regression": e.server(t, "regression", clusterName, port+1),
	}
	e.run(t, "cluster", "forget", e.list, "classifier/"+clusterName, address(storedServer+1))
	e.run(t, "cluster", "forget", e.list, "regression/"+clusterName, address(storedServer+3))

	classifier := dial(t, holders["classifier"].ready(t).addr)
	waitUntil(t, "the classifier has learned the mirrored labels", func() bool {
		return call[map[string]int](t, classifier, "get_labels", clusterName)["yes"] == mirroredLabels
	})

	regression := dial(t, holders["regression"].ready(t).addr)
	for _, label := range readCalls(t, dir) {
		waitUntil(t, "the regression accepts the label "+string(label.Params), func() bool {
			_, err := label.send(t.Context(), regression)
			return err == nil
		})
	}
	var taken exchange
	readJSON(t, &taken, dir, takenFile)
	if got, err := taken.send(t.Context(), regression); err == nil {
		t.Errorf("label accepts an id twice, and returns %s", got)
	}
}

// expireMirror records that the predictions in the mirror of an engine's cluster have waited until an hour from now.
func expireMirror(t testing.TB, dir, engine string) {
	t.Helper()
	ages := fmt.Appendf(nil, `{"now": %d, "paused": true}`, time.Now().Add(time.Hour).UnixNano())
	for _, folder := range glob(t, dir, coordDir, "servers", engine+"*", "*", "waiting-mirrors", "*", "waiting-inherited") {
		writeFile(t, ages, filepath.Join(folder, "ages"))
	}
}

// Each owner has missed updates of the other. Only their tags say which values are the same, and what a removal has removed.
func TestTwoOwnersOfStat(t *testing.T) {
	need.CI(t)
	eachFormat(t, "owners", func(t *testing.T, dir string) {
		p := current(t)
		p.expectReplay(t, "stat", filepath.Join(dir, replayedDir))
		p.expectCollectedKeys(t, dir)
	})
}

// resumeOwners starts the ensemble and the two stat servers of a fixture, and waits until both are active.
func (p program) resumeOwners(t testing.TB, dir string) []*process {
	port := porttest.Reserve(t, 2)
	e := p.resumeEnsemble(t, dir, portMap{storedServer: port, storedServer + 1: port + 1})
	return e.startSavers(t, "stat", port, 2)
}

func (p program) expectCollectedKeys(t testing.TB, dir string) {
	for _, s := range p.resumeOwners(t, dir) {
		c := dial(t, s.addr)
		for key, want := range map[string]float64{"shared": 111, "collected": 5} {
			if got := call[float64](t, c, "sum", clusterName, key); got != want {
				t.Errorf("%s has the sum %v for the key %s, want %v", s.addr, got, key, want)
			}
		}
		if count := call[int](t, c, "count", clusterName, "removed"); count != 0 {
			t.Errorf("%s has %d values of a removed key", s.addr, count)
		}
	}
}

// Without the tag in its journal, an owner would take the other one's copy of a value for a second value.
func TestTagsInJournals(t *testing.T) {
	need.CI(t)
	eachFormat(t, "tags", func(t *testing.T, dir string) { current(t).expectOneValue(t, dir) })
}

func (p program) expectOneValue(t testing.TB, dir string) {
	for _, s := range p.resumeOwners(t, dir) {
		if count := call[int](t, dial(t, s.addr), "count", clusterName, "shared"); count != 1 {
			t.Errorf("%s has %d values, want 1", s.addr, count)
		}
	}
}

// The keys of a stat model can still move to fewer servers, and a start without --audit keeps that option.
func TestDoubledModel(t *testing.T) {
	need.CI(t)
	eachFormat(t, "doubled", func(t *testing.T, dir string) { current(t).expectDoubledModel(t, dir) })
}

func (p program) expectDoubledModel(t testing.TB, dir string) {
	options := filepath.Join(dir, machineDir, "options.json")
	writeFile(t, []byte(strings.ReplaceAll(string(readFile(t, options)), storedHome, dir)), options)

	p.home = dir
	gateway := p.resumeModels(t, dir)
	p.run(t, "model", "scale", doubledName, 2)
	expectAnswers(t, gateway, dir)

	waitUntil(t, "the audit file has the command", func() bool {
		return strings.Contains(string(readFile(t, dir, auditFile)), `"model scale"`)
	})
}
