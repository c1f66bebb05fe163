package handover

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// expect checks the error of a call, which may be nil.
func (r *ring) expect(what string, c *Call, want error) {
	r.Helper()
	if err := r.execute(c); !errors.Is(err, want) {
		r.Errorf("%s: %s returns %v, want %v", what, c.Method.Name, err, want)
	}
}

// silence makes peers unreachable.
func (r *ring) silence(peers ...manifest.Server) {
	for _, s := range peers {
		r.silent.Store(s.ID, true)
	}
}

func (r *ring) resignPeer(s manifest.Server) {
	r.change(func(m manifest.Manifest) manifest.Manifest { return m.Resign(s.ID) })
}

// An owner answers reads of a key that it has gained only after it has compared with members that have all data of it.
func TestReadsOfGainedKeys(t *testing.T) {
	for name, test := range map[string]struct {
		prepare func(*ring)
		want    error
	}{
		"all members take part": {func(*ring) {}, nil},
		"one member is away":    {func(r *ring) { r.unregister(peerB) }, nil},
		"the comparison fails":  {func(r *ring) { r.compareFails.Store(true) }, errCollecting},
		"both earlier owners are away": {func(r *ring) {
			r.unregister(peerB)
			r.unregister(peerC)
		}, errCollecting},
	} {
		inRing(t, 2, func(r *ring) {
			kept, gained := r.key(true), r.key(false)
			r.start()
			test.prepare(r)
			r.resignPeer(peerB)

			r.expect(name+", for a key that it has kept", r.routed(query, kept), nil)
			r.expect(name+", for a key that it has gained", r.routed(query, gained), test.want)
		})
	}
}

// A server with the only copy of its keys cannot miss updates, so it answers reads at once.
func TestSingleCopiesAreComplete(t *testing.T) {
	for name, prepare := range map[string]func(*ring){"starting": func(*ring) {}, "from its cache": (*ring).serveFromCache} {
		inRing(t, 1, func(r *ring) {
			prepare(r)
			r.Missed()
			r.expect(name, r.routed(query, r.key(true)), nil)
		})
	}
}

// A server that may lack data still takes part in comparisons, executes calls for keys of other owners, and answers its own clients.
func TestCallsThatNeedNoCompleteData(t *testing.T) {
	inRing(t, 2, func(r *ring) {
		digest := &service.Method{Name: "digest", Lock: service.Analysis}
		r.expect("in a comparison", r.routed(digest, nil), nil)
		r.expect("as a stand-in", r.routed(update, r.key(false)), nil)
		r.expect("without a stamp", &Call{Method: digest, Stamp: manifest.Stamp{Epoch: 1}}, nil)

		r.start()
		r.expect("from another server", &Call{Method: query, Relayed: true, Stamped: true}, nil)
	})
}

// Until its cluster has a ring, a server executes all calls but those that a proxy has routed by a ring.
func TestCallsWithoutARing(t *testing.T) {
	inRing(t, 0, func(r *ring) {
		r.expect("from a proxy without a ring", &Call{Method: update, Relayed: true}, nil)
		r.expect("from another server", &Call{Method: update, Stamped: true, Stamp: manifest.Stamp{Epoch: 1}}, nil)

		stamped := &Call{Method: update, Relayed: true, Stamped: true, Stamp: r.Member.Placement().Stamp}
		r.expect("from a proxy with a ring", stamped, Refusal{manifest.ErrOutdated})
		if r.Placement() != nil || (*Handover)(nil).Placement() != nil {
			r.Error("there is a placement")
		}
	})
}

