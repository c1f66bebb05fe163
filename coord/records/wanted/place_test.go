package wanted

import (
	"maps"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
)

type counts = map[string]int

func TestPlace(t *testing.T) {
	three := counts{"a": 1, "b": 1, "c": 1}
	away := map[string]time.Duration{"id": 0}
	for _, test := range []struct {
		name    string
		model   Model
		load    counts
		absent  time.Duration // of the machine c, if it has no load
		novice  string
		leaving string
		servers serverCounts
		want    counts
	}{
		{name: "spread", model: Model{Servers: 4}, load: counts{"a": 5, "b": 0, "c": 1}, want: counts{"a": 1, "b": 2, "c": 1}},
		{name: "emptiest machine", model: Model{Servers: 1}, load: counts{"a": 2, "b": 1}, want: counts{"b": 1}},
		{name: "full machines", model: Model{Servers: 3}, load: counts{"a": DefaultMaxServers, "b": DefaultMaxServers - 1}, want: counts{"b": 1}},
		{name: "no machine", model: Model{Servers: 1}, want: counts{}},
		{name: "shrinks by one", model: Model{Servers: 1, Machines: three}, load: counts{"a": 1, "b": 3, "c": 1}, servers: serverCounts{3, 3, nil},
			want: counts{"a": 1, "c": 1}},
		{name: "not while one joins", model: Model{Servers: 1, Machines: three}, load: three, servers: serverCounts{3, 2, nil}, want: three},
		{name: "not while one leaves", model: Model{Servers: 1, Machines: three}, load: three, servers: serverCounts{4, 3, nil}, want: three},
		{name: "not while one is away", model: Model{Servers: 1, Machines: three}, load: three, servers: serverCounts{3, 3, away}, want: three},
		{name: "moves by adding first", model: Model{Servers: 2, Machines: counts{"a": 2}}, load: counts{"a": 2, "b": 0}, servers: serverCounts{2, 2, nil},
			want: counts{"a": 2, "b": 1}},
		{name: "stat does not move", model: Model{Type: "stat", Servers: 2, Machines: counts{"a": 2}}, load: counts{"a": 2, "b": 0},
			servers: serverCounts{2, 2, nil}, want: counts{"a": 2}},
		{name: "leaves by adding first", model: Model{Servers: 3, Machines: three}, load: three, leaving: "a", servers: serverCounts{3, 3, nil},
			want: counts{"a": 1, "b": 2, "c": 1}},
		{name: "leaves before others", model: Model{Servers: 3, Machines: counts{"a": 1, "b": 3}}, load: counts{"a": 1, "b": 3}, leaving: "a",
			servers: serverCounts{4, 4, nil}, want: counts{"b": 3}},
		{name: "nowhere to go", model: Model{Servers: 1, Machines: counts{"a": 1}}, load: counts{"a": 1}, leaving: "a", servers: serverCounts{1, 1, nil},
			want: counts{"a": 1}},
		{name: "waits for a restart", model: Model{Servers: 3, Machines: three}, load: counts{"a": 1, "b": 1, "d": 0}, absent: time.Minute,
			servers: serverCounts{2, 2, away}, want: three},
		{name: "a new machine replaces", model: Model{Servers: 3, Machines: three}, load: counts{"a": 1, "b": 1, "d": 0}, absent: time.Minute, novice: "d",
			servers: serverCounts{2, 2, away}, want: counts{"a": 1, "b": 1, "c": 1, "d": 1}},
		{name: "not without a model to copy", model: Model{Servers: 1, Machines: counts{"c": 1}}, load: counts{"d": 0}, absent: time.Minute, novice: "d",
			servers: serverCounts{0, 0, away}, want: counts{"c": 1}},
		{name: "gone for good", model: Model{Servers: 3, Machines: three}, load: counts{"a": 1, "b": 1}, absent: time.Hour,
			servers: serverCounts{2, 2, away}, want: counts{"a": 2, "b": 1, "c": 1}},
		{name: "kept while it has the only copy", model: Model{Servers: 1, Machines: counts{"a": 1, "c": 1}}, load: counts{"a": 1}, absent: time.Hour,
			servers: serverCounts{1, 0, away}, want: counts{"a": 1, "c": 1}},
		{name: "dropped when forgotten", model: Model{Servers: 1, Machines: counts{"a": 1, "c": 1}}, load: counts{"a": 1}, absent: time.Hour,
			servers: serverCounts{1, 1, nil}, want: counts{"a": 1}},
		{name: "stat waits for its machine", model: Model{Type: "stat", Servers: 1, Machines: counts{"c": 1}}, load: counts{"a": 0}, absent: time.Hour,
			servers: serverCounts{0, 0, away}, want: counts{"c": 1}},
	} {
		f := machineOverview{serverCount: test.load, leaving: map[string]bool{test.leaving: true}, replaceAfter: defaultReplaceAfter}
		if test.absent > 0 {
			f.absentFor = map[string]time.Duration{"c": test.absent}
		}
		if test.novice != "" {
			f.newlyJoined = map[string]bool{test.novice: true}
		}
		before := maps.Clone(test.model.Machines)
		if got := planServersPerMachine(test.model, f, test.servers); !maps.Equal(got, test.want) || !maps.Equal(before, test.model.Machines) {
			t.Errorf("%s: got %v, want %v", test.name, got, test.want)
		}
	}
}

