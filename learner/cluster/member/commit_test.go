package member

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/learner/cluster/membership"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/replica"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

func (r *rig) failCalls() {
	r.answer = func(string, []byte) ([]byte, error) { return nil, errInjected }
}

func (r *rig) omitDiffOf(id coord.Identity) { r.absent = append(r.absent, id) }

func TestCommit(t *testing.T) {
	for _, tc := range []struct {
		name  string
		setUp func(*rig)
		retry time.Duration // 0 if the commit succeeds
	}{
		{"succeeds if all members confirm it", func(*rig) {}, 0},
		{"fails without a receipt", (*rig).failCalls, commitPause},
		{"fails without a member's diff", func(r *rig) { r.omitDiffOf(peer.Identity) }, commitPause},
		{"fails if the manifest changes", func(r *rig) { r.client.beforeWrite = func() { r.enroll(peer) } }, failurePause},
	} {
		simulate(t, tc.name, func(t *testing.T, r *rig) {
			r.disk = fakeDisk{imported: true, updates: changes.VersionVector{ownRun: 5}}
			r.start(peer)
			tc.setUp(r)
			r.Protocol.Commit(r.ctx)
			if r.Protocol.CommitDue() {
				t.Error("another commit is due at once")
			}

			if tc.retry == 0 {
				r.expectLowWaterMark("after the commit", 5)
				r.expectEvents("mix, call sync_model, call sync_model", "")
				return
			}
			r.expectLowWaterMark("after the failure", 0)
			time.Sleep(tc.retry)
			if !r.Protocol.CommitDue() {
				t.Errorf("no commit is due after %v", tc.retry)
			}
		})
	}

	simulate(t, "excludes the models from before it, even without updates", func(t *testing.T, r *rig) {
		r.start(peer)
		for i := range 2 {
			before := r.version
			r.Protocol.Commit(r.ctx)
			if now := r.stored(); now.Admits(before) || !now.Admits(r.version) {
				t.Errorf("after commit %d, the floor is %v, want it above %v and at %v", i, now.LowWaterMark, before.Changes, r.version.Changes)
			}
		}
	})

	simulate(t, "is not due on a server with an obsolete model", func(t *testing.T, r *rig) {
		r.disk.imported = true
		r.start()
		r.Status.Report(membership.Rejected)
		if r.Protocol.CommitDue() {
			t.Error("a commit is due")
		}
	})

	simulate(t, "writes no legacy record", func(t *testing.T, r *rig) {
		r.change(makeLegacy)
		r.attach()
		r.client.beforeWrite = func() { t.Error("the commit has written the record") }
		r.Protocol.Commit(r.ctx)
	})
}

func TestBroadcast(t *testing.T) {
	for _, tc := range []struct {
		name  string
		setUp func(*rig)
		want  error
	}{
		{"succeeds", func(*rig) {}, nil},
		{"succeeds after a conflict", func(r *rig) { r.client.beforeWrite = func() { r.enroll(peer) } }, nil},
		{"succeeds without a server that has taken a member's address", func(r *rig) {
			r.unregister(peer)
			r.register(manifest.Server{Identity: peer.Identity, ID: "newcomer"})
			r.omitDiffOf(peer.Identity)
		}, nil},
		{"is unconfirmed without a receipt", (*rig).failCalls, outcome.Unconfirmed},
		{"is not sent without a member's diff", func(r *rig) { r.omitDiffOf(peer.Identity) }, ErrNotBroadcast},
		{"is not sent without the master's diff", func(r *rig) {
			r.forgetSelf()
			r.omitDiffOf(r.Member.Identity)
		}, ErrNotBroadcast},
		{"is not sent with an obsolete model", func(r *rig) { r.Status.Report(membership.Rejected) }, ErrNotBroadcast},
		{"is not sent without a manifest", func(r *rig) {
			r.change(makeLegacy)
			r.Member = r.newMember(r.Member.Dir)
		}, ErrNotBroadcast},
	} {
		simulate(t, tc.name, func(t *testing.T, r *rig) {
			r.start(peer)
			tc.setUp(r)
			result, err := r.Protocol.Broadcast(r.ctx, engine.Change{Method: "set_label"})
			r.expectError("Broadcast", err, tc.want)
			if err == nil && string(result) != "set_label" {
				t.Errorf("the result is %q, want that of the call", result)
			}
			if err == nil && len(r.stored().LowWaterMark) == 0 {
				t.Error("the call has succeeded, but models without it are still admissible")
			}
			if errors.Is(err, ErrNotBroadcast) {
				r.expectEvents("", "execute")
			}

			r.takeEvents()
			r.absent = nil
			r.Protocol.Commit(r.ctx)
			r.expectEvents("", "execute") // the call has ended, so no later commit carries it
		})
	}
}

