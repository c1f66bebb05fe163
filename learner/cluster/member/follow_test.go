package member

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/learner/cluster/membership"
	"github.com/jubatus/jubatus-go/learner/replica"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
)

// run follows the manifest in the background until the test ends.
func (r *rig) run() {
	go r.Protocol.Run()
	synctest.Wait()
}

// pause lets simulated time pass, and waits until the server is idle.
func pause(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func (r *rig) hasNode(path string) bool {
	synctest.Wait()
	return slices.Contains(r.fake.Tree(), path)
}

func (r *rig) expectServing(when string, want bool) {
	r.t.Helper()
	synctest.Wait()
	if state := r.Life.State(); (state.Phase == lifecycle.Serving) != want {
		r.t.Errorf("%s, the server is %v (%s), want serving to be %t", when, state.Phase, state.Reason, want)
	}
}

func TestFollowerEntersAnEpoch(t *testing.T) {
	for _, tc := range []struct {
		name  string
		begin func(*rig)
		want  string
	}{
		{"after a clear", (*rig).clearElsewhere, "quiesce, lock, retire previous, clear, reset, unlock"},
		{"after a load that it has not staged", func(r *rig) { r.beginEpoch(manifest.Epoch{Cause: manifest.Backup, Marker: 7}) },
			"quiesce, lock, retire previous, preserve, clear, reset, unlock"},
	} {
		simulate(t, tc.name, func(t *testing.T, r *rig) {
			r.Quiesce = func(context.Context) { r.note("quiesce") }
			r.Preserve = func(empty func() error) error {
				r.note("preserve")
				return empty()
			}
			r.start()
			r.run()
			tc.begin(r)
			synctest.Wait()
			r.expectEvents(tc.want, "")
			r.expectModel("")
		})
	}

	simulate(t, "on a later attempt if the journal fails", func(t *testing.T, r *rig) {
		r.start()
		r.clearErr = errInjected
		r.clearElsewhere()
		r.run()
		r.expectServing("with the model of an earlier epoch", false)

		r.follower().lock.Lock()
		r.clearErr = nil
		r.follower().lock.Unlock()
		pause(failurePause)
		r.expectServing("after the next attempt", true)
		r.expectModel("")
	})
}

func TestReplacedModelIsSetAside(t *testing.T) {
	for _, tc := range []struct {
		name   string
		during func(*rig) // the epoch that ends
		want   string
	}{
		{"briefly after a short epoch", func(*rig) {}, "retire brief"},
		{"as usual after a long one", func(*rig) { time.Sleep(briefEpoch) }, "retire previous"},
		{"as usual if it has updates", func(r *rig) { r.disk.updates = changes.VersionVector{ownRun: 1} }, "retire previous"},
		{"forever if the server was away", (*rig).forgetSelf, "retire unmerged"},
	} {
		simulate(t, tc.name, func(t *testing.T, r *rig) {
			r.clearElsewhere()
			r.start()
			tc.during(r)
			r.clearElsewhere()
			r.must(r.follow())
			r.expectEvents(tc.want, "retire")
		})
	}
}

func TestServerIsBarred(t *testing.T) {
	for _, tc := range []struct {
		name   string
		change func(*manifest.Manifest)
		want   error
	}{
		{"by another configuration", func(m *manifest.Manifest) { m.Epoch.Config = "other" }, membership.ErrOtherConfig},
		{"not by one that fits", func(m *manifest.Manifest) { m.Epoch.Config += " that fits" }, nil},
		{"by another cluster", makeForeign, membership.ErrForeign},
	} {
		simulate(t, tc.name, func(t *testing.T, r *rig) {
			r.start()
			r.change(tc.change)
			r.expectError("the pass", r.follow(), tc.want)
			r.expectServing("afterwards", tc.want == nil)
			if active := r.hasNode(coord.ActivePath(testType, testName, r.Member.Identity)); active != (tc.want == nil) {
				t.Errorf("listed as active: %t, want %t", active, !active)
			}
		})
	}
}

func TestNewSession(t *testing.T) {
	simulate(t, "is confirmed only after the server has registered", func(t *testing.T, r *rig) {
		r.start()
		r.run()
		r.unregister(r.Member.Server())
		r.client.Expire()
		r.expectServing("before the registration", false)
		r.register(r.Member.Server())
		r.expectServing("after it", true)
	})

	simulate(t, "stops calls even while a pass waits", func(t *testing.T, r *rig) {
		r.start()
		r.run()
		r.follower().lock.Lock()
		r.client.Expire()
		r.expectServing("during the pass", false)
		r.follower().lock.Unlock()
		r.expectServing("after it", true)
	})
}

func TestRingEntries(t *testing.T) {
	simulate(t, "do not return while the server drains", func(t *testing.T, r *rig) {
		const entry = "/entry"
		r.Ring = []string{entry}
		r.start()
		if !r.hasNode(entry) {
			t.Error("a serving server is not on the ring")
		}

		r.Life.End(lifecycle.Draining)
		<-r.mixer.Presence.Drop(entry)
		r.Status.Report(membership.Accepted)
		if r.hasNode(entry) {
			t.Error("a draining server has entered the ring again")
		}
	})
}

func TestEnter(t *testing.T) {
	simulate(t, "begins an epoch for a configuration that does not fit", func(t *testing.T, r *rig) {
		r.change(func(m *manifest.Manifest) { m.Epoch.Config = "other" })
		r.start()
		r.expectModel("")
	})

	simulate(t, "outlasts an outage", func(t *testing.T, r *rig) {
		r.attach()
		r.change(func(m *manifest.Manifest) { m.Epoch.Config += " that fits" })
		r.client.afterWrite = func() error { // that of the configuration
			r.client.Cut()
			time.AfterFunc(time.Minute, r.client.Heal)
			return nil
		}
		r.expectError("Enter", r.Protocol.Enter(r.ctx), nil)
	})

	for _, tc := range []struct {
		name    string
		answer  string // the id with which the other address answers
		err     error
		refused bool
	}{
		{"refuses a copy of a running server's directory", "own", nil, true},
		{"accepts a server that has moved", "", errInjected, false},
		{"accepts a server whose earlier address another one has", "other", nil, false},
	} {
		simulate(t, tc.name, func(t *testing.T, r *rig) {
			ids := map[string]string{"own": r.id(), "other": peer.ID}
			r.register(manifest.Server{Identity: peer.Identity, ID: r.id()})
			r.answer = func(string, []byte) ([]byte, error) { return []byte(ids[tc.answer]), tc.err }
			r.attach()
			if err := r.Protocol.Enter(r.ctx); (err != nil) != tc.refused {
				t.Errorf("Enter returned %v, want an error: %t", err, tc.refused)
			}
		})
	}

	simulate(t, "does not take the server for its own copy", func(t *testing.T, r *rig) {
		r.register(r.Member.Server()) // as an earlier process has
		r.answer = func(string, []byte) ([]byte, error) { return []byte(r.id()), nil }
		r.attach()
		r.expectError("Enter", r.Protocol.Enter(r.ctx), nil)
	})
}

func TestAdmission(t *testing.T) {
	simulate(t, "ends an attempt to leave", func(t *testing.T, r *rig) {
		r.must(r.Member.SetLeaving(true))
		r.start()
		if !r.Member.Serving() {
			t.Error("the server would not serve from its cached manifest")
		}
	})

	simulate(t, "asks for a commit of an imported model", func(t *testing.T, r *rig) {
		r.disk.imported = true
		r.start()
		if !r.stored().Uncommitted {
			t.Error("no commit is due")
		}
	})

	simulate(t, "replaces a legacy record when the last entry without an id has expired", func(t *testing.T, r *rig) {
		crashed := coord.NodePath(testType, testName, peer.Identity)
		r.create(crashed, nil)
		r.change(makeLegacy)
		r.must(r.Member.Connect(r.ctx))
		r.start()
		r.run()
		if !r.stored().Legacy {
			t.Error("there is a manifest beside a server without an id")
		}

		r.must(r.store.Coordinator.Delete(r.ctx, crashed))
		synctest.Wait()
		if now := r.stored(); now.Legacy || !now.Has(r.id()) || !now.Uncommitted {
			t.Errorf("the record is %s, want a manifest with the server, which asks for a commit of its model", now.Text())
		}
	})

	simulate(t, "does not end an attempt to leave if it fails", func(t *testing.T, r *rig) {
		r.start()
		r.must(r.Member.SetLeaving(true))
		r.demandUpdates(1)
		if _, err := r.follower().admit(r.ctx); err == nil || r.Member.Serving() {
			t.Errorf("admit returned %v, and Serving() = %t; want an error and false", err, r.Member.Serving())
		}
	})
}

// A model may have been cleared before there was a manifest, while the server that has written that was away.
func TestModelOfALaterEpoch(t *testing.T) {
	const later = firstEpoch + 1
	for _, tc := range []struct {
		name     string
		upgraded bool // the manifest has replaced a legacy record
		setUp    func(*rig)
		want     uint64 // the manifest's epoch
	}{
		{"advances an upgraded manifest", true, func(*rig) {}, later},
		{"does not advance that of a new cluster", false, func(*rig) {}, firstEpoch},
		{"does not advance it from a chosen directory", true, func(r *rig) { r.Member.Explicit = true }, firstEpoch},
		{"advances it from a chosen directory that has seen the legacy record", true, func(r *rig) {
			upgraded := r.stored().Manifest
			r.Member.Explicit = true
			r.change(makeLegacy)
			r.client.afterRead = func() { // in Connect
				r.client.afterRead = func() { r.change(func(m *manifest.Manifest) { *m = upgraded }) }
			}
		}, later},
		{"does not advance it after the directory has seen a manifest", true, func(r *rig) { r.leaveCard(sameCard) }, firstEpoch},
		{"does not advance it unless it is on disk", true, func(r *rig) { r.flushErr = errInjected }, firstEpoch},
	} {
		simulate(t, tc.name, func(t *testing.T, r *rig) {
			if tc.upgraded {
				r.change(func(m *manifest.Manifest) { m.Cluster = r.serviceID() })
			}
			tc.setUp(r)
			r.must(r.Member.Connect(r.ctx))
			r.must(r.Member.Open())
			r.read()
			r.version.Epoch = later
			r.attach()

			r.expectError("Enter", r.Protocol.Enter(r.ctx), r.flushErr)
			if got := r.stored().Epoch.Number; got != tc.want {
				t.Errorf("the manifest has epoch %d, want %d", got, tc.want)
			}
			if r.flushErr == nil && r.Member.Trusted() {
				t.Error("the model is still trusted after it has entered the epoch")
			}
		})
	}
}

func TestRetiredIsCalledOnlyForAModelThatWasKept(t *testing.T) {
	for _, tc := range []struct {
		name      string
		retireErr error
		events    string
	}{
		{"before the model is replaced", nil, "retired 1m0s ago, clear"},
		{"not if the journal fails", errInjected, "log ERROR, clear"},
	} {
		simulate(t, tc.name, func(t *testing.T, r *rig) {
			r.Retired = func(_ replica.Aside, ended time.Time) { r.note("retired %v ago", time.Since(ended)) }
			r.retireErr = tc.retireErr
			r.noteLog()
			r.start()

			r.clearElsewhere()
			time.Sleep(time.Minute)
			r.must(r.follow())
			r.expectEvents(tc.events, "retired", "clear", "log ERROR")
		})
	}
}

func TestFollowerIsQuiet(t *testing.T) {
	simulate(t, "after the first of equal failures", func(t *testing.T, r *rig) {
		r.noteLog()
		r.start()
		r.clearErr = errInjected
		r.clearElsewhere()
		r.run()
		pause(10 * failurePause)
		r.expectEvents("log WARN", "log WARN")
	})

	simulate(t, "without a session", func(t *testing.T, r *rig) {
		r.noteLog()
		r.start()
		r.run()
		r.client.Cut()
		pause(2 * requestLimit)
		r.expectEvents("", "log WARN")
	})

	simulate(t, "until the server has registered again", func(t *testing.T, r *rig) {
		r.noteLog()
		r.start()
		r.unregister(r.Member.Server())
		r.client.Expire()
		r.run()
		r.expectEvents("", "log WARN")
	})

	simulate(t, "if an epoch begins just before the server's admission", func(t *testing.T, r *rig) {
		r.noteLog()
		r.start()
		r.forgetSelf()
		r.client.afterRead = r.clearElsewhere
		r.run()
		pause(othersPause)
		r.expectEvents("clear", "clear", "log WARN")
	})
}

func TestModelThatBecomesCurrent(t *testing.T) {
	simulate(t, "wakes the mixer", func(t *testing.T, r *rig) {
		r.mixer.Changed = func(mix bool) { r.note("changed, mix: %t", mix) }
		r.start()
		r.Status.Report(membership.Rejected)
		r.takeEvents()

		r.Status.Report(membership.Accepted)
		r.expectEvents("changed, mix: true", "changed")
	})

	simulate(t, "has its server admitted", func(t *testing.T, r *rig) {
		r.start()
		r.Status.Report(membership.Rejected)
		r.forgetSelf()
		r.run()
		if r.stored().Has(r.id()) {
			t.Fatal("the server was admitted with an obsolete model")
		}

		r.Status.Report(membership.Accepted)
		synctest.Wait()
		if !r.stored().Has(r.id()) {
			t.Error("the server is not in the roster")
		}
	})
}
