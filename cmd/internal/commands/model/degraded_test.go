package model

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/health"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/integration/testkit/disktest"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/ledgertest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// The first machine would plan the changes and keep the versions, but its disk hangs.
func TestCommandsBesideAWithdrawnServer(t *testing.T) {
	withModel(t, "classifier", nil, func(s *schedule, l *ledgertest.Ledger) {
		s.says("3 servers", "scale", "main", "3")
		s.update(l, 5)
		good := filepath.Join(s.root, "good.jubatus")
		s.says("saved", "export", "main", good)
		s.update(l, 5)

		// Only the other model gets calls, so the server of main learns of the fault from its neighbor.
		s.says("3 servers", "create", "copy", "--from", good, "--servers", "3")
		hung := s.hosts[0]
		resume := sync.OnceFunc(disktest.Hang(hung.dir))
		defer resume()
		other := &ledgertest.Ledger{Engine: s.engine}
		for range 40 {
			_ = other.Update(s.call("copy")) // those that meet the fault fail
		}
		time.Sleep(20 * time.Second)

		s.says("To undo that", "rollback", "main", "--to", good, "--yes")
		s.has(l, 5)
		s.challenge()
		if r, pair := s.pair(); r.Models[pair.Challenger].Machines[hung.name] > 0 {
			s.t.Errorf("the challenger runs on %v", r.Models[pair.Challenger].Machines)
		}

		resume()
		time.Sleep(30 * time.Second)
		s.has(l, 5)
	})
}

// All servers of all models would read the report.
func TestASingleServerReportsOnlyADiskThatHangs(t *testing.T) {
	withModel(t, "classifier", nil, func(s *schedule, l *ledgertest.Ledger) {
		s.says("1 server", "scale", "main", "1")
		time.Sleep(10 * time.Second)
		reported := func() bool {
			reports, err := health.Read(s.ctx, s.admin)
			s.check(err)
			return len(reports.Of("classifier", "main")) > 0
		}

		resume := disktest.Hang(s.root)
		s.running.Go(func() { _ = l.Update(s.call("main")) }) // it may time out
		time.Sleep(2500 * time.Millisecond)
		slow := reported()
		time.Sleep(3 * time.Second)
		hung := reported()
		resume()
		time.Sleep(10 * time.Second)

		if repaired := reported(); slow || !hung || repaired {
			s.t.Errorf("there is a report of a slow disk: %t; of a hung one: %t; after the repair: %t", slow, hung, repaired)
		}
	})
}

// A hostFault affects the first machine, which would plan the changes.
type hostFault func(*schedule) (repair func())

func hangDisk(s *schedule) (repair func()) { return sync.OnceFunc(disktest.Hang(s.hosts[0].dir)) }

func closePorts(s *schedule) (repair func()) {
	s.closed.Store(s.hosts[0])
	return func() { s.closed.Store(nil) }
}

func powerOff(s *schedule) (repair func()) {
	s.hosts[0].stop()
	return func() {}
}

// onThreeMachines is like withModel for a model with three servers, which have shared some updates.
func onThreeMachines(t *testing.T, typ string, test func(*schedule, *ledgertest.Ledger)) {
	withModel(t, typ, nil, func(s *schedule, l *ledgertest.Ledger) {
		s.says("3 servers", "scale", "main", "3")
		s.update(l, saved)
		s.has(l, saved)
		time.Sleep(10 * time.Second) // until no connection between servers is left
		test(s, l)
	})
}

// actives returns the addresses of the active servers of main.
func (s *schedule) actives() (addrs []string) {
	_, pair := s.pair()
	all, err := coord.FetchNodes(s.ctx, s.admin, coord.ActivesPath(s.engine.Type, pair.Current))
	s.check(err)
	for _, id := range all {
		addrs = append(addrs, id.Addr())
	}
	return addrs
}

// notice makes the servers of main find a fault.
func (s *schedule) notice() {
	for _, addr := range s.actives() {
		ctx, cancel := context.WithTimeout(s.ctx, 5*time.Second)
		_, _ = s.network.Call(ctx, addr, health.CheckMethod) // the fault may make it fail
		cancel()
	}
	time.Sleep(15 * time.Second)
}

