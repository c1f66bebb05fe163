package member

import (
	"bytes"
	"errors"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/learner/cluster/membership"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

var errAlone = errors.New("the server has acted alone")

func actAlone() error { return errAlone }

func (r *rig) clear() error { return r.Protocol.Clear(r.ctx, actAlone) }

// expectNoNewEpoch checks that the cluster and the server still have the model of newRig.
func (r *rig) expectNoNewEpoch() {
	r.t.Helper()
	if epoch := r.stored().Epoch; epoch.Number != firstEpoch || r.model != "learned" {
		r.t.Errorf("the model is %q in the epoch %+v, want no change", r.model, epoch)
	}
}

func TestWithoutAManifest(t *testing.T) {
	simulate(t, "a server replaces only its own model", func(t *testing.T, r *rig) {
		r.change(makeLegacy)
		r.attach()
		r.expectError("Clear", r.clear(), errAlone)
		r.expectError("LoadSaved", r.Protocol.LoadSaved(r.ctx, "id", false, actAlone), errAlone)
		r.expectError("LoadBackup", r.Protocol.LoadBackup(7, nil, actAlone), errAlone)
	})

	simulate(t, "a clear waits for a pass that finds one", func(t *testing.T, r *rig) {
		r.attach()
		r.follower().lock.Lock()
		result := make(chan error)
		go func() { result <- r.clear() }()
		pause(time.Second)
		r.read()
		r.follower().lock.Unlock()
		r.expectError("Clear", <-result, nil)
	})
}

func TestClear(t *testing.T) {
	simulate(t, "keeps a version of the model first", func(t *testing.T, r *rig) {
		r.start()
		r.must(r.clear())
		r.expectEvents("keep clear 1, clear", "keep", "clear", "call")
		r.expectModel("")
	})

	simulate(t, "shares the epoch of a concurrent clear", func(t *testing.T, r *rig) {
		r.start()
		var want manifest.Epoch
		r.client.afterRead = func() {
			r.clearElsewhere()
			want = r.stored().Epoch
		}
		r.must(r.clear())
		if got := r.stored().Epoch; got != want {
			t.Errorf("the epoch is %+v, want %+v", got, want)
		}
	})

	simulate(t, "is refused at once without a session", func(t *testing.T, r *rig) {
		r.start()
		r.client.Cut()
		began := time.Now()
		if err := r.clear(); err == nil || time.Since(began) != 0 {
			t.Errorf("Clear returned %v after %v, want an error at once", err, time.Since(began))
		}
	})

	for _, noticed := range []bool{false, true} {
		simulate(t, "is refused with another configuration", func(t *testing.T, r *rig) {
			r.start()
			r.change(func(m *manifest.Manifest) { m.Epoch.Config = "other" })
			if noticed {
				r.expectError("the pass", r.follow(), membership.ErrOtherConfig)
				defer r.expectEvents("", "keep")
			}
			if err := r.clear(); !errors.Is(err, membership.ErrOtherConfig) || strings.HasSuffix(err.Error(), outcome.Partial) {
				t.Errorf("Clear returned %v, want a plain ErrOtherConfig", err)
			}
			r.expectNoNewEpoch()
		})
	}

	simulate(t, "says that a failed write may have taken effect", func(t *testing.T, r *rig) {
		r.start()
		r.client.afterWrite = func() error { return errInjected }
		if err := r.clear(); err == nil || !strings.HasSuffix(err.Error(), outcome.Partial) {
			t.Errorf("Clear returned %v, want the suffix %q", err, outcome.Partial)
		}
	})

	simulate(t, "fails if this server cannot follow", func(t *testing.T, r *rig) {
		r.start()
		r.clearErr = errInjected
		r.expectError("Clear", r.clear(), outcome.PartlyReplaced)
	})
}

func TestClearWaitsForOtherServers(t *testing.T) {
	const sessionEnd = 3 * time.Second
	for _, tc := range []struct {
		name         string
		answer       error
		losesSession bool
		waits        time.Duration
		want         error
	}{
		{"one that confirms", nil, false, 0, nil},
		{"one that is starting", rpc.ErrMethodNotFound, false, 0, nil},
		{"one whose port is closed", syscall.ECONNREFUSED, false, watchTime, nil},
		{"one that loses its session", errInjected, true, sessionEnd, nil},
		{"one that keeps failing", errInjected, false, 30 * time.Second, outcome.PartlyReplaced},
	} {
		simulate(t, tc.name, func(t *testing.T, r *rig) {
			r.start(peer)
			r.answer = func(string, []byte) ([]byte, error) { return nil, tc.answer }
			if tc.losesSession {
				time.AfterFunc(sessionEnd, func() { r.unregister(peer) })
			}

			began := time.Now()
			r.expectError("Clear", r.clear(), tc.want)
			if waited := time.Since(began); waited != tc.waits {
				t.Errorf("Clear has waited %v, want %v", waited, tc.waits)
			}
		})
	}
}

func TestFollowManifest(t *testing.T) {
	for _, tc := range []struct {
		name    string
		state   lifecycle.State
		follows bool
		want    error
	}{
		{"a serving server", lifecycle.State{Phase: lifecycle.Serving}, true, nil},
		{"a server that is restoring its model", lifecycle.State{Phase: lifecycle.Restoring}, false, nil},
		{"a server that is stopping", lifecycle.State{Phase: lifecycle.Stopping}, false, nil},
		{"a server that serves from its card", lifecycle.State{Phase: lifecycle.Serving, Cached: true}, false, coord.ErrNoSession},
	} {
		simulate(t, tc.name, func(t *testing.T, r *rig) {
			r.start()
			r.clearElsewhere()
			r.Life.Set(tc.state)
			id, err := r.handle("follow_manifest", mpack.AppendBool(nil, false))
			r.expectError("follow_manifest", err, tc.want)
			if cleared := r.model == ""; cleared != tc.follows || (string(id) == r.id()) != tc.follows {
				t.Errorf("the model is %q and the result %q, want a clear and the id: %t", r.model, id, tc.follows)
			}
		})
	}

	simulate(t, "a barred server delays no clear", func(t *testing.T, r *rig) {
		r.start()
		r.change(makeForeign)
		_, err := r.handle("follow_manifest", mpack.AppendBool(nil, false))
		r.expectError("follow_manifest", err, nil)
	})

	simulate(t, "a server gets a moment to copy a loaded model", func(t *testing.T, r *rig) {
		r.start()
		r.loadElsewhere(7)
		time.AfterFunc(time.Second, func() { r.Status.Report(membership.Alone) })
		_, err := r.handle("follow_manifest", mpack.AppendBool(nil, true))
		r.expectError("follow_manifest", err, nil)
		r.expectServing("when the call returns", true)
	})
}

func TestUnannouncedEpochIsReportedAsPartial(t *testing.T) {
	simulate(t, "if a clear cannot list the servers", func(t *testing.T, r *rig) {
		r.start(peer)
		r.client.beforeWrite = func() { r.failRequest(listServers, 1) }
		err := r.clear()
		r.expectError("Clear", err, outcome.PartlyReplaced)
		r.expectError("Clear", err, errInjected)
	})

	simulate(t, "if a server does not confirm that it serves a loaded model", func(t *testing.T, r *rig) {
		r.start(peer)
		r.save(r.ctx, 1, ownFile, "saved")
		serving := mpack.AppendBool(nil, true)
		r.answer = func(method string, argument []byte) ([]byte, error) {
			if method == "follow_manifest" && !bytes.Equal(argument, serving) {
				return nil, nil
			}
			return nil, errInjected
		}

		r.expectError("LoadSaved", r.loadSaved(false), outcome.PartlyReplaced)
		r.expectModel("saved")
	})
}

func TestClearBeginsItsEpochDuringAPass(t *testing.T) {
	simulate(t, "if there is a manifest", func(t *testing.T, r *rig) {
		r.start()
		r.follower().lock.Lock()
		result := make(chan error)
		go func() { result <- r.clear() }()
		pause(time.Second)
		if r.stored().Epoch.Number == firstEpoch {
			t.Error("the clear waits for the pass")
		}

		r.follower().lock.Unlock()
		r.expectError("Clear", <-result, nil)
	})
}
