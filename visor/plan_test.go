package visor

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	_ "github.com/jubatus/jubatus-go/integration/testkit/seeded"
)

const maxChildren = 16

var (
	noon   = time.Date(2020, 1, 1, 12, 0, 0, 0, time.UTC)
	after  = func(d time.Duration) time.Time { return noon.Add(d) }
	always = func(int) bool { return true }
	crash  = exitInfo{text: "signal: killed"}
	end    = exitInfo{exitedZero: true, text: "exit status 0"}
)

// testPlan is a plan whose actions are carried out by the test.
type testPlan struct {
	childScheduler
	pid int
}

func newTestPlan() *testPlan {
	return &testPlan{childScheduler: childScheduler{ports: newPortPool(9198, maxChildren), stopGrace: 10 * time.Second, backoff: defaultBackoff}, pid: 100}
}

func (p *testPlan) startN(program, name string, n int, at time.Time) error {
	actions, err := p.start(program, name, n, always, func(port int) serverSpec {
		return serverSpec{Program: program, Type: program[4:], Name: name, Host: "10.0.0.1", Port: port, Args: []string{program}}
	})
	p.spawnAll(actions, at)
	return err
}

func (p *testPlan) spawnAll(actions []childAction, at time.Time) {
	for _, a := range actions {
		if a.kind == spawn {
			p.pid++
			p.recordSpawn(a.child, p.pid, uint64(p.pid), at)
		}
	}
}

// fall ends a child's process and cleans up its nodes.
func (p *testPlan) fall(c *child, how exitInfo, at time.Time) {
	for _, a := range p.recordExit(c, how, at) {
		if a.kind == cleanNodes {
			p.recordServerDeregistered(c, at)
		}
	}
}

// states lists port, state and process of every child.
func (p *testPlan) states() []string {
	list := []string{}
	for _, c := range p.children {
		list = append(list, fmt.Sprintf("%d %s %d", c.Port, c.State, c.PID))
	}
	return list
}

func (p *testPlan) expect(t *testing.T, want ...string) {
	t.Helper()
	if diff := cmp.Diff(want, p.states(), cmp.Transformer("", func(s []string) string { return strings.Join(s, "\n") })); diff != "" {
		t.Fatal(diff)
	}
}

func verbs(actions []childAction) []actionKind {
	var all []actionKind
	for _, a := range actions {
		all = append(all, a.kind)
	}
	return all
}

func TestStartIsATarget(t *testing.T) {
	p := newTestPlan()
	for _, step := range []struct {
		n    int
		want []string
	}{
		{2, []string{"9199 running 101", "9200 running 102"}},
		{2, []string{"9199 running 101", "9200 running 102"}},
		{3, []string{"9199 running 101", "9200 running 102", "9201 running 103"}},
	} {
		if err := p.startN("jubastat", "a", step.n, noon); err != nil {
			t.Fatal(err)
		}
		p.expect(t, step.want...)
	}
	var refused *startRefusedError
	if err := p.startN("jubastat", "a", 2, noon); !errors.As(err, &refused) || refused.lines[0] != "3 a already running at this machine." {
		t.Errorf("fewer than there are: %v", err)
	}
	if err := p.startN("jubaweight", "a", 14, noon); !errors.As(err, &refused) || !slices.Equal(refused.lines, []string{
		"cannot spawn more than 16 processes.", "currently remaining 13 while 14 requested.",
	}) {
		t.Errorf("more than sixteen: %v", err)
	}
	p.expect(t, "9199 running 101", "9200 running 102", "9201 running 103")
	if err := p.startN("jubaweight", "a", 13, noon); err != nil { // another program is another cluster
		t.Error(err)
	}
	if len(p.children) != maxChildren || p.children[15].Port != 9214 {
		t.Errorf("%q", p.states())
	}
}

func TestCapacityBeyondTheSparePorts(t *testing.T) {
	p := &testPlan{childScheduler: childScheduler{ports: newPortPool(9198, 100)}}
	if err := p.startN("jubastat", "a", 100, noon); err != nil || p.children[99].Port != 9298 {
		t.Fatalf("%q, %v", p.states(), err)
	}
	if err := p.startN("jubastat", "b", 1, noon); !errors.As(err, new(*startRefusedError)) {
		t.Errorf("one more: %v", err)
	}
}

