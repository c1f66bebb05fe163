package wanted

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/internal/activity"
)

// A new model cannot have a name that would lead to another directory, or to the cluster of a challenger.
func TestValidName(t *testing.T) {
	for name, want := range map[string]bool{
		"spam": true, "2nd_model-v1.0": true, strings.Repeat("a", 63): true,
		"": false, "..": false, "-a": false, "a/b": false, "a@2": false, strings.Repeat("a", 64): false,
	} {
		if got := ValidName(name); got != want {
			t.Errorf("%q: got %t, want %t", name, got, want)
		}
	}
}

// rivals returns a record in which the name m has two models, and the name single has one.
func rivals(first, second Model) Record {
	first.ID = "1"
	first.Type = "stat"
	second.ID = "2"
	second.Type = "stat"
	return Record{Models: map[string]Model{"m": first, "m@2": second, "single": {ID: "3", Type: "stat"}}}
}

// Proxies send calls to the current model, and copy updates only to a challenger that has started and is not deleted.
func TestPairs(t *testing.T) {
	promoted := rivals(Model{}, Model{})
	delete(promoted.Models, "m")
	orphaned := rivals(Model{}, Model{Challenger: true})
	delete(orphaned.Models, "m")

	for name, test := range map[string]struct {
		record Record
		want   []Pair
	}{
		"a starting challenger":    {rivals(Model{}, Model{Challenger: true}), []Pair{{"stat", "m", "m", "m@2", ""}}},
		"a trial":                  {rivals(Model{}, Model{Challenger: true, Receives: true}), []Pair{{"stat", "m", "m", "m@2", "12"}}},
		"a deleted challenger":     {rivals(Model{}, Model{Challenger: true, Receives: true, Deleted: true}), []Pair{{"stat", "m", "m", "m@2", ""}}},
		"after a promotion":        {rivals(Model{Challenger: true, Receives: true}, Model{}), []Pair{{"stat", "m", "m@2", "m", "12"}}},
		"after the end of a trial": {promoted, []Pair{{"stat", "m", "m@2", "", ""}}},
		"only a challenger":        {orphaned, nil},
	} {
		if got := test.record.Pairs(); !slices.Equal(got, test.want) {
			t.Errorf("%s: got %+v, want %+v", name, got, test.want)
		}
	}
}

// A record and its pairs translate names alike, and only those of wanted models with the same type.
func TestNamesOfClusters(t *testing.T) {
	r := rivals(Model{Challenger: true}, Model{})
	r.Models["promoted@2"] = Model{Type: "stat"}
	names := Names(r.Pairs())

	for _, test := range []struct {
		typ, cluster, model string
		challenges          bool
	}{
		{"stat", "m@2", "m", false},
		{"stat", "m", "m@challenger", true},
		{"stat", "promoted@2", "promoted", false},
		{"stat", "promoted@challenger", "promoted@challenger", false},
		{"stat", "single", "single", false},
		{"graph", "m", "m", false},
		{"graph", "m@2", "m@2", false},
		{"graph", "m@challenger", "m@challenger", false},
	} {
		models := []string{r.Name(test.typ, test.cluster), names.Model(test.typ, test.cluster)}
		clusters := []string{r.Cluster(test.typ, test.model), names.Cluster(test.typ, test.model)}
		if !slices.Equal(models, []string{test.model, test.model}) || !slices.Equal(clusters, []string{test.cluster, test.cluster}) {
			t.Errorf("%+v: got the models %q and the clusters %q", test, models, clusters)
		}
		if got := names.Challenges(test.typ, test.cluster); got != test.challenges {
			t.Errorf("%+v: it is a challenger: %t", test, got)
		}
	}
}

// A promotion exchanges the roles of two models, and the versions stay with the name.
func TestPromotionMovesTheHistory(t *testing.T) {
	for _, history := range []string{"H", ""} {
		r := rivals(Model{Versions: Versions{ID: history}}, Model{Challenger: true, Receives: true})
		r.Promote("m@2")
		r.NotePromotion("m@2", Trial{Epochs: [2]uint64{5, 7}}, time.Time{})

		if got, want := r.Pairs(), []Pair{{"stat", "m", "m@2", "m", "12"}}; !slices.Equal(got, want) {
			t.Errorf("the pairs are %+v, want %+v", got, want)
		}
		current := r.Models["m@2"]
		if current.Versions.ID != history || r.Models["m"].Versions.ID != "" {
			t.Errorf("the record is %s", r.Text())
		}

		var want activity.Replacement
		if history != "" {
			want = activity.Replacement{Cause: versions.Promote, Model: "2", Epoch: 7}
		}
		if got := current.Lineage.Latest(); got != want {
			t.Errorf("the lineage ends with %+v, want %+v", got, want)
		}
	}
}

