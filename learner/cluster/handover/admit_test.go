package handover

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

var (
	query       = &service.Method{Name: "get_node", Routing: service.Hashed, Lock: service.Analysis}
	update      = &service.Method{Name: "update_node", Routing: service.Hashed, Lock: service.Update}
	conditional = &service.Method{Name: "remove_node", Routing: service.Hashed, Lock: service.Update}
)

// key returns one that the server owns, or one that it does not own.
func (r *ring) key(owned bool) []byte {
	for n := 0; ; n++ {
		if key := fmt.Append(nil, n); r.Owns(r.Placement(), key, r.Copies) == owned {
			return key
		}
	}
}

// routed returns a call that a proxy with the present manifest sends for a key.
func (r *ring) routed(m *service.Method, key []byte) *Call {
	return &Call{Method: m, Relayed: true, Stamped: true, Stamp: r.Placement().Stamp, Key: key}
}

// execute returns the error of a call, and checks that it is executed only if it succeeds.
func (r *ring) execute(c *Call) error {
	r.Helper()
	executed := false
	err := r.Execute(r.Context(), c, func() error {
		executed = true
		return nil
	})

	if executed != (err == nil) {
		r.Errorf("%s is executed: %t, with the error %v", c.Method.Name, executed, err)
	}
	return err
}

// A server that may lack data refuses what depends on them, but still accepts plain updates.
func TestCallsByState(t *testing.T) {
	for name, test := range map[string]struct {
		prepare             func(*ring)
		needsData, anUpdate error
	}{
		"it has compared":         {(*ring).start, nil, nil},
		"it has not compared yet": {func(*ring) {}, errCollecting, nil},
		"it has resigned":         {(*ring).resign, errNoOwner, errNoOwner},
		"it has missed updates": {func(r *ring) {
			r.start()
			r.compareFails.Store(true)
			r.Missed()
			synctest.Wait()
		}, errCollecting, nil},
		"it was bypassed, and reaches no member": {func(r *ring) {
			r.start()
			r.silent.Store(peerB.ID, true)
			r.silent.Store(peerC.ID, true)
			r.change(func(m manifest.Manifest) manifest.Manifest { return m.Bypass(r.self.ID, m.Placement().Stamp) })
		}, errCollecting, nil},
		"it serves from its cached manifest": {(*ring).serveFromCache, nil, nil},
		"it serves from its cache, and has missed updates": {func(r *ring) {
			r.serveFromCache()
			r.Missed()
		}, errCollecting, nil},
		"it is leaving": {func(r *ring) {
			r.start()
			r.Life.End(lifecycle.Leaving)
		}, errCollecting, nil},
	} {
		inRing(t, 2, func(r *ring) {
			key := r.key(true)
			test.prepare(r)

			for m, want := range map[*service.Method]error{query: test.needsData, conditional: test.needsData, update: test.anUpdate} {
				if err := r.execute(r.routed(m, key)); !errors.Is(err, want) {
					r.Errorf("%s: %s returns %v, want %v", name, m.Name, err, want)
				}
			}
		})
	}
}

// The callers are tried on a server that has not compared its data yet.
func TestCallsByCaller(t *testing.T) {
	outdated := Refusal{manifest.ErrOutdated}
	for name, test := range map[string]struct {
		method *service.Method
		change func(*Call)
		want   error
	}{
		"a client":                      {query, func(c *Call) { *c = Call{Method: c.Method} }, nil},
		"a proxy without a manifest":    {update, func(c *Call) { c.Stamped = false }, outdated},
		"a proxy with an earlier ring":  {update, func(c *Call) { c.Stamp.Ring-- }, outdated},
		"a proxy with a later ring":     {update, func(c *Call) { c.Stamp.Ring++ }, nil},
		"a proxy with a later model":    {update, func(c *Call) { c.Stamp.Epoch++ }, errEpoch},
		"a server that queries":         {query, func(c *Call) { c.Stamp = manifest.Stamp{} }, errCollecting},
		"a server that updates":         {update, func(c *Call) { c.Stamp = manifest.Stamp{} }, nil},
		"a server with another model":   {update, func(c *Call) { c.Stamp = manifest.Stamp{Epoch: 1} }, errEpoch},
		"a server with an early layout": {&service.Method{Name: "compare"}, func(c *Call) { c.Stamp.Ring-- }, outdated},
	} {
		inRing(t, 2, func(r *ring) {
			r.change(func(m manifest.Manifest) manifest.Manifest { return m.Resign(peerB.ID) })
			c := r.routed(test.method, r.key(true))
			test.change(c)

			if err := r.execute(c); !errors.Is(err, test.want) {
				r.Errorf("%s: got %v, want %v", name, err, test.want)
			}
		})
	}
}