// A failure counts as a refusal only for an update that another owner can execute, and whose key has moved during the call.
func TestFailureWhileKeysMove(t *testing.T) {
	unknown := errors.New("unknown id")
	for name, test := range map[string]struct {
		copies  int
		method  *service.Method
		refused bool
	}{
		"an update":                  {2, update, true},
		"a query":                    {2, query, false},
		"an update of a single copy": {1, update, false},
	} {
		inRing(t, test.copies, func(r *ring) {
			r.start()
			err := r.Execute(r.Context(), r.routed(test.method, r.key(true)), func() error {
				r.resignPeer(peerB)
				return unknown
			})

			if err == nil || errors.As(err, new(Refusal)) != test.refused {
				r.Errorf("%s: got %v", name, err)
			}
		})
	}
}

// An owner that was bypassed announces its return and answers reads only if it reaches enough members to get all updates.
func TestReturnAfterABypass(t *testing.T) {
	for name, test := range map[string]struct {
		prepare func(*ring)
		returns bool
	}{
		"all members answer": {func(*ring) {}, true},
		"one is silent":      {func(r *ring) { r.silence(peerB) }, true},
		"two are silent":     {func(r *ring) { r.silence(peerB, peerC) }, false},
		"only a stranger answers": {func(r *ring) {
			r.silence(peerB)
			r.unregister(peerC)
			r.register(peer("D"))
		}, false},
	} {
		inRing(t, 2, func(r *ring) {
			r.start()
			test.prepare(r)
			synctest.Wait()
			compared := len(r.comparisons())
			r.change(func(m manifest.Manifest) manifest.Manifest { return m.Bypass(r.self.ID, m.Placement().Stamp) })

			announced := r.Bypassed(r.self.ID) == 0
			hasCompared := len(r.comparisons()) > compared
			answers := r.execute(r.routed(query, r.key(true))) == nil
			if announced != test.returns || hasCompared != test.returns || answers != test.returns {
				r.Errorf("%s: the return is announced: %t; it has compared: %t; it answers: %t", name, announced, hasCompared, answers)
			}
		})
	}
}

// Members that only reject probes let an owner announce its return. It has its missed updates once they pass the barrier.
func TestBypassedOwnerNeedsTheBarrier(t *testing.T) {
	inRing(t, 2, func(r *ring) {
		r.Probe = func(context.Context, string, string, ...[]byte) ([]byte, error) { return nil, new(rpc.RemoteError) }
		r.start()
		r.silence(peerB, peerC)

		before := r.Placement().Ring.Version
		r.Missed()
		synctest.Wait()
		if r.Placement().Ring.Version == before {
			r.Error("the return is not announced")
		}
		r.expect("while they are silent", r.routed(query, r.key(true)), errCollecting)

		r.silent.Clear()
		r.pass(2 * lastRetry)
		r.expect("when they answer", r.routed(query, r.key(true)), nil)
	})
}

// A returning owner compares with the members that it reaches, and then serves. If that comparison fails, it answers no reads.
func TestReturn(t *testing.T) {
	alone := func(r *ring) { r.silence(peerB, peerC) }
	fails := func(r *ring) { r.compareFails.Store(true) }
	for name, test := range map[string]struct {
		prepare     []func(*ring)
		comparisons int
		want        error
	}{
		"it reaches no member":         {[]func(*ring){alone}, 1, nil},
		"it has no session":            {[]func(*ring){func(r *ring) { r.client.Cut() }}, 1, nil},
		"the comparison fails":         {[]func(*ring){fails}, 0, errCollecting},
		"it fails, and has no partner": {[]func(*ring){alone, fails}, 0, nil},
	} {
		inRing(t, 2, func(r *ring) {
			var ready atomic.Bool
			r.Ready = func() { ready.Store(true) }
			for _, prepare := range test.prepare {
				prepare(r)
			}
			r.start()

			if got := len(r.comparisons()); got != test.comparisons || !ready.Load() {
				r.Errorf("%s: %d comparisons, want %d; it is ready: %t", name, got, test.comparisons, ready.Load())
			}
			r.expect(name, r.routed(query, r.key(true)), test.want)
		})
	}
}

