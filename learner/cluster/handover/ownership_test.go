package handover

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// A new server takes keys with one copy only if all owners have confirmed under the present version that they stay empty.
func TestReservationOfSingleCopies(t *testing.T) {
	for name, test := range map[string]struct {
		during func(r *ring, reserves bool) // each barrier of a peer
		owner  bool
	}{
		"the owners stay empty":                     {func(*ring, bool) {}, true},
		"an owner is silent":                        {func(r *ring, _ bool) { r.silent.Store(peerB.ID, true) }, false},
		"an owner gets data before the reservation": {func(r *ring, reserves bool) { r.peersHaveData.Store(reserves) }, false},
		"a new version lifts the reservation": {func(r *ring, reserves bool) {
			if reserves {
				r.changeUnseen(manifest.Manifest.Renew)
			}
		}, false},
	} {
		inRing(t, 1, func(r *ring) {
			r.resign()
			r.Call = func(ctx context.Context, addr, method string, args ...[]byte) ([]byte, error) {
				reserves := slices.Equal(args[0], mpack.AppendBool(nil, true))
				test.during(r, reserves)
				return r.answer(ctx, addr, method, args...)
			}
			d := &driver{Handover: r.Handover, id: r.self.ID}

			err := d.announce(r.Context(), 1)
			if owner := r.Placement().Owner(r.self.ID); owner != test.owner {
				r.Errorf("%s: the server is an owner: %t, with the error %v", name, owner, err)
			}
		})
	}
}

// Although the owners have data, a server becomes an owner if data can move, or if it brings data of its own from outside the roster.
func TestNewOwnerBesideData(t *testing.T) {
	for name, test := range map[string]struct {
		copies          int
		outsider, empty bool
		owner           bool
	}{
		"data can move":          {2, false, true, true},
		"an outsider with data":  {1, true, false, true},
		"an empty outsider":      {1, true, true, false},
		"a member that has data": {1, false, false, false},
	} {
		inRing(t, test.copies, func(r *ring) {
			r.resign()
			r.peersHaveData.Store(true)
			r.Empty = func() bool { return test.empty }
			d := &driver{Handover: r.Handover, id: r.self.ID, outsider: test.outsider}

			r.must(d.announce(r.Context(), 1))
			if owner := r.Placement().Owner(r.self.ID); owner != test.owner {
				r.Errorf("%s: the server is an owner: %t", name, owner)
			}
		})
	}
}

// changeUnseen changes the manifest in the coordination service, but not the server's copy.
func (r *ring) changeUnseen(do func(manifest.Manifest) manifest.Manifest) {
	_, err := r.Member.Store.Update(r.Context(), func(m manifest.Manifest, _ manifest.Servers) (manifest.Manifest, error) { return do(m), nil })
	r.must(err)
}

// A server whose copy of the manifest is outdated neither takes keys without a reservation, nor returns to a roster that lacks it.
func TestAnnouncementWithAnOutdatedManifest(t *testing.T) {
	type step func(m manifest.Manifest, self string) manifest.Manifest
	unchanged := func(m manifest.Manifest, _ string) manifest.Manifest { return m }
	allResign := func(m manifest.Manifest, self string) manifest.Manifest {
		return m.Resign(self).Resign(peerB.ID).Resign(peerC.ID)
	}
	for name, test := range map[string]struct {
		copies       int
		seen, unseen step
		want         error
	}{
		"it has lost its keys":           {1, unchanged, manifest.Manifest.Resign, errMoved},
		"it has lost keys that can move": {2, unchanged, manifest.Manifest.Resign, nil},
		"it is the first owner":          {1, allResign, unchanged, nil},
		"another server was first":       {1, allResign, func(m manifest.Manifest, _ string) manifest.Manifest { return m.Own(peerB.ID) }, errMoved},
		"it was forgotten":               {2, unchanged, manifest.Manifest.Forget, errForgotten},
	} {
		inRing(t, test.copies, func(r *ring) {
			r.change(func(m manifest.Manifest) manifest.Manifest { return test.seen(m, r.self.ID) })
			r.changeUnseen(func(m manifest.Manifest) manifest.Manifest { return test.unseen(m, r.self.ID) })
			d := &driver{Handover: r.Handover, id: r.self.ID}

			err := d.announce(r.Context(), 1)
			if owner := r.Placement().Owner(r.self.ID); !errors.Is(err, test.want) || owner != (test.want == nil) {
				r.Errorf("%s: the server is an owner: %t, with the error %v", name, owner, err)
			}
		})
	}
}

// A member keeps its keys if it has returned at the last moment, or if the server that misses it owns nothing itself.
func TestAbsentMemberKeepsItsKeys(t *testing.T) {
	for name, prepare := range map[string]func(*ring){
		"it has returned": func(*ring) {},
		"the server owns nothing": func(r *ring) {
			r.unregister(peerB)
			r.resign()
		},
	} {
		inRing(t, 2, func(r *ring) {
			prepare(r)
			d := &driver{Handover: r.Handover, id: r.self.ID, away: map[string]time.Time{peerB.ID: time.Now().Add(-awayLimit)}}

			_, err := d.expire(r.Context(), manifest.Servers{r.self, peerC})
			if err != nil || !r.Placement().Owner(peerB.ID) {
				r.Errorf("%s: the manifest is %s: %v", name, r.Placement().Text(), err)
			}
		})
	}
}

