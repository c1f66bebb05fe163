package member

import (
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/learner/cluster/membership"
	"github.com/jubatus/jubatus-go/learner/replica"
)

// demandUpdates sets the low-water mark to the first n updates of ownRun.
func (r *rig) demandUpdates(n uint64) {
	r.change(func(m *manifest.Manifest) { m.LowWaterMark = changes.VersionVector{ownRun: n} })
}

func (r *rig) expectLowWaterMark(when string, want uint64) {
	r.t.Helper()
	if got := r.stored().LowWaterMark[ownRun]; got != want {
		r.t.Errorf("%s, the floor demands %d updates, want %d", when, got, want)
	}
}

// raise reports that all servers have the first n updates of ownRun on disk.
func (r *rig) raise(n uint64) {
	r.t.Helper()
	reading, err := r.LowWaterMark.Read(r.ctx)
	r.must(err)
	r.LowWaterMark.Raise(r.ctx, reading, []changes.Diff{{Of: r.version, Kept: changes.VersionVector{ownRun: n}}})
}

func TestFloorStart(t *testing.T) {
	for _, tc := range []struct {
		name  string
		setUp func(*rig)
		want  error
	}{
		{"a model at the floor", func(*rig) {}, nil},
		{"a model below the floor", func(r *rig) { r.demandUpdates(1) }, membership.ErrLowWaterMark},
		{"a model below a legacy floor", func(r *rig) {
			r.change(func(m *manifest.Manifest) { m.Legacy = true })
			r.demandUpdates(1)
		}, membership.ErrLowWaterMark},
		{"a server without a disk", func(r *rig) {
			r.demandUpdates(1)
			r.mixer.Disk = nil
		}, membership.ErrLowWaterMark},
		{"a server without a disk or manifests", func(r *rig) {
			r.demandUpdates(1)
			r.mixer.Disk, r.Member.Epochs = nil, false
		}, nil},
		{"a server with a temporary directory", func(r *rig) {
			r.demandUpdates(1)
			r.Member.BestEffort, r.options.Config = true, testConfig
		}, nil},
		{"a new model while all members are away", func(r *rig) {
			r.enroll(peer)
			r.version.Name = 0
		}, membership.ErrLowWaterMark},
	} {
		simulate(t, tc.name, func(t *testing.T, r *rig) {
			tc.setUp(r)
			r.attach()
			r.client.beforeWrite = func() { t.Error("Start has written the record") }
			r.expectError("Start", r.LowWaterMark.Start(r.ctx), tc.want)
		})
	}
}

func TestFloorRises(t *testing.T) {
	simulate(t, "once a minute", func(t *testing.T, r *rig) {
		r.attach()
		r.raise(0)
		r.raise(1)
		r.raise(2)
		r.expectLowWaterMark("within a minute", 1)
		time.Sleep(time.Minute)
		r.raise(3)
		r.expectLowWaterMark("after a minute", 3)
	})

	simulate(t, "not by a master without a disk", func(t *testing.T, r *rig) {
		r.mixer.Disk = nil
		r.attach()
		r.raise(1)
		r.expectLowWaterMark("afterwards", 0)
	})

	simulate(t, "to a later epoch without a manifest", func(t *testing.T, r *rig) {
		r.change(makeLegacy)
		r.attach()
		r.must(r.LowWaterMark.Exclude(r.ctx, firstEpoch+1))
		r.expectError("Start with an earlier model", r.LowWaterMark.Start(r.ctx), membership.ErrLowWaterMark)
	})
}

func TestFloorIsLowered(t *testing.T) {
	setVolatile := func(r *rig, volatile bool) { r.change(func(m *manifest.Manifest) { m.Volatile = volatile }) }
	for _, tc := range []struct {
		name  string
		setUp func(*rig)
		want  error
	}{
		{"not by default", func(*rig) {}, membership.ErrLowWaterMark},
		{"on request", func(r *rig) { r.options.AcceptLoss = true }, nil},
		{"not on request of a server without a disk", func(r *rig) { r.options.AcceptLoss, r.mixer.Disk = true, nil }, membership.ErrLowWaterMark},
		{"if no disk has the model", func(r *rig) {
			setVolatile(r, true)
			r.read()
		}, nil},
		{"not if a disk has got the model meanwhile", func(r *rig) {
			setVolatile(r, true)
			r.read()
			setVolatile(r, false)
		}, membership.ErrLowWaterMark},
	} {
		simulate(t, tc.name, func(t *testing.T, r *rig) {
			r.demandUpdates(1)
			tc.setUp(r)
			r.attach()
			r.expectError("Lower", r.LowWaterMark.Lower(r.ctx), tc.want)
			r.expectError("Start", r.LowWaterMark.Start(r.ctx), tc.want)

			r.demandUpdates(2)
			r.expectError("a second Lower", r.LowWaterMark.Lower(r.ctx), membership.ErrLowWaterMark)
		})
	}
}