// Both clusters of a name have one family, so that neither sets the other's saves aside. A recorded family stays.
func TestFamilies(t *testing.T) {
	for recorded, want := range map[string]string{"": "1", "0": "0"} {
		r := rivals(Model{}, Model{Family: recorded})
		r.Models["alone@2"] = Model{ID: "4"}
		parsed, err := Parse(r.Text())
		succeed(t, err)

		for cluster, want := range map[string]string{"m": "", "m@2": want, "alone@2": ""} {
			if got := parsed.Models[cluster].Family; got != want {
				t.Errorf("%s has the family %q, want %q", cluster, got, want)
			}
		}
	}
}

// A lineage records the cause of each replacement, on which the target of a later rollback depends.
func TestEpochFromTheFutureIsTracedAtThePresent(t *testing.T) {
	now := time.Unix(1e9, 0)
	m := Model{ID: "id", Versions: Versions{Last: 1}}
	for ahead, want := range map[time.Duration]time.Duration{2 * time.Second: 2 * time.Second, 24 * time.Hour: 0} {
		epoch := manifest.Epoch{Number: uint64(now.Add(ahead).UnixMicro()), Cause: manifest.Clear}
		if got := m.Traced(epoch, now).Latest().Time.Sub(now); got != want {
			t.Errorf("an epoch that begins in %v is traced in %v, want %v", ahead, got, want)
		}
	}
}

func TestTraced(t *testing.T) {
	earlier := versions.Lineage{{Model: "id", Epoch: 1, Time: time.UnixMicro(1)}}
	later := versions.Lineage{{Model: "id", Epoch: 9, Time: time.UnixMicro(9)}}
	loaded := manifest.Epoch{Number: 5, Cause: manifest.Backup}
	cleared := manifest.Epoch{Number: 5, Cause: manifest.Clear}
	kept := Versions{Last: 1}
	const unchanged = "unchanged"

	for name, test := range map[string]struct {
		model Model
		epoch manifest.Epoch
		want  string
	}{
		"a paused model":             {Model{Lineage: earlier, NextConfig: "next"}, loaded, unchanged},
		"a load is under way":        {Model{Lineage: earlier, Source: &Source{}}, loaded, unchanged},
		"the first epoch":            {Model{Versions: kept}, manifest.Epoch{}, ""},
		"before the first version":   {Model{}, cleared, ""},
		"after the first version":    {Model{Versions: kept}, cleared, versions.Clear},
		"a restore":                  {Model{Lineage: earlier, Restored: "F"}, loaded, versions.Restore},
		"a load after a restore":     {Model{Lineage: earlier, Restored: "F", Loaded: &Source{Epoch: 5}}, loaded, versions.Load},
		"a clear after a restore":    {Model{Lineage: earlier, Restored: "F"}, cleared, versions.Clear},
		"an epoch before the latest": {Model{Lineage: later, Restored: "F"}, loaded, versions.Load},
		"a promotion":                {Model{Lineage: versions.Lineage{{Model: "other"}}}, loaded, versions.Promote},
		"an update":                  {Model{Lineage: earlier}, manifest.Epoch{Number: 5, Cause: manifest.Configuration}, versions.Update},
		"a load":                     {Model{Lineage: earlier}, loaded, versions.Load},
		"a rollback":                 {Model{Lineage: earlier, Loaded: &Source{Version: 2, Epoch: 5}}, loaded, versions.Rollback},
		"a load after a rollback":    {Model{Lineage: earlier, Loaded: &Source{Version: 2, Epoch: 1}}, loaded, versions.Load},
		"the method load":            {Model{Lineage: earlier, Loaded: &Source{Version: 2, Epoch: 5}}, manifest.Epoch{Number: 5, Cause: "load x"}, versions.Load},
	} {
		m := test.model
		m.ID = "id"
		traced := m.Traced(test.epoch, time.UnixMicro(10))

		got := traced.Latest().Cause
		if len(traced) == len(m.Lineage) {
			got = unchanged
		}
		if got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}
