package learner

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/disktest"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// fleet is a cluster under a simulated clock, whose servers leave when they stop.
type fleet struct {
	*testing.T
	service *coordtest.Fake
	store   manifest.Store
	saves   string
}

func simulateFleet(t *testing.T, test func(*fleet)) {
	nettest.Simulate(t, func(t *testing.T) { test(newFleet(t)) })
}

func newFleet(t *testing.T) *fleet {
	f := &fleet{T: t, service: newService(t, perceptron), saves: t.TempDir()}
	c := f.service.Open()
	t.Cleanup(func() { c.Close() })
	f.store = manifest.Store{Coordinator: c, Type: "classifier", Name: "test"}
	return f
}

func (f *fleet) dir() string { return filepath.Join(f.TempDir(), "state") }

func (f *fleet) prepare(state string, change ...func(*Options)) *running {
	return prepareMember(f.T, f.service, append([]func(*Options){func(o *Options) {
		o.State, o.DataDir, o.DrainTimeout = state, f.saves, 13*time.Second
	}}, change...)...)
}

// start starts a server, and waits until it is ready.
func (f *fleet) start(state string, change ...func(*Options)) *running {
	f.Helper()
	r := f.prepare(state, change...)
	r.run(f.T)
	poll.Until(f.T, "the server is ready", func() bool { return r.admission.checkReady() == nil })
	time.Sleep(time.Second) // for a commit that its start has asked for
	return r
}

// waiting starts a server that must not serve, and says how to resolve that.
func (f *fleet) waiting(state string) *running {
	f.Helper()
	r := f.prepare(state)
	r.run(f.T)
	if _, failure := r.call(f.T, "get_labels", ""); !strings.HasPrefix(failure, service.NotReady) || !strings.Contains(failure, "--accept_loss") {
		f.Fatalf("get_labels: %q\n%s", failure, r.log)
	}
	return r
}

func (f *fleet) manifest() manifest.Manifest {
	f.Helper()
	r, err := f.store.Read(f.Context())
	if err != nil {
		f.Fatal(err)
	}
	return r.Manifest
}

func (f *fleet) expect(want string, servers ...*running) {
	f.Helper()
	for _, r := range servers {
		if got := r.labels(f.T); got != want {
			f.Errorf("labels %s, want %s\n%s", got, want, r.log)
		}
	}
}

// asideIn returns the labels of the only model that is set aside with a pattern.
func (f *fleet) asideIn(pattern string) string {
	f.Helper()
	dirs := goldentest.Glob(f.T, pattern)
	if len(dirs) != 1 {
		f.Fatalf("%s: %v", pattern, dirs)
	}
	other := newFleet(f.T)
	state := CopyState(f.T, dirs[0])
	if err := os.RemoveAll(filepath.Join(state, "member.json")); err != nil {
		f.Fatal(err)
	}
	return other.start(state, func(o *Options) { o.CompatibilityMode = true }).labels(f.T)
}

func TestLeaving(t *testing.T) {
	simulateFleet(t, func(f *fleet) {
		a, b, c := f.start(f.dir()), f.start(f.dir()), f.start(f.dir())
		stale := CopyState(f.T, c.opts.State)
		a.train(f.T, "a", "x", 1)
		for i, r := range []*running{a, b, c} {
			r.stop(f.T)
			if left := r.log.count("its state directory is no longer needed") == 1; left != (i < 2) || len(f.manifest().Roster) != max(2-i, 1) {
				f.Fatalf("server %d has left: %t, roster %v\n%s", i, left, f.manifest().Roster, r.log)
			}
		}
		old := f.waiting(stale)
		// The second server has had nothing to add, so the first one's disk is still good enough.
		f.expect("[{a 1}]", f.start(a.opts.State), old)
	})
}

// The low-water mark demands nothing yet, but an empty model would be a wrong answer.
func TestNewServerWaitsForMembers(t *testing.T) {
	simulateFleet(t, func(f *fleet) {
		a := f.start(f.dir())
		a.train(f.T, "a", "x", 1)
		state := a.kill(f.T)
		if mark := f.manifest().LowWaterMark; len(mark) > 0 {
			f.Fatalf("floor %v", mark)
		}
		first, second := f.waiting(f.dir()), f.waiting("")
		a = f.start(state)
		shared(f.T, []*running{a, first, second})
		f.expect("[{a 1}]", a, first, second)
	})
}

