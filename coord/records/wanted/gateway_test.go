package wanted

import (
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
)

type gateway struct{ vacating, vacant bool }

func (g *gateway) Ready() error { return nil }
func (g *gateway) Vacate() bool { g.vacating = true; return g.vacant }
func (g *gateway) Stay()        { g.vacating = false }

// A machine keeps its certificate until its clients have left, and they return only if its removal is canceled.
func TestClientsLeaveBeforeTheirMachine(t *testing.T) {
	c, ctx, g := coordtest.NewFake().Open(), t.Context(), new(gateway)
	defer c.Close()
	r := &reconcileLoop{Reconciler: &Reconciler{Machine: Machine{Name: "old"}, Gateway: g}, c: c}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, step := range []struct {
		name                                      string
		leaves, vacant, wantVacating, wantDrained bool
	}{
		{"requested", true, false, true, false},
		{"canceled", false, false, false, false},
		{"without clients", true, true, true, true},
		{"complete", false, true, true, false},
	} {
		must(Update(ctx, c, func(record *Record) error {
			clear(record.Leaving)
			if step.leaves {
				record.Leaving["old"] = Departure{}
			}
			return nil
		}))
		g.vacant = step.vacant
		record, err := Read(ctx, c)
		must(err)
		r.drainOrResumeGateway(record)
		must(r.reportDrained(ctx, record))
		record, err = Read(ctx, c)
		must(err)
		if drained := record.Leaving["old"].Drained; g.vacating != step.wantVacating || drained != step.wantDrained {
			t.Errorf("%s: vacating is %t, and drained %t", step.name, g.vacating, drained)
		}
	}
}
