package diagnosis

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/learner/backup"
	"github.com/jubatus/jubatus-go/visor"
)

var (
	serverA = manifest.Server{Identity: coord.Identity{Host: "10.0.0.1", Port: 9199}, ID: "a", Disk: true}
	serverB = manifest.Server{Identity: coord.Identity{Host: "10.0.0.2", Port: 9199}, ID: "b", Disk: true}
)

const addrA, addrB = "10.0.0.1:9199", "10.0.0.2:9199"

// healthy returns a cluster in which two servers serve.
func healthy() Observation {
	status := func(id string) answer {
		return answer{status: map[string]string{"lifecycle": "serving", "server_id": id, "mixer": "linear_mixer", "state": "/my state"}}
	}
	return Observation{
		Cluster:    backup.Cluster{Type: "classifier", Name: "my spam"},
		manifest:   manifest.Manifest{Roster: map[string]manifest.Member{"a": serverA.Member(), "b": serverB.Member()}},
		registered: manifest.Servers{serverA, serverB},
		actives:    []coord.Identity{serverA.Identity, serverB.Identity},
		answers:    map[string]answer{addrA: status("a"), addrB: status("b")},
	}
}

func TestDiagnose(t *testing.T) {
	type change func(o *Observation)
	set := func(key, value string) change { return func(o *Observation) { o.answers[addrB].status[key] = value } }
	var (
		inactive     change = func(o *Observation) { o.actives = o.actives[:1] }
		unregistered change = func(o *Observation) { o.actives, o.registered = o.actives[:1], o.registered[:1] }
		silent       change = func(o *Observation) { o.answers[addrB] = answer{err: errors.New("timeout")} }
		legacy       change = func(o *Observation) { o.manifest = manifest.Manifest{Legacy: true} }
		noneActive   change = func(o *Observation) { o.actives = nil }
		withoutA     change = func(o *Observation) { o.registered = o.registered[1:]; delete(o.answers, addrA) }
		noServers    change = func(o *Observation) { o.registered, o.actives, o.manifest.Roster = nil, nil, nil }
		noDisk       change = func(o *Observation) { o.manifest.Roster["b"] = manifest.Member{Address: addrB} }
	)
	joining, stuck := set("lifecycle", "joining"), set("lifecycle_reason", "this cluster has learned more than the running servers have, so they do not answer calls yet")
	prompt, late := set("interval_sec", "1"), set("unshared_age", "14.2")
	const forgetB = "jubatus cluster forget 'classifier/my spam' b"
	type want struct{ what, do string }
	for name, test := range map[string]struct {
		changes []change
		want    []want
	}{
		"healthy":                 {},
		"only a configuration":    {[]change{legacy, noServers}, nil},
		"shared in time":          {[]change{prompt, set("unshared_age", "9.9"), set("mix_delay", "9")}, nil},
		"long interval":           {[]change{set("interval_sec", "60"), set("unshared_age", "65")}, nil},
		"long interval, exceeded": {[]change{set("interval_sec", "60"), set("unshared_age", "75")}, []want{{"at most 70 s", "logs"}}},
		"no interval":             {[]change{set("interval_sec", "0"), late}, nil},
		"not shared":              {[]change{prompt, late}, []want{{"14 s or longer on " + addrB, "logs"}}},
		"slow rounds": {
			[]change{prompt, set("unshared_age", "1"), set("mix_delay", "15"), set("mix_duration", "6")}, []want{{"a MIX takes 6.0 s", "more CPU"}},
		},
		"waiting for a server": {
			[]change{prompt, late, func(o *Observation) { o.answers[addrA] = answer{err: errors.New("timeout")} }},
			[]want{{"does not answer", "see its log"}, {"14 s", "problem of " + addrA}},
		},
		"missed the last MIX": {
			[]change{set("missed_last_mix", "10.9.9.9:1,"+addrA)}, []want{{addrA + " has an outdated model", "between it and " + addrB}},
		},
		"empty roster":            {[]change{noServers}, nil},
		"away":                    {[]change{unregistered, silent}, []want{{"the server b, last at " + addrB + ", is away", forgetB}}},
		"away, address reused":    {[]change{unregistered, set("server_id", "c")}, []want{{"is away", forgetB}}},
		"gone without a disk":     {[]change{unregistered, silent, noDisk}, nil},
		"restoring, unregistered": {[]change{unregistered, set("lifecycle", "restoring"), set("lifecycle_reason", "40 %")}, []want{{addrB + " is restoring: 40 %", "wait"}}},
		"without a session":       {[]change{unregistered}, []want{{"has no coordination session", "network"}}},
		"joining":                 {[]change{inactive, joining}, []want{{addrB + " is joining", "wait"}}},
		"restoring":               {[]change{inactive, set("lifecycle", "restoring"), set("state_error", "restoring")}, []want{{"is restoring", "wait"}}},
		"leaving":                 {[]change{inactive, set("lifecycle", "leaving")}, []want{{"is leaving", "wait"}}},
		"stuck": {[]change{withoutA, noneActive, joining, stuck}, []want{
			{addrB + " does not serve", "jubatus cluster forget --accept_loss 'classifier/my spam'"}, {"the server a", "forget"},
		}},
		"behind an active server": {[]change{inactive, joining, stuck}, []want{{"does not serve", "wait until"}}},
		"unreachable":             {[]change{silent}, []want{{addrB + " is registered, but does not answer: timeout", "log"}}},
		"full disk":               {[]change{set("state_error", "no space")}, []want{{"cannot write its state directory, and refuses updates: no space", "'/my state'"}}},
		"earlier release":         {[]change{set("program_version", "1.10.0")}, []want{{"the server " + addrB + " runs an earlier release", "-s jubaclassifier -t classifier -n 'my spam'"}}},
		"too old":                 {[]change{set("program_version", "1.9.0")}, []want{{"runs an earlier release", "to 1.10.0 first, or stop all"}}},
		"earlier, wanted": {[]change{set("program_version", "1.10.0"), func(o *Observation) {
			o.Model, o.machines = wanted.Model{ID: "id", Servers: 2, Machines: map[string]int{"a": 2}}, []wanted.Machine{{Name: "a"}}
		}}, []want{{"earlier release", "restart jubatus up"}}},
		"later release": {[]change{set("program_version", "1.100.0")}, nil},
		"unreadable": {
			[]change{func(o *Observation) { o.manifest, o.unreadable = manifest.Manifest{}, errors.New("version 2") }},
			[]want{{"version 2", "release"}},
		},
	} {
		o := healthy()
		for _, c := range test.changes {
			c(&o)
		}
		got := diagnose([]Observation{healthy(), o})
		if !slices.EqualFunc(got, test.want, func(f finding, w want) bool {
			return strings.HasPrefix(f.What, "classifier/my spam: ") && strings.Contains(f.What, w.what) && strings.Contains(f.Do, w.do)
		}) {
			t.Errorf("%s: got %v, want %q", name, got, test.want)
		}
	}
}

