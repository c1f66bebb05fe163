package membership

import (
	"errors"
	"testing"
	"time"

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

func TestFencedAfterACommit(t *testing.T) {
	self := manifest.Server{ID: "self", Disk: true}
	master := manifest.Server{ID: "master", Disk: true}
	before := manifest.Manifest{}.Admit(self, nil).Admit(master, nil)
	marker := changes.VersionVector{9: 1}
	after, err := Commit{Manifest: before, Master: master, Result: marker, Marker: marker}.Confirmed(manifest.Servers{master})
	if err != nil {
		t.Fatal(err)
	}

	both := manifest.Servers{self, master}
	cleared := after.Begin(manifest.Epoch{Cause: manifest.Clear}, false, both, time.Unix(1, 0))
	for name, test := range map[string]struct {
		now  manifest.Manifest
		has  changes.VersionVector
		want error
	}{
		"it has missed the commit":     {after, nil, ErrMissedCommit},
		"it has taken part":            {after, marker, nil},
		"it only lacks later examples": {after.Raise(0, changes.VersionVector{1: 100}), marker, nil},
		"the loss was accepted":        {after.AcceptLoss(both, time.Unix(1, 0)), nil, nil},
		"it has entered a later epoch": {cleared, nil, nil},
		"all earlier members are gone": {after.Forget(self.ID).Forget(master.ID).Admit(self, nil), nil, nil},
	} {
		own := changes.ModelVersion{Epoch: test.now.Epoch.Number, Changes: test.has}
		for _, update := range []bool{false, true} {
			if got := Fenced(test.now, self, own, update); !errors.Is(got, test.want) {
				t.Errorf("%s, update: %t: got %v, want %v", name, update, got, test.want)
			}
		}
	}
}
