package durable

import (
	"context"
	"errors"
	"os"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/learner/disk/journal"
	"github.com/jubatus/jubatus-go/learner/engine"
)

// keeper is an engine that keeps its own data when it takes the model of another server.
type keeper struct{ *notes }

func (keeper) KeepsOwn() {}

// comparer is an engine that repairs its data from other servers.
type comparer struct{ *notes }

func (comparer) Rejoin(*engine.Call) error { return nil }

// comparingKeeper is both a keeper and a comparer.
type comparingKeeper struct{ comparer }

func (comparingKeeper) KeepsOwn() {}

// The options for these engines. plain changes nothing.
func plain(*Options)                 {}
func keeping(o *Options)             { o.Engine = keeper{o.Engine.(*notes)} }
func comparing(o *Options)           { o.Engine = comparer{o.Engine.(*notes)} }
func keepingAndComparing(o *Options) { o.Engine = comparingKeeper{comparer{o.Engine.(*notes)}} }

// takeOther takes the model "other:" with a version from another server.
func (s *server) takeOther(version changes.ModelVersion) error {
	_, err := s.Take(s.t.Context(), func() {
		s.locked(func() {
			s.notes.text = "other:"
			*s.Version = version
		})
	})
	return err
}

// After it has taken another model, a server replays its updates, keeps them, or clears them, as its engine and the epoch demand.
func TestTakeByEngine(t *testing.T) {
	for name, test := range map[string]struct {
		engine             func(*Options)
		supervised, joined bool
		clears             uint64 // of the other model
		want               string
	}{
		"a comparer":                        {engine: comparing, want: "other:a"},
		"a running server of an agent":      {engine: plain, supervised: true, joined: true, want: "other:a"},
		"a keeper":                          {engine: keeping, want: "other:"},
		"a keeper that has missed a clear":  {engine: keeping, clears: 1, want: ""},
		"a keeper that compares":            {engine: keepingAndComparing, clears: 1, want: "other:"},
		"a running keeper":                  {engine: keeping, joined: true, clears: 1, want: ""},
		"a starting keeper of an agent":     {engine: keeping, supervised: true, clears: 1, want: ""},
		"a running keeper of an agent":      {engine: keeping, supervised: true, joined: true, clears: 1, want: "other:"},
		"an engine that has missed a clear": {engine: plain, clears: 1, want: "other:"},
	} {
		simulate(t, name, func(t *testing.T) {
			var s *server
			if test.supervised {
				s = openSupervised(t, inCluster, test.engine)
			} else {
				s = openServer(t, newDir(t), inCluster, test.engine)
			}
			s.push("a")
			if test.joined {
				s.mix("+")
			}

			succeed(t, s.takeOther(changes.ModelVersion{Name: 9, Epoch: test.clears}))

			if version := s.replica.Current(); version.Name != 9 || version.Epoch != test.clears {
				t.Errorf("the version is %+v", version)
			}
			s.expectText(test.want)
			expectModel(t, s.crash(), test.want, inCluster)
		})
	}
}

// A model that is taken gets exactly the updates that it lacks and that are still valid, whatever has happened to the journal.
func TestTakeAfterEarlierEvents(t *testing.T) {
	for name, test := range map[string]struct {
		between func(*server) // the updates "a" and "b"
		want    string
	}{
		"a MIX": {func(s *server) {
			s.Sent()
			s.mix("+")
		}, "other:ab"},
		"a checkpoint":   {(*server).checkpointNow, "other:ab"},
		"a load":         {func(s *server) { succeed(s.t, s.load("loaded")) }, "other:b"},
		"a missed clear": {func(s *server) { succeed(s.t, s.takeOther(changes.ModelVersion{Epoch: 1})) }, "other:b"},
		"a clear by a client": {func(s *server) {
			s.locked(func() { s.Changed(engine.Change{Method: clearMethod}) })
		}, "other:b"},
		"a gap in the journal": {func(s *server) {
			_ = s.setChangeRefusalReason(syscall.EIO)
			s.checkpointNow()
		}, "other:ab"},
		"the deletion of the first segment": {func(s *server) {
			s.push("x")
			s.checkpointNow()
			s.push("-")
			s.checkpointNow()
		}, "other:-b"},
	} {
		simulate(t, name, func(t *testing.T) {
			s := openServer(t, newDir(t), mixing)
			s.push("a")
			test.between(s)
			s.push("b")

			succeed(t, s.takeOther(changes.ModelVersion{Epoch: s.Version.Epoch}))
			s.expectText(test.want)
		})
	}
}