// Only problems that last are reported, and a healthy cluster is examined once.
func TestLasting(t *testing.T) {
	for name, test := range map[string]struct {
		addrs func(elapsed time.Duration) []string
		want  []string
		most  time.Duration
	}{
		"healthy":   {func(time.Duration) []string { return nil }, nil, 0},
		"permanent": {func(time.Duration) []string { return []string{addrA} }, []string{addrA}, settleTime + pollPeriod},
		"rolling restart": {func(d time.Duration) []string {
			return []string{[]string{addrA, addrB}[int(d/time.Second)%2]}
		}, nil, time.Second + pollPeriod},
		"one of two ends": {func(d time.Duration) []string {
			return []string{addrA, addrB}[min(d/time.Second, 1):]
		}, []string{addrB}, settleTime + pollPeriod},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				start := time.Now()
				got, err := lasting(t.Context(), func(context.Context) (all []finding, _ error) {
					for _, addr := range test.addrs(time.Since(start)) {
						all = append(all, finding{subject: subject{addr: addr}})
					}
					return all, nil
				})
				same := slices.EqualFunc(got, test.want, func(f finding, addr string) bool { return f.subject.addr == addr })
				if !same || err != nil || time.Since(start) > test.most {
					t.Errorf("after %v: %v, %v", time.Since(start), got, err)
				}
			})
		})
	}
}

// hanging is a network in which no process answers.
type hanging struct{}

