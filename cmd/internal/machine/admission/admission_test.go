package admission

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/routes"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc/web/catalog"
)

func TestAdmission(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		removed, starts := false, make(chan struct{}, 10)
		a, table := &Gate{Removed: func() bool { return removed }}, new(routes.Table)
		expect := func(when string, want error, wantStarts int) {
			t.Helper()
			synctest.Wait()
			if err := a.Ready(); !errors.Is(err, want) || len(starts) != wantStarts {
				t.Fatalf("%s: readiness is %v after %d starts, want %v after %d", when, err, len(starts), want, wantStarts)
			}
		}
		expect("without a gateway", nil, 0)
		defer wait.Go(t.Context(), func(ctx context.Context) {
			for again := true; again && ctx.Err() == nil; {
				again, _ = a.Run(ctx, table, func(ctx context.Context) error {
					starts <- struct{}{}
					<-ctx.Done()
					return nil
				})
			}
		})()
		expect("without routes", catalog.ErrUnknown, 1)
		table.Models.Set(nil)
		a.SetJoining(true)
		expect("while joining", errJoining, 1)
		a.SetJoining(false)
		expect("after joining", nil, 1)

		for range removalNotice / time.Second {
			if a.Vacate() {
				t.Fatal("load balancers get no notice")
			}
			expect("during the notice", errLeaving, 1)
			time.Sleep(time.Second)
		}
		for _, want := range []bool{false, true} {
			if a.Vacate() != want {
				t.Fatalf("Vacate does not return %t", want)
			}
			expect("after the notice", errLeaving, 2)
		}
		a.Stay()
		expect("after a canceled removal", nil, 2)

		time.Sleep(removalNotice)
		a.Vacate()
		expect("without a load balancer", errLeaving, 3)
		removed = true
		expect("after the removal", routes.ErrRemoved, 3)
	})
}