func TestGoneMachineDoesNotWaitForAnother(t *testing.T) {
	m := Model{Servers: 3, Machines: counts{"a": 1, "b": 1, "c": 1}}
	f := machineOverview{
		serverCount:     counts{"a": 1, "d": 0},
		absentFor:       map[string]time.Duration{"b": absentForever, "c": time.Minute},
		permanentlyLost: map[string]bool{"b": true},
		replaceAfter:    defaultReplaceAfter,
	}
	servers := serverCounts{registered: 1, active: 1, awayFor: map[string]time.Duration{"on c": time.Minute}}
	if got, want := planServersPerMachine(m, f, servers), (counts{"a": 1, "c": 1, "d": 1}); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}

	f.permanentlyLost["c"] = true
	f.absentFor["c"] = absentForever
	if got := planServersPerMachine(m, f, servers); got["b"] == 0 {
		t.Errorf("the removal does not wait for the new servers: %v", got)
	}
}

// From every placement, a model reaches an even one, and never has fewer servers than it had or wants.
func TestPlacementsConverge(t *testing.T) {
	total := func(c counts) int { return c["a"] + c["b"] + c["c"] }
	for n := range 4 * 4 * 4 * 7 {
		m := Model{Servers: 1 + n/64, Machines: counts{"a": n % 4, "b": n / 4 % 4, "c": n / 16 % 4}}
		least := min(total(m.Machines), m.Servers)
		for range 30 {
			running := total(m.Machines)
			load := counts{"a": m.Machines["a"] + 5, "b": m.Machines["b"], "c": m.Machines["c"] + 1}
			if m.Machines = planServersPerMachine(m, machineOverview{serverCount: load}, serverCounts{running, running, nil}); total(m.Machines) < max(least, running-1) {
				t.Fatalf("case %d: %d servers become %v", n, running, m.Machines)
			}
		}
		a, b, c := m.Machines["a"], m.Machines["b"], m.Machines["c"]
		if a+b+c != m.Servers || max(a, b, c)-min(a, b, c) > 1 {
			t.Errorf("case %d: %d servers end as %v", n, m.Servers, m.Machines)
		}
	}
}