func TestBroadcastQueue(t *testing.T) {
	c := new(committer)
	q := &c.broadcasts
	large := q.add(engine.Change{Args: make([]byte, broadcastBytes+1)})
	small := q.add(engine.Change{})
	results := func(text string) []replica.Outcome { return []replica.Outcome{{Result: []byte(text)}} }

	if calls := q.load(1); len(calls) != 1 || small.sent {
		t.Fatalf("the commit carries %d calls, want only the large one", len(calls))
	}
	c.Executed(2, results("of another master"))
	q.committed(1)
	if !large.pending() {
		t.Fatal("a call has ended although this server has not executed it")
	}

	q.load(3)
	c.Executed(3, results("first"))
	q.load(4)
	c.Executed(4, results("repeated"))
	q.committed(3)
	if !large.pending() {
		t.Fatal("a call has ended with the commit of another result")
	}
	q.committed(4)
	if large.pending() || string(large.outcome.Result) != "first" {
		t.Errorf("the call is pending: %t, and has the result %q; want it to end with the first one", large.pending(), large.outcome.Result)
	}
}

func TestLeave(t *testing.T) {
	diskless := peer
	diskless.Disk = false
	for _, tc := range []struct {
		name     string
		peers    []manifest.Server
		setUp    func(*rig)
		obstacle error
		leaves   bool
		want     string // the events
	}{
		{name: "commits the last updates", peers: []manifest.Server{peer}, leaves: true, want: "finish updates, mix"},
		{
			name: "first catches up", peers: []manifest.Server{peer}, leaves: true, want: "finish updates, catch up, mix",
			setUp: func(r *rig) { r.Status.Report(membership.Rejected) },
		},
		{
			name: "repeats the commit after a conflict", peers: []manifest.Server{peer}, leaves: true, want: "finish updates, mix, mix",
			setUp: func(r *rig) { r.client.beforeWrite = func() { r.enroll(peer) } },
		},
		{
			name: "recognizes an attempt whose answer was lost", peers: []manifest.Server{peer}, leaves: true, want: "finish updates, mix",
			setUp: func(r *rig) { r.client.afterWrite = func() error { return coord.ErrUncertain } },
		},
		{name: "stays as the only server"},
		{name: "stays as the only disk", peers: []manifest.Server{diskless}, want: "finish updates"},
		{name: "stays with an obstacle", peers: []manifest.Server{peer}, obstacle: errInjected},
		{name: "stays without a session", peers: []manifest.Server{peer}, setUp: func(r *rig) { r.client.Cut() }},
	} {
		simulate(t, tc.name, func(t *testing.T, r *rig) {
			log := r.captureLog()
			r.disk.updates = changes.VersionVector{ownRun: 5}
			r.start(tc.peers...)
			if tc.setUp != nil {
				tc.setUp(r)
			}
			if waited := r.leave(tc.obstacle); waited >= time.Second {
				t.Errorf("Leave has taken %v", waited)
			}

			r.expectEvents(tc.want, "finish", "catch", "mix")
			now := r.stored()
			left, committed, released := !now.Has(r.id()), now.Demands(r.disk.updates), strings.Contains(log.String(), releaseMessage)
			if left != tc.leaves || committed != tc.leaves || released != tc.leaves || r.Member.Serving() == tc.leaves {
				t.Errorf("left: %t, committed: %t, directory released: %t, serving: %t; want to leave: %t",
					left, committed, released, r.Member.Serving(), tc.leaves)
			}
		})
	}

	simulate(t, "keeps the directory of a server that was removed", func(t *testing.T, r *rig) {
		log := r.captureLog()
		r.disk.updates = changes.VersionVector{ownRun: 5}
		r.start(peer)
		r.forgetSelf()
		r.leave(nil)
		if !strings.Contains(log.String(), "keep its state directory") {
			t.Errorf("the log does not ask to keep the directory:\n%s", log)
		}
	})

	simulate(t, "leaves the floor if that demands all updates", func(t *testing.T, r *rig) {
		r.start(peer)
		r.leave(nil)
		if now := r.stored(); now.Has(r.id()) || len(now.LowWaterMark) != 0 {
			t.Errorf("the manifest is %s, want neither the server nor a floor", now.Text())
		}
	})

	simulate(t, "raises the floor for a server without a disk", func(t *testing.T, r *rig) {
		r.useNoDisk()
		r.start(peer)
		r.leave(nil)
		if now := r.stored(); now.Has(r.id()) || len(now.LowWaterMark) == 0 {
			t.Errorf("the manifest is %s, want a floor, and a roster without the server", now.Text())
		}
	})

	simulate(t, "does nothing before the mixer runs", func(t *testing.T, r *rig) {
		r.mixer.Running = func() bool { return false }
		r.start(peer)
		r.leave(nil)
		r.expectEvents("", "finish", "mix")
		if !r.stored().Has(r.id()) {
			t.Error("the server has left the roster")
		}
	})

	simulate(t, "stays if it cannot record that it is leaving", func(t *testing.T, r *rig) {
		r.must(r.Member.Open())
		r.start(peer)
		r.must(os.RemoveAll(r.Member.Dir))
		r.leave(nil)
		if !r.stored().Has(r.id()) {
			t.Error("the server has left, but would serve from its card after a restart")
		}
	})

	simulate(t, "raises the floor if its commit carries a call", func(t *testing.T, r *rig) {
		r.start(peer)
		r.Protocol.(managed).broadcasts.add(engine.Change{Method: "set_label"})
		r.leave(nil)
		if len(r.stored().LowWaterMark) == 0 {
			t.Error("models without the call are still admissible")
		}
	})
}

