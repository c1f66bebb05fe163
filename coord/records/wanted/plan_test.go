package wanted

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/health"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
)

// plan runs the planner once. machines has a letter for each connected one, which is a capital if it is stalled.
func (x *site) plan(machines string) {
	x.Helper()
	x.must(x.planFrom(x.record(), machines))
}

// planFrom is like plan for a cached record.
func (x *site) planFrom(r Record, machines string) error {
	synctest.Wait() // until the view is current
	reports, err := health.Read(x.Context(), x.c)
	x.must(err)

	var connected []Machine
	for _, letter := range letters(machines) {
		m := machineNamed(strings.ToLower(letter))
		m.Stalled = m.Name != letter
		m.Degraded = m.Stalled || slices.ContainsFunc(reports.Withdrawn(), m.Sent)
		connected = append(connected, m)
	}

	x.planner.reports = reports
	x.planner.recentlyDegraded.observe(connected, time.Now())
	return x.planner.plan(x.Context(), r, connected, time.Now())
}

// config returns the model's stored configuration, which is empty if there is none.
func (x *site) config() string {
	text, err := coord.ReadConfig(x.Context(), x.c, x.store.Type, "m")
	if !errors.Is(err, coord.ErrNoNode) {
		x.must(err)
	}
	return string(text)
}

// A deleted model keeps its nodes until its servers have ended and its data are erased, as far as the machines can do that.
func TestPlannerDeletesAModelLast(t *testing.T) {
	for name, test := range map[string]struct {
		machines, placed, running string
		deleted                   bool
	}{
		"all data are erased":             {machines: "ab", deleted: true},
		"a machine has not erased them":   {machines: "ab", placed: "b"},
		"that machine is absent":          {machines: "a", placed: "b", deleted: true},
		"that machine is stalled":         {machines: "aB", placed: "b", deleted: true},
		"a server runs":                   {machines: "ab", running: "b"},
		"it runs beside a stalled server": {machines: "aB", running: "ab"},
		"only a stalled server runs":      {machines: "aB", placed: "b", running: "b", deleted: true},
	} {
		s := situation{model: Model{Deleted: true, Machines: placedOn(test.placed)}, members: "ab", active: test.running}
		onSite(t, name, "a", s, func(x *site) {
			x.must(coord.CreateDirs(x.Context(), x.c, coord.Root+"/trials", TalliesPath("m")))
			x.plan(test.machines)

			if recorded := x.record().Has("classifier", "m"); recorded == test.deleted {
				x.Errorf("the record has the model: %t", recorded)
			}
			for _, path := range []string{coord.ClusterPath("classifier", "m"), coord.ConfigPath("classifier", "m"), TalliesPath("m")} {
				if exists := slices.Contains(x.service.Tree(), path); exists == test.deleted {
					x.Errorf("%s exists: %t", path, exists)
				}
			}
		})
	}
}

// A configuration is stored only when no server runs. Only a new model, or one that begins with a file, gets a new manifest.
func TestPlannerConfigures(t *testing.T) {
	file := &Source{File: "F", Machine: "a"}
	for name, test := range map[string]struct {
		source  *Source
		isNew   bool
		running string

		config, members, hold string
	}{
		"an update":             {config: "next", members: "a"},
		"while a server runs":   {running: "a", config: storedConfig, members: "a"},
		"a new model":           {isNew: true, config: "next"},
		"a restore":             {source: file, config: "next", hold: "F"},
		"a new one from a file": {source: file, isNew: true, config: "next", hold: "F"},
	} {
		s := situation{model: Model{NextConfig: "next", Source: test.source}, members: "a", active: test.running}
		onSite(t, name, "a", s, func(x *site) {
			if test.isNew {
				x.must(coord.DeleteConfig(x.Context(), x.c, "classifier", "m"))
			}
			x.plan("a")

			x.expectMembers("afterwards", test.members)
			if got := x.config(); got != test.config {
				x.Errorf("the configuration is %q, want %q", got, test.config)
			}
			if got := x.manifest().Hold; got != test.hold {
				x.Errorf("the hold is %q, want %q", got, test.hold)
			}
			if got := x.model().Paused(); got != (test.running != "") {
				x.Errorf("the model is paused: %t", got)
			}
		})
	}
}