func TestPortsTakeTurns(t *testing.T) {
	p := newTestPlan()
	for i := range 40 {
		if err := p.startN("jubastat", fmt.Sprint("cluster", i), 1, noon); err != nil {
			t.Fatal(err)
		}
		c := p.children[0]
		if want := 9199 + i%maxChildren; c.Port != want {
			t.Fatalf("start %d: port %d, want %d", i, c.Port, want)
		}
		p.stop(func(*child) bool { return true }, noon)
		p.fall(c, end, noon)
	}
}

func TestClustersKeepTheirPorts(t *testing.T) {
	p := newTestPlan()
	start := func(name string, n int) {
		t.Helper()
		if err := p.startN("jubastat", name, n, noon); err != nil {
			t.Fatal(err)
		}
	}
	start("a", 3)
	start("b", 1)
	p.stopChildAndLeaveCluster(p.children[0], noon)
	p.stop(func(*child) bool { return true }, noon)
	for _, c := range slices.Backward(slices.Clone(p.children)) {
		p.fall(c, end, noon)
	}

	former := p.ports.formerPorts
	p = newTestPlan() // the next agent
	for _, f := range former {
		p.ports.recordLastAssignment(f)
	}
	start("new", 1)
	start("b", 1)
	start("a", 4)
	p.expect(t, "9203 running 101", "9202 running 102", "9200 running 103", "9201 running 104", "9199 running 105", "9204 running 106")
}

func TestPorts(t *testing.T) {
	p := newPortPool(9198, maxChildren)
	taken := map[int]bool{9199: true, 9201: true}
	free := func(port int) bool { return !taken[port] }
	var got []int
	for range maxChildren {
		port, ok := p.takeNext(free)
		if !ok {
			t.Fatal("no port although there are some to spare")
		}
		got = append(got, port)
	}
	want := []int{9200, 9202, 9203, 9204, 9205, 9206, 9207, 9208, 9209, 9210, 9211, 9212, 9213, 9214, 9215, 9216}
	if !slices.Equal(got, want) {
		t.Errorf("got %v", got)
	}
	for _, port := range got {
		p.returnPort(port)
	}
	clear(taken)
	if port, _ := p.takeNext(free); port > 9214 {
		t.Errorf("%d was taken before the first sixteen", port)
	}
	if _, ok := p.takeNext(func(int) bool { return false }); ok {
		t.Error("a port that is not usable")
	}
	if p := newPortPool(65530, maxChildren); len(p.free) != 5 || len(p.spare) != 0 {
		t.Errorf("at the end of all ports: %v %v", p.free, p.spare)
	}
}

func TestBackoff(t *testing.T) {
	p := newTestPlan()
	if err := p.startN("jubastat", "a", 1, noon); err != nil {
		t.Fatal(err)
	}
	c, now := p.children[0], noon
	for i, wait := range defaultBackoff {
		p.fall(c, crash, now)
		if c.State != Backoff || !p.nextDueTime().Equal(now.Add(wait)) {
			t.Fatalf("death %d: %s until %v", i+1, c.State, p.nextDueTime().Sub(now))
		}
		if early := p.popDueActions(now.Add(wait - 1)); early != nil {
			t.Fatalf("death %d: started too early", i+1)
		}
		now = now.Add(wait)
		p.spawnAll(p.popDueActions(now), now)
		if c.State != Running || c.Restarts != i+1 || c.Error != crash.text {
			t.Fatalf("death %d: %+v", i+1, c)
		}
	}
	p.fall(c, crash, now)
	if c.State != Failed || c.PID != 0 || !p.nextDueTime().IsZero() {
		t.Fatalf("the sixth: %+v", c)
	}
	if list := p.list(); list[0].State != Failed || list[0].Error != crash.text || list[0].Restarts != 5 {
		t.Errorf("%+v", list)
	}
	// Starting it again resets its crashes.
	if err := p.startN("jubastat", "a", 1, now); err != nil {
		t.Fatal(err)
	}
	p.expect(t, "9199 running 107")
}

func TestDeathsAreForgotten(t *testing.T) {
	p := newTestPlan()
	if err := p.startN("jubastat", "a", 1, noon); err != nil {
		t.Fatal(err)
	}
	c, now := p.children[0], noon
	for i := range 50 {
		now = now.Add(13 * time.Second)
		p.fall(c, crash, now)
		p.spawnAll(p.popDueActions(c.Due), c.Due)
		if c.State != Running {
			t.Fatalf("death %d of one in 13 seconds: %s", i, c.State)
		}
	}
}

