package durable

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/format"
	"github.com/jubatus/jubatus-go/learner/disk/checkpoint"
	"github.com/jubatus/jubatus-go/learner/disk/journal"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/disk/replay"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/replica/positioned"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// pushing returns a call of push.
func pushing(text string) engine.Change {
	return engine.Change{Method: "push", N: 1, Args: mpack.AppendRaw(nil, text)}
}

// A replayed result of a MIX advances the version only if the model has all of it, including the calls that it carries.
func TestVersionAfterTheReplayOfAMix(t *testing.T) {
	const before, after, invalid = 1, 2, 0 // names of the model
	for name, test := range map[string]struct {
		fits    bool
		failure error
		carried string
		text    string
		name    uint64
	}{
		"the result fits":              {true, nil, "c", "c", after},
		"it does not fit":              {false, nil, "c", "", before},
		"it is damaged":                {true, mpack.ErrType, "c", "", invalid},
		"a call that it carries fails": {true, nil, unreplayable, "", invalid},
	} {
		t.Run(name, func(t *testing.T) {
			s := openServer(t, newDir(t), mixing)
			s.mix("") // which gives the model the name 1
			s.checkpointNow()
			s.locked(func() {
				s.Version.Name = after
				s.Committed(nil, false, changes.ModelVersion{Name: before}, []engine.Change{pushing(test.carried)})
			})
			succeed(t, s.Commit())

			put := func([]byte, bool) (bool, error) { return test.fits, test.failure }
			next := openServer(t, s.crash(), inCluster, func(o *Options) {
				o.Mixing = func(engine.Engine) Mixing { return Mixing{Put: put} }
			})

			next.expectText(test.text)
			if got := next.replica.Current().Name; got != test.name {
				t.Errorf("the model has the name %d, want %d", got, test.name)
			}
		})
	}
}

// A server skips the calls in the result of another model's MIX, because it gets that model again. A tool that reads the journal keeps them.
func TestCallsInAMixOfAnotherModel(t *testing.T) {
	s := openServer(t, newDir(t), mixing)
	s.locked(func() { s.Committed([]byte("+"), false, changes.ModelVersion{Name: 7}, []engine.Change{pushing("c")}) })
	succeed(t, s.Commit())

	openServer(t, s.crash(), mixing).expectText("")
	expectModel(t, s.crash(), "c", mixing)
}

// A restart in the middle of a MIX remembers the diff that was sent. Another process ends its checkpoint before the first one.
func TestRestartDuringAMix(t *testing.T) {
	first := openServer(t, newDir(t), mixing)
	first.Sent()
	first.push("a")
	first.Sent()
	first.push("b")
	succeed(t, first.Commit())

	other := newServer(t, first.crash(), mixing)
	succeed(t, other.Replay(t.Context()))
	other.expectText("")

	second := openServer(t, first.crash(), mixing)
	second.checkpointNow()
	second.mix("+")
	succeed(t, second.Flush(t.Context()))
	expectModel(t, second.crash(), "ab+", mixing)
}

// The replay marks a diff as sent between the same updates as before, and a result ends the MIX.
func TestReplayOfADiff(t *testing.T) {
	s := openServer(t, newDir(t), mixing)
	s.push("a")
	s.Sent()
	s.push("b")
	s.mix("+")

	next := newServer(t, s.crash(), mixing)
	next.restorer.mixing.Send = func() { next.notes.text += "|" }
	succeed(t, next.Open(t.Context()))

	next.expectText("a|b+")
	if next.diffSent.Load() {
		t.Error("the MIX is still open")
	}
}

// A call that a crash has interrupted is not completed by the end of a call in the next run.
func TestInterruptedCallStaysIncomplete(t *testing.T) {
	first := openServer(t, newDir(t))
	succeed(t, first.tryPush("interrupted", first.NextCall()))

	second := openServer(t, first.crash())
	call := second.NextCall()
	succeed(t, second.tryPush("a", call))
	second.Changed(engine.Change{Call: call})
	succeed(t, second.Commit())

	expectModel(t, second.crash(), "a")
}

// A server does not start if it cannot find out which changes its earlier runs have made.
func TestDamagedSegmentBeforeTheCheckpoint(t *testing.T) {
	dir := newDir(t)
	leaveModel(t, dir, "a")
	succeed(t, os.Truncate(files.Glob(dir, journalFiles+"*")[0], 0))

	if err := newServer(t, dir).Open(t.Context()); !errors.As(err, new(*journal.DamagedError)) {
		t.Errorf("Open returns %v", err)
	}
}

