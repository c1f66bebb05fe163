package wanted

import (
	"context"
	"os"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/rpc"
)

// stagingTransfer is a Transfer whose servers follow the manifest. Each load begins an epoch.
type stagingTransfer struct {
	Transfer
	*effects
	store  manifest.Store
	staged func() error // gives the result of Stage, unless it is nil
}

func (s stagingTransfer) Hold(ctx context.Context, _, _ string) (string, error) {
	now, err := s.store.Read(ctx)
	return now.Hold, err
}

func (s stagingTransfer) Stage(context.Context, manifest.Store, string, string) error {
	err := s.add("stage")
	if s.staged != nil {
		return s.staged()
	}
	return err
}

func (s stagingTransfer) Load(ctx context.Context, store manifest.Store, _, _ string) error {
	if err := s.add("load"); err != nil {
		return err
	}
	_, err := store.Update(ctx, func(m manifest.Manifest, _ manifest.Servers) (manifest.Manifest, error) {
		m.Epoch.Number++
		return m, nil
	})
	return err
}

func (stagingTransfer) Close() {}

// The numbers that a keepingHistory gives to versions.
const (
	importedVersion = 3
	undoVersion     = 4
)

// keepingHistory is a History that only records its new versions.
type keepingHistory struct {
	History
	*effects
}

func (h keepingHistory) Keep(_ context.Context, _ coord.Coordinator, _ string, r versions.Request) (activity.Version, error) {
	return activity.Version{Number: undoVersion}, h.add("keep before %s", r.Cause)
}

func (h keepingHistory) Import(context.Context, coord.Coordinator, string, Source) (activity.Version, error) {
	return activity.Version{Number: importedVersion}, h.add("import")
}

// loading returns the situation of a model that keeps versions, and whose active server and source are on the machine b.
func loading(source Source) situation {
	source.File = "F"
	source.Machine = "b"
	m := Model{Servers: 1, Machines: placedOn("b"), Source: &source, Versions: Versions{ID: "H", Policy: versions.Default}}
	return situation{model: m, members: "b", active: "b"}
}

// equip connects the machine b, and gives its reconciler what it needs for sources. staged is as in stagingTransfer.
func (x *site) equip(staged func() error) {
	x.connect("b")
	x.reconciler.Transfer = stagingTransfer{effects: x.effects, store: x.store, staged: staged}
	x.reconciler.History = keepingHistory{effects: x.effects}
}

func (x *site) hold(file string) { x.changeManifest(func(m *manifest.Manifest) { m.Hold = file }) }

// The record says what a load has done, and which version has the model that it has replaced.
func TestLoadKeepsTheReplacedModel(t *testing.T) {
	const keep = "keep before " + versions.Load
	replace := Source{Replace: true}
	undoable := Source{File: "F", Epoch: 1, Undo: undoVersion}
	rolledBack := []string{"stage", "load", "keep before " + versions.Rollback}

	for name, test := range map[string]struct {
		source  Source
		change  func(*situation)
		failing string

		want            []string
		loaded          Source // without its texts
		noUndo, refused bool
	}{
		"a load":                           {source: replace, want: []string{"stage", "load", keep}, loaded: undoable},
		"a rollback":                       {source: Source{Replace: true, Version: 2}, want: rolledBack, loaded: Source{File: "F", Epoch: 1, Undo: undoVersion, Version: 2}},
		"a rollback to a file":             {source: Source{Replace: true, Rollback: true}, want: rolledBack, loaded: Source{File: "F", Epoch: 1, Undo: undoVersion, Rollback: true}},
		"the file is refused":              {source: replace, failing: "stage", want: []string{"stage"}, loaded: Source{File: "F"}, refused: true},
		"the disk is full":                 {source: replace, failing: keep, want: []string{"stage", "load", keep}, loaded: Source{File: "F", Epoch: 1}, noUndo: true},
		"the hold was cleared":             {source: Source{Replace: true, Begun: true}, loaded: Source{File: "F"}, refused: true},
		"a new configuration was given up": {source: Source{Replace: true, Begun: true, Config: "next"}, loaded: Source{File: "F"}, refused: true},
		"the model keeps no versions": {
			source: replace, change: func(s *situation) { s.model.Versions.For = 0 },
			want: []string{"stage", "load"}, loaded: Source{File: "F", Epoch: 1}, noUndo: true,
		},
		"a server with a part is away": {
			source: replace, change: func(s *situation) { loseMembers(s, "recommender") },
			want: []string{"stage", "load"}, loaded: Source{File: "F", Epoch: 1}, noUndo: true,
		},
		"a server with a copy is away": {
			source: replace, change: func(s *situation) { loseMembers(s, "classifier") },
			want: []string{"stage", "load", keep}, loaded: undoable,
		},
		"all servers with parts run": {
			source: replace, change: func(s *situation) { s.model.Type = "recommender" },
			want: []string{"stage", "load", keep}, loaded: undoable,
		},
	} {
		s := loading(test.source)
		if test.change != nil {
			test.change(&s)
		}
		onSite(t, name, "b", s, func(x *site) {
			x.effects.failing = test.failing
			x.equip(nil)
			x.must(x.reconciler.advanceFileLoad(x.Context(), x.store, x.model()))
			x.expectEffects("steps", test.want...)

			m := x.model()
			if m.Source != nil || m.Loaded == nil {
				x.Fatalf("the load is not complete: %+v", m)
			}
			got := *m.Loaded
			if (got.NoUndo != "") != test.noUndo || (got.Error != "") != test.refused {
				x.Errorf("the result is %+v", got)
			}

			got.NoUndo = ""
			got.Error = ""
			if got != test.loaded {
				x.Errorf("the result is %+v, want %+v", got, test.loaded)
			}
		})
	}
}