// A stalled agent cannot stop its server. The planner ends that one, once all others have ended, and stores the configuration.
func TestPlannerEndsTheServerOfAStalledAgent(t *testing.T) {
	for running, want := range map[string]struct {
		config     string
		registered int
	}{
		"b":  {"next", 0},
		"ab": {storedConfig, 2},
	} {
		s := situation{model: Model{NextConfig: "next", Machines: placedOn("ab")}, members: "ab", active: running}
		onSite(t, running, "a", s, func(x *site) {
			x.plan("aB")

			nodes, err := x.c.Children(x.Context(), coord.NodesPath("classifier", "m"))
			x.must(err)
			if got := x.config(); got != want.config || len(nodes) != want.registered {
				x.Errorf("the configuration is %q, and the servers %q are registered; want %+v", got, nodes, want)
			}
			x.expectMembers("afterwards", "ab")
		})
	}
}

// A model that begins with a file gives up its absent, leaving and suspected machines. An updated one keeps all, which have its data.
func TestPlannerPlacesARestoredModel(t *testing.T) {
	for want, source := range map[string]*Source{"a": {File: "F", Machine: "a"}, "abcd": nil} {
		s := situation{
			model:   Model{Servers: 4, Machines: placedOn("abcd"), NextConfig: "next", Source: source},
			leaving: map[string]Departure{"b": {}},
		}
		onSite(t, want, "a", s, func(x *site) {
			x.planner.recentlyDegraded["c"] = time.Now()
			x.plan("abc")
			x.expectPlaced("afterwards", want)
		})
	}
}

// A model that begins with a file gets no server on a machine that was degraded lately, because its load needs every server.
func TestLoadAvoidsASuspectedMachine(t *testing.T) {
	for want, m := range map[string]Model{"b": withSource(Model{Servers: 1}), "a": {Servers: 1}} {
		onSite(t, want, "a", situation{model: m}, func(x *site) {
			x.planner.recentlyDegraded["a"] = time.Now()
			x.plan("ab")
			x.expectPlaced("afterwards", want)
		})
	}
}

// A planner with an outdated record neither deletes nor configures the model that has the name now.
func TestPlannerWithAnOutdatedModel(t *testing.T) {
	for name, cached := range map[string]Model{"deleted": {Deleted: true}, "restored": withSource(Model{NextConfig: "next"})} {
		onSite(t, name, "a", situation{model: cached, members: "a"}, func(x *site) {
			before := x.record()
			x.changeModel(func(m *Model) { *m = Model{ID: "successor", Type: m.Type} })
			x.must(x.planFrom(before, "a"))

			x.expectMembers("afterwards", "a")
			if x.config() != storedConfig || x.model().ID != "successor" {
				x.Errorf("the model is %+v, with the configuration %q", x.model(), x.config())
			}
		})
	}
}

// A placement is not stored if anything from which it was derived has changed meanwhile.
func TestPlannerWithAnOutdatedRecord(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*Record)
		placed int // on the machine a
	}{
		"nothing":         {func(*Record) {}, 1},
		"a departure":     {func(r *Record) { r.Leaving["a"] = Departure{} }, 0},
		"a restore":       {func(r *Record) { r.Authority = "another cluster" }, 0},
		"another machine": {func(r *Record) { r.Models["m"].Machines["b"]++ }, 0},
	} {
		onSite(t, name, "a", situation{model: Model{Servers: 1, Machines: counts{"b": 0}}}, func(x *site) {
			before := x.record()
			x.changeRecord(test.change)
			authority := x.record().Authority
			x.must(x.planFrom(before, "a"))

			after := x.record()
			if after.Models["m"].Machines["a"] != test.placed || after.Authority != authority {
				x.Errorf("the record is %s", after.Text())
			}
		})
	}
}

// After a restore to another cluster, no model waits for the machines of the earlier one.
func TestPlannerAdoptsAForeignRecord(t *testing.T) {
	onSite(t, "stat", "a", situation{model: Model{Type: "stat", Servers: 1, Machines: placedOn("z")}}, func(x *site) {
		x.reconciler.Authority = "the new cluster"
		x.plan("a")
		x.expectPlaced("after the adoption", "")

		x.plan("a")
		x.expectPlaced("in the next round", "a")
	})
}

// The server of an absent machine is replaced when that has been absent for long, or at once if it cannot return.
func TestPlannerReplacesAnAbsentMachine(t *testing.T) {
	for name, test := range map[string]struct {
		removed     string
		leaving     map[string]Departure
		first, then string
	}{
		"it may return":    {first: "b", then: "ab"},
		"it is leaving":    {leaving: map[string]Departure{"b": {Host: "b"}}, first: "b", then: "ab"},
		"it was removed":   {removed: "b", first: "ab", then: "ab"},
		"it is gone":       {leaving: map[string]Departure{"b": {Host: "b", Gone: true}}, first: "ab", then: "ab"},
		"another one left": {removed: "c", first: "b", then: "ab"},
	} {
		s := situation{model: Model{Servers: 1, Machines: placedOn("b")}, members: "b", removed: test.removed, leaving: test.leaving}
		onSite(t, name, "a", s, func(x *site) {
			x.plan("a")
			x.expectPlaced("at first", test.first)

			time.Sleep(defaultReplaceAfter)
			x.reconciler.Ensemble = lateRevocation{}
			x.plan("a")
			x.expectPlaced("later", test.then)
			x.expectMembers("later", "b")
		})
	}
}

