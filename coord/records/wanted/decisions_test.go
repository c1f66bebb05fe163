package wanted

import (
	"maps"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/internal/activity"
)

// A server is replaced or retired only when that cannot lose its data, and only if it belongs to the model.
func TestStepsBesideOtherServers(t *testing.T) {
	here := func(typ string, n int) Model { return Model{Type: typ, Machines: counts{"here": n}} }
	for name, test := range map[string]struct {
		model    Model
		own      Server
		stranded bool
		want     []Step
	}{
		"another type has the name": {model: Model{Type: "graph", NextConfig: "{}"}, own: Server{Type: "stat"}},
		"an outdated one stops first": {
			model: here("graph", 2), own: Server{Type: "graph", Outdated: true},
			want: []Step{{Pause, "graph", "m", 0, "1"}},
		},
		"an update has not failed": {model: Model{Type: "graph", Machines: counts{"here": 1}, Fallback: &Fallback{Keeps: true}}, own: Server{Type: "graph"}},
		"a stranded one is among the missing": {
			model: here("graph", 3), own: Server{Type: "graph", Registered: true}, stranded: true,
			want: []Step{{Start, "graph", "m", 3, ""}},
		},
		"stat grows": {
			model: here("stat", 2), own: Server{Type: "stat", Active: true},
			want: []Step{{Start, "stat", "m", 2, ""}},
		},
		"a surplus one of stat has failed": {
			model: here("stat", 0), own: Server{Type: "stat", Failed: true},
			want: []Step{{Retire, "stat", "m", 0, "1"}},
		},
	} {
		own := test.own
		own.Name = "m"
		own.ID = "1"

		got := planSteps(Record{Models: map[string]Model{"m": test.model}}, "here", []Server{own}, map[string]bool{"m": test.stranded})
		if !reflect.DeepEqual(got, test.want) {
			t.Errorf("%s: got %v, want %v", name, got, test.want)
		}
	}
}

// A machine keeps its place in a model until others have taken over, and new servers avoid degraded machines.
func TestPlaceKeepsWhatMayBeNeeded(t *testing.T) {
	away := map[string]time.Duration{"id": 0}
	absent := machineOverview{serverCount: counts{"a": 1}, absentFor: map[string]time.Duration{"c": absentForever}}
	gone := absent
	gone.permanentlyLost = map[string]bool{"c": true}
	besideUnrelated := gone
	besideUnrelated.absentFor = map[string]time.Duration{"c": absentForever, "d": 0}
	replaced := Model{Servers: 1, Machines: placedOn("ac")}

	for name, test := range map[string]struct {
		model   Model
		fleet   machineOverview
		servers serverCounts
		want    string
	}{
		"its member is not forgotten":    {replaced, absent, serverCounts{1, 1, away}, "ac"},
		"its successor is not active":    {replaced, absent, serverCounts{1, 0, nil}, "ac"},
		"it is gone and replaced":        {replaced, gone, serverCounts{1, 1, away}, "a"},
		"an unrelated machine is absent": {replaced, besideUnrelated, serverCounts{1, 0, away}, "ac"},
		"a load needs all servers":       {withSource(Model{Servers: 1, Machines: placedOn("ab")}), machineOverview{serverCount: placedOn("ab")}, serverCounts{2, 2, nil}, "ab"},
		"one of two servers leaves":      {Model{Servers: 1, Machines: placedOn("aa")}, machineOverview{serverCount: placedOn("aa")}, serverCounts{2, 2, nil}, "a"},
		"the emptiest one is degraded":   {Model{Servers: 1}, machineOverview{serverCount: counts{"a": 0, "b": 5}, degraded: map[string]bool{"a": true}}, serverCounts{}, "b"},
		"an absent one has a server": {
			Model{Servers: 2, Machines: placedOn("aac")},
			machineOverview{serverCount: counts{"a": 2, "b": 0}, absentFor: map[string]time.Duration{"c": 0}, replaceAfter: time.Hour},
			serverCounts{2, 2, nil}, "aac",
		},
		"a withdrawn one does not stay": {
			Model{Servers: 2, Machines: placedOn("abcd")},
			machineOverview{serverCount: placedOn("abcd"), leaving: map[string]bool{"c": true, "d": true}, faultyServers: counts{"b": 1}},
			serverCounts{3, 3, nil}, "abcd",
		},
	} {
		if got := planServersPerMachine(test.model, test.fleet, test.servers); !maps.Equal(got, placedOn(test.want)) {
			t.Errorf("%s: got %v, want %s", name, got, test.want)
		}
	}
}

