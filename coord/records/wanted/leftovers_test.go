package wanted

import (
	"slices"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/internal/activity"
)

func TestReturningMachineLeavesNoKeys(t *testing.T) {
	ctx := t.Context()
	c := coordtest.NewFake().Open()
	defer c.Close()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}

	var own []Server
	for _, name := range []string{"configured", "created", "deleted", "stopping"} {
		must(coord.Prepare(ctx, c, "stat", name))
		own = append(own, Server{Type: "stat", Name: name, Wanted: true})
	}
	r := &reconcileLoop{c: c, generations: map[string]modelGeneration{"deleted": {}}, deletedModels: map[activity.Cluster]bool{}}
	must(r.cleanUpDeletedModels(ctx, Record{}, own))

	must(coord.WriteConfig(ctx, c, "stat", "configured", []byte("{}")))
	must(Update(ctx, c, func(record *Record) error {
		record.Models["created"] = Model{Type: "stat"}
		return nil
	}))
	must(r.cleanUpDeletedModels(ctx, Record{}, own[3:]))

	left, err := c.Children(ctx, coord.TypePath("stat"))
	must(err)
	if want := []string{"configured", "created", "stopping"}; !slices.Equal(left, want) {
		t.Errorf("the tree has %v, want %v", left, want)
	}
	if len(r.generations) != 0 || len(r.deletedModels) != 1 {
		t.Errorf("the agent remembers %v and %v", r.generations, r.deletedModels)
	}
}