func TestForgettable(t *testing.T) {
	one, two := map[string]time.Duration{"x": time.Hour}, map[string]time.Duration{"x": time.Hour, "y": time.Second}
	for name, test := range map[string]struct {
		typ       string
		active    int
		away      map[string]time.Duration
		uncovered bool
		want      []string
	}{
		"replaced":               {"classifier", 2, two, false, []string{"x"}},
		"not replaced yet":       {"classifier", 1, one, false, nil},
		"one of two owners":      {"recommender", 2, one, false, []string{"x"}},
		"the last of two owners": {"recommender", 2, one, true, nil},
		"perhaps both owners":    {"recommender", 2, two, true, nil},
		"the only owner (stat)":  {"stat", 2, one, true, nil},
	} {
		got := supersededAbsentMemberIDs(Model{Type: test.typ, Servers: 2}, serverCounts{test.active, test.active, test.away}, test.uncovered, time.Minute)
		if !reflect.DeepEqual(got, test.want) {
			t.Errorf("%s: got %v, want %v", name, got, test.want)
		}
	}
}

func TestSteps(t *testing.T) {
	server := func(id string, change func(*Server)) Server {
		s := Server{Type: "graph", Name: "m", ID: id, Wanted: true, Registered: true, Active: true}
		if change != nil {
			change(&s)
		}
		return s
	}
	one, two := server("1", nil), server("2", nil)
	model := func(n int) Model { return Model{Type: "graph", Machines: counts{"here": n, "other": 5}} }
	step := func(v Verb, count int, id string) []Step { return []Step{{v, "graph", "m", count, id}} }
	changed := func(keeps bool) Model { m := model(1); m.Fallback = &Fallback{Keeps: keeps}; return m }
	failed := func(others int) Server { return server("1", func(s *Server) { s.Failed, s.Others = true, others }) }
	for name, test := range map[string]struct {
		model Model
		own   []Server
		want  []Step
	}{
		"steady":                 {model(1), []Server{one}, nil},
		"missing":                {model(2), []Server{one}, step(Start, 2, "")},
		"surplus":                {model(1), []Server{one, two}, step(Retire, 0, "2")},
		"one after the other":    {model(0), []Server{one, server("2", func(s *Server) { s.Stopping = true })}, nil},
		"not replaced yet":       {Model{Type: "graph", Servers: 1}, []Server{one}, nil},
		"shares first":           {model(0), []Server{server("1", func(s *Server) { s.Active = false })}, nil},
		"forgotten":              {model(1), []Server{server("1", func(s *Server) { s.Active, s.Forgotten = false, true }), two}, step(Retire, 0, "1")},
		"failed just now":        {model(1), []Server{server("1", func(s *Server) { s.Failed = true })}, nil},
		"failed a while ago":     {model(1), []Server{server("1", func(s *Server) { s.Failed, s.Age = true, serverStartupTimeout })}, step(Start, 1, "")},
		"new configuration":      {Model{Type: "graph", NextConfig: "{}", Machines: counts{"here": 2}}, []Server{one}, step(Pause, 0, "1")},
		"deleted":                {Model{Type: "graph", Deleted: true}, []Server{one}, step(Pause, 0, "1")},
		"deleted and stopped":    {Model{Type: "graph", Deleted: true}, nil, step(Erase, 0, "")},
		"deleted while absent":   {Model{Type: "weight"}, []Server{one}, step(Pause, 0, "1")},
		"of an earlier model":    {model(1), []Server{server("1", func(s *Server) { s.Outdated = true })}, step(Pause, 0, "1")},
		"stranded":               {model(1), []Server{one}, step(Start, 2, "")},
		"stranded, and starting": {model(1), []Server{one, server("2", func(s *Server) { s.Registered, s.Active = false, false })}, nil},
		"reverts":                {changed(false), []Server{failed(0)}, step(Revert, 0, "1")},
		"reverts without loss":   {changed(true), []Server{failed(1)}, step(Revert, 0, "1")},
		"keeps a new epoch":      {changed(false), []Server{failed(1)}, nil},
		"of jubactl":             {Model{Type: "weight"}, []Server{server("1", func(s *Server) { s.Wanted = false })}, nil},
	} {
		if got := planSteps(Record{Models: map[string]Model{"m": test.model}}, "here", test.own, map[string]bool{"m": strings.HasPrefix(name, "stranded")}); !reflect.DeepEqual(got, test.want) {
			t.Errorf("%s: got %v, want %v", name, got, test.want)
		}
	}
}