// A cluster without disks starts again although its loaded model is gone.
func TestFloorWithoutDisks(t *testing.T) {
	simulateFleet(t, func(f *fleet) {
		a := f.start("")
		a.train(f.T, "a", "x", 1)
		a.must(f.T, "save", "", "one")
		a.must(f.T, "load", "", "one")
		b := f.start("")
		f.expect("[{a 1}]", b)
		a.stop(f.T)
		b.stop(f.T)
		f.expect("[]", f.start(""))
		if roster := f.manifest().Roster; len(roster) != 1 {
			f.Errorf("roster %v", roster)
		}
	})
}

// Each server's file has updates that it had not shared when it was saved.
func TestLoadOfAllServers(t *testing.T) {
	simulateFleet(t, func(f *fleet) {
		servers := []*running{f.start(f.dir()), f.start(f.dir()), f.start("")}
		for i, r := range servers {
			r.train(f.T, fmt.Sprint("s", i), "x", 1)
			r.must(f.T, "save", "", "all")
		}
		servers[0].train(f.T, "later", "x", 1)
		shared(f.T, servers)
		for _, r := range servers { // as jubactl does
			r.must(f.T, "load", "", "all")
			f.expect("[{s0 1} {s1 1} {s2 1}]", servers...)
		}
		if m := f.manifest(); m.Uncommitted || len(m.LowWaterMark) < 2 {
			f.Errorf("the result is not committed: %s", m.Text())
		}
		if got := f.asideIn(filepath.Join(servers[0].opts.State, "previous-*")); got != "[{later 1} {s0 1} {s1 1} {s2 1}]" {
			f.Errorf("before the load: %s", got)
		}
	})
}

// A server that cannot write the checkpoint of a loaded model finishes the load after a crash.
func TestLoadIsFinished(t *testing.T) {
	simulateFleet(t, func(f *fleet) {
		a := f.start(f.dir())
		a.train(f.T, "saved", "x", 1)
		a.must(f.T, "save", "", "one")
		a.train(f.T, "later", "x", 1)
		defer disktest.Fill(filepath.Join(a.opts.State, "checkpoint-"))()
		a.must(f.T, "load", "", "one")
		f.expect("[{saved 1}]", f.start(a.kill(f.T)))
	})
}

// Without that checkpoint, the staged file is the only copy on disk. A further load that fails must not delete it.
func TestFailedLoadKeepsAnUnfinishedOne(t *testing.T) {
	simulateFleet(t, func(f *fleet) {
		a := f.start(f.dir())
		a.train(f.T, "saved", "x", 1)
		a.must(f.T, "save", "", "one")
		a.train(f.T, "later", "x", 1)
		a.must(f.T, "save", "", "two")
		defer disktest.Fill(filepath.Join(a.opts.State, "checkpoint-"))()
		a.must(f.T, "load", "", "one")

		defer disktest.Fill(filepath.Join(a.opts.State, "staged-"))()
		if _, failure := a.call(f.T, "load", "", "two"); failure == "" {
			f.Error("a load succeeds although its model cannot be staged")
		}
		f.expect("[{saved 1}]", f.start(a.kill(f.T)))
	})
}

// A load that waits for the master's lock does not keep its server from stopping.
func TestLoadEndsWithItsServer(t *testing.T) {
	simulateFleet(t, func(f *fleet) {
		a := f.start(f.dir())
		a.must(f.T, "save", "", "one")
		holdLock(f.T, f.store.Coordinator)
		time.AfterFunc(time.Second, a.cancel)
		began := time.Now()
		if _, failure := a.call(f.T, "load", "", "one"); failure == "" || time.Since(began) > 2*time.Second {
			f.Errorf("load: %q after %v", failure, time.Since(began))
		}
	})
}

func TestModelsAreSetAside(t *testing.T) {
	simulateFleet(t, func(f *fleet) {
		a, b := f.start(f.dir()), f.start(f.dir())
		a.train(f.T, "old", "x", 1)
		a.mix(f.T)
		b.coordinator.Cut()
		b.coordinator.Expire()
		for range 3 { // as a proxy's call does on three servers
			a.must(f.T, "clear", "")
		}
		b.train(f.T, "cut off", "x", 1)
		b.coordinator.Heal()
		time.Sleep(time.Second)
		f.expect("[]", a, b)
		if got := f.asideIn(filepath.Join(a.opts.State, "previous-*")); got != "[{old 1}]" {
			f.Errorf("before the clear: %s", got)
		}
		if got := f.asideIn(filepath.Join(b.opts.State, "unmerged-*")); got != "[{cut off 1} {old 1}]" {
			f.Errorf("of the server that was cut off: %s", got)
		}
		b.log.inOrder(f.T, "WARN the cluster has begun epoch", "is set aside in "+b.opts.State)
		for range 4 {
			a.train(f.T, "again", "x", 1)
			a.must(f.T, "clear", "")
			time.Sleep(time.Second)
		}
		if kept := goldentest.Glob(f.T, filepath.Join(a.opts.State, "previous-*")); len(kept) != 2 {
			f.Errorf("kept %v", kept)
		}
	})
}