// wantHealthy demands that main has n active servers, of which none is on the first machine, and that it learns.
func (s *schedule) wantHealthy(l *ledgertest.Ledger, n int) {
	s.t.Helper()
	active := s.actives()
	if len(active) != n || slices.ContainsFunc(active, func(addr string) bool { return host(addr) == s.hosts[0].ip }) {
		s.t.Fatalf("the servers %v are active, want %d healthy ones", active, n)
	}
	s.update(l, 3)
	s.has(l, l.Len())
}

// withColumn returns a configuration that no earlier model fits.
func (s *schedule) withColumn(key string) string {
	rule := fmt.Sprintf(`"converter":{"string_rules":[{"key":%q,"type":"str","sample_weight":"bin","global_weight":"bin"}],`, key)
	return s.file(strings.Replace(s.engine.Config, `"converter":{`, rule, 1))
}

// enginesOf returns the engines for the case of a table with the given index. In a plain go test, they take turns.
func enginesOf(index int) []string {
	both := []string{"classifier", "recommender"}
	return need.Sample([]string{both[index%len(both)]}, both)
}

func TestChangesBesideAFaultyMachine(t *testing.T) {
	for i, test := range []struct {
		name, typ string
		fault     hostFault
		noticed   bool
	}{
		{"a hung disk that no server has met", "classifier", hangDisk, false},
		{"closed ports", "recommender", closePorts, true},
		{"no power", "classifier", powerOff, true},
		{"a hung disk", "classifier", hangDisk, true},
		{"a hung disk", "recommender", hangDisk, true},
		{"closed ports", "classifier", closePorts, true},
		{"no power", "recommender", powerOff, true},
	} {
		if sampled() && i > 2 {
			return
		}
		t.Run(test.typ+" with "+test.name, func(t *testing.T) {
			onThreeMachines(t, test.typ, func(s *schedule, l *ledgertest.Ledger) {
				s.challenge()
				defer test.fault(s)()
				if test.noticed {
					s.notice()
					s.says("answers for main now", "promote", "main", "--yes")
				}
				s.says("deleted", "try", "main", "--stop", "--yes", "--wait", "1m")

				for _, key := range []string{"first", "second"} {
					s.says("the new configuration", "update", "main", "--config", s.withColumn(key), "--yes", "--wait", "1m")
					l.Drop(0, l.Len())
					s.wantHealthy(l, 2)
				}

				for _, n := range []int{2, 1} {
					s.says("answers", "scale", "main", fmt.Sprint(n), "--wait", "1m")
					s.wantHealthy(l, n)
				}
				s.says("deleted", "delete", "main", "--yes", "--wait", "1m")
			})
		})
	}
}

// The cluster is idle, so a command makes the first write that meets the hung disk.
func TestCommandsFindAHungDisk(t *testing.T) {
	for i, test := range []struct{ command, says string }{
		{"update main --config CONFIG --yes", "is version"},
		{"rollback main --to 1 --yes", "To undo that"},
		{"rollback main --to FILE --yes", "To undo that"},
		{"export main FILE", "saved"},
		{"try main --from FILE", "challenger"},
		{"create copy --from FILE --servers 3", "answers"},
		{"scale main 4", "answers"},
		{"scale main 1", "answers"},
		{"delete main --yes", "deleted"},
	} {
		for _, typ := range enginesOf(i) {
			t.Run(typ+": "+test.command, func(t *testing.T) {
				onThreeMachines(t, typ, func(s *schedule, l *ledgertest.Ledger) {
					file := filepath.Join(s.root, "good.jubatus")
					s.says("saved", "export", "main", file)
					time.Sleep(time.Minute) // until there is a version
					s.update(l, 1)
					time.Sleep(time.Minute)
					defer hangDisk(s)()

					args := strings.Fields(test.command)
					for i, arg := range args {
						args[i] = strings.NewReplacer("FILE", file, "CONFIG", s.withColumn("k")).Replace(arg)
					}
					began := time.Now()
					s.says(test.says, args...)
					if took := time.Since(began); took > 30*time.Second {
						s.t.Errorf("the command has taken %v", took)
					}
				})
			})
		}
	}
}

