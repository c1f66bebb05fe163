package wanted

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/health"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	releases "github.com/jubatus/jubatus-go/internal/version"
)

// site is a coordination service with the model "m", and the reconciler of one machine.
//
// Machines are named by single letters. Each has at most one server of the model, whose id and host are that letter.
type site struct {
	*testing.T
	service    *coordtest.Fake
	c          *coordtest.FakeClient
	view       *coord.View
	store      manifest.Store
	reconciler *Reconciler
	planner    *planner
	effects    *effects
}

// situation is the state in which a site begins. Its strings have a letter for each server or machine.
type situation struct {
	model   Model // a classifier, unless it has a type
	leaving map[string]Departure
	removed string

	copies                     int    // of the ring; 0 if there is none
	members                    string // of the roster
	active, joining, withdrawn string
}

// storedConfig is the configuration with which a site begins.
const storedConfig = "the stored configuration"

// onSite runs a subtest on a fake clock, with the reconciler of a machine.
func onSite(t *testing.T, name, machine string, s situation, test func(*site)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			x := &site{T: t, service: coordtest.NewFake(), effects: new(effects)}
			x.c = x.service.Open()
			t.Cleanup(func() { x.c.Close() })

			log := slog.New(slog.DiscardHandler)
			x.view = coord.NewView(x.c, log)
			t.Cleanup(x.view.Close)

			x.reconciler = &Reconciler{
				Machine: machineNamed(machine), Log: log,
				Removed: func(name string) bool { return name != "" && strings.Contains(s.removed, name) },
				Disks:   func(_, _ string) []string { return nil },
			}
			x.planner = &planner{
				Reconciler: x.reconciler, c: x.c, view: x.view, rosters: &rosterCache{c: x.c, view: x.view},
				recentlyDegraded: recentlyDegraded{}, evictionBeganAt: map[string]time.Time{},
			}

			x.arrange(s)
			test(x)
		})
	})
}

func machineNamed(name string) Machine {
	return Machine{Name: name, Agent: name + ":9198", Release: releases.Program}
}

func serverOn(machine string) manifest.Server {
	return manifest.Server{Identity: coord.Identity{Host: machine, Port: 9199}, ID: machine, Machine: machine, Disk: true}
}

func letters(s string) []string { return strings.Split(s, "") }

// placedOn returns Model.Machines for one server on the machine of each letter.
func placedOn(machines string) counts {
	placed := counts{}
	for _, name := range letters(machines) {
		placed[name]++
	}
	return placed
}

func (x *site) arrange(s situation) {
	m := s.model
	m.ID = cmp.Or(m.ID, "id")
	m.Type = cmp.Or(m.Type, "classifier")
	x.store = manifest.Store{Coordinator: x.c, Type: m.Type, Name: "m"}
	x.changeRecord(func(r *Record) {
		r.Models["m"] = m
		maps.Copy(r.Leaving, s.leaving)
	})

	x.must(coord.Prepare(x.Context(), x.c, m.Type, "m"))
	x.must(coord.WriteConfig(x.Context(), x.c, m.Type, "m", []byte(storedConfig)))
	x.must(coord.CreateDirs(x.Context(), x.c, machinesPath, health.Path, coord.NodesPath(m.Type, "m"), coord.ActivesPath(m.Type, "m")))

	roster := manifest.Manifest{Cluster: "first"}
	for _, name := range letters(s.members) {
		roster = roster.Admit(serverOn(name), nil)
	}
	if s.copies > 0 {
		roster = roster.Found(s.copies)
	}
	x.create(x.store.Path(), roster.Text())

	for _, name := range letters(s.active + s.joining) {
		x.register(name)
	}
	for _, name := range letters(s.active) {
		x.create(coord.ActivePath(m.Type, "m", serverOn(name).Identity), nil)
	}
	for _, name := range letters(s.withdrawn) {
		report := health.Report{Type: m.Type, Name: "m", ID: name, Machine: name, Withdrawn: "a fault"}
		x.create(health.Path+"/"+serverOn(name).Identity.String(), report.Text())
	}
}

func (x *site) must(err error) {
	x.Helper()
	succeed(x.T, err)
}

func (x *site) create(path string, data []byte) {
	x.Helper()
	_, err := x.c.Create(x.Context(), path, data, coord.Persistent)
	x.must(err)
}

func (x *site) nodePath(machine string) string {
	return coord.NodePath(x.store.Type, "m", serverOn(machine).Identity)
}

// register gives the server of a machine a session.
func (x *site) register(machine string) { x.create(x.nodePath(machine), serverOn(machine).Entry()) }

// connect registers machines.
func (x *site) connect(machines string) {
	for _, name := range letters(machines) {
		x.create(machinesPath+"/"+name, fmt.Appendf(nil, `{"agent": %q, "release": %q}`, machineNamed(name).Agent, releases.Program))
	}
}

func (x *site) record() Record {
	x.Helper()
	r, err := Read(x.Context(), x.c)
	x.must(err)
	return r
}

func (x *site) model() Model { return x.record().Models["m"] }

func (x *site) changeRecord(change func(*Record)) {
	x.Helper()
	x.must(Update(x.Context(), x.c, func(r *Record) error {
		change(r)
		return nil
	}))
}

func (x *site) changeModel(change func(*Model)) {
	x.changeRecord(func(r *Record) {
		m := r.Models["m"]
		change(&m)
		r.Models["m"] = m
	})
}

func (x *site) manifest() manifest.Manifest {
	x.Helper()
	now, err := x.store.Read(x.Context())
	x.must(err)
	return now.Manifest
}

func (x *site) changeManifest(change func(*manifest.Manifest)) {
	x.Helper()
	_, err := x.store.Update(x.Context(), func(m manifest.Manifest, _ manifest.Servers) (manifest.Manifest, error) {
		change(&m)
		return m, nil
	})
	x.must(err)
}

func (x *site) expectMembers(when, want string) {
	x.Helper()
	if got := slices.Sorted(maps.Keys(x.manifest().Roster)); !slices.Equal(got, letters(want)) {
		x.Errorf("%s, the roster has %v, want %q", when, got, want)
	}
}

func (x *site) expectPlaced(when, want string) {
	x.Helper()
	if got := x.model().Machines; !maps.Equal(got, placedOn(want)) {
		x.Errorf("%s, the servers are on %v, want %q", when, got, want)
	}
}

// expectEffects compares the effects since its last call.
func (x *site) expectEffects(when string, want ...string) {
	x.Helper()
	if got := x.effects.take(); !slices.Equal(got, want) {
		x.Errorf("%s: got %q, want %q", when, got, want)
	}
}

// effects records what a reconciler has done to its machine. Any goroutine may use it.
type effects struct {
	mu       sync.Mutex
	distinct []string // in the order of their first occurrence
	failing  string   // the effect that returns errInjected
}

var errInjected = errors.New("an injected failure")

func (e *effects) add(format string, args ...any) error {
	e.mu.Lock()
	defer e.mu.Unlock()

	effect := fmt.Sprintf(format, args...)
	if !slices.Contains(e.distinct, effect) {
		e.distinct = append(e.distinct, effect)
	}
	if effect == e.failing {
		return errInjected
	}
	return nil
}

func (e *effects) take() []string {
	e.mu.Lock()
	defer e.mu.Unlock()

	taken := e.distinct
	e.distinct = nil
	return taken
}