func TestAcceptedLossKeepsReturningModel(t *testing.T) {
	simulateFleet(t, func(f *fleet) {
		a := f.start(f.dir())
		a.train(f.T, "lost", "x", 1)
		a.must(f.T, "save", "", "one")
		a.must(f.T, "load", "", "one")
		state := a.kill(f.T)
		b := f.start(f.dir(), func(o *Options) { o.AcceptLoss = true })
		b.train(f.T, "new", "x", 1)
		b.mix(f.T)
		f.expect("[{new 1}]", b, f.start(state))
		if got := f.asideIn(filepath.Join(state, "unmerged-*")); got != "[{lost 1}]" {
			f.Errorf("set aside: %s", got)
		}
	})
}

func TestDirectoryInRosterIsPreferred(t *testing.T) {
	simulateFleet(t, func(f *fleet) {
		folder := f.TempDir()
		first, second := defaultState(filepath.Join(folder, "1")), defaultState(filepath.Join(folder, "2"))
		a, b := f.start("", first), f.start("", second)
		a.stop(f.T)
		b.train(f.T, "b", "x", 1)
		b.stop(f.T)
		a = f.start("", first)
		f.expect("[{b 1}]", a)
		f.expect("[{b 1}]", f.start("", second))
	})
}

func TestDirectoryOfOtherCluster(t *testing.T) {
	simulateFleet(t, func(f *fleet) {
		test := newFleet(f.T)
		r := test.start(f.dir())
		r.train(f.T, "test", "x", 1)
		r.must(f.T, "clear", "")
		r.train(f.T, "test", "x", 1)
		r.stop(f.T)
		state := r.opts.State

		// A directory that the user has chosen continues its cluster in an empty service.
		moved := newFleet(f.T)
		moved.expect("[{test 1}]", moved.start(CopyState(f.T, state)))

		live := f.start(f.dir())
		live.train(f.T, "live", "x", 1)
		refused := f.prepare(state)
		refused.fails(f.T)
		refused.log.inOrder(f.T, "belongs to another cluster")
		f.expect("[{live 1}]", f.start("", defaultState(state)), live)
		if got := f.asideIn(state + ".old"); got != "[{test 1}]" {
			f.Errorf("set aside: %s", got)
		}
	})
}

// A directory of a cluster that was deleted does not replace the model of its successor.
func TestDirectoryOfDeletedCluster(t *testing.T) {
	simulateFleet(t, func(f *fleet) {
		old := defaultState(f.dir())
		r := f.start("", old)
		r.must(f.T, "clear", "")
		r.train(f.T, "old", "x", 1)
		r.stop(f.T)
		c := f.store.Coordinator
		if err := errors.Join(coord.DeleteConfig(f.Context(), c, "classifier", "test"),
			coord.WriteConfig(f.Context(), c, "classifier", "test", []byte(perceptron))); err != nil {
			f.Fatal(err)
		}
		next := f.start(f.dir())
		next.train(f.T, "new", "x", 1)
		f.expect("[{new 1}]", f.start("", old), next)
	})
}

func TestClonedDirectory(t *testing.T) {
	simulateFleet(t, func(f *fleet) {
		a := f.start(f.dir())
		clone := f.prepare(CopyState(f.T, a.opts.State))
		clone.fails(f.T)
		clone.log.inOrder(f.T, "is a copy of that of the server "+a.addr())
	})
}

// A new server that starts first after a restore knows nothing of the cluster.
func TestNewServerJoinsRestoredCluster(t *testing.T) {
	simulateFleet(t, func(f *fleet) {
		a := f.start(f.dir())
		a.must(f.T, "clear", "")
		a.train(f.T, "old", "x", 1)
		state := a.kill(f.T)
		if _, err := f.store.Coordinator.Set(f.Context(), f.store.Path(), nil); err != nil {
			f.Fatal(err)
		}
		b := f.start(f.dir())
		a = f.start(state)
		shared(f.T, []*running{a, b})
		f.expect("[{old 1}]", a, b)
	})
}

// A restore of the coordination service empties the record.
func TestManifestIsRestored(t *testing.T) {
	simulateFleet(t, func(f *fleet) {
		a, b := f.start(f.dir()), f.start(f.dir())
		a.train(f.T, "old", "x", 1)
		a.mix(f.T)
		missed := b.kill(f.T)
		a.must(f.T, "clear", "")
		a.train(f.T, "new", "x", 1)
		current := a.kill(f.T)
		if _, err := f.store.Coordinator.Set(f.Context(), f.store.Path(), nil); err != nil {
			f.Fatal(err)
		}
		b, a = f.start(missed), f.start(current)
		shared(f.T, []*running{a, b})
		f.expect("[{new 1}]", a, b)
	})
}