func TestFloorAdopt(t *testing.T) {
	for _, tc := range []struct {
		name         string
		own, other   changes.VersionVector
		markMidway   uint64 // is set between the server's read and its write
		want         error
		wantRetiring string
	}{
		{"a model with all changes", changes.VersionVector{ownRun: 1}, changes.VersionVector{ownRun: 2}, 1, nil, ""},
		{"a model that lacks some", changes.VersionVector{ownRun: 1, 7: 1}, changes.VersionVector{ownRun: 2}, 1, nil, "retire previous"},
		{"a model that lacks some which no journal has", changes.VersionVector{7: 1}, changes.VersionVector{ownRun: 2}, 1, nil, "retire unmerged"},
		{"a model that the floor overtakes", changes.VersionVector{7: 1}, changes.VersionVector{ownRun: 2}, 3, membership.ErrLowWaterMark, ""},
	} {
		simulate(t, tc.name, func(t *testing.T, r *rig) {
			r.version.Changes = tc.own
			r.demandUpdates(1)
			r.attach()
			r.client.beforeWrite = func() { r.demandUpdates(tc.markMidway) }
			r.expectError("Adopt", r.LowWaterMark.Adopt(r.ctx, &changes.ModelVersion{Name: 2, Epoch: firstEpoch, Changes: tc.other}), tc.want)
			r.expectEvents(tc.wantRetiring, "retire")
		})
	}
}

func TestFloorStays(t *testing.T) {
	for _, tc := range []struct {
		name   string
		setUp  func(*rig)
		events string
	}{
		{"with a warning if its write fails", func(r *rig) { r.failRequest(writeManifest, 1) }, "log WARN"},
		{"silently after a conflict", func(r *rig) { r.client.beforeWrite = func() { r.enroll(peer) } }, ""},
	} {
		simulate(t, tc.name, func(t *testing.T, r *rig) {
			r.noteLog()
			r.attach()
			tc.setUp(r)
			r.raise(1)
			r.expectLowWaterMark("afterwards", 0)
			r.expectEvents(tc.events, "log")
		})
	}

	simulate(t, "without a request if the server may not lower it", func(t *testing.T, r *rig) {
		r.attach()
		r.failRequest(readManifest, 1)
		r.expectError("Lower", r.LowWaterMark.Lower(r.ctx), membership.ErrLowWaterMark)
	})
}

func TestFloorChoosesItsRules(t *testing.T) {
	simulate(t, "not from the manifest of another cluster", func(t *testing.T, r *rig) {
		r.start(peer)
		r.forgetSelf()
		r.change(makeForeign)
		r.expectError("Start", r.LowWaterMark.Start(r.ctx), membership.ErrForeign)
	})

	simulate(t, "not from a legacy floor on a server without a disk", func(t *testing.T, r *rig) {
		r.change(makeLegacy)
		r.demandUpdates(1)
		r.useNoDisk()
		r.attach()
		r.expectError("Start", r.LowWaterMark.Start(r.ctx), nil)
	})

	simulate(t, "without listing the servers on a member", func(t *testing.T, r *rig) {
		r.start()
		r.failRequest(listServers, 1)
		r.expectError("Start", r.LowWaterMark.Start(r.ctx), nil)
	})
}

func TestSettingAModelAsideWarns(t *testing.T) {
	for _, tc := range []struct {
		name       string
		dir        string
		keep       replica.Retention
		unexpected bool
		events     string
	}{
		{"if an operator has to delete it", "aside", replica.Unmerged, false, "log WARN"},
		{"if that is unexpected", "aside", replica.Previous, true, "log WARN"},
		{"not if that is expected", "aside", replica.Previous, false, "log INFO"},
		{"not if it has learned nothing", "", replica.Unmerged, true, "log INFO"},
	} {
		simulate(t, tc.name, func(t *testing.T, r *rig) {
			r.aside.Dir = tc.dir
			r.noteLog()
			r.attach()
			r.must(errOf(r.follower().setAside(r.ctx, tc.keep, tc.unexpected, "a reason")))
			r.expectEvents(tc.events, "log")
		})
	}
}
