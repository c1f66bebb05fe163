package wanted

import (
	"maps"
	"testing"
	"time"
)

func TestAutomaticModelGrows(t *testing.T) {
	one := func(change func(*Model)) Model {
		m := Model{Servers: 1, Automatic: true, Machines: placedOn("a")}
		change(&m)
		return m
	}
	usual := one(func(*Model) {})
	for name, test := range map[string]struct {
		situation
		connected, want string
	}{
		"alone":                  {situation{model: usual}, "a", "a"},
		"a second machine":       {situation{model: usual}, "ab", "ab"},
		"many machines":          {situation{model: usual}, "abcd", "abc"},
		"a hung disk":            {situation{model: usual}, "aBc", "ac"},
		"a leaving machine":      {situation{model: usual, leaving: map[string]Departure{"b": {}}}, "abc", "ac"},
		"a fixed number":         {situation{model: one(func(m *Model) { m.Automatic = false })}, "abc", "a"},
		"stat with single keys":  {situation{model: one(func(m *Model) { m.Type = "stat" })}, "abc", "a"},
		"a file is to be loaded": {situation{model: one(func(m *Model) { m.Source = &Source{Machine: "a"} })}, "abc", "a"},
		"its machine is away":    {situation{model: one(func(m *Model) { m.Machines = placedOn("d") })}, "abc", "d"},
	} {
		test.members, test.active = "a", "a"
		onSite(t, name, "a", test.situation, func(x *site) {
			x.plan(test.connected)
			x.expectPlaced("after a round", test.want)
			if got := x.model().Servers; got != len(test.want) {
				x.Errorf("the model wants %d servers", got)
			}
		})
	}
}

func TestModelsGrowOnlyWhereThereIsRoom(t *testing.T) {
	for name, test := range map[string]struct {
		maxA, waiting int // the limit of the first machine, and the servers of a model that is not placed yet
		want          int
	}{
		"the new machine is full": {maxA: 9, want: 2},
		"another model is next":   {maxA: 3, waiting: 1, want: 1},
	} {
		r := Record{Models: map[string]Model{"new": {Servers: test.waiting, NextConfig: "{}"}}}
		for _, model := range letters("xyz") {
			r.Models[model] = Model{Servers: 1, Automatic: true, Machines: placedOn("a")}
		}
		p := &planner{Reconciler: &Reconciler{}}
		grown := growModels(r, p.observeMachines(r, []Machine{{Name: "a", MaxServers: test.maxA}, {Name: "b", MaxServers: 2}}, time.Now()))

		if len(grown) != test.want || !maps.Equal(grown["x"].Machines, placedOn("ab")) {
			t.Errorf("%s: %d models grow, the first to %v", name, len(grown), grown["x"].Machines)
		}
	}
}

func TestRestoredModelStaysAutomatic(t *testing.T) {
	r := Record{Models: map[string]Model{"m": {Servers: 1, Automatic: true}}}
	if !r.Restore(map[string]string{"m": "{}"}, Source{})["m"].Automatic {
		t.Error("the model has a fixed number of servers")
	}
}