// A server that joins just before the load must not become an owner of rows.
func TestRollbackRestartsServersBesideClosedPorts(t *testing.T) {
	for _, noticed := range need.Sample([]bool{false}, []bool{true, false}) {
		t.Run(fmt.Sprint("noticed=", noticed), func(t *testing.T) {
			onThreeMachines(t, "recommender", func(s *schedule, l *ledgertest.Ledger) {
				good := filepath.Join(s.root, "good.jubatus")
				s.says("saved", "export", "main", good)
				s.says("the new configuration", "update", "main", "--config", s.withColumn("k"), "--yes", "--keep_for", "0")
				s.closed.Store(s.hosts[2])
				if noticed {
					s.notice()
				}

				s.says("", "rollback", "main", "--to", good, "--yes", "--wait", "1m")
				time.Sleep(30 * time.Second)
				s.update(l, 3)
				s.has(l, l.Len())
			})
		})
	}
}

// The faulty server is still a member, which an update of the configuration would end.
func TestShrinkingBesideAFaultyMachine(t *testing.T) {
	faults := map[string]hostFault{"closed ports": closePorts, "no power": powerOff}
	for i, name := range slices.Sorted(maps.Keys(faults)) {
		fault := faults[name]
		for _, typ := range enginesOf(i) {
			t.Run(typ+" at once with "+name, func(t *testing.T) {
				onThreeMachines(t, typ, func(s *schedule, l *ledgertest.Ledger) {
					fault(s)
					s.says("answers", "scale", "main", "1", "--wait", "1m")
					s.wantHealthy(l, 1)
				})
			})
			t.Run(typ+" with "+name, func(t *testing.T) {
				onThreeMachines(t, typ, func(s *schedule, l *ledgertest.Ledger) {
					fault(s)
					s.notice()
					for _, n := range []int{2, 3, 1} {
						s.says("answers", "scale", "main", fmt.Sprint(n), "--wait", "30s")
						s.wantHealthy(l, min(n, 2))
					}
				})
			})
		}
	}
}

// The disk hangs just after the command has probed it, so another server is chosen to leave. It cannot hand over its rows.
func TestAServerThatCannotLeaveIsNotRestartedForever(t *testing.T) {
	onThreeMachines(t, "recommender", func(s *schedule, l *ledgertest.Ledger) {
		repair := hangDisk(s)
		defer repair()
		s.check(wanted.Update(s.ctx, s.admin, func(r *wanted.Record) error {
			m := r.Models["main"]
			m.Servers = 1
			r.Models["main"] = m
			return nil
		}))

		// It stays, or leaves after the faulty server has been given up. That depends on how far the rows had moved.
		time.Sleep(30 * time.Second)
		for range 10 {
			time.Sleep(100 * time.Millisecond)
			for _, h := range s.hosts[1:] {
				own, err := h.Servers(s.ctx)
				s.check(err)
				if slices.ContainsFunc(own, func(x wanted.Server) bool { return x.Age < 10*time.Second }) {
					s.t.Fatalf("%s keeps restarting its servers: %+v", h.name, own)
				}
			}
		}

		repair()
		s.says("answers", "scale", "main", "1", "--wait", "1m")
		s.has(l, l.Len())
	})
}

func TestRemovalOfADegradedMachine(t *testing.T) {
	faults := map[string]hostFault{"a hung disk": hangDisk, "closed ports": closePorts}
	for i, name := range slices.Sorted(maps.Keys(faults)) {
		fault := faults[name]
		for _, typ := range enginesOf(i) {
			t.Run(typ+" with "+name, func(t *testing.T) {
				onThreeMachines(t, typ, func(s *schedule, l *ledgertest.Ledger) {
					direct := s.callOn(s.hosts[0])
					defer fault(s)()
					if name == "a hung disk" {
						_ = l.Update(direct) // which is in its model, but is never acknowledged
					}
					s.notice()
					s.update(l, saved)

					s.check(s.command(s.ctx, "machine", "remove", "--yes", "--wait", "30s", "m2"))
					s.wantHealthy(l, 3)
				})
			})
		}
	}
}

