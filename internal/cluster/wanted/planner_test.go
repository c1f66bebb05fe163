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

		k := &Keeper{Machine: Machine{Name: "a"}, Log: log, Removed: func(string) bool { return false }}
		p := &planner{Keeper: k, c: c, view: view, rosters: &rosters{c: c, view: view}}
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
