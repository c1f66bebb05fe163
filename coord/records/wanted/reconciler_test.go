package wanted

import (
	"context"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/health"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// fixedAgent is an Agent whose servers never change. It only records its steps.
type fixedAgent struct {
	*effects
	servers []Server
	delay   time.Duration // of each listing
}

func (a fixedAgent) Servers(ctx context.Context) ([]Server, error) {
	if a.delay > 0 {
		wait.Sleep(ctx, a.delay)
	}
	return slices.Clone(a.servers), nil
}

func (a fixedAgent) Do(_ context.Context, s Step) error {
	switch s.Verb {
	case Start:
		return a.add("start %d", s.Count)
	case Pause:
		return a.add("pause %s", s.ID)
	case Retire:
		return a.add("retire %s", s.ID)
	}
	return a.add("unexpected step %+v", s)
}

// ownServer returns the server of the machine b as its agent reports it.
func ownServer(age time.Duration) Server {
	return Server{Type: "classifier", Name: "m", ID: "b_9199", Wanted: true, Age: age}
}

// runReconciler runs the reconciler of the machine b until the test ends. The machine a is to plan, and never does.
func (x *site) runReconciler(own ...Server) {
	x.runReconcilerWith(x.c, fixedAgent{effects: x.effects, servers: own})
}

func (x *site) runReconcilerWith(c coord.Coordinator, agent Agent) {
	x.connect("a")
	if x.reconciler.Files == "" {
		x.reconciler.Files = Files(filepath.Join(x.TempDir(), "sources"))
	}
	if x.reconciler.Transfer == nil {
		x.reconciler.Transfer = reportingTransfer{}
	}
	x.Cleanup(wait.Go(x.Context(), func(ctx context.Context) { x.reconciler.Run(ctx, c, x.view, agent) }))
}

// pass lets some time go by, and returns when the reconciler is idle.
func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// expectSoon compares the effects of the next few rounds.
func (x *site) expectSoon(when string, want ...string) {
	x.Helper()
	pass(4 * reconcilePeriod)
	x.expectEffects(when, want...)
}

// A reconciler starts only the servers of its machine, and retires one only when the others can take over its data.
func TestReconcilerStartsAndRetires(t *testing.T) {
	here := Model{Servers: 1, Machines: placedOn("b")}
	moved := Model{Servers: 1, Machines: placedOn("a")}
	young := []Server{ownServer(0)}
	old := []Server{ownServer(serverStartupTimeout)}
	starts := []string{"start 1"}
	retires := []string{"retire b_9199"}

	for name, test := range map[string]struct {
		situation
		own  []Server
		disk string // the id of a state directory on the machine
		want []string
	}{
		"its server is missing":                  {situation: situation{model: here}, want: starts},
		"another machine's server is missing":    {situation: situation{model: moved}},
		"its server runs":                        {situation: situation{model: here, members: "b", active: "b"}, own: old},
		"the successor is active":                {situation: situation{model: moved, members: "ab", active: "ab"}, own: young, want: retires},
		"the successor is joining":               {situation: situation{model: moved, members: "b", active: "b", joining: "a"}, own: old},
		"the surplus one is joining":             {situation: situation{model: moved, members: "ab", active: "a", joining: "b"}, own: young},
		"it never becomes active":                {situation: situation{model: moved, members: "ab", active: "a", joining: "b"}, own: old, want: retires},
		"a member has withdrawn":                 {situation: situation{model: moved, members: "ab", active: "a", withdrawn: "b"}, own: young, disk: "b"},
		"a former member has withdrawn":          {situation: situation{model: moved, members: "a", active: "a", withdrawn: "b"}, own: young, want: retires},
		"another machine's server has withdrawn": {situation: situation{model: moved, members: "a", active: "a", withdrawn: "c"}, own: young},
		"a member's disk is here":                {situation: situation{model: moved, members: "ab", active: "a"}, disk: "b", want: starts},
		"a former member's disk is here":         {situation: situation{model: moved, members: "ac", active: "a"}, disk: "b"},
		"a second member's disk is here":         {situation: situation{model: here, members: "bc", active: "b"}, own: old, disk: "c", want: []string{"start 2"}},
		"a running member's disk is here":        {situation: situation{model: here, members: "bc", active: "b"}, own: old, disk: "b"},
		"the servers wait for a file":            {situation: situation{model: withSource(moved), members: "ab", active: "a"}, disk: "b"},
	} {
		onSite(t, name, "b", test.situation, func(x *site) {
			x.reconciler.Disks = func(_, _ string) []string { return []string{test.disk} }
			x.runReconciler(test.own...)
			x.expectSoon("steps", test.want...)
		})
	}
}

// withSource returns a model that begins with a file on the machine a.
func withSource(m Model) Model {
	m.Source = &Source{File: "F", Machine: "a"}
	return m
}

// A reconciler takes no step before other machines reach its own, or while it is cut off from the coordination service.
func TestReconcilerActsOnlyWhileConnected(t *testing.T) {
	onSite(t, "one server", "b", situation{model: Model{Servers: 1, Machines: placedOn("b")}}, func(x *site) {
		reachable := make(chan struct{})
		x.reconciler.Reachable = reachable
		x.runReconciler()
		x.expectSoon("while it is not reachable")

		close(reachable)
		x.expectSoon("once it is reachable", "start 1")

		x.c.Cut()
		x.expectSoon("while it is cut off")

		x.c.Heal()
		x.expectSoon("after it has reconnected", "start 1")
	})
}

// deafCoordinator is a Coordinator whose watches never report a change.
type deafCoordinator struct{ coord.Coordinator }

func (deafCoordinator) Watch(context.Context, string) <-chan struct{} { return nil }

// A reconciler uses its cached record for as long as its session lasts, and never in a later session.
func TestReconcilerRereadsInANewSession(t *testing.T) {
	onSite(t, "one server", "b", situation{model: Model{Servers: 1}}, func(x *site) {
		x.runReconcilerWith(deafCoordinator{x.c}, fixedAgent{effects: x.effects})
		x.expectSoon("at first")

		x.changeModel(func(m *Model) { m.Machines = placedOn("b") })
		x.expectSoon("in the same session")

		x.c.Expire()
		x.expectSoon("in the next session", "start 1")
	})
}

// A record that cannot be read stops no server.
func TestReconcilerIgnoresADamagedRecord(t *testing.T) {
	steady := situation{model: Model{Servers: 1, Machines: placedOn("b")}, members: "b", active: "b"}
	onSite(t, "one server", "b", steady, func(x *site) {
		x.runReconciler(ownServer(time.Hour))
		x.expectSoon("at first")

		_, err := x.c.Set(x.Context(), Path, []byte("{"))
		x.must(err)
		x.expectSoon("with a damaged record")
	})
}

// When another model takes a name, a reconciler stops exactly the servers that were started before.
func TestReconcilerStopsServersOfAnEarlierModel(t *testing.T) {
	steady := situation{model: Model{Servers: 1, Machines: placedOn("b")}, members: "b", active: "b"}
	for name, test := range map[string]struct {
		age  time.Duration
		want []string
	}{
		"started before": {time.Hour, []string{"pause b_9199"}},
		"started since":  {0, nil},
	} {
		onSite(t, name, "b", steady, func(x *site) {
			x.runReconciler(ownServer(test.age))
			x.expectSoon("at first")

			x.changeModel(func(m *Model) { m.ID = "another" })
			x.expectSoon("afterwards", test.want...)
		})
	}
}

// A degraded machine gives the others a head start, so that its server does not become the only member of an empty model.
func TestDegradedReconcilerStartsLate(t *testing.T) {
	onSite(t, "two servers", "b", situation{model: Model{Servers: 2, Machines: placedOn("ab")}, withdrawn: "b"}, func(x *site) {
		reachable := make(chan struct{})
		x.reconciler.Reachable = reachable
		x.runReconciler()
		pass(reconcilePeriod) // the reconciler registers its machine beside its first round
		close(reachable)

		pass(suspectStartDelay - reconcilePeriod)
		x.expectEffects("during the head start")
		x.expectSoon("afterwards", "start 1")
	})
}

// A server that does not start makes its model return to the earlier configuration, unless the model has changed meanwhile.
func TestReconcilerRevertsAConfiguration(t *testing.T) {
	updated := situation{model: Model{Servers: 1, Machines: placedOn("b"), Fallback: &Fallback{Config: "earlier"}}}
	failed := ownServer(0)
	failed.Failed = true

	onSite(t, "unchanged", "b", updated, func(x *site) {
		x.runReconciler(failed)
		pass(reconcilePeriod)

		m := x.model()
		reverted := m.NextConfig == "earlier" && m.Fallback == nil
		if !reverted || m.Rejected == "" {
			x.Errorf("the model is %+v", m)
		}
	})

	onSite(t, "updated again", "b", updated, func(x *site) {
		cached := x.model()
		x.changeModel(func(m *Model) { m.NextConfig = "later" })

		r := &reconcileLoop{Reconciler: x.reconciler, c: x.c}
		x.must(r.revertConfig(x.Context(), cached, failed))
		if got := x.model().NextConfig; got != "later" {
			x.Errorf("the next configuration is %q", got)
		}
	})
}

// recordedSaves is a Saves that only records its changes.
type recordedSaves struct {
	Saves
	*effects
}

func (s recordedSaves) Claim(_, name, id string) error { return s.add("claim %s for %s", name, id) }

func (s recordedSaves) EraseSaves(_, name string) error { return s.add("erase the saves of %s", name) }

// erasedHistory is a History that only records its deletions.
type erasedHistory struct {
	History
	*effects
}

func (h erasedHistory) Erase(id string) error { return h.add("erase the history %s", id) }

// A machine leaves a deleted model only when it has erased the data, and keeps the saves that the name's other model needs.
func TestReconcilerErasesADeletedModel(t *testing.T) {
	const (
		claim   = "claim m for id"
		history = "erase the history H"
		state   = "erase the state of m"
		saves   = "erase the saves of m"
	)
	for name, test := range map[string]struct {
		history string
		rival   *Model
		failing string
		want    []string
		placed  string
	}{
		"with versions":        {history: "H", want: []string{claim, history, state, saves}, placed: "a"},
		"without versions":     {want: []string{claim, state, saves}, placed: "a"},
		"beside a rival":       {rival: &Model{}, want: []string{claim, state}, placed: "a"},
		"with a deleted rival": {rival: &Model{Deleted: true}, want: []string{claim, state, saves}, placed: "a"},
		"on a full disk":       {failing: claim, want: []string{claim, state, saves}, placed: "a"},
		"the versions remain":  {history: "H", failing: history, want: []string{claim, history}, placed: "ab"},
		"the state remains":    {failing: state, want: []string{claim, state}, placed: "ab"},
		"the saves remain":     {failing: saves, want: []string{claim, state, saves}, placed: "ab"},
	} {
		deleted := Model{Deleted: true, Machines: placedOn("ab"), Versions: Versions{ID: test.history}}
		onSite(t, name, "b", situation{model: deleted}, func(x *site) {
			x.effects.failing = test.failing
			x.reconciler.Saves = recordedSaves{effects: x.effects}
			x.reconciler.History = erasedHistory{effects: x.effects}
			x.reconciler.Erase = func(_, name string) error { return x.effects.add("erase the state of %s", name) }
			record := x.record()
			if test.rival != nil {
				record.Models["m@2"] = *test.rival
			}

			r := &reconcileLoop{Reconciler: x.reconciler, c: x.c}
			err := r.eraseModel(x.Context(), Step{Verb: Erase, Type: "classifier", Name: "m"}, record)
			if remains := test.placed == "ab"; (err != nil) != remains {
				x.Errorf("got %v", err)
			}
			x.expectEffects("deletions", test.want...)
			x.expectPlaced("afterwards", test.placed)
		})
	}
}

// A reconciler erases the state of a deleted model only after its server has ended, also on a machine without versions and saves.
func TestReconcilerErasesAfterItsServers(t *testing.T) {
	deleted := situation{model: Model{Deleted: true, Machines: placedOn("b"), Versions: Versions{ID: "H"}}}
	stopping := ownServer(0)
	stopping.Stopping = true

	for name, test := range map[string]struct {
		own    []Server
		want   []string
		placed string
	}{
		"it runs":        {[]Server{ownServer(0)}, []string{"pause b_9199"}, "b"},
		"it is stopping": {[]Server{stopping}, nil, "b"},
		"it has ended":   {nil, []string{"erase m"}, ""},
	} {
		onSite(t, name, "b", deleted, func(x *site) {
			x.reconciler.Erase = func(_, name string) error { return x.effects.add("erase %s", name) }
			x.runReconciler(test.own...)
			x.expectSoon("steps", test.want...)
			x.expectPlaced("afterwards", test.placed)
		})
	}
}

// A late deletion takes no server from a model that has been created with the same name since.
func TestLateEraseSparesTheSuccessor(t *testing.T) {
	onSite(t, "one server", "b", situation{model: Model{Machines: placedOn("b")}}, func(x *site) {
		x.reconciler.Erase = func(_, _ string) error { return nil }
		cached := Record{Models: map[string]Model{"m": {ID: "earlier", Deleted: true}}}

		r := &reconcileLoop{Reconciler: x.reconciler, c: x.c}
		x.must(r.eraseModel(x.Context(), Step{Verb: Erase, Name: "m"}, cached))
		x.expectPlaced("afterwards", "b")
	})
}

// A machine is drained only if it is leaving, and has neither a running server nor a placed one.
func TestReconcilerReportsDrained(t *testing.T) {
	leaving := map[string]Departure{"b": {Host: "b"}}
	for name, test := range map[string]struct {
		situation
		own  []Server
		want bool
	}{
		"nothing is left":     {situation: situation{leaving: leaving}, want: true},
		"it stays":            {},
		"a server is placed":  {situation: situation{leaving: leaving, model: Model{Machines: placedOn("b")}}},
		"another server runs": {situation: situation{leaving: leaving}, own: []Server{{Type: "stat", Name: "of jubactl"}}},
	} {
		onSite(t, name, "b", test.situation, func(x *site) {
			g := &gateway{vacant: true}
			x.reconciler.Gateway = g
			x.runReconciler(test.own...)
			pass(reconcilePeriod)

			if got := x.record().Leaving["b"].Drained; got != test.want || g.vacating != test.want {
				x.Errorf("the machine is drained: %t; its clients leave: %t", got, g.vacating)
			}
		})
	}
}

// A machine with a release that is too old may connect after this one.
func TestReconcilerRestsBesideAnOldMachine(t *testing.T) {
	onSite(t, "", "b", situation{leaving: map[string]Departure{"b": {Host: "b"}}}, func(x *site) {
		x.create(machinesPath+"/old", []byte(`{"release": "1.9.0"}`))
		x.runReconciler()
		pass(time.Minute)
		if x.record().Leaving["b"].Drained {
			x.Fatal("the record has changed beside the old machine")
		}

		x.must(x.c.Delete(x.Context(), machinesPath+"/old"))
		pass(reconcilePeriod)
		if !x.record().Leaving["b"].Drained {
			x.Error("the reconciler does not continue")
		}
	})
}

// A reconciler knows the wanted models by their clusters and by their names, once it has read the record.
func TestReconcilerHas(t *testing.T) {
	for _, k := range []*Reconciler{nil, {}} {
		if k.Has("stat", "m") || k.Names() != nil {
			t.Error("a reconciler without a record has models")
		}
	}

	k := new(Reconciler)
	k.record.Store(&Record{Models: map[string]Model{"m@2": {Type: "stat"}}})
	for name, want := range map[string]bool{"m": true, "m@2": true, "other": false} {
		if got := k.Has("stat", name); got != want {
			t.Errorf("%s: got %t, want %t", name, got, want)
		}
	}
	if k.Has("graph", "m") {
		t.Error("the type is ignored")
	}
	if got := k.Names().Cluster("stat", "m"); got != "m@2" {
		t.Errorf("the cluster of m is %s", got)
	}
}

// runningHistory is a History that only records that it runs.
type runningHistory struct{ erasedHistory }

func (h runningHistory) Run(context.Context, coord.Coordinator, func() (*Record, []Machine)) {
	_ = h.add("keep versions") // no failure is injected
}

// A reconciler claims the saves of its models and keeps their versions.
func TestReconcilerRunsItsParts(t *testing.T) {
	onSite(t, "versions", "b", situation{}, func(x *site) {
		x.reconciler.History = runningHistory{erasedHistory{effects: x.effects}}
		x.runReconciler()
		x.expectSoon("at first", "keep versions")
	})

	onSite(t, "saves", "b", situation{}, func(x *site) {
		x.reconciler.Saves = recordedSaves{effects: x.effects}
		x.runReconciler()
		x.expectSoon("at first", "claim m for id")
	})
}

// A reconciler with slow rounds publishes a report only while its disk hangs.
func TestReconcilerReportsAHungDisk(t *testing.T) {
	for name, hangs := range map[string]bool{"the disk hangs": true, "the disk works": false} {
		onSite(t, name, "b", situation{}, func(x *site) {
			recovered := make(chan struct{})
			hang := func(string) { <-recovered }
			if hangs {
				files.Hang.Store(&hang)
				defer files.Hang.Store(nil)
			}
			reported := func() bool {
				reports, err := health.Read(x.Context(), x.c)
				x.must(err)
				return len(reports.OfAgents()) > 0
			}

			x.runReconcilerWith(x.c, fixedAgent{effects: x.effects, delay: 2 * slowRoundThreshold})
			pass(slowRoundThreshold + HungProbe + reconcilePeriod)
			if got := reported(); got != hangs {
				x.Errorf("there is a report: %t", got)
			}

			close(recovered)
			pass(reconcilePeriod)
			if reported() {
				x.Error("the report outlasts the fault")
			}
		})
	}
}