func TestEndsThatAreNotMended(t *testing.T) {
	for name, do := range map[string]func(p *testPlan, c *child){
		"by itself, in order":     func(p *testPlan, c *child) { p.fall(c, end, noon) },
		"asked, in order":         func(p *testPlan, c *child) { p.stop(everything, noon); p.fall(c, end, noon) },
		"asked, with an error":    func(p *testPlan, c *child) { p.stop(everything, noon); p.fall(c, crash, noon) },
		"asked while it was down": func(p *testPlan, c *child) { p.fall(c, crash, noon); p.stop(everything, noon) },
		"asked while it was cleaned up": func(p *testPlan, c *child) {
			p.recordExit(c, crash, noon)
			p.stop(everything, noon)
			p.recordServerDeregistered(c, noon)
		},
		"asked twice":            func(p *testPlan, c *child) { p.stop(everything, noon); p.stop(everything, noon); p.fall(c, end, noon) },
		"asked during a restart": func(p *testPlan, c *child) { p.restart(c, noon); p.stop(everything, noon); p.fall(c, end, noon) },
	} {
		p := newTestPlan()
		if err := p.startN("jubastat", "a", 1, noon); err != nil {
			t.Fatal(err)
		}
		do(p, p.children[0])
		if len(p.children) != 0 || len(p.popDueActions(after(time.Hour))) != 0 {
			t.Errorf("%s: %q", name, p.states())
		}
	}
}

func everything(*child) bool { return true }

func TestStopKills(t *testing.T) {
	p := newTestPlan()
	if err := p.startN("jubastat", "a", 2, noon); err != nil {
		t.Fatal(err)
	}
	if got := verbs(p.stop(everything, noon)); !slices.Equal(got, []actionKind{terminate, terminate}) {
		t.Fatalf("stop: %v", got)
	}
	p.fall(p.children[0], end, after(time.Second))
	p.expect(t, "9200 stopping 102")
	if next := p.nextDueTime(); !next.Equal(after(p.stopGrace)) {
		t.Errorf("next at %v", next)
	}
	if got := p.popDueActions(after(p.stopGrace - 1)); got != nil {
		t.Errorf("too early: %v", got)
	}
	if got := verbs(p.popDueActions(after(p.stopGrace))); !slices.Equal(got, []actionKind{kill}) {
		t.Errorf("at the end of the grace period: %v", got)
	}
	if got := p.popDueActions(after(2 * p.stopGrace)); got != nil {
		t.Errorf("killed twice: %v", got)
	}
	p.fall(p.children[0], crash, after(p.stopGrace))
	p.expect(t)
}

func TestRestart(t *testing.T) {
	p := newTestPlan()
	if err := p.startN("jubastat", "a", 2, noon); err != nil {
		t.Fatal(err)
	}
	c := p.find("10.0.0.1_9200")
	if got := verbs(p.restart(c, noon)); !slices.Equal(got, []actionKind{terminate}) {
		t.Fatalf("restart: %v", got)
	}
	if err := p.startN("jubastat", "a", 2, noon); err != nil || len(p.children) != 2 {
		t.Errorf("one that is being restarted counts: %v, %q", err, p.states())
	}
	for _, how := range []exitInfo{end, crash} {
		p.restart(c, noon)
		p.fall(c, how, noon)
		p.spawnAll(p.popDueActions(noon), noon)
		if c.State != Running || c.Restarts != 0 || c.Error != "" || len(c.Crashes) != 0 {
			t.Errorf("after %v: %+v", how, c)
		}
	}
	// A child that was given up is started again.
	c.State, c.PID, c.Crashes = Failed, 0, []time.Time{noon}
	p.restart(c, noon)
	p.spawnAll(p.popDueActions(noon), noon)
	if c.State != Running || c.Port != 9200 {
		t.Errorf("after it was given up: %+v", c)
	}
}