func (hanging) Status(ctx context.Context, _, _ string) (map[string]string, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func (hanging) Children(ctx context.Context, _ string) ([]visor.Child, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

// starting is a network in which each agent has a server that has not registered.
type starting struct{}

func (starting) Status(_ context.Context, addr, _ string) (map[string]string, error) {
	return map[string]string{"state": addr}, nil
}

func (starting) Children(context.Context, string) ([]visor.Child, error) {
	return []visor.Child{{Type: "classifier", Name: "my spam", ID: "10.0.0.3_9199"}, {Type: "stat", Name: "other", ID: "10.0.0.3_9200"}}, nil
}

func TestUnregisteredServersAreAsked(t *testing.T) {
	all := []Observation{healthy()}
	ask(t.Context(), starting{}, all, []wanted.Machine{{Name: "c"}})
	if got := all[0].answers; len(got) != 3 || got["10.0.0.3:9199"].status["state"] != "10.0.0.3:9199" {
		t.Errorf("the answers are %v", got)
	}
}

// Servers that hang are waited for together, and a service without a majority ends the observation.
func TestObserveIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake, ctx := coordtest.NewFake(), t.Context()
		c := fake.Open()
		defer c.Close()
		err := errors.Join(coord.Prepare(ctx, c, "stat", "x"), coord.WriteConfig(ctx, c, "stat", "x", []byte("{}")),
			coord.CreateDirs(ctx, c, coord.NodesPath("stat", "x")))
		for path, data := range map[string][]byte{
			coord.LowWaterMarkPath("stat", "x"): healthy().manifest.Text(), coord.NodePath("stat", "x", serverA.Identity): serverA.Entry(),
		} {
			_, failed := c.Create(ctx, path, data, coord.Persistent)
			err = errors.Join(err, failed)
		}
		if err != nil {
			t.Fatal(err)
		}
		start := time.Now()
		all, err := Observe(ctx, c, hanging{}, "")
		if got := diagnose(all); err != nil || len(got) != 2 || len(all[0].answers) != 2 || time.Since(start) != statusLimit {
			t.Errorf("after %v: %v, %v", time.Since(start), got, err)
		}
		fake.Stop()
		start = time.Now()
		if _, err := Observe(ctx, c, hanging{}, ""); err == nil || time.Since(start) > recordLimit {
			t.Errorf("after %v: %v", time.Since(start), err)
		}
	})
}

type sessionless struct{ coord.Coordinator }

func (sessionless) Session() (s coord.Session) { return s }

func TestConditionsWithoutASession(t *testing.T) {
	if got := new(Observer).Conditions(t.Context(), sessionless{}, hanging{}, activity.Cluster{Type: "stat", Name: "x"})[0].What; !strings.Contains(got, "does not answer") {
		t.Errorf("got %q", got)
	}
}

// A wanted model is ready exactly if the check finds nothing.
func TestStateAgreesWithTheCheck(t *testing.T) {
	failed := visor.Child{Type: "classifier", Name: "my spam", ID: "10.0.0.2_9199", State: visor.Failed, Error: "exit status 1",
		Output: "1 INFO starting\n2 FATAL [server] no file\n  words.txt\n"}
	withoutB := func(o *Observation) { o.actives, o.registered = o.actives[:1], o.registered[:1] }
	for want, change := range map[string]func(o *Observation){
		Ready:                        func(*Observation) {},
		"being deleted":              func(o *Observation) { o.Model.Deleted = true },
		"getting its configuration":  func(o *Observation) { o.Model.NextConfig = "{}" },
		"starting servers":           withoutB,
		"no file words.txt":          func(o *Observation) { withoutB(o); o.children = []visor.Child{failed} },
		"waiting for the machine b":  func(o *Observation) { withoutB(o); o.machines = o.machines[:1]; o.manifest = o.manifest.Forget("b") },
		"with room":                  func(o *Observation) { o.Model.Servers = 3 },
		"moving servers":             func(o *Observation) { o.leaving = map[string]wanted.Departure{"b": {}} },
		"retiring servers":           func(o *Observation) { withoutB(o); o.Model.Servers = 1; delete(o.Model.Machines, "b") },
		"loading its data":           func(o *Observation) { o.Model.Source = &wanted.Source{Machine: "a"} },
		"failed so far: no space":    func(o *Observation) { o.Model.Source = &wanted.Source{Machine: "a", Error: "no space"} },
		"c, which has its data":      func(o *Observation) { o.Model.Source = &wanted.Source{Machine: "c"} },
		"refuses updates: disk full": func(o *Observation) { o.answers[addrB].status["state_error"] = "disk full" },
		"directory: read-only": func(o *Observation) {
			withoutB(o)
			o.children = []visor.Child{{Type: failed.Type, Name: failed.Name, ID: failed.ID}}
			o.answers[addrB].status["state_error"] = "not ready: it cannot write its state directory: read-only"
		},
		"memory limit":    func(o *Observation) { o.answers[addrB].status["model_full"] = "1" },
		"does not answer": func(o *Observation) { o.answers[addrB] = answer{err: errors.New("timeout")} },
	} {
		o := healthy()
		o.Model = wanted.Model{ID: "id", Servers: 2, Machines: map[string]int{"a": 1, "b": 1}}
		o.machines = []wanted.Machine{{Name: "a"}, {Name: "b"}}
		change(&o)
		stuck := []string{"no file words.txt", "waiting for the machine b", "failed so far: no space", "directory: read-only"}
		if o.Stuck() != slices.Contains(stuck, want) {
			t.Errorf("%s: stuck is %v", want, o.Stuck())
		}
		state, found := o.State(), diagnose([]Observation{o})
		if !strings.Contains(state, want) || (state == Ready) != (len(found) == 0) || len(found) > 0 && !strings.Contains(found[0].What, state) {
			t.Errorf("the state is %q, want %q; the check finds %v", state, want, found)
		}
	}
}
