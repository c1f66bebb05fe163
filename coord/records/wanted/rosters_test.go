package wanted

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// While a machine is absent, the rate of requests for its models does not grow with their number.
func TestAbsentMembersCostFewRequests(t *testing.T) {
	for _, models := range need.Sample([]int{1, 100}, []int{1, 30, 100, 300}) {
		onSite(t, fmt.Sprint(models, " models"), "a", situation{}, func(x *site) {
			record := Record{Models: map[string]Model{}}
			for i := range models {
				name := fmt.Sprint("m", i)
				record.Models[name] = Model{ID: name, Type: "classifier"}
				x.must(coord.Prepare(x.Context(), x.c, "classifier", name))
				store := manifest.Store{Type: "classifier", Name: name}
				x.create(store.Path(), manifest.Manifest{Cluster: name}.Admit(serverOn("b"), nil).Text())
			}

			r := &reconcileLoop{Reconciler: x.reconciler, c: x.c, view: x.view, planner: x.planner}
			requests := func(rounds int) int {
				before := x.service.Calls()
				for range rounds {
					_, err := r.findModelsWithUnfinishedHandover(x.Context(), record, nil)
					x.must(err)
					time.Sleep(reconcilePeriod)
				}
				return x.service.Calls() - before
			}

			requests(1)
			if perSecond := requests(120) / 60; perSecond == 0 || perSecond > 120 {
				x.Errorf("%d requests a second", perSecond)
			}
		})
	}
}

// A member whose disk is here is stranded, unless a server of its model is starting. That takes no request to see.
func TestAStartingServerIsNotStranded(t *testing.T) {
	onSite(t, "one member", "a", situation{members: "a"}, func(x *site) {
		x.reconciler.Disks = func(_, _ string) []string { return []string{"a"} }
		r := &reconcileLoop{Reconciler: x.reconciler, c: x.c, view: x.view, planner: x.planner}
		record := x.record()
		if names, err := r.findModelsWithUnfinishedHandover(x.Context(), record, nil); err != nil || !names["m"] {
			x.Errorf("without a server: %v, %v", names, err)
		}

		synctest.Wait()
		before := x.service.Calls()
		names, err := r.findModelsWithUnfinishedHandover(x.Context(), record, []Server{{Type: "classifier", Name: "m"}})
		if requests := x.service.Calls() - before; err != nil || names["m"] || requests > 0 {
			x.Errorf("with a server: %v, %v, after %d requests", names, err, requests)
		}
	})
}
