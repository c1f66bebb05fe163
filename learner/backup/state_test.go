package backup

import (
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
)

// serving returns the state of a cluster whose members srvA and srvB are active.
func serving(typ string) state {
	return state{
		Cluster: Cluster{typ, "x"}, manifest: founded(0, srvA, srvB),
		registered: manifest.Servers{srvA, srvB}, actives: []coord.Identity{srvA.Identity, srvB.Identity},
	}
}

// The models of a backup belong together only if the cluster has had one model and the same sources throughout.
func TestUnchanged(t *testing.T) {
	joins := func(s *state) { s.registered = append(s.registered, srvC) }
	for name, test := range map[string]struct {
		typ    string
		change func(*state)
		valid  bool
	}{
		"nothing":                         {"graph", func(*state) {}, true},
		"a first manifest":                {"graph", func(s *state) { s.manifest.Legacy = true }, false},
		"a clear":                         {"graph", func(s *state) { s.manifest.Epoch.Number++ }, false},
		"an accepted loss":                {"graph", func(s *state) { s.manifest.LossAccepted++ }, false},
		"another configuration":           {"graph", func(s *state) { s.config = "{}" }, false},
		"another ring":                    {"graph", func(s *state) { s.manifest.Ring.Version++ }, false},
		"a new server with a part":        {"graph", joins, false},
		"a new server with a whole model": {"classifier", joins, true},
		"the source has stopped":          {"classifier", func(s *state) { s.registered = s.registered[1:] }, false},
		"the source is not active":        {"classifier", func(s *state) { s.actives = s.actives[1:] }, false},
	} {
		after := serving(test.typ)
		test.change(&after)
		if err := after.unchanged(serving(test.typ), manifest.Servers{srvA}); (err == nil) != test.valid {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

// A load is incomplete while a member is away that has received a part of the model.
func TestHasParts(t *testing.T) {
	for name, test := range map[string]struct {
		typ      string
		loaded   manifest.Server
		complete bool
	}{
		"the server runs":        {"graph", srvA, true},
		"it is away":             {"graph", srvB, false},
		"it has left the roster": {"graph", srvC, true},
		"it has the whole model": {"classifier", srvB, true},
	} {
		s := serving(test.typ)
		s.registered = manifest.Servers{srvA}
		if err := s.hasParts(manifest.Servers{test.loaded}); (err == nil) != test.complete {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

// A load needs servers, and none of them may be older than the cluster's manifest.
func TestDivision(t *testing.T) {
	earlier := server("", 3)
	for name, test := range map[string]struct {
		manifest   manifest.Manifest
		registered manifest.Servers
		owners     int // 0 for an error
	}{
		"no server":                       {founded(2, srvA), nil, 0},
		"a member and a new server":       {founded(2, srvA, srvB), manifest.Servers{srvA, srvC}, 2},
		"an earlier release":              {founded(2, srvA), manifest.Servers{srvA, earlier}, 0},
		"an earlier release, no manifest": {manifest.Manifest{Legacy: true}, manifest.Servers{srvA, earlier}, 2},
	} {
		layout, err := state{manifest: test.manifest, registered: test.registered}.division()
		if refused := test.owners == 0; len(layout.Tokens) != test.owners || (err != nil) != refused {
			t.Errorf("%s: the owners are %v: %v", name, layout.Tokens, err)
		}
	}
}