// releaseMessage tells an operator that a state directory may be deleted.
const releaseMessage = "its state directory is no longer needed"

// captureLog returns what the server will log. It must be called before attach.
func (r *rig) captureLog() *strings.Builder {
	log := new(strings.Builder)
	r.Member.Log = slog.New(slog.NewTextHandler(log, nil))
	return log
}

// leave calls Leave with a timeout, and returns how long that has taken.
func (r *rig) leave(obstacle error) time.Duration {
	ctx, cancel := context.WithTimeout(r.ctx, 5*time.Second)
	defer cancel()
	began := time.Now()
	r.Protocol.Leave(ctx, obstacle)
	return time.Since(began)
}

func TestFailedCommitIsNotRetriedEarly(t *testing.T) {
	simulate(t, "without a receipt", func(t *testing.T, r *rig) {
		r.disk.imported = true
		r.start(peer)
		r.failCalls()
		r.Protocol.Commit(r.ctx)

		time.Sleep(commitPause - time.Millisecond)
		if r.Protocol.CommitDue() {
			t.Error("a commit is due before the pause has ended")
		}
	})
}

func TestFailedBroadcastReturnsItsCause(t *testing.T) {
	simulate(t, "instead of its timeout", func(t *testing.T, r *rig) {
		r.start(peer)
		r.failCalls()
		_, err := r.Protocol.Broadcast(r.ctx, engine.Change{Method: "set_label"})
		r.expectError("Broadcast", err, errInjected)
	})

	simulate(t, "at once without a session", func(t *testing.T, r *rig) {
		r.mixer.Mix = func(context.Context, func(Round) []engine.Change) (Round, error) { return Round{}, coord.ErrNoSession }
		r.start(peer)

		began := time.Now()
		_, err := r.Protocol.Broadcast(r.ctx, engine.Change{Method: "set_label"})
		r.expectError("Broadcast", err, ErrNotBroadcast)
		r.expectError("Broadcast", err, coord.ErrNoSession)
		if waited := time.Since(began); waited != 0 {
			t.Errorf("Broadcast has waited %v", waited)
		}
	})
}

func TestLeaveIsRetried(t *testing.T) {
	for _, tc := range []struct {
		name  string
		setUp func(*rig)
		slow  bool // the server waits for failurePause
	}{
		{"after a failed read of the manifest", func(r *rig) { r.failRequest(readManifest, 1) }, true},
		{"after a failed listing under the master lock", func(r *rig) { r.failRequest(listServers, 2) }, true},
		{"sooner after a conflict", func(r *rig) { r.client.beforeWrite = func() { r.enroll(peer) } }, false},
	} {
		simulate(t, tc.name, func(t *testing.T, r *rig) {
			r.disk.updates = changes.VersionVector{ownRun: 5}
			r.start(peer)
			tc.setUp(r)
			if waited := r.leave(nil); (waited >= failurePause) != tc.slow {
				t.Errorf("Leave has taken %v, want a pause of %v: %t", waited, failurePause, tc.slow)
			}

			r.expectLowWaterMark("after Leave", 5)
			if r.stored().Has(r.id()) {
				t.Error("the server is still in the roster")
			}
		})
	}

	simulate(t, "without a commit while the server cannot catch up", func(t *testing.T, r *rig) {
		r.mixer.CatchUp = func(context.Context) error { return errInjected }
		r.start(peer)
		r.Status.Report(membership.Rejected)
		r.leave(nil)

		r.expectEvents("", "mix")
		if !r.stored().Has(r.id()) {
			t.Error("the server has left the roster with an obsolete model")
		}
	})
}

func TestBroadcastSucceedsIfItsCommitDoes(t *testing.T) {
	simulate(t, "although its client has gone", func(t *testing.T, r *rig) {
		r.start(peer)
		for range 32 { // a select chooses at random between the commit and the context
			ctx, cancel := context.WithCancel(r.ctx)
			r.client.beforeWrite = cancel
			_, err := r.Protocol.Broadcast(ctx, engine.Change{Method: "set_label"})
			r.expectError("Broadcast", err, nil)
		}
	})
}

func TestServerThatStaysInTheRosterWarns(t *testing.T) {
	for _, tc := range []struct {
		name     string
		setUp    func(*rig)
		obstacle error
		events   string
	}{
		{"if its commit fails", func(r *rig) {
			r.start(peer)
			r.failCalls()
		}, nil, "log WARN"},
		{"not as the only disk", func(r *rig) { r.start() }, nil, "log INFO"},
		{"not with an obstacle", func(r *rig) { r.start(peer) }, errInjected, "log INFO"},
		{"not without a state directory", func(r *rig) {
			r.useNoDisk()
			r.noteLog() // for the new member
			r.start()
		}, nil, ""},
	} {
		simulate(t, tc.name, func(t *testing.T, r *rig) {
			r.noteLog()
			tc.setUp(r)
			r.leave(tc.obstacle)
			r.expectEvents(tc.events, "log")
		})
	}
}