func TestUnspawned(t *testing.T) {
	p := newTestPlan()
	actions, err := p.start("jubastat", "a", 1, always, func(port int) serverSpec { return serverSpec{Program: "jubastat", Name: "a", Port: port} })
	if err != nil {
		t.Fatal(err)
	}
	if got := verbs(p.recordStartFailure(actions[0].child, "no memory", noon)); !slices.Equal(got, []actionKind{releaseFiles}) || len(p.children) != 0 {
		t.Errorf("the first time: %v, %q", got, p.states())
	}
	if err := p.startN("jubastat", "a", 1, noon); err != nil {
		t.Fatal(err)
	}
	c := p.children[0]
	p.fall(c, crash, noon)
	p.popDueActions(c.Due)
	p.recordStartFailure(c, "no memory", noon)
	if c.State != Backoff || c.Error != "no memory" || len(c.Crashes) != 2 {
		t.Errorf("later: %+v", c)
	}
}

func TestAdopt(t *testing.T) {
	for _, test := range []struct {
		state State
		again bool
		alive bool
		want  string // what becomes of it within a moment
		verbs []actionKind
	}{
		{Running, false, true, "9203 running 7", nil},
		{Running, false, false, "9203 running 101", []actionKind{cleanNodes}},
		{Backoff, false, false, "9203 running 101", []actionKind{cleanNodes}},
		{Backoff, false, true, "9203 running 7", nil}, // its id had not been noted
		{Failed, false, false, "9203 failed 0", nil},
		{Stopping, false, true, "9203 stopping 7", []actionKind{terminate}},
		{Stopping, false, false, "", []actionKind{cleanNodes}},
		{Stopping, true, false, "9203 running 101", []actionKind{cleanNodes}},
	} {
		p := newTestPlan()
		c := &child{serverSpec: serverSpec{Program: "jubastat", Name: "a", Port: 9203}, State: test.state, Again: test.again}
		if test.alive {
			c.PID = 7
		}
		actions := p.adopt(c, test.alive, noon)
		if got := verbs(actions); !slices.Equal(got, test.verbs) {
			t.Errorf("%s, alive %v: %v", test.state, test.alive, got)
		}
		if slices.Contains(test.verbs, cleanNodes) {
			p.recordServerDeregistered(c, noon)
		}
		p.spawnAll(p.popDueActions(after(time.Second)), after(time.Second))
		if got := strings.Join(p.states(), ";"); got != test.want {
			t.Errorf("%s, alive %v: %q, want %q", test.state, test.alive, got, test.want)
		}
		if slices.Contains(p.ports.free, 9203) != (test.want == "") {
			t.Errorf("%s, alive %v: the port is free and not", test.state, test.alive)
		}
	}
}

func TestTimesFromTheFutureAreNotAdopted(t *testing.T) {
	p := newTestPlan()
	tomorrow := after(24 * time.Hour)
	c := &child{serverSpec: serverSpec{Program: "jubastat", Name: "a", Port: 9199}, State: Running, Started: tomorrow, PID: 7}
	c.Crashes = slices.Repeat([]time.Time{tomorrow}, maxCrashes)
	p.adopt(c, true, noon)
	if !c.Started.Equal(noon) {
		t.Errorf("the server has started at %v", c.Started)
	}

	p.fall(c, crash, after(time.Hour))
	if c.State != Backoff {
		t.Errorf("after one crash in an hour, the state is %s", c.State)
	}
}