// callOn returns the calls to the server of main on a machine. Each ends after a second.
func (s *schedule) callOn(h *simHost) ledgertest.Call {
	active := s.actives()
	addr := active[slices.IndexFunc(active, func(addr string) bool { return host(addr) == h.ip })]
	return func(method string, args ...any) (goldentest.Value, error) {
		ctx, cancel := context.WithTimeout(s.ctx, time.Second)
		defer cancel()
		result, err := s.network.Call(ctx, addr, method, append([]any{"main"}, args...)...)
		if err != nil {
			return nil, err
		}
		return goldentest.Decode(result)
	}
}

func TestRemovalKeepsWhatOnlyADegradedMachineHas(t *testing.T) {
	const nextStep = "jubatus machine remove --gone m2"
	refuses := func(s *schedule, text string) {
		s.t.Helper()
		err := s.command(s.ctx, "machine", "remove", "--yes", "--wait", "30s", "m2")
		if !strings.Contains(fmt.Sprint(err), text) || !strings.Contains(err.Error(), nextStep) {
			s.t.Fatalf("got %v, want %q and the next step", err, text)
		}
	}
	withdrawn := func(t *testing.T, test func(s *schedule, l *ledgertest.Ledger, direct ledgertest.Call, repair func())) {
		onThreeMachines(t, "classifier", func(s *schedule, l *ledgertest.Ledger) {
			direct := s.callOn(s.hosts[0])
			repair := closePorts(s)
			s.notice()
			test(s, l, direct, repair)
		})
	}

	t.Run("an update", func(t *testing.T) {
		withdrawn(t, func(s *schedule, l *ledgertest.Ledger, direct ledgertest.Call, _ func()) {
			if err := l.Update(direct); err == nil {
				s.t.Error("a server that reaches no other machine has acknowledged an update")
			}
			time.Sleep(10 * time.Second)

			s.check(s.command(s.ctx, "machine", "remove", "--yes", "--wait", "30s", "m2"))
			s.has(l, saved)
		})
	})

	t.Run("a prediction", func(t *testing.T) {
		withdrawn(t, func(s *schedule, _ *ledgertest.Ledger, direct ledgertest.Call, _ func()) {
			_, err := direct("predict", []any{[]any{}, []any{[]any{"x", 1.0}}, []any{}})
			s.check(err)
			time.Sleep(2 * time.Second)
			refuses(s, "nothing was changed")
		})
	})

	t.Run("another model", func(t *testing.T) {
		onThreeMachines(t, "classifier", func(s *schedule, _ *ledgertest.Ledger) {
			s.says("3 servers", "create", "copy", "--type", "stat", "--config", s.file(`{"window_size": 8}`), "--servers", "3")
			closePorts(s)
			s.notice()
			refuses(s, "data of copy that")
		})
	})

	// The update arrives at any time until the server is forgotten, and refuses it.
	for delay := time.Duration(0); delay < 2*time.Second; delay += need.Sample(time.Second, 200*time.Millisecond) {
		t.Run(fmt.Sprint("an update after ", delay), func(t *testing.T) {
			withdrawn(t, func(s *schedule, l *ledgertest.Ledger, direct ledgertest.Call, repair func()) {
				s.check(wanted.Update(s.ctx, s.admin, func(r *wanted.Record) error {
					r.Leaving["m2"] = wanted.Departure{Host: s.hosts[0].ip}
					return nil
				}))
				time.Sleep(delay)
				if l.Update(direct) == nil {
					refuses(s, "is not removed yet")
					repair()
				}

				s.check(s.command(s.ctx, "machine", "remove", "--yes", "m2"))
				s.wantHealthy(l, 3)
			})
		})
	}
}