// A server of stat stays until its values are in a file, and that is written when its successor is active.
func TestFixedModelsMoveByExport(t *testing.T) {
	m := Model{Type: "stat", Servers: 1, Machines: counts{"a": 1}}
	f := machineOverview{serverCount: counts{"a": 1, "b": 0}, leaving: map[string]bool{"a": true}}
	if m.Machines = planServersPerMachine(m, f, serverCounts{1, 1, nil}); !maps.Equal(m.Machines, counts{"a": 1, "b": 1}) {
		t.Fatal(m.Machines)
	}
	if early, then := chooseMachineToExportModel(m, f, serverCounts{2, 1, nil}), chooseMachineToExportModel(m, f, serverCounts{2, 2, nil}); early != "" || then != "b" {
		t.Errorf("the exporters are %q and %q", early, then)
	}
	cancelled := Model{Type: "stat", Servers: 2, Machines: counts{"a": 1, "b": 2}}
	if machine := chooseMachineToExportModel(cancelled, machineOverview{serverCount: f.serverCount}, serverCounts{3, 3, nil}); machine != "b" {
		t.Errorf("after a cancelled removal, the exporter is %q", machine)
	}
	cancelled.removeSurplusServers(nil)
	m.removeSurplusServers(map[string]Departure{"a": {}})
	if !maps.Equal(cancelled.Machines, counts{"a": 1, "b": 1}) || !maps.Equal(m.Machines, counts{"b": 1}) {
		t.Errorf("the servers are on %v and %v", cancelled.Machines, m.Machines)
	}
	own := []Server{{Type: "stat", Name: "m", ID: "1", Registered: true, Active: true, Others: 1}}
	for source, retired := range map[*Source]int{nil: 0, {Export: true}: 0, {Replace: true}: 0, {}: 1} {
		m.Source = source
		if len(planSteps(Record{Models: map[string]Model{"m": m}}, "a", own, nil)) != retired {
			t.Errorf("with the source %v, the server is not retired %d times", source, retired)
		}
	}
}