// No change waits for the servers that a stalled machine cannot start.
func TestStalledMachineIsExcused(t *testing.T) {
	m := Model{Machines: placedOn("aabc")}
	machines := []Machine{{Name: "a", Stalled: true}, {Name: "b", Stalled: true}, {Name: "c"}}
	registered := manifest.Servers{serverOn("a"), serverOn("b"), serverOn("b")}

	if got := m.Excused(machines, registered, nil); !maps.Equal(got, placedOn("a")) {
		t.Errorf("got %v", got)
	}
}

// holdings returns those of a model whose members and registered servers are on the machines of some letters.
func holdings(copies int, members, registered string) (h Holdings) {
	for _, name := range letters(members) {
		h.Manifest = h.Manifest.Admit(serverOn(name), nil)
	}
	if copies > 0 {
		h.Manifest = h.Manifest.Found(copies)
	}
	for _, name := range letters(registered) {
		h.Registered = append(h.Registered, serverOn(name))
	}
	return h
}

// A degraded machine counts as immovable for a model unless other machines are known to have its data.
func TestImmovable(t *testing.T) {
	for name, test := range map[string]struct {
		typ, placed string
		holdings    Holdings
		want        bool
	}{
		"it has nothing":                   {"stat", "a", holdings(1, "a", "a"), false},
		"another machine's member is away": {"classifier", "ac", holdings(0, "ab", "a"), false},
		"others have its rows":             {"recommender", "ac", holdings(2, "ac", "a"), false},
		"it has values of stat":            {"stat", "ac", holdings(1, "ac", "ac"), true},
		"it has all servers":               {"classifier", "c", holdings(0, "c", "c"), true},
		"its updates are not known":        {"classifier", "ac", holdings(0, "ac", "a"), true},
		"only its member is left":          {"classifier", "a", holdings(0, "ac", "a"), true},
	} {
		m := Model{Type: test.typ, Machines: placedOn(test.placed)}
		if got := test.holdings.Immovable(m, machineNamed("c")); got != test.want {
			t.Errorf("%s: got %t, want %t", name, got, test.want)
		}
	}
}

// A model gives up servers without a session only if they are in the way of one that has to hand over rows, or that is to
// remain alone.
func TestWhichServersAreGivenUp(t *testing.T) {
	degraded := machineNamed("c")
	degraded.Degraded = true
	away := map[string]time.Duration{"c": reconnectGrace}

	for name, test := range map[string]struct {
		servers int
		ring    bool
		members string
		census  serverCounts
		want    bool
	}{
		"a server hands over its rows": {1, true, "abc", serverCounts{2, 2, away}, true},
		"one server remains":           {1, false, "abc", serverCounts{2, 2, away}, true},
		"the servers have no rows":     {2, false, "abc", serverCounts{2, 2, away}, false},
		"a server is joining":          {1, true, "abc", serverCounts{2, 1, away}, false},
		"no member is away":            {1, true, "ab", serverCounts{2, 2, nil}, false},
	} {
		h := holdings(2, test.members, "ab")
		f := machineOverview{serverCount: placedOn("ab"), modelOwnsRows: test.ring, absentFor: away}
		if got := shouldDropDisconnectedServers(Model{Servers: test.servers, Machines: placedOn("abc")}, f, test.census, h); got != test.want {
			t.Errorf("%s: an absent machine is given up: %t", name, got)
		}

		f.connected = []Machine{degraded}
		if _, got := machineToEvictServersFrom(Model{Servers: test.servers, Machines: placedOn("ab")}, f, test.census, h); got != test.want {
			t.Errorf("%s: a degraded machine is given up: %t", name, got)
		}
	}
}

