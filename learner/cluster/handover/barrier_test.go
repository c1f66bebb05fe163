package handover

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
)

// A server passes a barrier only after its comparison under an earlier layout has ended, and says whether it has data.
func TestBarrierAnswer(t *testing.T) {
	for _, test := range []struct {
		copies      int
		empty, want bool
	}{{1, true, true}, {1, false, false}, {2, true, false}} {
		inRing(t, test.copies, func(r *ring) {
			name := fmt.Sprintf("%+v", test)
			r.Empty = func() bool { return test.empty }
			ask := func() ([]answer, error) {
				return r.barrier(withPass(r.Context(), &pass{Placement: r.Placement()}), manifest.Servers{r.self}, false)
			}

			r.fence.setPass(r.Placement().Ring.Version)
			if passed, err := ask(); err != nil || passed[0].empty != test.want {
				r.Errorf("%s: the answers are %+v: %v", name, passed, err)
			}

			r.resignPeer(peerB)
			if _, err := ask(); !errors.As(err, new(Refusal)) {
				r.Errorf("%s: during an earlier comparison: %v", name, err)
			}
		})
	}
}

// updateUntil executes an update until the returned function is called.
func (r *ring) updateUntil() (end func()) {
	ended := make(chan struct{})
	go r.Execute(r.Context(), r.routed(update, r.key(true)), func() error { //nolint:errcheck // only its duration matters
		<-ended
		return nil
	})
	synctest.Wait()
	return func() { close(ended) }
}

// Updates of the present version hold up only a barrier that reserves it. An update that ends does not hide one that still runs.
func TestBarrierBesideUpdates(t *testing.T) {
	inRing(t, 1, func(r *ring) {
		defer r.updateUntil()()
		r.must(r.execute(r.routed(update, r.key(true))))

		for _, reserve := range []bool{false, true} {
			if _, err := r.Barrier(r.Context(), r.Placement().Stamp, reserve); (err != nil) != reserve {
				r.Errorf("with a reservation: %t, the barrier returns %v", reserve, err)
			}
		}
	})
}

// Quiesce waits for the updates that were admitted under an earlier manifest.
func TestQuiesce(t *testing.T) {
	inRing(t, 2, func(r *ring) {
		end := r.updateUntil()
		r.change(manifest.Manifest.Renew)
		quiet := make(chan bool, 1)
		go func() {
			r.Quiesce(r.Context())
			quiet <- true
		}()

		r.pass(barrierLimit / 2)
		if len(quiet) > 0 {
			r.Error("it returns during the update")
		}
		end()
		r.pass(barrierLimit / 4)
		if len(quiet) == 0 {
			r.Error("it still waits after the update")
		}
	})
}

// A reservation refuses updates for long enough that its server can take its keys. A late barrier does not lift it.
func TestReservationEnds(t *testing.T) {
	inRing(t, 1, func(r *ring) {
		earlier := r.Placement().Stamp
		r.start()
		for _, stamp := range []manifest.Stamp{r.Placement().Stamp, earlier} {
			_, err := r.Barrier(r.Context(), stamp, true)
			r.must(err)
		}

		r.pass(requestLimit - time.Millisecond)
		r.expect("during the reservation", r.routed(update, r.key(true)), errReserved)
		r.pass(lastRetry)
		r.expect("after the reservation", r.routed(update, r.key(true)), nil)
	})
}

// A comparison holds up the barriers of a later layout until it has really ended, because it may still drop data.
func TestBarrierWaitsForAComparison(t *testing.T) {
	inRing(t, 2, func(r *ring) {
		ended := make(chan struct{})
		r.Reconcile = func(context.Context) error {
			<-ended
			return nil
		}
		r.start()
		r.must(r.Resign(r.Context())) // so that no other comparison follows

		if _, err := r.Barrier(r.Context(), r.Placement().Stamp, false); !errors.As(err, new(Refusal)) {
			r.Errorf("during the comparison: %v", err)
		}

		close(ended)
		_, err := r.Barrier(r.Context(), r.Placement().Stamp, false)
		r.must(err)
	})
}

// A barrier waits for a manifest that is on its way.
func TestBarrierWaitsForTheManifest(t *testing.T) {
	inRing(t, 2, func(r *ring) {
		next := r.Placement().Renew().Placement().Stamp
		passed := make(chan error)
		go func() {
			_, err := r.Barrier(r.Context(), next, false)
			passed <- err
		}()

		r.pass(barrierLimit / 2)
		r.change(manifest.Manifest.Renew)
		r.must(<-passed)
	})
}
