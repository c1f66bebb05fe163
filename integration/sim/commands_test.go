package sim

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/disktest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// These scenarios give an operator's commands while the host c is broken. Each must succeed before the fault ends.
// integration/machines has the commands that need agents.

// breakdown is a fault of the host c.
type breakdown struct {
	name    string
	apply   func(s site)
	gateway bool // whether the host's gateway still answers
}

var breakdowns = []breakdown{
	{"off", func(s site) { s.killHost("c") }, false},
	{"frozen", site.freezeHost, false},
	{"ports that drop", func(s site) { s.closePorts("c", dropping) }, true},
	{"ports that reject", func(s site) { s.closePorts("c", rejecting) }, true},
	{"a hung disk", func(s site) { s.hangDisks("c") }, true},
}

// freezeHost stops the servers of c without the oracle's exception for servers that are cut off.
func (s site) freezeHost() {
	for _, m := range s.machines {
		if m.host == "c" {
			session := m.server.session
			m.server.isolate(true)
			session.Cut()
			time.AfterFunc(coordtest.FakeTimeout, session.Expire)
		}
	}
}

// withBreakdowns runs f for each engine and fault.
func withBreakdowns(t *testing.T, f func(s site, fault breakdown)) {
	types := []string{"classifier", "recommender", "graph"}
	more := []string{"classifier/starter", "recommender/starter", "graph/starter", "anomaly", "clustering", "nearest_neighbor", "bandit"}
	if need.Torturing() {
		types = append(types, more...)
	}

	for i, typ := range types {
		for j, fault := range breakdowns {
			if !need.All() && i != j%len(types) {
				continue
			}
			hosts := []string{"abc", "cab", "abcc"}[(i+j)%3]
			if typ == "clustering" { // which can only do without one server
				hosts = "abc"
			}
			t.Run(typ+"/"+fault.name, func(t *testing.T) { withGateways(t, 0, typ, hosts, func(s site) { f(s, fault) }) })
		}
	}
}

// breakDown applies a fault, and waits until the other servers do without the host.
func (s site) breakDown(fault breakdown) {
	s.breakAtOnce(fault)
	s.awaitAbsence()
}

// breakAtOnce applies a fault after c has shared its updates.
func (s site) breakAtOnce(fault breakdown) {
	time.Sleep(3 * time.Second)
	s.note("host c is %s", fault.name)
	fault.apply(s)
}

// awaitAbsence waits for the end of the broken host's sessions. The gateways get no calls meanwhile.
func (s site) awaitAbsence() {
	s.meetFault()
	time.Sleep(coordtest.FakeTimeout + 3*time.Second)
}

// change adds and deletes something through a gateway.
func (s site) change(host string) {
	s.t.Helper()
	var changes []*update
	for range 6 {
		changes = append(changes, s.oracle.beginUpdate(proxyAddr, s.engine.updates[0]))
	}
	for i := 0; i < 6 && s.engine.deletion.reach == owned; i += 2 {
		if d := s.oracle.beginDeletion(proxyAddr, i); d != nil {
			changes = append(changes, d)
		}
	}

	for _, u := range changes {
		if !s.updateThrough(s.gateways[host], u) {
			s.t.Fatalf("an update through the gateway of %s has failed", host)
		}
	}
	time.Sleep(time.Microsecond) // so that the next call is later for the oracle
}

// saveThrough saves the model under the id nightly, and returns what that must have: all acknowledged updates.
func (s site) saveThrough(host string) contents {
	s.t.Helper()
	at := &interval{begin: time.Now(), addr: proxyAddr}
	s.note("save through %s", host)
	s.must(s.gateways[host], "save", nightly)
	at.end = time.Now()
	return s.oracle.expected(at, true)
}

