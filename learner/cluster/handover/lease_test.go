package handover

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
)

// The witnesses of an owner are running members on up to two other machines.
func TestWitnesses(t *testing.T) {
	for machines, want := range map[string]string{ // of the servers 0, 1 and so on; 0 is the owner, and "-" is no member
		"aa":    "",
		"a-":    "",
		"aab":   "2",
		"abbcd": "13",
	} {
		m := manifest.Manifest{Roster: map[string]manifest.Member{}, Ring: manifest.Ring{Machines: map[string]string{}}}
		var registered manifest.Servers
		for i, machine := range machines {
			id := string(rune('0' + i))
			registered = append(registered, manifest.Server{ID: id})
			if machine != '-' {
				m.Roster[id] = manifest.Member{}
				m.Ring.Machines[id] = string(machine)
			}
		}

		l := newLease()
		l.chooseWitnesses(m, registered, "0")

		got := ""
		witnesses := l.witnesses.Load()
		if witnesses != nil {
			for _, s := range *witnesses {
				got += s.ID
			}
		}
		if got != want || (witnesses == nil) != (want == "") {
			t.Errorf("%s: the witnesses are %q, want %q", machines, got, want)
		}
	}
}

// Without a lease, an owner refuses the reads of proxies, and executes all other calls.
func TestCallsWithoutALease(t *testing.T) {
	inRing(t, 2, func(r *ring) {
		stop := r.Start()
		synctest.Wait()
		stop() // so that the lease is not renewed
		key := r.key(true)

		r.expect("from a proxy", r.routed(query, key), errCollecting)
		r.expect("from a proxy", r.routed(update, key), nil)
		r.expect("from a client", &Call{Method: query}, nil)

		ctx, cancel := context.WithCancel(r.Context())
		cancel()
		if err := r.Execute(ctx, r.routed(query, key), func() error { return nil }); !errors.Is(err, context.Canceled) {
			r.Errorf("a read that has ended returns %v", err)
		}
	})
}

// An owner learns of a bypass from any witness, even if the others are down and its first probe finds a closed connection.
func TestLeaseWithFailingProbes(t *testing.T) {
	inRing(t, 2, func(r *ring) {
		var connected atomic.Bool
		r.Probe = func(ctx context.Context, addr, method string, args ...[]byte) ([]byte, error) {
			if addr == peerB.Identity.Addr() || !connected.Swap(true) {
				return nil, rpc.ErrClosed
			}

			if !wait.Sleep(ctx, renewalLimit/2) {
				return nil, ctx.Err()
			}
			return r.answer(ctx, addr, method, args...)
		}
		r.start()
		r.compareFails.Store(true)
		r.witnessed.Store(r.Placement().Ring.Version)

		r.expect("after a bypass", r.routed(query, r.key(true)), errCollecting)
	})
}

// An owner whose witnesses all hang may be the last server, so it answers without a lease.
func TestIsolatedOwnerAnswers(t *testing.T) {
	inRing(t, 2, func(r *ring) {
		r.Probe = func(ctx context.Context, _, _ string, _ ...[]byte) ([]byte, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		}
		r.start()

		r.expect("without witnesses", r.routed(query, r.key(true)), nil)
		if lasts := r.lease.last.Load().lasts; lasts != isolatedTime {
			r.Errorf("the next reads wait after %v", lasts)
		}
	})
}