// The updates of each run are counted separately, so a model can lack some of an early run and have all of a later one.
func TestTakeAfterRestarts(t *testing.T) {
	first := openServer(t, newDir(t), inCluster)
	first.push("a", "b")
	second := openServer(t, first.crash(), inCluster)
	second.push("c", "d")
	third := openServer(t, second.crash(), inCluster)
	third.push("e", "f")

	succeed(t, third.takeOther(changes.ModelVersion{Changes: changes.VersionVector{first.incarnationID: 1, second.incarnationID: 2, third.incarnationID: 1}}))
	third.expectText("other:bf")
}

// Take fails if the journal has lost updates that the other model lacks. The next clear or load ends the ban on checkpoints.
func TestTakeWithADamagedJournal(t *testing.T) {
	for name, test := range map[string]struct {
		damage func(segment string) error // of the second one, which has the records 2 and 3
		repair func(*server) error
	}{
		"a missing segment": {os.Remove, func(s *server) error { return s.Clear(s.t.Context(), 1) }},
		"a missing record": {func(segment string) error {
			info, err := os.Stat(segment)
			if err != nil {
				return err
			}
			return os.Truncate(segment, info.Size()-1)
		}, func(s *server) error { return s.load("") }},
	} {
		simulate(t, name, func(t *testing.T) {
			s := openServer(t, newDir(t), inCluster)
			for _, texts := range [][]string{{"a"}, {"b", "c"}} {
				s.push(texts...)
				_, err := s.journal.Cut()
				succeed(t, err)
			}
			succeed(t, test.damage(files.Glob(s.Dir, journalFiles+"*")[1]))

			if err := s.takeOther(changes.ModelVersion{}); !errors.As(err, new(*journal.DamagedError)) {
				t.Errorf("Take returns %v", err)
			}
			expectError(t, "Flush", s.Flush(t.Context()), errIncomplete)

			succeed(t, test.repair(s))
			succeed(t, s.Flush(t.Context()))
		})
	}
}

// A server takes no other model while some of its updates are only in memory, because it could not replay them.
func TestTakeOnAFullDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openServer(t, newDir(t), inCluster)
		s.fill(journalFiles)
		expectError(t, "an update", s.tryPush("a", 0), syscall.ENOSPC)

		expectError(t, "Take", s.takeOther(changes.ModelVersion{}), syscall.ENOSPC)
		s.expectText("a")
	})
}

// If the checkpoint of a model that was taken has failed, Flush succeeds only after it has written one.
func TestFlushAfterTake(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openServer(t, newDir(t), inCluster)
		free := s.fill(checkpointFiles)
		succeed(t, s.takeOther(changes.ModelVersion{}))
		expectError(t, "Flush", s.Flush(t.Context()), syscall.ENOSPC)

		free()
		succeed(t, s.Flush(t.Context()))
		expectModel(t, s.crash(), "other:", inCluster)
	})
}