func TestStartWithoutCoordination(t *testing.T) {
	simulateFleet(t, func(f *fleet) {
		a, b := f.start(f.dir()), f.start(f.dir())
		a.train(f.T, "before", "x", 1)
		a.stop(f.T) // and leaves
		member := b.kill(f.T)
		f.service.Stop()
		offline := func(state string) *running {
			r := f.prepare(state, func(o *Options) {
				connect := o.Connect
				o.Connect = func(ctx context.Context) (coord.Coordinator, error) {
					c, _ := connect(ctx)
					ctx, cancel := context.WithTimeout(ctx, time.Minute)
					defer cancel()
					return c, c.CheckSession(ctx)
				}
			})
			ctx, cancel := context.WithCancel(context.Background())
			r.cancel, r.client = cancel, r.dial(f.T)
			go func() { r.result <- r.Run(ctx) }()
			f.Cleanup(func() { r.stop(f.T) })
			return r
		}
		b = offline(member)
		f.expect("[{before 1}]", b)
		b.train(f.T, "offline", "x", 1)
		time.Sleep(2 * time.Minute)
		a = offline(a.opts.State)
		if _, failure := a.call(f.T, "get_labels", ""); !strings.Contains(failure, "waiting for the coordination service") || b.admission.checkReady() != nil {
			f.Errorf("the server that has left: %q; the member: %v", failure, b.admission.checkReady())
		}
		if _, failure := b.call(f.T, "clear", ""); !strings.Contains(failure, "coordination service") {
			f.Errorf("clear: %q", failure)
		}
		f.service.Start()
		time.Sleep(time.Second)
		shared(f.T, []*running{a, b})
		f.expect("[{before 1} {offline 1}]", a, b)
	})
}

func TestStartOnFullDisk(t *testing.T) {
	simulateFleet(t, func(f *fleet) {
		a := f.start(f.dir())
		a.train(f.T, "a", "x", 1)
		a.mix(f.T)
		state := a.kill(f.T)
		free := disktest.Fill(state)
		defer free()
		a = f.start(state)
		f.expect("[{a 1}]", a)
		if _, failure := a.call(f.T, "train", "", []any{}); !strings.HasSuffix(failure, service.NotExecuted) {
			f.Errorf("train: %q", failure)
		}
		free()
		time.Sleep(time.Second)
		a.train(f.T, "b", "x", 1)
		f.expect("[{a 1} {b 1}]", f.start(a.kill(f.T)))
	})
}

// A manifest replaces the low-water mark when the last server without support has gone, and demands the model.
func TestUpgradeToManifest(t *testing.T) {
	simulateFleet(t, func(f *fleet) {
		earlier := func(o *Options) { o.CompatibilityMode = true }
		old := f.start(f.dir(), earlier)
		old.train(f.T, "loaded", "x", 1)
		old.must(f.T, "save", "", "one")
		old.must(f.T, "load", "", "one")
		a := f.start(f.dir())
		if !f.manifest().Legacy {
			f.Fatal("there is a manifest although a server does not support it")
		}
		old.stop(f.T)
		time.Sleep(time.Second)
		if m := f.manifest(); m.Legacy || m.Uncommitted || m.Epoch.Number != 1 || len(m.LowWaterMark) == 0 || len(m.Roster) != 1 {
			f.Errorf("manifest %s", m.Text())
		}
		f.expect("[{loaded 1}]", a, f.start(old.opts.State))
	})
}

// A server that is not serving executes only calls that do not depend on its model, or replace it.
func TestKindsOfCalls(t *testing.T) {
	for _, test := range []struct {
		typ, method string
		want        lifecycle.Call
	}{
		{"classifier", "get_status", lifecycle.Status}, {"classifier", "load", lifecycle.Control}, {"graph", "create_node_here", lifecycle.Control},
		{"classifier", "classify", lifecycle.Query}, {"classifier", "save", lifecycle.Query}, {"classifier", "set_label", lifecycle.Broadcast},
		{"classifier", "train", lifecycle.Update}, {"bandit", "select_arm", lifecycle.Update}, {"recommender", "update_row", lifecycle.OwnedUpdate},
	} {
		svc, _ := service.Lookup(test.typ)
		if m, ok := svc.Method(test.method); !ok || callKindOf(svc, m) != test.want {
			t.Errorf("%s of %s is not of kind %d", test.method, test.typ, test.want)
		}
	}
}
