package handover

import (
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/learner/cluster/member"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
	"github.com/jubatus/jubatus-go/rpc"
)

// Only a serving owner of data that can move compares them, and only in the manifest's epoch. Only a member becomes ready.
func TestFirstStep(t *testing.T) {
	for name, test := range map[string]struct {
		copies          int
		prepare         func(*ring)
		compares, ready bool
	}{
		"an owner":                 {2, func(*ring) {}, true, true},
		"there is one copy":        {1, func(*ring) {}, false, true},
		"it has resigned":          {2, func(r *ring) { r.must(r.Resign(r.Context())) }, false, true},
		"the model's epoch is old": {2, func(r *ring) { r.Epoch = func() uint64 { return 1 } }, false, false},
		"it has not joined yet":    {2, func(r *ring) { r.Life.Set(lifecycle.State{Phase: lifecycle.Joining}) }, false, false},
		"it is not in the roster":  {2, (*ring).forget, false, false},
		"its cluster has no manifest": {2, func(r *ring) {
			r.Member = member.New(r.Member.Options) // which has not read any
		}, false, true},
	} {
		inRing(t, test.copies, func(r *ring) {
			var ready atomic.Bool
			r.Ready = func() { ready.Store(true) }
			test.prepare(r)
			r.start()
			r.pass(time.Minute)

			if compares := len(r.comparisons()) > 0; compares != test.compares || ready.Load() != test.ready {
				r.Errorf("%s: it compares: %t; it is ready: %t", name, compares, ready.Load())
			}
		})
	}
}

// forget removes the server from the roster.
func (r *ring) forget() {
	r.change(func(m manifest.Manifest) manifest.Manifest { return m.Forget(r.self.ID) })
}

// While a member is away, an owner repeats its comparison only when that is due. It gives its receipt as soon as the member is back.
func TestComparisonsWhileAMemberIsAway(t *testing.T) {
	inRing(t, 2, func(r *ring) {
		r.unregister(peerB)
		r.start()
		for i, pause := range slices.Concat([]time.Duration{0}, retryPauses) {
			r.pass(pause)
			r.signal()
			synctest.Wait()
			if got := len(r.comparisons()); got != i+1 {
				r.Fatalf("after a pause of %v: got %d comparisons, want %d", pause, got, i+1)
			}
		}

		r.register(peerB)
		synctest.Wait()
		if !r.hasCollected() {
			r.Error("there is no receipt")
		}
	})
}

// A returning owner compares although a member is silent, but it drops no data then.
func TestNoReleaseBesideASilentMember(t *testing.T) {
	inRing(t, 2, func(r *ring) {
		r.Releases = true
		r.silence(peerB)
		d := &driver{Handover: r.Handover, id: r.self.ID}

		err := d.collect(r.Context(), manifest.Servers{r.self, peerB, peerC}, true)
		if got := r.comparisons(); !errors.Is(err, rpc.ErrConnect) || !slices.Equal(got, []bool{false}) {
			r.Errorf("the comparisons may drop data: %v, with the error %v", got, err)
		}
	})
}

// A server that is at rest begins a version at once if it, or another owner, may lack updates, or if it has lost its keys.
func TestReactionsAtRest(t *testing.T) {
	for name, event := range map[string]func(*ring){
		"it has missed updates":        (*ring).Missed,
		"another owner has missed one": func(r *ring) { _ = r.Called(r.Context(), update, nil, rpc.ErrTimeout) },
		"its keys were given away":     (*ring).resign,
	} {
		inRing(t, 2, func(r *ring) {
			r.start()
			r.pass(5 * time.Minute)
			before := r.Placement().Ring.Version

			event(r)
			synctest.Wait()
			if p := r.Placement(); p.Ring.Version == before || !p.Owner(r.self.ID) || !r.hasCollected() {
				r.Errorf("%s: the manifest is %s", name, p.Text())
			}
		})
	}
}

// With one copy, a server that brings data keeps serving them: as an owner that returns, or as one that joins the roster.
func TestSingleCopiesReturn(t *testing.T) {
	for name, outsider := range map[string]bool{"an owner": false, "an outsider": true} {
		inRing(t, 1, func(r *ring) {
			r.peersHaveData.Store(true)
			r.Empty = func() bool { return false }
			if outsider {
				r.forget()
			}
			before := r.Placement().Ring.Version

			r.start()
			r.change(func(m manifest.Manifest) manifest.Manifest { return m.Admit(r.self, nil) })
			if p := r.Placement(); p.Ring.Progress[r.self.ID].Rejoined <= before {
				r.Errorf("%s: the manifest is %s", name, p.Text())
			}
		})
	}
}

// A return that could not be announced is announced when the coordination service is back.
func TestAnnouncementIsRepeated(t *testing.T) {
	inRing(t, 2, func(r *ring) {
		before := r.Placement().Ring.Version
		r.client.Cut()
		r.start()

		r.client.Heal()
		r.pass(lastRetry)
		if p := r.Placement(); p.Ring.Progress[r.self.ID].Rejoined <= before || !r.hasCollected() {
			r.Errorf("the manifest is %s", p.Text())
		}
	})
}

// A return erases the record of a bypass, so the owner first notes one that it has not seen yet.
func TestAnnouncementNotesABypass(t *testing.T) {
	inRing(t, 2, func(r *ring) {
		r.changeUnseen(func(m manifest.Manifest) manifest.Manifest { return m.Bypass(r.self.ID, m.Placement().Stamp) })
		d := &driver{Handover: r.Handover, id: r.self.ID}

		r.must(d.announce(r.Context(), 1))
		if missed := r.missed.Load(); missed != 1 {
			r.Errorf("%d bypasses are noted", missed)
		}
	})
}

// A server whose claim to single copies has met a changed ring is not ready until it has tried again.
func TestNotReadyAfterALostClaim(t *testing.T) {
	inRing(t, 1, func(r *ring) {
		r.Ready = func() { r.Error("the server is ready") }
		r.changeUnseen(func(m manifest.Manifest) manifest.Manifest { return m.Resign(r.self.ID) })
		d := &driver{Handover: r.Handover, id: r.self.ID}

		if _, err := d.step(r.Context(), r.Life.State()); !errors.Is(err, errMoved) {
			r.Errorf("got %v", err)
		}
	})
}