// A keeper drops its data if the low-water mark shows that it has missed a clear, and in no other case.
func TestClearOutdated(t *testing.T) {
	mark := func(epoch uint64, err error) func(*Options) {
		return func(o *Options) {
			o.LowWaterMark = func(context.Context) (changes.LowWaterMark, error) { return changes.LowWaterMark{Epoch: epoch}, err }
		}
	}
	for name, test := range map[string]struct {
		engine, lowWaterMark func(*Options)
		failure              error
		want                 string
	}{
		"a missed clear":   {keeping, mark(1, nil), nil, ""},
		"the same epoch":   {keeping, mark(0, nil), nil, "a"},
		"no floor":         {keeping, plain, nil, "a"},
		"an unknown floor": {keeping, mark(1, context.DeadlineExceeded), context.DeadlineExceeded, "a"},
		"another engine":   {plain, mark(1, nil), nil, "a"},
	} {
		t.Run(name, func(t *testing.T) {
			s := openServer(t, newDir(t), test.engine, test.lowWaterMark)
			s.push("a")

			expectError(t, "ClearOutdated", s.ClearOutdated(t.Context()), test.failure)
			s.expectText(test.want)
			expectModel(t, s.crash(), test.want)
		})
	}
}

// versioned is an engine with a mixable that counts how often its version was reset.
type versioned struct {
	*notes
	mixable *resetCounter
}

func (v versioned) Mixables() []engine.Mixable { return []engine.Mixable{v.mixable} }

type resetCounter struct {
	engine.Mixable
	resets int
}

func (c *resetCounter) ResetVersion() { c.resets++ }

func (c *resetCounter) option(o *Options) { o.Engine = versioned{o.Engine.(*notes), c} }

// A clear is replayed with its epoch. It resets the versions of the mixables only if it has done so when it was made.
func TestReplayOfClear(t *testing.T) {
	for name, test := range map[string]struct {
		clear  func(*server)
		epoch  uint64
		resets int
	}{
		"by the manifest": {func(s *server) { succeed(s.t, s.Clear(s.t.Context(), 7)) }, 7, 1},
		"by a client": {func(s *server) {
			s.locked(func() { s.Changed(engine.Change{Method: clearMethod}) })
			succeed(s.t, s.Commit())
		}, 1, 0},
	} {
		t.Run(name, func(t *testing.T) {
			var live, replayed resetCounter
			s := openServer(t, newDir(t), live.option)
			s.push("a")
			test.clear(s)

			next := openServer(t, s.crash(), replayed.option)
			next.expectText("")
			if epoch := next.replica.Current().Epoch; epoch != test.epoch {
				t.Errorf("the epoch is %d, want %d", epoch, test.epoch)
			}
			if live.resets != test.resets || replayed.resets != test.resets {
				t.Errorf("%d resets are replayed as %d, want %d", live.resets, replayed.resets, test.resets)
			}
		})
	}
}

var errStuck = errors.New("the model cannot be cleared")

// stuckKeeper is a keeper whose method clear fails.
type stuckKeeper struct{ keeper }

func (s stuckKeeper) Handlers() map[string]engine.Handler {
	return map[string]engine.Handler{"push": s.push, "clear": func(*engine.Call) error { return errStuck }}
}

// A model that has data of an earlier epoch gets no checkpoint until they are really cleared.
func TestFailedClear(t *testing.T) {
	s := openServer(t, newDir(t), inCluster, func(o *Options) { o.Engine = stuckKeeper{keeper{o.Engine.(*notes)}} })
	s.push("a")

	expectError(t, "Take", s.takeOther(changes.ModelVersion{Epoch: 1}), errStuck)
	expectError(t, "Clear", s.Clear(t.Context(), 1), errStuck)
	expectError(t, "Flush", s.Flush(t.Context()), errIncomplete)
}

// A model that was cleared or replaced is no longer the imported one, and no longer waits for the result of a MIX.
func TestStateOfAReplacedModel(t *testing.T) {
	for name, replace := range map[string]func(*server) error{
		"a clear": func(s *server) error { return s.Clear(t.Context(), 1) },
		"a load":  func(s *server) error { return s.load("") },
		"a take":  func(s *server) error { return s.takeOther(changes.ModelVersion{}) },
	} {
		s := openServer(t, newDir(t), mixing)
		s.modelImported.Store(true)
		s.Sent()

		succeed(t, replace(s))
		if s.Imported() || s.diffSent.Load() {
			t.Errorf("after %s, the model is imported: %t; a MIX is open: %t", name, s.Imported(), s.diffSent.Load())
		}
	}
}
