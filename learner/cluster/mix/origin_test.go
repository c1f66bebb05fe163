package mix

import (
	"slices"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/learner/cluster/membership"
)

func TestNewest(t *testing.T) {
	diff := func(m changes.ModelVersion, own changes.VersionVector) changes.Diff {
		return changes.Diff{Of: m, Own: own}
	}
	keeps := changes.VersionVector{1: 1}
	a, b := changes.ModelVersion{Name: 9, Mixes: 5}, changes.ModelVersion{Name: 2, Mixes: 5}
	next := changes.ModelVersion{Name: 1, Mixes: 6}
	more := changes.ModelVersion{Name: 1, Changes: changes.VersionVector{1: 7}}
	for _, test := range []struct {
		name         string
		diffs        []changes.Diff // of the servers 1, 2, …; server 0 sends no description
		lowWaterMark changes.LowWaterMark
		want         uint64 // the name of the model
		servers      []int
	}{
		{"all have the same", []changes.Diff{diff(a, keeps), diff(a, keeps)}, changes.LowWaterMark{}, 9, []int{0, 1, 2}},
		{"one has missed a MIX", []changes.Diff{diff(a, keeps), diff(next, keeps)}, changes.LowWaterMark{}, 1, []int{0, 2}},
		{"it keeps no changes", []changes.Diff{diff(a, nil), diff(next, keeps)}, changes.LowWaterMark{}, 1, []int{0, 1, 2}},
		{"it was not cleared", []changes.Diff{diff(a, nil), diff(a.Cleared(), nil)}, changes.LowWaterMark{}, 0, []int{0, 2}},
		{"most have one", []changes.Diff{diff(a, keeps), diff(b, keeps), diff(b, keeps)}, changes.LowWaterMark{}, 2, []int{0, 2, 3}},
		{"one lacks changes", []changes.Diff{diff(next, keeps), diff(more, keeps)}, changes.LowWaterMark{Changes: changes.VersionVector{1: 7}}, 1, []int{0, 2}},
		{"all lack changes", []changes.Diff{diff(next, keeps)}, changes.LowWaterMark{Changes: changes.VersionVector{1: 7}}, 0, []int{0}},
		{"none is described", nil, changes.LowWaterMark{}, 0, []int{0}},
	} {
		from, described := []coord.Identity{{}}, map[coord.Identity]changes.Diff{}
		for i, d := range test.diffs {
			id := coord.Identity{Port: i + 1}
			from, described[id] = append(from, id), d
		}
		model, current := chooseBaseModel(described, from, membership.Unmanaged{Record: manifest.Manifest{Legacy: true, LowWaterMark: test.lowWaterMark.Changes}})
		var nodes []int
		for _, id := range current {
			nodes = append(nodes, id.Port)
		}
		if model.Name != test.want || !slices.Equal(nodes, test.servers) {
			t.Errorf("%s: model %d of %v, want %d of %v", test.name, model.Name, nodes, test.want, test.servers)
		}
	}
}