// loseMembers gives a model a type, and two members that are away.
func loseMembers(s *situation, typ string) {
	s.model.Type = typ
	s.members += "cd"
}

// An agent that has restarted in the middle of a load continues it, and repeats no step that is complete.
func TestLoadContinuesAfterARestart(t *testing.T) {
	const keep = "keep before " + versions.Load
	for name, test := range map[string]struct {
		source   Source
		hold     string
		epoch    uint64
		want     []string
		recorded bool // whether the record has the result
	}{
		"during a replacement":  {source: Source{Replace: true, Begun: true}, hold: "F", want: []string{"load", keep}, recorded: true},
		"after a replacement":   {source: Source{Replace: true, Begun: true}, epoch: 1, want: []string{keep}, recorded: true},
		"during a first load":   {hold: "F", want: []string{"load"}},
		"after a first load":    {},
		"after a restart":       {source: Source{Restarted: true}, recorded: true},
		"after a first version": {source: Source{Version: 1}, recorded: true},
	} {
		onSite(t, name, "b", loading(test.source), func(x *site) {
			x.equip(nil)
			x.hold(test.hold)
			x.changeManifest(func(m *manifest.Manifest) { m.Epoch.Number = test.epoch })
			x.must(x.reconciler.advanceFileLoad(x.Context(), x.store, x.model()))
			x.expectEffects("steps", test.want...)

			m := x.model()
			if m.Source != nil || (m.Loaded != nil) != test.recorded {
				x.Fatalf("the model is %+v", m)
			}
			if m.Loaded != nil && m.Loaded.Error != "" {
				x.Errorf("the load has failed: %s", m.Loaded.Error)
			}
		})
	}
}

// A source with another configuration, or for servers that cannot start, makes the model begin again instead of loading it.
func TestSourceRestartsAModel(t *testing.T) {
	for name, test := range map[string]struct {
		source Source
		want   []string
		undo   uint64
	}{
		"another configuration": {Source{Replace: true, Config: "next"}, []string{"keep before " + versions.Load}, undoVersion},
		"broken servers":        {Source{Replace: true, Config: "next", Broken: true}, nil, 0},
	} {
		onSite(t, name, "b", loading(test.source), func(x *site) {
			x.equip(nil)
			x.must(x.reconciler.advanceFileLoad(x.Context(), x.store, x.model()))
			x.expectEffects("steps", test.want...)

			m := x.model()
			if m.NextConfig != "next" || m.Source == nil {
				x.Fatalf("the model is %+v", m)
			}
			if s := *m.Source; !s.Restarted || s.Replace || s.Undo != test.undo {
				x.Errorf("the source is %+v", s)
			}
		})
	}
}

// A file becomes a version before it is loaded, if the model keeps versions.
func TestSourceIsImportedFirst(t *testing.T) {
	for name, test := range map[string]struct {
		change  func(*site)
		want    []string
		version uint64
	}{
		"with versions":     {func(*site) {}, []string{"import"}, importedVersion},
		"without versions":  {func(x *site) { x.changeModel(func(m *Model) { m.Versions.For = 0 }) }, nil, 0},
		"without a history": {func(x *site) { x.reconciler.History = nil }, nil, 0},
	} {
		onSite(t, name, "b", loading(Source{Replace: true, Import: true}), func(x *site) {
			x.equip(nil)
			test.change(x)
			x.must(x.reconciler.advanceFileLoad(x.Context(), x.store, x.model()))
			x.expectEffects("steps", test.want...)

			if s := x.model().Source; s == nil || s.Import || s.Version != test.version {
				x.Errorf("the source is %+v", s)
			}
		})
	}
}