// A server that serves again after an outage answers reads only after another comparison.
func TestReturnAfterAnOutage(t *testing.T) {
	inRing(t, 2, func(r *ring) {
		r.start()
		before := r.Placement().Ring.Version
		r.compareFails.Store(true)

		r.Life.Set(lifecycle.State{Phase: lifecycle.Joining})
		r.expect("during the outage", r.routed(query, r.key(true)), errCollecting)
		r.Life.Set(lifecycle.State{Phase: lifecycle.Serving})
		synctest.Wait()

		if rejoined := r.Placement().Ring.Progress[r.self.ID].Rejoined; rejoined <= before {
			r.Errorf("the return is recorded for version %d, after %d", rejoined, before)
		}
		r.expect("before the comparison", r.routed(query, r.key(true)), errCollecting)
	})
}

// A comparison is stopped when its layout or its model ends, and its owner compares again before it answers reads.
func TestComparisonEndsWithItsLayout(t *testing.T) {
	for name, test := range map[string]struct {
		change  func(manifest.Manifest) manifest.Manifest
		stopped bool
	}{
		"a new version": {manifest.Manifest.Renew, false},
		"a new layout":  {func(m manifest.Manifest) manifest.Manifest { return m.Resign(peerB.ID) }, true},
		"a new epoch": {func(m manifest.Manifest) manifest.Manifest {
			m.Epoch.Number++
			return m
		}, true},
	} {
		inRing(t, 2, func(r *ring) {
			running := make(chan context.Context, 2)
			r.Reconcile = func(ctx context.Context) error {
				running <- ctx
				<-ctx.Done()
				return nil
			}
			r.start()
			first := <-running

			r.change(test.change)
			if stopped := first.Err() != nil; stopped != test.stopped {
				r.Errorf("%s: the comparison is stopped: %t", name, stopped)
			}
			if r.hasCollected() || !r.behind() {
				r.Errorf("%s: the server has caught up", name)
			}
		})
	}
}

// A call that was routed before an owner's return is refused, although the layout is the same, because it may bypass that owner.
func TestCallOfAnEarlierVersion(t *testing.T) {
	inRing(t, 2, func(r *ring) {
		c := r.routed(update, r.key(true))
		r.change(func(m manifest.Manifest) manifest.Manifest { return m.Own(peerB.ID) })

		r.expect("after the return", c, Refusal{manifest.ErrOutdated})
	})
}

// An owner refuses reads as soon as its manifest records a bypass, even before it has begun to catch up.
func TestRecordedBypass(t *testing.T) {
	inRing(t, 2, func(r *ring) {
		stop := r.Start()
		synctest.Wait()
		stop()
		read := &Call{Method: query, Relayed: true, Stamped: true}
		r.expect("before the bypass", read, nil)

		r.change(func(m manifest.Manifest) manifest.Manifest { return m.Bypass(r.self.ID, m.Placement().Stamp) })
		r.expect("after the bypass", read, errCollecting)
	})
}

// Proxies bypass an owner until the manifest has its return, so a comparison alone does not let it answer reads.
func TestUnannouncedReturn(t *testing.T) {
	inRing(t, 2, func(r *ring) {
		r.start()
		key := r.key(true)
		r.client.Cut()
		r.witnessed.Store(r.Placement().Ring.Version)
		for range 2 {
			r.expect("without a session", r.routed(query, key), errCollecting)
			r.pass(time.Minute)
		}

		r.client.Heal()
		r.pass(time.Minute)
		r.compareFails.Store(true)
		r.expect("while witnesses still report the earlier bypass", r.routed(query, key), nil)
	})
}

// Without the coordination service, an owner that has missed updates takes all members for running, and needs their answers.
func TestMissedUpdatesWithoutASession(t *testing.T) {
	inRing(t, 2, func(r *ring) {
		r.start()
		r.client.Cut()
		r.silence(peerB, peerC)
		r.Missed()
		synctest.Wait()

		r.expect("while they are silent", r.routed(query, r.key(true)), errCollecting)
	})
}