// A server does not start beside files of a later release, which it would take for damaged ones.
func TestFilesOfALaterRelease(t *testing.T) {
	for name, magic := range map[string]string{"journal-0000000000000009": "jubalog\x7f", "checkpoint-0000000000000009.state": "jubamem\x7f"} {
		dir := t.TempDir()
		succeed(t, os.WriteFile(filepath.Join(dir, name), []byte(magic), 0o600))

		if err := newServer(t, dir).Open(t.Context()); !errors.As(err, new(*format.LaterError)) {
			t.Errorf("beside %s, Open returns %v", name, err)
		}
	}
}

// A call that fails in the replay counts as lost unless it has failed before. Only a server keeps its record in a directory.
func TestLossesInTheReplay(t *testing.T) {
	for name, test := range map[string]struct {
		record func(*server)
		lost   int
	}{
		"a call that panics": {func(s *server) { s.push(fatal) }, 1},
		"a call that has failed before": {func(s *server) {
			c := engine.Call{N: 1, Args: mpack.NewReader(pushing(unreplayable).Args)}
			c.Begin(s.Model, service.Update)
			err := replay.Record(s, "push", 1, &c, func(c *engine.Call) error {
				c.Acquire()
				return mpack.ErrType
			})
			expectError(s.t, "the call", err, mpack.ErrType)
		}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			s := openServer(t, newDir(t))
			test.record(s)
			s.push("a")

			read := s.crash()
			expectModel(t, read, "a")
			if kept := files.Glob(read, "unreplayed-*"); len(kept) > 0 {
				t.Errorf("reading creates %q", kept)
			}

			next := openServer(t, s.crash())
			kept := files.Glob(next.Dir, "unreplayed-*")
			if lost := int(next.restorer.lostCalls.Load()); lost != test.lost || len(kept) != test.lost {
				t.Errorf("%d calls are lost, and %q are kept", lost, kept)
			}
		})
	}
}

// The positions in topics are restored from the journal, so that no consumer learns a record twice.
func TestReplayOfPositions(t *testing.T) {
	reached := positions.Map{"topic": {Offset: 7}}
	s := openServer(t, newDir(t))
	s.locked(func() { s.Changed(engine.Change{Method: positions.Set.Name, N: 1, Args: reached.Append(nil)}) })
	succeed(t, s.Commit())

	next := openServer(t, s.crash())
	if got := positioned.Wrap(next.Engine).Positions; got["topic"] != reached["topic"] {
		t.Errorf("the positions are %v", got)
	}
}

// A server does not start with a part of its journal, and leaves the directory for another attempt.
func TestInterruptedRestore(t *testing.T) {
	s := openServer(t, newDir(t))
	s.push("a")
	dir := s.crash()

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	expectError(t, "Open", newServer(t, dir).Open(ctx), context.Canceled)
	expectError(t, "Repeat", newServer(t, dir).Replay(ctx), context.Canceled)
	expectModel(t, dir, "a")

	if list, err := checkpoint.List(dir); err != nil || len(list) != 1 {
		t.Errorf("the checkpoints are %v: %v", list, err)
	}
}

// A server does not start if a record cannot be read, or has a method that its engine does not record.
func TestUnreadableRecords(t *testing.T) {
	for name, record := range map[string][]byte{
		"an invalid record":     {0xc1},
		"an unknown method":     appendRecordHeader(nil, &engine.Change{Method: "later"}),
		"an invalid result":     appendRecordHeader(nil, &engine.Change{Method: putDiff}),
		"a method of no engine": appendRecordHeader(nil, &engine.Change{Method: "load"}),
	} {
		s := openServer(t, newDir(t), mixing)
		s.journal.Append(record)
		succeed(t, s.Commit())

		if newServer(t, s.crash(), mixing).Open(t.Context()) == nil {
			t.Errorf("%s: the server starts", name)
		}
	}
}

// The directory of another type of server is refused, and is not taken for one with another configuration.
func TestDirectoryOfAnotherType(t *testing.T) {
	dir := newDir(t)
	leaveModel(t, dir, "a")

	s := newServer(t, dir, func(o *Options) { o.Service, _ = service.Lookup("weight") })
	if err := s.Open(t.Context()); !errors.As(err, new(*modelfile.Error)) {
		t.Errorf("Open returns %v", err)
	}
	expectModel(t, dir, "a")
}