func TestReason(t *testing.T) {
	for output, want := range map[string]string{
		"1 INFO starting\n": "killed",
		"1 FATAL [daemon.go:39] exception in main thread: jubatus::core::error: no file: a\n    (#0) File: <zookeeper>\n": "no file: a",
		"1 ERROR [run.go:1] cannot connect\n    (#0) Message: refused\n":                                                  "cannot connect (#0) Message: refused",
	} {
		if got := Reason("killed", output); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestEachMachineHasItsOwnCapacity(t *testing.T) {
	machines := []Machine{{Name: "a"}, {Name: "b", MaxServers: 40}, {Name: "c", MaxServers: 2}}
	p := &planner{Reconciler: &Reconciler{}}
	got := planServersPerMachine(Model{Servers: 100}, p.observeMachines(Record{}, machines, time.Now()), serverCounts{})
	if want := (counts{"a": 16, "b": 40, "c": 2}); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if room := (Record{}).Room(machines); room != 58 {
		t.Errorf("there is room for %d servers", room)
	}
}

func TestShrinkingBesideAFault(t *testing.T) {
	three, four := counts{"a": 1, "b": 1, "c": 1}, counts{"a": 1, "b": 1, "c": 2}
	oneAway, twoAway := map[string]time.Duration{"x": 0}, map[string]time.Duration{"x": 0, "y": 0}
	for name, test := range map[string]struct {
		placed  counts
		servers int
		fault   string // of the machine a
		ring    bool
		census  serverCounts
		want    counts
	}{
		"the faulty one is the surplus": {three, 2, "withdrawn", false, serverCounts{2, 2, oneAway}, three},
		"a healthy one leaves":          {four, 2, "withdrawn", false, serverCounts{3, 3, oneAway}, three},
		"also beside an absent machine": {four, 2, "absent", false, serverCounts{3, 3, oneAway}, three},
		"not if one would remain alone": {three, 1, "withdrawn", false, serverCounts{2, 2, oneAway}, three},
		"not with rows":                 {four, 2, "withdrawn", true, serverCounts{3, 3, oneAway}, four},
		"unless it is no member":        {three, 1, "withdrawn", true, serverCounts{2, 2, nil}, counts{"a": 1, "b": 1}},
		"not while another one is away": {four, 2, "withdrawn", false, serverCounts{3, 3, twoAway}, four},
		"not while another one joins":   {four, 2, "withdrawn", false, serverCounts{3, 2, oneAway}, four},
		"a degraded machine goes first": {three, 2, "degraded", false, serverCounts{3, 3, nil}, counts{"b": 1, "c": 1}},
	} {
		f := machineOverview{serverCount: maps.Clone(test.placed), degraded: map[string]bool{"a": true}, modelOwnsRows: test.ring, replaceAfter: defaultReplaceAfter}
		switch test.fault {
		case "withdrawn":
			f.faultyServers = counts{"a": 1}
		case "absent":
			delete(f.serverCount, "a")
			f.absentFor = map[string]time.Duration{"a": time.Minute}
		}

		if got := planServersPerMachine(Model{Servers: test.servers, Machines: test.placed}, f, test.census); !maps.Equal(got, test.want) {
			t.Errorf("%s: got %v, want %v", name, got, test.want)
		}
	}
}

// The degraded machine was the first to lose its server, which has then withdrawn instead of leaving.
func TestShrinkingBesideAServerThatIsNoLongerPlaced(t *testing.T) {
	degraded := Machine{Name: "a", Agent: "10.0.0.1:9198", Degraded: true}
	healthy := Machine{Name: "b", Agent: "10.0.0.2:9198"}
	for address, want := range map[string]counts{"10.0.0.1:9199": {"b": 1, "c": 1}, "10.0.0.2:9199": {"b": 1, "c": 2}} {
		h := Holdings{Manifest: manifest.Manifest{Roster: map[string]manifest.Member{"x": {Address: address, Disk: true}}}}
		f := machineOverview{serverCount: counts{"a": 0, "b": 1, "c": 2}, faultyOfflineMembers: h.countFaultyOfflineMembers([]Machine{degraded, healthy})}

		m := Model{Servers: 2, Machines: counts{"b": 1, "c": 2}}
		if got := planServersPerMachine(m, f, serverCounts{3, 3, map[string]time.Duration{"x": 0}}); !maps.Equal(got, want) {
			t.Errorf("while the member at %s is away: got %v, want %v", address, got, want)
		}
	}
}

// A model is rebalanced only while all its servers run.
func TestNoRebalancingBesideAFault(t *testing.T) {
	m := Model{Servers: 2, Machines: counts{"a": 2, "c": 1}}
	servers := serverCounts{2, 2, map[string]time.Duration{"on c": 0}}
	for name, f := range map[string]machineOverview{
		"absent":    {serverCount: counts{"a": 2, "b": 0}, absentFor: map[string]time.Duration{"c": time.Minute}, replaceAfter: defaultReplaceAfter},
		"withdrawn": {serverCount: counts{"a": 2, "b": 0, "c": 1}, faultyServers: counts{"c": 1}},
	} {
		if got := planServersPerMachine(m, f, servers); !maps.Equal(got, m.Machines) {
			t.Errorf("while a server is %s, the model moves to %v", name, got)
		}
	}
}