// A machine that has just joined replaces an absent one, unless that may only be reconnecting.
func TestNewMachineReplacesAnAbsentOne(t *testing.T) {
	for name, test := range map[string]struct {
		age, absent time.Duration // of the machines c and b
		leaves      bool
		want        string
	}{
		"it is new":                 {absent: reconnectGrace, want: "abc"},
		"it is not new":             {age: newMachineAge, absent: reconnectGrace, want: "ab"},
		"its clock was far ahead":   {age: -newMachineAge - reconnectGrace, absent: reconnectGrace, want: "ab"},
		"it is leaving again":       {absent: reconnectGrace, leaves: true, want: "ab"},
		"the other one may be back": {absent: reconnectGrace - time.Second, want: "ab"},
	} {
		s := situation{model: Model{Servers: 2, Machines: placedOn("ab")}, members: "ab", active: "a"}
		if test.leaves {
			s.leaving = map[string]Departure{"c": {}}
		}
		onSite(t, name, "a", s, func(x *site) {
			machines := []Machine{{Name: "a", Joined: time.Now()}, {Name: "c", Joined: time.Now().Add(-test.age)}}
			x.must(x.planner.plan(x.Context(), x.record(), machines, time.Now()))

			time.Sleep(test.absent)
			x.must(x.planner.plan(x.Context(), x.record(), machines, time.Now()))
			x.expectPlaced("afterwards", test.want)
		})
	}
}

// A roster forgets members that have been away for long, and only if the active servers have all their data.
func TestPlannerForgetsReplacedMembers(t *testing.T) {
	for name, test := range map[string]struct {
		typ           string
		copies        int
		members, want string
	}{
		"each server has the whole model": {"classifier", 0, "abcd", "ab"},
		"one of two owners":               {"recommender", 2, "abc", "ab"},
		"perhaps both owners":             {"recommender", 2, "abcd", "abcd"},
		"a type of a later release":       {"unknown", 0, "abcd", "abcd"},
		"values that never move":          {"stat", 0, "abc", "abc"},
	} {
		s := situation{model: Model{Type: test.typ, Servers: 2, Machines: placedOn("ab")}, copies: test.copies, members: test.members, active: "ab"}
		onSite(t, name, "a", s, func(x *site) {
			x.changeRecord(func(r *Record) { r.Models["other"] = Model{ID: "other", Type: "classifier"} })
			x.plan("ab")
			x.expectMembers("at first", test.members)

			time.Sleep(defaultReplaceAfter)
			x.plan("ab")
			x.expectMembers("later", test.want)
		})
	}
}

// A member that has returned stays in the roster, even if the planner has decided to forget it.
func TestReturnedMemberIsNotForgotten(t *testing.T) {
	onSite(t, "one of two", "a", situation{members: "abc", active: "ab"}, func(x *site) {
		decided := func(manifest.Manifest, manifest.Servers) []string { return letters("bc") }
		x.must(x.planner.removeMembers(x.Context(), x.store, decided))
		x.expectMembers("afterwards", "ab")
	})
}

// A roster forgets the members of a machine at once only if that is gone, and never its last member.
func TestPlannerForgetsAGoneMachine(t *testing.T) {
	for name, test := range map[string]struct {
		gone          bool
		members, want string
	}{
		"it is gone":             {true, "bc", "c"},
		"it is only leaving":     {false, "bc", "bc"},
		"it has the only member": {true, "b", "b"},
	} {
		s := situation{members: test.members, leaving: map[string]Departure{"b": {Host: "b", Gone: test.gone}}}
		onSite(t, name, "a", s, func(x *site) {
			x.reconciler.Ensemble = lateRevocation{}
			x.plan("a")
			x.expectMembers("afterwards", test.want)
		})
	}
}

