package wanted

import (
	"fmt"
	"log/slog"
	"maps"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord"
)

func TestOneWritePlacesManyModels(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, ctx, log := openFake(t), t.Context(), slog.New(slog.DiscardHandler)
		view := coord.NewView(c, log)
		defer view.Close()
		for i := range 7 {
			succeed(t, Update(ctx, c, setModel(fmt.Sprint(i), Model{ID: fmt.Sprint(i), Type: "classifier", Servers: 1})))
		}
		before, err := Read(ctx, c)
		succeed(t, err)
		succeed(t, Update(ctx, c, setModel("0", Model{ID: "0", Type: "classifier", Servers: 2})))

		k := &Reconciler{Machine: Machine{Name: "a"}, Log: log, Removed: func(string) bool { return false }}
		p := &planner{Reconciler: k, c: c, view: view, rosters: &rosterCache{c: c, view: view}}
		succeed(t, p.plan(ctx, before, []Machine{{Name: "a", MaxServers: 3}, {Name: "b", MaxServers: 3}}, time.Now()))

		after, err := Read(ctx, c)
		succeed(t, err)
		loads := map[string]int{}
		for _, m := range after.Models {
			for machine, n := range m.Machines {
				loads[machine] += n
			}
		}
		// The first model has changed meanwhile, and the last one finds no room.
		if !maps.Equal(loads, map[string]int{"a": 2, "b": 3}) || after.Models["0"].Servers != 2 {
			t.Errorf("the record is %s", after.Text())
		}
	})
}

// Only one machine plans: the first connected one that stays, or the first of all if none stays.
func TestWhichMachinePlans(t *testing.T) {
	machines := []Machine{{Name: "a"}, {Name: "b"}}
	for _, test := range []struct {
		machine string
		leaving []string
		plans   bool
	}{
		{"a", nil, true},
		{"b", nil, false},
		{"absent", nil, false},
		{"a", []string{"a"}, false},
		{"b", []string{"a"}, true},
		{"a", []string{"a", "b"}, true},
	} {
		c, ctx := openFake(t), t.Context()
		succeed(t, Update(ctx, c, func(r *Record) error {
			r.Models["m"] = Model{Type: "classifier", NextConfig: "{}"}
			for _, name := range test.leaving {
				r.Leaving[name] = Departure{}
			}
			return nil
		}))
		before, err := Read(ctx, c)
		succeed(t, err)

		log := slog.New(slog.DiscardHandler)
		view := coord.NewView(c, log)
		k := &Reconciler{Machine: Machine{Name: test.machine}, Log: log, Removed: func(string) bool { return false }}
		err = (&planner{Reconciler: k, c: c, view: view}).plan(ctx, before, machines, time.Now())
		view.Close()
		succeed(t, err)

		after, err := Read(ctx, c)
		succeed(t, err)
		if planned := after.Models["m"].NextConfig == ""; planned != test.plans {
			t.Errorf("while %v leave, the machine %s plans: %t", test.leaving, test.machine, planned)
		}
	}
}
