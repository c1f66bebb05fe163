package compat

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

// The names of files in the fixtures of clusters.
const (
	coordDir   = "coord"   // as in --coord_dir
	lastIDFile = "last_id" // the largest id that the graph's cluster has issued
	backupFile = "backup.tar"

	manifestFile = "manifest.json" // a copy of the record in etcd, from format 3 on
)

// resumeEnsemble starts the ensemble of a fixture at a free port. The ports in the names of
// its files are replaced with that one and with those in ports.
func (p program) resumeEnsemble(t testing.TB, dir string, ports portMap) *ensemble {
	t.Helper()
	ports[storedSlot] = porttest.Reserve(t, 2)
	ports.rename(t, dir)
	return p.startEnsemble(t, ports[storedSlot], filepath.Join(dir, coordDir))
}

// expectNewID checks that the graph's cluster does not issue an id again.
func expectNewID(t testing.TB, c caller, dir string) {
	t.Helper()
	last, err := strconv.ParseUint(string(readFile(t, dir, lastIDFile)), 10, 64)
	check(t, err)
	id, err := strconv.ParseUint(call[string](t, c, "create_node", clusterName), 10, 64)
	if err != nil || id <= last {
		t.Errorf("the next id is %d, want more than %d: %v", id, last, err)
	}
}

func TestCoordinationData(t *testing.T) {
	need.Long(t)
	eachFormat(t, "coordination", expectGenerator)
}

// The generator of ids has begun again, so only the era keeps a new server from issuing an earlier id.
func TestErasOfIDs(t *testing.T) {
	need.CI(t)
	eachFormat(t, "eras", expectGenerator)
}

func expectGenerator(t *testing.T, dir string) {
	e := current(t).resumeEnsemble(t, dir, portMap{})
	e.expectConfig(t, "graph", clusterName, dir)
	expectNewID(t, dial(t, e.server(t, "graph", clusterName, porttest.Reserve(t, 1)).ready(t).addr), dir)
}

// resumeCluster starts the two servers of a fixture, and lets them mix. The first finds its
// state directory by its name. The second has another port than before, and finds it by the
// cluster's id.
func (p program) resumeCluster(t testing.TB, dir string) (*ensemble, caller) {
	t.Helper()
	port := porttest.Reserve(t, 2)
	e := p.resumeEnsemble(t, dir, portMap{storedServer: port})
	e.expectConfig(t, "classifier", clusterName, dir)
	first := e.server(t, "classifier", clusterName, port)
	first.await(t, "the first server has locked its directory", func() bool { return isOpen(first.addr) })
	mix(t, first, e.server(t, "classifier", clusterName, port+1))
	return e, dial(t, first.addr)
}

func TestClusterAfterCrash(t *testing.T) {
	need.Long(t)
	eachFormat(t, "cluster", func(t *testing.T, dir string) {
		e, c := current(t).resumeCluster(t, dir)
		expectAnswers(t, c, dir)
		if !strings.HasSuffix(t.Name(), "/format2") {
			e.expectManifest(t, dir)
		}
	})
}

// expectManifest checks that a resumed cluster has continued its manifest, and not begun another.
func (e *ensemble) expectManifest(t testing.TB, dir string) {
	t.Helper()
	var want struct { // not the program's type, which could lose a field on both sides
		Cluster string
		Epoch   struct{ Number uint64 }
		Roster  map[string]any
	}
	check(t, json.Unmarshal(readFile(t, dir, manifestFile), &want))
	store := manifest.Store{Coordinator: e.tree(t), Type: "classifier", Name: clusterName}
	got, err := store.Read(t.Context())
	check(t, err)
	if got.Legacy || got.Cluster != want.Cluster || got.Epoch.Number != want.Epoch.Number ||
		!slices.Equal(slices.Sorted(maps.Keys(got.Roster)), slices.Sorted(maps.Keys(want.Roster))) {
		t.Errorf("the manifest is %+v, want %+v", got.Manifest, want)
	}
}

// The key "floor" records what the model had, so that an empty one does not replace it.
func TestClusterRefusesEmptyModel(t *testing.T) {
	need.Long(t)
	eachFormat(t, "cluster", func(t *testing.T, dir string) { current(t).expectRefusal(t, dir) })
}

func (p program) expectRefusal(t testing.TB, dir string) {
	check(t, os.RemoveAll(filepath.Join(dir, coordDir, "servers")))
	server := p.resumeEnsemble(t, dir, portMap{}).server(t, "classifier", clusterName, porttest.Reserve(t, 1))
	server.await(t, "the server asks for --accept_loss", func() bool {
		if isReady(server.addr) {
			t.Fatal("a server with an empty model is ready")
		}
		return strings.Contains(string(readFile(t, server.log)), "--accept_loss")
	})
}

// extract returns the path of a file with the model of one cluster in a backup.
func (p program) extract(t testing.TB, archive, engine string) string {
	t.Helper()
	model := filepath.Join(t.TempDir(), modelFile)
	p.run(t, "cluster", "extract", archive, engine+"/"+clusterName, model)
	return model
}

func TestModelsInBackup(t *testing.T) {
	eachFormat(t, "backup", func(t *testing.T, dir string) {
		p, archive := current(t), filepath.Join(dir, backupFile)
		eachCase(t, filepath.Join(dir, "clusters"), func(t *testing.T, engine, dir string) {
			expectAnswers(t, openModel(t, engine, p.extract(t, archive, engine)), dir)
		})
	})
}

func TestRestoreBackup(t *testing.T) {
	need.Long(t)
	eachFormat(t, "backup", func(t *testing.T, dir string) {
		e, archive := current(t).startEnsemble(t, porttest.Reserve(t, 2), t.TempDir()), filepath.Join(dir, backupFile)
		e.run(t, "cluster", "restore", e.list, "--coord_dir", e.dir, archive)
		waitForCommand(t, "the ensemble has the restored data", func() bool {
			list, err := e.try("jubaconfig", "-c", "list", e.list)
			return err == nil && strings.Contains(list, clusterName)
		})
		eachCase(t, filepath.Join(dir, "clusters"), func(t *testing.T, engine, dir string) {
			e.expectConfig(t, engine, clusterName, dir)
		})
		expectNewID(t, dial(t, e.server(t, "graph", clusterName, porttest.Reserve(t, 1)).ready(t).addr), dir)

		classifier := e.server(t, "classifier", clusterName, porttest.Reserve(t, 1)).ready(t)
		e.run(t, "cluster", "load", e.list, archive, "classifier/"+clusterName)
		expectAnswers(t, dial(t, classifier.addr), filepath.Join(dir, "clusters", "classifier", "kept"))
	})
}