// The counts of a model follow each change of its servers, and a change of the roster while a member is away.
func TestRostersFollowChanges(t *testing.T) {
	onSite(t, "two members", "a", situation{members: "a", joining: "ab"}, func(x *site) {
		expectAway := func(when string, want int) {
			synctest.Wait()
			c, err := x.planner.rosters.countServers(x.Context(), "m", x.model(), time.Now())
			if err != nil || len(c.awayFor) != want {
				x.Errorf("%s, %v are away: %v", when, c.awayFor, err)
			}
		}
		expectAway("at first", 0)

		x.must(x.c.Delete(x.Context(), x.nodePath("a")))
		expectAway("after a session has ended", 1)

		x.changeManifest(func(m *manifest.Manifest) { *m = m.Forget("a") })
		time.Sleep(rosterPollPeriod)
		expectAway("after it was forgotten", 0)

		x.changeManifest(func(m *manifest.Manifest) { *m = m.Admit(serverOn("b"), nil).Admit(serverOn("c"), nil) })
		x.create(coord.ActivePath("classifier", "m", serverOn("b").Identity), nil)
		expectAway("after a server has become active", 1)
	})
}

// A model keeps its earlier configuration until the servers of all connected machines are active with the new one.
func TestPlannerKeepsTheFallback(t *testing.T) {
	for name, test := range map[string]struct {
		placed, active string
		kept           bool
	}{
		"all are active":          {"ab", "ab", false},
		"one is starting":         {"ab", "a", true},
		"one machine is absent":   {"ac", "a", false},
		"all machines are absent": {"c", "", true},
	} {
		m := Model{Servers: len(test.placed), Machines: placedOn(test.placed), Fallback: &Fallback{Config: "earlier"}}
		onSite(t, name, "a", situation{model: m, members: test.placed, active: test.active}, func(x *site) {
			x.plan("ab")
			if kept := x.model().Fallback != nil; kept != test.kept {
				x.Errorf("the fallback is kept: %t", kept)
			}
		})
	}
}

// A trial begins once, when the challenger's servers are active and neither model is being loaded.
func TestPlannerBeginsATrial(t *testing.T) {
	challenger := Model{Challenger: true, Servers: 2, Machines: placedOn("ab")}
	changed := func(change func(*Model)) Model {
		m := challenger
		change(&m)
		return m
	}
	begun := Trial{Noted: true, Epochs: [2]uint64{7, 0}}
	answered := Trial{Noted: true, Epochs: begun.Epochs, Answered: true}

	for name, test := range map[string]struct {
		model, current Model
		active         string
		want           Trial
	}{
		"its servers are active":            {model: challenger, active: "ab", want: begun},
		"one is starting":                   {model: challenger, active: "a"},
		"its machine is absent":             {model: changed(func(m *Model) { m.Machines = placedOn("cd") })},
		"it is no challenger":               {model: changed(func(m *Model) { m.Challenger = false }), active: "ab"},
		"its file is not loaded":            {model: withSource(challenger), active: "ab"},
		"the trial has begun":               {model: changed(func(m *Model) { m.Trial.Noted = true }), active: "ab", want: Trial{Noted: true}},
		"the current one is paused":         {model: challenger, current: Model{NextConfig: "next"}, active: "ab"},
		"the current one is being restored": {model: challenger, current: withSource(Model{Restored: "F"}), active: "ab"},
		"the current one loads a file":      {model: challenger, current: withSource(Model{}), active: "ab", want: begun},
		"it was the current one":            {model: changed(func(m *Model) { m.Trial.Answered = true }), active: "ab", want: answered},
		"release 1.4.0 has demoted it":      {model: changed(func(m *Model) { m.Receives = true }), active: "ab", want: answered},
	} {
		onSite(t, name, "a", situation{model: test.model, members: test.active, active: test.active}, func(x *site) {
			current := test.current
			current.Type = "classifier"
			x.changeRecord(func(r *Record) { r.Models["m@2"] = current })
			x.changeManifest(func(m *manifest.Manifest) { m.Epoch.Number = 7 })
			x.plan("ab")

			m := x.model()
			if receives := test.want.Epochs == begun.Epochs; m.Trial != test.want || m.Receives != receives {
				x.Errorf("the trial is %+v, and the model receives updates: %t", m.Trial, m.Receives)
			}
		})
	}
}

