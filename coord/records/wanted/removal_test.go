package wanted

import (
	"context"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
)

// recordedEnsemble is an Ensemble that only records its steps.
type recordedEnsemble struct {
	*effects
	released bool
	during   func() // is called in each release, unless it is nil
}

func (e recordedEnsemble) Release(context.Context, coord.Coordinator, Departure, []Machine) (bool, error) {
	if e.during != nil {
		e.during()
	}
	return e.released, e.add("release")
}

func (e recordedEnsemble) Revoke(context.Context, coord.Coordinator, string) error {
	return e.add("revoke")
}

// A machine loses its member when it is drained, and its certificate after that. One that is gone loses its certificate first.
func TestPlannerRemovesAMachine(t *testing.T) {
	drained := Departure{Host: "b", Drained: true}
	released := Departure{Host: "b", Drained: true, Released: true}
	gone := Departure{Host: "b", Gone: true}
	goneReleased := Departure{Host: "b", Gone: true, Released: true}
	release := []string{"release"}

	for name, test := range map[string]struct {
		situation
		before, after Departure // zero once the removal is complete
		pending       bool      // whether the release is incomplete
		want          []string
	}{
		"it has data":              {before: Departure{Host: "b"}, after: Departure{Host: "b"}},
		"its member is moving":     {before: drained, pending: true, after: drained, want: release},
		"its member has moved":     {before: drained, after: released, want: release},
		"its release is recorded":  {before: released, want: []string{"release", "revoke"}},
		"it has a member again":    {before: released, pending: true, after: drained, want: release},
		"it has a server again":    {situation: situation{model: Model{Machines: placedOn("b")}}, before: released, after: released, want: release},
		"it is gone":               {before: gone, after: goneReleased, want: []string{"revoke", "release"}},
		"a roster has its server":  {situation: situation{members: "b", removed: "b"}, before: goneReleased, after: goneReleased, want: release},
		"no roster has its server": {situation: situation{members: "a", removed: "b"}, before: goneReleased, want: []string{"release", "revoke"}},
	} {
		test.leaving = map[string]Departure{"b": test.before}
		onSite(t, name, "a", test.situation, func(x *site) {
			x.reconciler.Ensemble = recordedEnsemble{effects: x.effects, released: !test.pending}
			x.must(x.planner.advanceDepartures(x.Context(), x.record(), []Machine{machineNamed("a")}))

			x.expectEffects("steps", test.want...)
			if got := x.record().Leaving["b"]; got != test.after {
				x.Errorf("the departure is %+v, want %+v", got, test.after)
			}
		})
	}
}

// The last machine keeps its member, and a canceled removal is not recorded again.
func TestPlannerInterruptsARemoval(t *testing.T) {
	s := situation{leaving: map[string]Departure{"b": {Host: "b", Drained: true}}}
	onSite(t, "no machine stays", "b", s, func(x *site) {
		x.reconciler.Ensemble = recordedEnsemble{effects: x.effects}
		x.plan("b")
		x.expectEffects("steps")
	})

	onSite(t, "it is canceled meanwhile", "a", s, func(x *site) {
		cancel := func() { x.changeRecord(func(r *Record) { clear(r.Leaving) }) }
		x.reconciler.Ensemble = recordedEnsemble{effects: x.effects, released: true, during: cancel}
		x.plan("ab")

		if got := x.record().Leaving; len(got) > 0 {
			x.Errorf("the departures are %+v", got)
		}
	})
}