// With one copy, a server executes only the calls for its own keys, and no updates while these are being reassigned.
func TestCallsForSingleCopies(t *testing.T) {
	inRing(t, 1, func(r *ring) {
		own, foreign := r.routed(update, r.key(true)), r.routed(update, r.key(false))
		r.must(r.execute(own))
		if err := r.execute(foreign); !errors.Is(err, errNoOwner) {
			r.Errorf("for the key of another server: %v", err)
		}

		_, err := r.Barrier(r.Context(), own.Stamp, true)
		r.must(err)
		if err := r.execute(own); !errors.Is(err, errReserved) {
			r.Errorf("after a reservation: %v", err)
		}
	})
}

// An update that fails on incomplete data may succeed on another owner, so it counts as refused.
func TestFailedUpdate(t *testing.T) {
	unknown := errors.New("unknown id")
	for name, test := range map[string]struct {
		prepare func(*ring)
		failure error
		refused bool
	}{
		"complete data":   {(*ring).start, unknown, false},
		"incomplete data": {func(*ring) {}, unknown, true},
		"wrong arguments": {func(*ring) {}, mpack.ErrType, false},
	} {
		inRing(t, 2, func(r *ring) {
			test.prepare(r)
			err := r.Execute(r.Context(), r.routed(update, r.key(true)), func() error { return test.failure })
			if err == nil || errors.As(err, new(Refusal)) != test.refused {
				r.Errorf("%s: got %v", name, err)
			}
		})
	}
}

// An owner whose manifest is outdated learns from other machines that it was bypassed, before it answers a read.
func TestLease(t *testing.T) {
	inRing(t, 2, func(r *ring) {
		r.start()
		read := r.routed(query, r.key(true))
		r.must(r.execute(read))

		r.compareFails.Store(true)
		r.witnessed.Store(read.Stamp.Ring)
		time.Sleep(leaseTime)
		if err := r.execute(read); !errors.As(err, new(Refusal)) {
			r.Errorf("after the lease, a read returns %v", err)
		}
	})
}

// A server passes a barrier only with the caller's ring and model, and after the updates that it has admitted earlier.
func TestBarrier(t *testing.T) {
	updateFor := func(d time.Duration) func(*ring, *manifest.Stamp) {
		return func(r *ring, stamp *manifest.Stamp) {
			go r.Execute(r.Context(), r.routed(update, r.key(true)), func() error { //nolint:errcheck // only its duration matters
				time.Sleep(d)
				return nil
			})
			synctest.Wait()
			r.change(manifest.Manifest.Renew)
			stamp.Ring++
		}
	}
	for name, test := range map[string]struct {
		prepare func(*ring, *manifest.Stamp)
		refused bool
	}{
		"a short update":      {updateFor(barrierLimit / 2), false},
		"a long update":       {updateFor(2 * barrierLimit), true},
		"a later ring":        {func(_ *ring, stamp *manifest.Stamp) { stamp.Ring++ }, true},
		"another model":       {func(_ *ring, stamp *manifest.Stamp) { stamp.Epoch++ }, true},
		"a server that joins": {func(r *ring, _ *manifest.Stamp) { r.Life.Set(lifecycle.State{Phase: lifecycle.Joining}) }, true},
	} {
		inRing(t, 2, func(r *ring) {
			stamp := r.Placement().Stamp
			test.prepare(r, &stamp)

			if _, err := r.Barrier(r.Context(), stamp, false); errors.As(err, new(Refusal)) != test.refused {
				r.Errorf("%s: got %v", name, err)
			}
			r.pass(2 * barrierLimit) // until the update has ended
		})
	}
}
