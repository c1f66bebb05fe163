package member

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/learner/cluster/membership"
)

func (r *rig) checkFence(update bool) error { return r.Fence.Check(r.ctx, r.client.Session(), update) }

func (r *rig) clearElsewhere() { r.beginEpoch(manifest.Epoch{Cause: manifest.Clear}) }

func TestFenceRefusesCalls(t *testing.T) {
	for _, tc := range []struct {
		name          string
		change        func(*rig)
		query, update error
	}{
		{"not under the same manifest", func(*rig) {}, nil, nil},
		{"not if no read has ever succeeded", func(r *rig) { r.client.Cut() }, nil, nil},
		{"not if the service has lost the manifest", func(r *rig) { r.change(makeLegacy) }, nil, nil},
		{"after a clear", (*rig).clearElsewhere, membership.ErrReplaced, membership.ErrReplaced},
		{"after the server's removal", (*rig).forgetSelf, nil, membership.ErrForgotten},
		{"in another cluster", func(r *rig) { r.change(makeForeign) }, membership.ErrForeign, membership.ErrForeign},
	} {
		simulate(t, tc.name, func(t *testing.T, r *rig) {
			r.must(r.Member.Connect(r.ctx))
			r.start()
			cached := r.Member.Cached().Revision
			tc.change(r)
			r.expectError("a query", r.checkFence(false), tc.query)
			r.expectError("an update", r.checkFence(true), tc.update)
			if r.Member.Cached().Revision != cached {
				t.Error("the fence has cached the manifest, which waits for the disk")
			}
		})
	}
}

func TestFenceReads(t *testing.T) {
	simulate(t, "once more for all calls that arrive during a read", func(t *testing.T, r *rig) {
		r.start()
		results := make(chan error)
		var calls int
		r.client.afterRead = func() {
			r.clearElsewhere()
			for range 3 {
				go func() { results <- r.checkFence(false) }()
			}
			synctest.Wait()
			calls = r.fake.Calls()
		}
		r.expectError("the first call", r.checkFence(false), nil)
		for range 3 {
			r.expectError("a call after the clear", <-results, membership.ErrReplaced)
		}
		if n := r.fake.Calls() - calls; n != 1 {
			t.Errorf("three calls have made %d reads, want 1", n)
		}
	})

	simulate(t, "rarely during an outage", func(t *testing.T, r *rig) {
		r.start()
		r.clearElsewhere()
		r.expectError("a call before the outage", r.checkFence(false), membership.ErrReplaced)
		r.client.Cut()
		for i, step := range []struct {
			pause time.Duration
			valid bool
			waits time.Duration
		}{
			{0, true, fenceLimit},
			{0, true, 0},
			{fenceLimit, true, fenceLimit},
			{fenceLimit, false, 0},
		} {
			time.Sleep(step.pause)
			began := time.Now()
			r.expectError("a call during the outage", r.Fence.Check(r.ctx, coord.Session{Valid: step.valid}, false), membership.ErrReplaced)
			if waited := time.Since(began); waited != step.waits {
				t.Errorf("call %d has waited %v, want %v", i, waited, step.waits)
			}
		}
	})

	simulate(t, "until the server has confirmed its new session", func(t *testing.T, r *rig) {
		r.start()
		r.client.Cut()
		if r.Fence.Needless() {
			t.Error("the fence is needless without a session")
		}
		r.client.Expire()
		r.client.Heal()
		if r.Fence.Needless() {
			t.Error("the fence is needless in an unconfirmed session")
		}
		r.must(r.follow())
		if !r.Fence.Needless() {
			t.Error("the fence is still needed in a confirmed session")
		}
	})
}
