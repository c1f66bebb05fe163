package membership

import (
	"errors"
	"testing"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
)

func TestFenced(t *testing.T) {
	now := manifest.Manifest{Epoch: manifest.Epoch{Number: 7}, Roster: map[string]manifest.Member{"member": {Disk: true}}}
	for name, test := range map[string]struct {
		server        manifest.Server
		epoch         uint64
		query, update error
	}{
		"nothing has changed":       {manifest.Server{ID: "member", Disk: true}, 7, nil, nil},
		"the model was replaced":    {manifest.Server{ID: "other", Disk: true}, 6, ErrReplaced, ErrReplaced},
		"the server was removed":    {manifest.Server{ID: "other", Disk: true}, 7, nil, ErrForgotten},
		"the roster drops diskless": {manifest.Server{ID: "other"}, 7, nil, nil},
	} {
		for update, want := range map[bool]error{false: test.query, true: test.update} {
			if got := Fenced(now, test.server, changes.ModelVersion{Epoch: test.epoch}, update); !errors.Is(got, want) {
				t.Errorf("%s, update: %t: got %v, want %v", name, update, got, want)
			}
		}
	}
}
