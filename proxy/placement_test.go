package proxy

import (
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// Only commits and calls for a key on a recorded ring are routed by the manifest.
func TestPlacementFor(t *testing.T) {
	commit := &service.Method{Routing: service.Broadcast, Commits: true}
	hashed := &service.Method{Routing: service.Hashed}
	random := &service.Method{Routing: service.Random}
	ringless := manifest.Manifest{}

	for name, test := range map[string]struct {
		method   *service.Method
		manifest manifest.Manifest
		want     bool
	}{
		"a commit":                    {commit, ringless, true},
		"a commit without a manifest": {commit, manifest.Manifest{Legacy: true}, false},
		"a key":                       {hashed, ringless.Found(2), true},
		"a key without a ring":        {hashed, ringless, false},
		"a call for any server":       {random, ringless.Found(2), false},
	} {
		c := new(cluster)
		c.placement.Store(test.manifest.Placement())
		if got := c.placementFor(test.method) != nil; got != test.want {
			t.Errorf("%s: got %t, want %t", name, got, test.want)
		}
	}
}

// expectVersion compares the version of the ring by which a cluster's calls are routed.
func (x *testRing) expectVersion(when string, c *cluster, want manifest.Manifest) {
	x.Helper()
	if got := c.placement.Load(); got == nil || got.Ring.Version != want.Ring.Version {
		x.Errorf("%s, the proxy has the placement %+v, want version %d", when, got, want.Ring.Version)
	}
}

// A proxy returns to an earlier manifest only if a server demands it, or if the servers keep it for long, as after a restore.
func TestProxyFollowsARestoredManifest(t *testing.T) {
	ahead := func(x *testRing) (*cluster, manifest.Manifest) {
		c := x.learn()
		later := x.first.Renew()
		c.adoptPlacement(c.placement.Load(), later.Placement())
		return c, later
	}
	ask := func(x *testRing, c *cluster, after time.Duration) {
		time.Sleep(after)
		c.refreshPlacement(x.Context(), c.placement.Load(), nil)
	}

	onRing(t, "a server demands it", "recommender", 2, func(x *testRing) {
		c, _ := ahead(x)
		c.refreshPlacement(x.Context(), c.placement.Load(), x.backend(0))
		x.expectVersion("after a refusal", c, x.first)
	})

	onRing(t, "the servers keep it", "recommender", 2, func(x *testRing) {
		c, later := ahead(x)
		ask(x, c, 0)
		ask(x, c, manifestAheadTimeout)
		x.expectVersion("while they may only be late", c, later)

		ask(x, c, manifestFetchPause)
		x.expectVersion("afterwards", c, x.first)
	})

	onRing(t, "they catch up in between", "recommender", 2, func(x *testRing) {
		c, later := ahead(x)
		ask(x, c, 0)
		x.publish(later, 0, 1, 2)
		ask(x, c, manifestFetchPause)

		x.publish(x.first, 0, 1, 2)
		ask(x, c, 2*manifestAheadTimeout)
		x.expectVersion("when one is late again", c, later)
	})
}

// A proxy adopts a later manifest from a healthy, active server. It asks only after a pause, and not if another call has done that.
func TestRefresh(t *testing.T) {
	for name, test := range map[string]struct {
		arrange func(*testRing, *cluster)
		adopts  bool
	}{
		"a server has it":   {func(*testRing, *cluster) {}, true},
		"it has none yet":   {func(_ *testRing, c *cluster) { c.placement.Store(nil) }, true},
		"it has just asked": {func(_ *testRing, c *cluster) { c.manifestPolledAt = time.Now() }, false},
		"none is active":    {func(x *testRing, _ *cluster) { x.activate() }, false},
		"the servers fail":  {func(x *testRing, _ *cluster) { x.failAll(manifest.GetMethod, 1, outcome.NotReady) }, false},
		"the only active one has withdrawn": {func(x *testRing, _ *cluster) {
			x.activate(0)
			x.backend(0).withdrawn.Store(true)
		}, false},
	} {
		onRing(t, name, "recommender", 2, func(x *testRing) {
			c := x.learn()
			later := x.first.Renew()
			x.publish(later, 0, 1, 2)
			test.arrange(x, c)
			c.refreshPlacement(x.Context(), c.placement.Load(), nil)

			want := x.first
			if test.adopts {
				want = later
			}
			x.expectVersion("afterwards", c, want)
		})
	}
}

// A late refusal cannot replace the manifest that another call has got, unless that one is of no use to the refused call.
func TestLateRefusal(t *testing.T) {
	ring := manifest.Manifest{}.Found(2).Renew().Renew()
	for name, test := range map[string]struct {
		used   *manifest.Placement
		known  manifest.Manifest
		adopts bool
	}{
		"a later ring":                {manifest.Manifest{}.Placement(), ring, false},
		"the first ring":              {nil, ring, false},
		"a later epoch":               {manifest.Manifest{}.Placement(), manifest.Manifest{}, false},
		"a manifest without any ring": {nil, manifest.Manifest{}, true},
		"no manifest":                 {ring.Placement(), manifest.Manifest{Legacy: true}, true},
	} {
		onRing(t, name, "recommender", 2, func(x *testRing) {
			c := x.learn()
			c.placement.Store(test.known.Placement())
			c.refreshPlacement(x.Context(), test.used, x.backend(0))

			want := test.known
			if test.adopts {
				want = x.first
			}
			x.expectVersion("afterwards", c, want)
		})
	}
}

// An owner that has returned gets updates at once, because it collects only earlier ones. Any other owner still has to recover.
func TestReturnedOwnerIsHealthy(t *testing.T) {
	for name, test := range map[string]struct {
		next     func(*testRing) manifest.Manifest
		returned bool
	}{
		"it has returned":          {func(x *testRing) manifest.Manifest { return x.first.Own(x.member(0)) }, true},
		"another one has returned": {func(x *testRing) manifest.Manifest { return x.first.Own(x.member(1)) }, false},
		"the model is new": {func(x *testRing) manifest.Manifest {
			m := x.first
			m.Cluster = "another"
			return m
		}, true},
	} {
		onRing(t, name, "recommender", 2, func(x *testRing) {
			c := x.learn()
			x.kill(0)
			owner := x.backend(0)
			owner.missedUpdates.Add(1)
			x.p.backends.recordFailure(owner, rpc.ErrConnect)
			x.awaitProbes()

			c.adoptPlacement(c.placement.Load(), test.next(x).Placement())
			if got := owner.healthForRouting() == healthy; got != test.returned || owner.hasUnreportedMissedUpdates() == test.returned {
				x.Errorf("it is healthy: %t; it is behind: %t", got, owner.hasUnreportedMissedUpdates())
			}
		})
	}
}

// A refusal makes a proxy ask the server that has refused, even if that is not active.
func TestRefuserIsAsked(t *testing.T) {
	onRing(t, "an inactive server", "recommender", 2, func(x *testRing) {
		c := x.learn()
		later := x.first.Renew()
		x.publish(later, 0)
		x.activate(1, 2)

		c.refreshPlacement(x.Context(), c.placement.Load(), x.backend(0))
		x.expectVersion("afterwards", c, later)
	})
}

// An earlier ring does not supersede a later one, whatever its revision is.
func TestRevisionOrdersOnlyEqualRings(t *testing.T) {
	earlier := manifest.Manifest{Revision: 9}.Found(2)
	later := earlier.Renew()
	later.Revision = 1

	if isNewerPlacement(earlier.Placement(), later.Placement()) {
		t.Error("the earlier ring supersedes the later one")
	}
}

// A proxy follows a change of the active servers, also if their number stays the same.
func TestActiveServerIsReplaced(t *testing.T) {
	onRing(t, "one server", "classifier", 0, func(x *testRing) {
		x.activate(0)
		x.expectCall("train", succeeds, "train0")

		x.activate(1)
		x.expectCall("train", succeeds, "train1")
	})
}