// A machine is in use for its own servers and files only.
func TestUses(t *testing.T) {
	r := Record{Models: map[string]Model{"m": withSource(Model{Machines: placedOn("b")})}}
	for machine, want := range map[string]int{"a": 1, "b": 1, "c": 0} {
		if got := r.Uses(machine); len(got) != want {
			t.Errorf("%s is used by %v", machine, got)
		}
	}
}

// The planner does not drain a working machine because another one is stalled.
func TestOnlyAStalledMachineIsDrainedByThePlanner(t *testing.T) {
	onSite(t, "c is stalled", "a", situation{leaving: map[string]Departure{"b": {Host: "b"}}}, func(x *site) {
		x.plan("abC")
		if x.record().Leaving["b"].Drained {
			x.Error("the machine is drained")
		}
	})
}

// The clients of a machine that is still leaving do not return to it.
func TestClientsStayAwayFromALeavingMachine(t *testing.T) {
	g := &gateway{vacating: true}
	r := &reconcileLoop{Reconciler: &Reconciler{Machine: Machine{Name: "a"}, Gateway: g}}
	r.drainOrResumeGateway(Record{Leaving: map[string]Departure{"a": {}}})

	if !g.vacating {
		t.Error("the clients return")
	}
}

// A reconciler remembers a model's last change for as long as the model or one of its servers exists, and deletes only
// the leftovers of wanted models.
func TestForgetDeletedKeepsWhatExists(t *testing.T) {
	r := &reconcileLoop{c: openFake(t), generations: map[string]modelGeneration{"wanted": {}, "running": {}}, deletedModels: map[activity.Cluster]bool{}}
	record := Record{Models: map[string]Model{"wanted": {}, "m": {Type: "stat"}}}
	own := []Server{{Type: "stat", Name: "running"}, {Type: "stat", Name: "m", Wanted: true}}
	succeed(t, r.cleanUpDeletedModels(t.Context(), record, own))

	if len(r.generations) != 2 || len(r.deletedModels) > 0 {
		t.Errorf("the reconciler remembers %v, and is to delete %v", r.generations, r.deletedModels)
	}
}

// Within one session, a reconciler follows the configurations of new models and of restored snapshots without stopping servers.
func TestGenerationsWithinASession(t *testing.T) {
	onSite(t, "one model", "a", situation{}, func(x *site) {
		r := &reconcileLoop{c: x.c, generations: map[string]modelGeneration{}, lastReadSession: x.c.Session().ID}
		record := x.record()
		record.Models["unconfigured"] = Model{ID: "new", Type: "classifier"}
		expect := func(version int64, config string) {
			x.must(r.updateGenerations(x.Context(), record, version))
			if g := r.generations["m"]; g.config != config || !g.changedAt.IsZero() {
				x.Errorf("at version %d, the generation is %+v", version, g)
			}
		}
		expect(5, storedConfig)

		x.must(coord.WriteConfig(x.Context(), x.c, "classifier", "m", []byte("of a snapshot")))
		expect(2, "of a snapshot")
	})
}

// A reconciler deletes a stored configuration only when no part of a model refers to it.
func TestReconcilerSweepsConfigurations(t *testing.T) {
	names := []string{"0-fallback", "0-next", "0-source"}
	path := func(i int) string { return configsPath + "/" + names[i] }
	m := Model{Fallback: &Fallback{Config: path(0)}, NextConfig: path(1), Source: &Source{Config: path(2)}}

	onSite(t, "three references", "b", situation{model: m}, func(x *site) {
		x.must(coord.CreateDirs(x.Context(), x.c, configsPath, path(0), path(1), path(2), configsPath+"/0-unused"))
		x.changeModel(func(m *Model) { m.Servers++ }) // so that no writer can add a reference of version 0
		x.runReconciler()
		pass(2 * configSweepPause)
		if got := storedConfigs(x.T, x.c); !slices.Equal(got, names) {
			x.Errorf("the configurations are %v, want %v", got, names)
		}

		x.changeModel(func(m *Model) { m.Fallback = nil })
		pass(2 * configSweepPause)
		if got := storedConfigs(x.T, x.c); !slices.Equal(got, names[1:]) {
			x.Errorf("the configurations are %v, want %v", got, names[1:])
		}
	})
}