// replace makes a command that must replace the model with some contents, and then checks all gateways.
func (s site) replace(what string, loaded contents, fault breakdown, command func() error) {
	s.t.Helper()
	s.note("%s", what)
	r := s.oracle.beginReset(loaded)
	if err := command(); err != nil {
		s.t.Fatalf("%s: %v", what, err)
	}
	s.oracle.endReset(r, true)
	time.Sleep(time.Microsecond)

	// The broken host may refuse calls. But it must not answer from the old model, nor accept an update for it.
	if fault.gateway {
		s.readThrough(s.gateways["c"], s.oracle.ids()...)
		s.updateThrough(s.gateways["c"], s.oracle.beginUpdate(proxyAddr, s.engine.updates[0]))
	}
	time.Sleep(3 * time.Second)
	for _, host := range []string{"a", "b"} {
		s.wantExactly(s.gateways[host], what)
	}
}

func (s site) replaceByCall(addr string, loaded contents, fault breakdown, method string, args ...any) {
	s.t.Helper()
	s.replace(method+" at "+addr, loaded, fault, func() error {
		_, err := s.call(addr, method, args...)
		return err
	})
}

// wantExactly demands that a gateway answers with every update that the cluster must have, and with no other.
func (s site) wantExactly(gateway, after string) {
	s.t.Helper()
	counts, at, err := s.counts(gateway)
	for id, n := range counts {
		if n == unanswered {
			err = fmt.Errorf("no owner answers for %s", id)
		}
	}
	if err != nil {
		s.t.Fatalf("after %s, %s fails: %v", after, gateway, err)
	}
	s.report(gateway+" after "+after, s.oracle.judge(counts, at, true))
}

func TestCommandsDuringAFault(t *testing.T) {
	withBreakdowns(t, func(s site, fault breakdown) {
		s.saveThrough("c") // which leaves a file on c that is outdated from now on
		s.breakDown(fault)
		s.change("a")
		s.saveThrough("a")
		s.change("b")
		latest := s.saveThrough("b")

		s.change("a")
		archive, report, err := s.backUpTo(s.newFolder())
		if err != nil || !strings.Contains(report, "is away") {
			s.t.Fatalf("the backup returns %v, and reports %q", err, report)
		}
		archive.contents = s.oracle.expected(&interval{begin: time.Now(), addr: proxyAddr}, true)

		s.replaceByCall(s.gateways["a"], nil, fault, "clear")
		s.replaceByCall(s.gateways["b"], latest, fault, "load", nightly)
		s.replace("cluster load", archive.contents, fault, func() error { return s.loadNow(archive.file) })
		s.change("b")
		s.compare()

		for _, addr := range []string{s.gateways["c"], s.machines[0].addr(), s.machines[2].addr()} {
			s.change("c")
			s.replaceByCall(addr, latest, breakdown{}, "load", nightly)
		}
		s.compare()
	})
}

// The updates that c had not shared when it was saved must be in the other files, too.
func TestLoadWithoutAFile(t *testing.T) {
	need.Extra(t)
	withBreakdowns(t, func(s site, fault breakdown) {
		s.change("c")
		whole := s.saveThrough("a")
		s.change("b")

		s.breakDown(fault)
		s.replaceByCall(s.gateways["a"], whole, fault, "load", nightly)
		s.change("a")
		s.replaceByCall(s.gateways["b"], whole, fault, "load", nightly)
		s.compare()
	})
}

// A save that meets a new fault fails, and c executes it when the fault ends. Its file is then the last one written.
func TestASaveIsRepeatedDuringAFault(t *testing.T) {
	need.Extra(t)
	withBreakdowns(t, func(s site, fault breakdown) {
		s.breakAtOnce(fault)
		_, err := s.call(s.gateways["a"], "save", nightly)
		s.note("the first save: %s", outcome(err))
		s.awaitAbsence()

		s.change("b")
		latest := s.saveThrough("a")
		s.compare()

		s.change("c")
		s.replaceByCall(s.gateways["c"], latest, breakdown{}, "load", nightly)
		s.compare()
	})
}

