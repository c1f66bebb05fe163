package handover

import (
	"errors"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// The ring gets the members' machines, even if no key moves for that reason.
func TestLocate(t *testing.T) {
	inRing(t, 2, func(r *ring) {
		r.start()
		if !r.Placement().Ring.Located() {
			r.Error("the ring has no machines")
		}
	})
}

// Values with one copy cannot move, so a new server takes keys only while no owner has any.
func TestNewOwnerOfSingleCopies(t *testing.T) {
	for _, hasData := range []bool{false, true} {
		inRing(t, 1, func(r *ring) {
			r.resign()
			r.peersHaveData.Store(hasData)

			r.start()
			if owner := r.Placement().Owner(r.self.ID); owner == hasData {
				r.Errorf("the others have data: %t; the server is an owner: %t", hasData, owner)
			}
		})
	}
}

// A member that stays away loses its keys but not its place in the roster, unless it has their only copy.
func TestAbsentMemberLosesItsKeys(t *testing.T) {
	for copies, keeps := range map[int]bool{1: true, 2: false} {
		inRing(t, copies, func(r *ring) {
			r.unregister(peerB)
			r.start()

			r.pass(awayLimit - time.Second)
			if !r.Placement().Owner(peerB.ID) {
				r.Errorf("%d copies: the keys move early", copies)
			}

			r.pass(time.Second)
			if p := r.Placement(); p.Owner(peerB.ID) != keeps || !p.Has(peerB.ID) || !p.Owner(peerC.ID) {
				r.Errorf("%d copies: the manifest is %s", copies, p.Text())
			}
		})
	}
}

// A member without a disk has nothing to return with, so it is forgotten after the timeout of a session.
func TestAbsentMemberWithoutADiskIsForgotten(t *testing.T) {
	inRing(t, 2, func(r *ring) {
		diskless := peerB
		diskless.Disk = false
		r.change(func(m manifest.Manifest) manifest.Manifest { return m.Admit(diskless, nil) })
		r.unregister(peerB)
		r.start()

		for _, want := range []bool{true, false} {
			r.pass(r.client.Session().Timeout / 2)
			if got := r.Placement().Has(peerB.ID); got != want {
				r.Errorf("the member is in the roster: %t, want %t", got, want)
			}
		}
	})
}

// The next step is due when the first of several absences ends, in whichever order the roster is read.
func TestEarliestAbsenceIsDueFirst(t *testing.T) {
	inRing(t, 2, func(r *ring) {
		d := &driver{Handover: r.Handover, id: r.self.ID}
		due := time.Now().Add(awayLimit)
		_, err := d.expire(r.Context(), manifest.Servers{r.self, peerC})
		r.must(err)

		for time.Until(due) > time.Second {
			time.Sleep(time.Second)
			if next, err := d.expire(r.Context(), manifest.Servers{r.self}); err != nil || next != time.Until(due) {
				r.Fatalf("the next step is due in %v, want %v: %v", next, time.Until(due), err)
			}
		}
	})
}

// If another owner may have missed an update, a new version makes all owners compare, and the error says that the outcome is open.
func TestFailedCallOfAnotherOwner(t *testing.T) {
	remote := func(text string) error { return &rpc.RemoteError{Object: mpack.AppendRaw(nil, text)} }
	for name, test := range map[string]struct {
		method *service.Method
		err    error
		missed bool
	}{
		"a successful update":      {update, nil, false},
		"a lost update":            {update, rpc.ErrTimeout, true},
		"an update on a full disk": {update, remote(outcome.NotLearningText), true},
		"a rejected update":        {update, remote("unknown id"), false},
		"a lost query":             {query, rpc.ErrTimeout, false},
		"a call between servers":   {nil, rpc.ErrTimeout, false},
	} {
		inRing(t, 2, func(r *ring) {
			r.start()
			before := r.Placement().Ring.Version

			err := r.Called(r.Context(), test.method, nil, test.err)
			r.pass(time.Minute)

			if marked := err != test.err; marked != test.missed || !errors.Is(err, test.err) {
				r.Errorf("%s: the error is %v", name, err)
			}
			if renewed := r.Placement().Ring.Version > before; renewed != test.missed {
				r.Errorf("%s: a version begins: %t", name, renewed)
			}
		})
	}
}

func TestSuffices(t *testing.T) {
	for _, test := range []struct {
		machines string // of the members 0, 1 and so on; 0 is the owner
		silent   []string
		want     bool
	}{
		{"ab", nil, true},
		{"ab", []string{"1"}, false},
		{"abc", []string{"1"}, true},
		{"abcd", []string{"1", "2"}, false},
		{"abbc", []string{"1", "2"}, true},
		{"abb", []string{"1"}, false},
		{"aab", []string{"2"}, false},
		{"aaa", []string{"1"}, true},
	} {
		m := manifest.Manifest{Ring: manifest.Ring{Machines: map[string]string{}}}
		var running manifest.Servers
		for i, machine := range test.machines {
			id := string(rune('0' + i))
			m.Ring.Machines[id] = string(machine)
			running = append(running, manifest.Server{ID: id})
		}

		if got := suffices(m, "0", running, test.silent); got != test.want {
			t.Errorf("%s without %v: got %t, want %t", test.machines, test.silent, got, test.want)
		}
	}
}