// A checkpoint that cannot be loaded is renamed, so that it does not displace an intact one. Incomplete ones are deleted.
func TestUnloadableCheckpoints(t *testing.T) {
	origin := new(Origin).appendEncoded(nil)
	text := mpack.AppendRaw(nil, "wrong")
	for name, test := range map[string]struct{ model, state []byte }{
		"a model of another engine": {mpack.AppendUint(nil, 7), origin},
		"no origin":                 {text, nil},
		"a state of another engine": {text, mpack.AppendUint(origin, 7)},
	} {
		t.Run(name, func(t *testing.T) {
			s := openServer(t, newDir(t))
			s.push("a")
			dir := s.crash()
			system := modelfile.System{Type: s.Service.Type, Config: s.Text}
			succeed(t, checkpoint.Write(dir, 2, system, test.model, test.state))
			succeed(t, os.Mkdir(filepath.Join(dir, "next"), 0o700))

			next := openServer(t, dir)

			next.expectText("a")
			next.expectCheckpoints("after the restart", 1)
			_, err := os.Stat(next.childProcessDir())
			expectError(t, "a look at the other process's directory", err, fs.ErrNotExist)
		})
	}
}

// A directory without a checkpoint is not taken for a new one if its journal begins late.
func TestJournalWithoutItsBeginning(t *testing.T) {
	dir := t.TempDir()
	l, err := journal.Open(dir, 5, Process)
	succeed(t, err)
	succeed(t, l.Close())

	if err := newServer(t, dir).Open(t.Context()); !errors.As(err, new(*journal.DamagedError)) {
		t.Errorf("Open returns %v", err)
	}
}

// joining returns the option for a server whose cluster is in epoch 7, unless that cannot be found out.
func joining(failure error) func(*Options) {
	return func(o *Options) {
		inCluster(o)
		o.First = func(context.Context) (changes.ModelVersion, error) { return changes.ModelVersion{Epoch: 7}, failure }
	}
}

// A new directory begins in the cluster's epoch, and gets no checkpoint while that is unknown.
func TestFirstEpoch(t *testing.T) {
	dir := newDir(t)
	expectError(t, "Open", newServer(t, dir, joining(context.Canceled)).Open(t.Context()), context.Canceled)

	first := openServer(t, dir, joining(nil))
	first.push("a")
	second := openServer(t, first.crash(), inCluster)

	if epoch := second.replica.Current().Epoch; epoch != 7 {
		t.Errorf("the epoch is %d", epoch)
	}
	if !first.Fresh() || second.Fresh() {
		t.Errorf("Fresh is %t, and %t after an update and a restart", first.Fresh(), second.Fresh())
	}
}

// A standalone server's model joins a cluster as an imported one. It is set aside, because the cluster's model replaces it without a replay.
func TestMoveIntoACluster(t *testing.T) {
	dir := newDir(t)
	leaveModel(t, dir, "a")
	unknownEpoch := newServer(t, newDir(t), joining(context.Canceled))
	leaveModel(t, unknownEpoch.Dir, "a")
	expectError(t, "Open without the cluster's epoch", unknownEpoch.Open(t.Context()), context.Canceled)

	s := openServer(t, dir, joining(nil))
	if epoch := s.replica.Current().Epoch; epoch != 7 || !s.Imported() {
		t.Errorf("the epoch is %d, and Imported is %t", epoch, s.Imported())
	}
	s.push("b")
	openServer(t, s.crash(), inCluster).expectText("ab")

	succeed(t, s.takeOther(changes.ModelVersion{Epoch: 7}))
	s.expectText("other:b")
	kept := files.Glob(dir, unmergedPrefix+"*")
	if len(kept) != 1 || s.Imported() {
		t.Fatalf("%q are kept, and Imported is %t", kept, s.Imported())
	}
	expectModel(t, kept[0], "a")
}

// A model that leaves its cluster forgets its version. Nothing replaces it, so it is not set aside.
func TestMoveOutOfACluster(t *testing.T) {
	dir := newDir(t)
	leaveModel(t, dir, "a", joining(nil))

	s := openServer(t, dir)

	s.expectText("a")
	kept := files.Glob(dir, unmergedPrefix+"*")
	if epoch := s.replica.Current().Epoch; epoch != 0 || len(kept) > 0 {
		t.Errorf("the epoch is %d, and %q are kept", epoch, kept)
	}
}