// A load from a removed machine is given up only while the servers still have their whole model.
func TestPlannerAbandonsASource(t *testing.T) {
	for name, test := range map[string]struct {
		source    Source
		removed   string
		abandoned bool
	}{
		"its machine is only absent":     {source: Source{Replace: true}},
		"a replacement has not begun":    {source: Source{Replace: true}, removed: "b", abandoned: true},
		"it has changed nothing":         {source: Source{Replace: true, Begun: true, Epoch: 7}, removed: "b", abandoned: true},
		"it has begun an epoch":          {source: Source{Replace: true, Begun: true, Epoch: 6}, removed: "b"},
		"an export":                      {source: Source{Export: true}, removed: "b", abandoned: true},
		"the model begins with the file": {removed: "b"},
	} {
		source := test.source
		source.File = "F"
		source.Machine = "b"
		onSite(t, name, "a", situation{model: Model{Source: &source}, removed: test.removed}, func(x *site) {
			x.changeManifest(func(m *manifest.Manifest) {
				m.Epoch.Number = 7
				m.Hold = "F"
			})
			x.plan("a")

			ended := x.model().Source == nil
			released := x.manifest().Hold == ""
			if ended != test.abandoned || released != test.abandoned {
				x.Errorf("the source has ended: %t; the hold has: %t", ended, released)
			}
		})
	}
}

// The values of stat are exported once, by a machine that stays, when a leaving server has an active successor.
func TestPlannerBeginsAnExport(t *testing.T) {
	moving := Model{Type: "stat", Servers: 1, Machines: placedOn("ab")}
	for name, test := range map[string]struct {
		situation
		exports bool
	}{
		"the successor is active":  {situation{model: moving, members: "ab", active: "ab"}, true},
		"it is joining":            {situation{model: moving, members: "b", active: "b", joining: "a"}, false},
		"a third server is ending": {situation{model: moving, members: "ab", active: "ab", joining: "c"}, false},
		"a member is away":         {situation{model: moving, members: "abc", active: "ab"}, false},
		"a load is under way":      {situation{model: withSource(moving), members: "ab", active: "ab"}, false},
		"too few servers stay":     {situation{model: Model{Type: "stat", Servers: 2, Machines: placedOn("abb")}, active: "abc"}, false},
		"no server is surplus":     {situation{model: Model{Type: "stat", Servers: 1, Machines: placedOn("a")}, active: "a"}, false},
		"the data can move":        {situation{model: Model{Servers: 1, Machines: placedOn("ab")}, active: "ab"}, false},
	} {
		test.leaving = map[string]Departure{"b": {Host: "b"}}
		onSite(t, name, "a", test.situation, func(x *site) {
			x.plan("abc")

			source := x.model().Source
			exports := source != nil && source.Export
			onAnotherMachine := exports && source.Machine != "a"
			if exports != test.exports || onAnotherMachine {
				x.Errorf("the source is %+v", source)
			}
		})
	}
}

// A withdrawn server of a leaving machine is first forgotten, and loses its place only after it had the time to report an update.
func TestPlannerSparesInTwoSteps(t *testing.T) {
	s := situation{
		model:  Model{Type: "recommender", Servers: 1, Machines: placedOn("abc")},
		copies: 2, members: "abc", active: "ab", withdrawn: "c",
		leaving: map[string]Departure{"c": {Host: "c"}},
	}
	onSite(t, "the others have its rows", "a", s, func(x *site) {
		x.plan("abc")
		x.expectMembers("after the first step", "ab")

		time.Sleep(rosterPollPeriod)
		x.plan("abc")
		time.Sleep(evictionDelay - time.Millisecond)
		x.plan("abc")
		x.expectPlaced("during the delay", "abc")

		time.Sleep(time.Millisecond)
		x.plan("abc")
		x.expectPlaced("after the delay", "ab")
	})

	onSite(t, "it has just become the only owner of some", "a", s, func(x *site) {
		_, err := x.planner.rosters.countServers(x.Context(), "m", x.model(), time.Now())
		x.must(err)
		x.changeManifest(func(m *manifest.Manifest) { m.Ring.Copies = 1 })

		x.plan("abc")
		x.expectMembers("afterwards", "abc")
	})
}

// A shrinking model forgets the member on an absent machine only if the latest manifest shows that others have its rows.
func TestPlannerOutwaitsAnAbsentMachine(t *testing.T) {
	s := situation{model: Model{Type: "recommender", Servers: 1, Machines: placedOn("abc")}, copies: 2, members: "abc", active: "ab"}
	for want, copies := range map[string]int{"ab": 2, "abc": 1} {
		onSite(t, want, "a", s, func(x *site) {
			x.plan("ab")
			time.Sleep(reconnectGrace - time.Millisecond)
			x.plan("ab")
			x.expectMembers("while the machine may be reconnecting", "abc")

			time.Sleep(time.Millisecond)
			x.changeManifest(func(m *manifest.Manifest) { m.Ring.Copies = copies })
			x.plan("ab")
			x.expectMembers("afterwards", want)
			x.expectPlaced("afterwards", "abc")
		})
	}
}