// TestPlanHolds checks invariants after random sequences of calls.
func TestPlanHolds(t *testing.T) {
	names := []string{"a", "b", "c"}
	rapid.Check(t, func(t *rapid.T) {
		p, now := newTestPlan(), noon
		cleaning := map[*child]bool{}
		spawns := map[*child][]time.Time{}
		var carry func(actions []childAction)
		carry = func(actions []childAction) {
			for _, a := range actions {
				c := a.child
				switch a.kind {
				case spawn:
					if c.PID != 0 || cleaning[c] {
						t.Fatalf("a second process for %+v", c)
					}
					if rapid.IntRange(0, 9).Draw(t, "luck") == 0 {
						carry(p.recordStartFailure(c, "bad luck", now))
						continue
					}
					p.pid++
					spawns[c] = append(spawns[c], now)
					p.recordSpawn(c, p.pid, 1, now)
				case terminate, kill:
					if c.PID == 0 || c.State != Stopping {
						t.Fatalf("a signal without a process: %+v", c)
					}
				case cleanNodes:
					if c.PID != 0 {
						t.Fatalf("cleaning up a running process: %+v", c)
					}
					cleaning[c] = true
				case releaseFiles:
					if c.PID != 0 || cleaning[c] || slices.Contains(p.children, c) {
						t.Fatalf("released too early: %+v", c)
					}
				}
			}
		}
		one := func(ok func(*child) bool) *child {
			var some []*child
			for _, c := range p.children {
				if ok(c) {
					some = append(some, c)
				}
			}
			if len(some) == 0 {
				t.Skip("nobody")
			}
			return rapid.SampledFrom(some).Draw(t, "child")
		}
		lives := func(c *child) bool { return c.PID != 0 }
		t.Repeat(map[string]func(*rapid.T){
			"start": func(t *rapid.T) {
				name := rapid.SampledFrom(names).Draw(t, "name")
				taken := rapid.IntRange(9190, 9220).Draw(t, "taken")
				actions, err := p.start("jubastat", name, rapid.IntRange(0, 18).Draw(t, "n"),
					func(port int) bool { return port != taken },
					func(port int) serverSpec {
						return serverSpec{Program: "jubastat", Name: name, Host: "h", Port: port}
					})
				if err != nil && actions != nil {
					t.Fatal("refused, and done")
				}
				carry(actions)
			},
			"stop": func(t *rapid.T) {
				name := rapid.SampledFrom(names).Draw(t, "name")
				carry(p.stop(func(c *child) bool { return c.Name == name }, now))
			},
			"restart": func(*rapid.T) {
				c := one(everything)
				delete(spawns, c)
				carry(p.restart(c, now))
			},
			"die": func(t *rapid.T) {
				how := rapid.SampledFrom([]exitInfo{crash, end}).Draw(t, "how")
				c := one(lives)
				carry(p.recordExit(c, how, now))
			},
			"cleaned": func(*rapid.T) {
				c := one(func(c *child) bool { return cleaning[c] })
				delete(cleaning, c)
				carry(p.recordServerDeregistered(c, now))
			},
			"wait": func(t *rapid.T) {
				now = now.Add(time.Duration(rapid.IntRange(0, 70_000).Draw(t, "ms")) * time.Millisecond)
				carry(p.popDueActions(now))
			},
			"": func(t *rapid.T) {
				ports := map[int]int{}
				for _, port := range slices.Concat(p.ports.free, p.ports.spare) {
					ports[port]++
				}
				if len(p.children) > maxChildren {
					t.Fatalf("%d children", len(p.children))
				}
				for _, c := range p.children {
					ports[c.Port]++
					if lives(c) != (c.State == Running || c.State == Stopping && !c.Cleaning) || c.Cleaning != cleaning[c] {
						t.Fatalf("%+v", c)
					}
					if c.State == Backoff && !c.Cleaning && c.Due.IsZero() {
						t.Fatalf("never started again: %+v", c)
					}
					if n := len(recentCrashes(spawns[c], now)); n > 2*maxCrashes+2 {
						t.Fatalf("started %d times within a minute: %+v", n, c)
					}
				}
				if len(ports) != maxChildren+sparePorts {
					t.Fatalf("%d ports", len(ports))
				}
				for port, n := range ports {
					if n != 1 {
						t.Fatalf("port %d is %d times there", port, n)
					}
				}
			},
		})
	})
}

func TestRetryCountsAsFailed(t *testing.T) {
	p := newTestPlan()
	model := serverSpec{Program: "jubastat", Name: "a", Port: 9199, Wanted: true}
	p.adopt(&child{serverSpec: model, State: Failed}, false, noon)
	actions, err := p.start(model.Program, model.Name, 1, always, func(int) serverSpec { return model })
	if err != nil {
		t.Fatal(err)
	}
	c := p.children[0]
	expect := func(at time.Duration, want State) {
		t.Helper()
		if got := c.reportedState(after(at)); got != want {
			t.Errorf("after %v, the server counts as %s, want %s", at, got, want)
		}
	}

	p.spawnAll(actions, noon)
	expect(0, Failed)
	p.fall(c, crash, after(time.Second))
	expect(time.Second, Failed)

	p.spawnAll(p.popDueActions(after(2*time.Second)), after(2*time.Second))
	expect(3*time.Second, Failed)
	expect(2*time.Second+minStableRunTime, Running)
	p.fall(c, crash, after(time.Hour))
	expect(time.Hour, Backoff)
}