// Only a server that is away has the latest save, or a part of it. The error names that server.
func TestLoadRefusesAnOlderSave(t *testing.T) {
	for _, typ := range need.Sample([]string{"classifier"}, []string{"classifier", "recommender", "graph"}) {
		t.Run(typ, func(t *testing.T) {
			withGateways(t, 0, typ, "abc", func(s site) {
				s.saveThrough("a")
				s.killHost("b")
				s.awaitAbsence()
				s.change("a")
				if typ == "classifier" {
					s.killHost("c")
					s.awaitAbsence()
				}
				latest := s.saveThrough("a")
				s.compare()

				s.change("b")
				s.compare()
				s.killHost("a")
				s.awaitAbsence()
				_, err := s.call(s.gateways["b"], "load", nightly)
				if err == nil || !strings.Contains(err.Error(), s.machines[0].addr()+" would be missing: it is away. Start that server") {
					s.t.Fatalf("load returns %v", err)
				}
				s.wantExactly(s.gateways["b"], "a refused load")

				s.compare()
				s.replaceByCall(s.gateways["b"], latest, breakdown{}, "load", nightly)
			})
		})
	}
}

// A script calls one server after the other, with pauses. At the second time, it leaves out one that is away.
func TestAScriptSavesEachServer(t *testing.T) {
	for _, typ := range need.Sample([]string{"recommender"}, []string{"classifier", "recommender", "graph", "stat"}) {
		t.Run(typ, func(t *testing.T) {
			withGateways(t, 0, typ, "abc", func(s site) {
				script := func() contents {
					time.Sleep(3 * time.Second)
					at := &interval{begin: time.Now(), addr: proxyAddr}
					for _, m := range s.machines {
						if up(m) {
							s.must(m.addr(), "save", nightly)
							time.Sleep(15 * time.Second)
						}
					}
					return s.oracle.expected(at, true)
				}

				first := script()
				s.change("a")
				s.replaceByCall(s.gateways["b"], first, breakdown{}, "load", nightly)
				if s.engine.oneCopy {
					return
				}

				s.breakDown(breakdowns[0])
				s.change("a")
				second := script()
				s.compare()
				s.change("c")
				s.replaceByCall(s.machines[2].addr(), second, breakdown{}, "load", nightly)
			})
		})
	}
}

// A save fails on a server that stays active. The others have replaced their files, so its own no longer fits them.
func TestASaveFailsOnOneServer(t *testing.T) {
	withGateways(t, 0, "recommender", "abc", func(s site) {
		s.saveThrough("a")
		s.change("b")
		latest := s.oracle.expected(&interval{begin: time.Now(), addr: proxyAddr}, true)

		free := disktest.Fill(s.machines[2].folder)
		_, err := s.call(s.gateways["a"], "save", nightly)
		free()
		if err == nil {
			s.t.Fatal("a save to a full disk succeeds")
		}
		s.replaceByCall(s.gateways["c"], latest, breakdown{}, "load", nightly)
	})
}

// A server whose disk hangs cannot finish its stop, and still gets calls.
func TestAStoppingServerRefusesAReplacedModel(t *testing.T) {
	withGateways(t, 0, "classifier", "abc", func(s site) {
		c := s.machines[2]
		s.change("c")
		s.hangDisks("c")
		s.awaitAbsence()
		s.wantWithdrawn("c")

		c.server.stopping = true
		c.server.stop(nil)
		time.Sleep(5 * time.Second)
		s.must(s.gateways["a"], "clear")

		if labels, _, err := s.counts(c.addr()); !refusal(err) {
			s.t.Errorf("the server answers %v, %v", labels, err)
		}
	})
}

// A server ends its withdrawal if the coordination service does not answer. It must not forget what it has read there.
func TestAReplacedModelStaysRefused(t *testing.T) {
	withGateways(t, 0, "classifier", "abc", func(s site) {
		c := s.machines[2]
		s.closePorts("c", rejecting)
		s.awaitAbsence()
		s.must(s.gateways["a"], "clear")

		for range 2 {
			if labels, _, err := s.counts(c.addr()); !refusal(err) {
				s.t.Errorf("the server answers %v, %v", labels, err)
			}
			c.server.session.Cut()
			time.Sleep(3 * coordtest.FakeTimeout)
		}
		s.wantWithdrawn("")
	})
}