// A replacement that is interrupted before its switch loads nothing, leaves no hold, and is not reported as refused.
func TestInterruptedReplacement(t *testing.T) {
	for name, test := range map[string]struct {
		staged  func(*site) error
		pending bool
	}{
		"a server cannot be reached": {func(*site) error { return rpc.ErrConnect }, true},
		"a server stops":             {func(*site) error { return rpc.ErrClosed }, true},
		"a restore replaces the record": {func(x *site) error {
			x.changeModel(func(m *Model) { m.Source = nil })
			return nil
		}, false},
	} {
		onSite(t, name, "b", loading(Source{Replace: true}), func(x *site) {
			x.equip(func() error { return test.staged(x) })
			err := x.reconciler.advanceFileLoad(x.Context(), x.store, x.model())
			if (err != nil) != test.pending {
				x.Errorf("got %v", err)
			}

			x.expectEffects("steps", "stage")
			if m := x.model(); (m.Source != nil) != test.pending || m.Loaded != nil {
				x.Errorf("the model is %+v", m)
			}
			if hold := x.manifest().Hold; hold != "" {
				x.Errorf("the hold is %q", hold)
			}
		})
	}
}

// A machine without a history replaces a model, and says that it has kept no version.
func TestLoadWithoutAHistory(t *testing.T) {
	onSite(t, "a replacement", "b", loading(Source{Replace: true}), func(x *site) {
		x.equip(nil)
		x.reconciler.History = nil
		x.must(x.reconciler.advanceFileLoad(x.Context(), x.store, x.model()))

		if got := x.model().Loaded; got == nil || got.NoUndo == "" {
			x.Errorf("the result is %+v", got)
		}
	})
}

// A source that the record no longer has is not loaded again.
func TestOutdatedSourceIsNotLoaded(t *testing.T) {
	onSite(t, "a later source", "b", loading(Source{Replace: true}), func(x *site) {
		x.equip(nil)
		cached := x.model()
		x.changeModel(func(m *Model) { m.Source = &Source{File: "G", Machine: "a", Replace: true} })

		x.must(x.reconciler.advanceFileLoad(x.Context(), x.store, cached))
		x.expectEffects("steps")
	})
}

// A reconciler loads only the sources of its machine, when the model may run and has exactly the servers that can register.
func TestReconcilerLoadsItsSources(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*situation)
		loads  bool
	}{
		"all is ready":            {func(*situation) {}, true},
		"the file is elsewhere":   {func(s *situation) { s.model.Source.Machine = "a" }, false},
		"the model is paused":     {func(s *situation) { s.model.NextConfig = "next" }, false},
		"a server is starting":    {func(s *situation) { s.model.Machines = placedOn("ab") }, false},
		"its machine is absent":   {func(s *situation) { s.model.Machines = placedOn("bc") }, true},
		"a surplus one is ending": {func(s *situation) { s.joining = "a" }, false},
		"a server has withdrawn": {func(s *situation) {
			s.model.Machines = placedOn("ab")
			s.withdrawn = "a"
		}, true},
		"a server has returned": {func(s *situation) { s.withdrawn = "b" }, true},
		"no server is placed yet": {func(s *situation) {
			s.model.Machines = nil
			s.active = ""
		}, false},
	} {
		s := loading(Source{})
		test.change(&s)
		onSite(t, name, "b", s, func(x *site) {
			x.equip(nil)
			x.hold("F")
			x.reconciler.History = nil
			x.runReconcilerWith(x.c, fixedAgent{effects: new(effects)})
			pass(4 * reconcilePeriod)

			if loads := len(x.effects.take()) > 0; loads != test.loads {
				x.Errorf("the file is loaded: %t", loads)
			}
		})
	}
}

// After a failed load, a reconciler records the cause, keeps the file and tries again. It deletes the file when no model needs it.
func TestReconcilerKeepsTheFileOfAFailedLoad(t *testing.T) {
	onSite(t, "a first load", "b", loading(Source{}), func(x *site) {
		x.effects.failing = "load"
		x.equip(nil)
		x.hold("F")
		x.reconciler.History = nil
		x.reconciler.Files = Files(x.TempDir())
		x.must(x.reconciler.Files.Add("F", strings.NewReader("a model")))
		kept := func() bool {
			_, err := os.Stat(x.reconciler.Files.Path("F"))
			return err == nil
		}

		x.runReconciler(ownServer(0))
		x.expectSoon("at first", "load")
		if s := x.model().Source; s == nil || s.Error == "" || !kept() {
			x.Errorf("the source is %+v, and its file is kept: %t", s, kept())
		}

		x.expectSoon("during the pause")
		x.expectSoon("after the pause", "load")

		x.changeModel(func(m *Model) { m.Source = nil })
		pass(reconcilePeriod)
		if kept() {
			x.Error("the file outlasts its source")
		}
	})
}