// A server that cannot record that another owner has missed an update does so when the coordination service is back.
func TestDoubtOutlastsAnOutage(t *testing.T) {
	inRing(t, 2, func(r *ring) {
		d := &driver{Handover: r.Handover, id: r.self.ID}
		before := r.Placement().Ring.Version
		r.doubt.Store(true)

		r.client.Cut()
		if err := d.renew(r.Context()); !errors.Is(err, coord.ErrNoSession) {
			r.Errorf("without a session: %v", err)
		}

		r.client.Heal()
		for range 2 {
			r.pass(doubtPause)
			r.must(d.renew(r.Context()))
		}
		if now := r.Placement().Ring.Version; now != before+1 {
			r.Errorf("version %d follows %d", now, before)
		}
	})
}

// A comparison tolerates an owner with a full disk, unless it is about to drop data that this owner must store.
func TestFailedCallInAComparison(t *testing.T) {
	full := &rpc.RemoteError{Object: mpack.AppendRaw(nil, outcome.NotLearningText)}
	rejected := &rpc.RemoteError{Object: mpack.AppendRaw(nil, "unknown id")}
	for name, test := range map[string]struct {
		releasing bool
		err, want error
	}{
		"a full disk":            {false, full, nil},
		"a full disk, releasing": {true, full, full},
		"a lost update":          {false, rpc.ErrTimeout, rpc.ErrTimeout},
		"a rejected update":      {false, rejected, rejected},
	} {
		inRing(t, 2, func(r *ring) {
			ctx := withPass(r.Context(), &pass{Placement: r.Placement(), releasing: test.releasing})

			if err := r.Called(ctx, update, nil, test.err); !errors.Is(err, test.want) {
				r.Errorf("%s: got %v, want %v", name, err, test.want)
			}
		})
	}
}

// Only the calls of a comparison carry the ring's version, and only a comparison may drop data.
func TestStamp(t *testing.T) {
	inRing(t, 2, func(r *ring) {
		r.Epoch = func() uint64 { return 7 }
		p := r.Placement()

		if got := r.Stamp(withPass(r.Context(), &pass{Placement: p})); got != p.Stamp {
			r.Errorf("in a comparison: %+v", got)
		}
		if got := r.Stamp(r.Context()); got != (manifest.Stamp{Epoch: 7}) || Releasing(r.Context()) {
			r.Errorf("for a client's call: %+v, which may drop data: %t", got, Releasing(r.Context()))
		}
	})
}

// A server that owns no single copies may leave only if it has no data. It then needs no receipts.
func TestLeavingWithoutKeys(t *testing.T) {
	for empty, want := range map[bool]error{true: nil, false: errImmovable} {
		inRing(t, 1, func(r *ring) {
			r.resign()
			r.unregister(peerB)
			r.Empty = func() bool { return empty }

			if err := errors.Join(r.Resign(r.Context()), r.AwaitReceipts(r.Context())); !errors.Is(err, want) {
				r.Errorf("the server is empty: %t; got %v, want %v", empty, err, want)
			}
		})
	}
}

// A server without a disk may hand its data to others without one, and leaves the roster when it stops. One with a disk stays.
func TestLeavingWithoutADisk(t *testing.T) {
	inRing(t, 2, func(r *ring) {
		r.ForgetIfDiskless(r.Context())
		if !r.Placement().Has(r.self.ID) {
			r.Fatal("a server with a disk is forgotten")
		}

		r.Member.Dir = ""
		all := manifest.Servers{r.self, peerB, peerC}
		for _, s := range all {
			r.unregister(s)
			s.Disk = false
			r.register(s)
			r.change(func(m manifest.Manifest) manifest.Manifest { return m.Admit(s, all) })
		}

		r.must(r.Resign(r.Context()))
		r.ForgetIfDiskless(r.Context())
		if r.Placement().Has(r.self.ID) {
			r.Error("a server without a disk stays in the roster")
		}
	})
}

// A member without a disk is forgotten even if it had the only copy of its keys, because that has ended with it.
func TestSingleCopiesWithoutADisk(t *testing.T) {
	inRing(t, 1, func(r *ring) {
		diskless := peerB
		diskless.Disk = false
		r.change(func(m manifest.Manifest) manifest.Manifest { return m.Admit(diskless, nil) })
		r.unregister(peerB)

		r.start()
		r.pass(r.client.Session().Timeout)
		if r.Placement().Has(peerB.ID) {
			r.Error("the member stays in the roster")
		}
	})
}

// A server that could not ask for receipts does not take earlier ones as proof that others have its data.
func TestNoReceiptsWithoutARequest(t *testing.T) {
	inRing(t, 2, func(r *ring) {
		r.forget()

		if err := r.AwaitReceipts(r.Context()); !errors.Is(err, errForgotten) {
			r.Errorf("got %v", err)
		}
	})
}

// A leaving server does not take an owner for away that has left the roster in the meantime.
func TestOwnerLeavesDuringTheWait(t *testing.T) {
	inRing(t, 2, func(r *ring) {
		result := make(chan error)
		go func() { result <- r.AwaitReceipts(r.Context()) }()
		synctest.Wait()

		r.changeUnseen(func(m manifest.Manifest) manifest.Manifest {
			m = m.Forget(peerC.ID)
			return m.Collect(peerB.ID, m.Ring.Version)
		})
		r.unregister(peerC)
		r.must(<-result)
	})
}
