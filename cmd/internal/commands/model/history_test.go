package model

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/integration/testkit/ledgertest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/version"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
)

// withModel runs a test in a world with three machines and the model "main", which has two servers.
func withModel(t *testing.T, typ string, options []string, test func(*schedule, *ledgertest.Ledger)) {
	t.Parallel()
	nettest.Simulate(t, func(t *testing.T) {
		e := ledgertest.Engines[slices.IndexFunc(ledgertest.Engines, func(e ledgertest.Engine) bool { return e.Type == typ })]
		s := &schedule{world: newWorld(t), engine: e}
		for range 3 {
			s.addHost()
		}
		s.says("", append([]string{"create", "main", "--type", typ, "--servers", "2", "--config", s.file(e.Config)}, options...)...)
		test(s, &ledgertest.Ledger{Engine: e})
	})
}

// output runs "jubatus model", and returns what it has printed, or its error.
func (s *schedule) output(args ...string) (string, error) {
	var out strings.Builder
	app := &cli.App{
		Commands: []*cli.Command{Command()}, Reader: strings.NewReader(""), Writer: &out, ErrWriter: s.log("**"), HideHelp: true,
		ExitErrHandler: func(*cli.Context, error) {},
	}
	parsing.Lock()
	defer parsing.Unlock()
	err := app.RunContext(context.WithValue(s.ctx, worldKey{}, s.world), append([]string{"jubatus", "model"}, args...))
	fmt.Fprintln(s.log("**"), args, out.String(), err)
	return out.String(), err
}

// says demands that a command succeeds, and prints a text.
func (s *schedule) says(part string, args ...string) string {
	s.t.Helper()
	out, err := s.output(args...)
	if err != nil || !strings.Contains(out, part) {
		s.t.Fatalf("%s: %v, %q; want %q", args, err, out, part)
	}
	return out
}

func (s *schedule) refuses(part string, args ...string) {
	s.t.Helper()
	if _, err := s.output(args...); err == nil || !strings.Contains(err.Error(), part) {
		s.t.Fatalf("%s: %v; want an error with %q", args, err, part)
	}
}

func (s *schedule) versions() (all []activity.Version) {
	s.t.Helper()
	s.check(json.Unmarshal([]byte(s.says("[", "history", "main", "--format", "json")), &all))
	return all
}

// shownTime returns the time of a version in the table of history.
func (s *schedule) shownTime(v activity.Version) string {
	return regexp.MustCompile(fmt.Sprintf(`(?m)^%d +(\S+ \S+)`, v.Number)).FindStringSubmatch(s.says("", "history", "main"))[1]
}

func (s *schedule) lastVersion() activity.Version {
	s.t.Helper()
	all := s.versions()
	if len(all) == 0 {
		s.t.Fatal("there is no version")
	}
	return all[len(all)-1]
}

func (s *schedule) update(l *ledgertest.Ledger, n int) {
	s.t.Helper()
	for range n {
		s.check(l.Update(s.call("main")))
	}
}

// lacks returns the updates of a ledger that main does not count once.
func (s *schedule) lacks(l *ledgertest.Ledger) []string {
	s.t.Helper()
	s.check(s.save(s.ctx, "main", filepath.Join(s.root, "check"))) // which makes the servers mix
	wrong, err := l.Wrong(s.call("main"), 0, l.Len())
	s.check(err)
	return wrong
}

// has demands that main has exactly the first n updates of a ledger.
func (s *schedule) has(l *ledgertest.Ledger, n int) {
	s.t.Helper()
	all := s.lacks(l)
	first, err := l.Wrong(s.call("main"), 0, n)
	s.check(err)
	if len(first) > 0 || len(all) != l.Len()-n {
		s.t.Fatalf("of %d updates, main should have the first %d, but lacks %v", l.Len(), n, all)
	}
}

// during calls do while clients update and read main. No call may fail, and no answer may lack the first updates.
func (s *schedule) during(l *ledgertest.Ledger, first int, do func()) {
	ctx, cancel := context.WithCancel(s.ctx)
	var clients sync.WaitGroup
	defer clients.Wait()
	defer cancel()
	for _, call := range []func() error{
		func() error { return l.Update(s.call("main")) },
		func() error {
			wrong, err := l.Wrong(s.call("main"), 0, first)
			if len(wrong) > 0 {
				return fmt.Errorf("an answer lacks %v", wrong)
			}
			return err
		},
	} {
		clients.Go(func() {
			for ; ctx.Err() == nil; time.Sleep(40 * time.Millisecond) {
				if err := call(); err != nil {
					s.t.Errorf("a call has failed: %v", err)
					return
				}
			}
		})
	}
	time.Sleep(100 * time.Millisecond)
	do()
	time.Sleep(100 * time.Millisecond)
}

// A rollback fails no call, and each update is either in the version that it keeps or in the model after it.
func TestRollback(t *testing.T) {
	for i, e := range ledgertest.Engines {
		if sampled() && i%5 != 0 {
			continue
		}
		t.Run(e.Type, func(t *testing.T) {
			withModel(t, e.Type, []string{"--keep_every", "5s"}, func(s *schedule, l *ledgertest.Ledger) {
				l.UseSingleCalls()
				s.update(l, saved)
				time.Sleep(12 * time.Second)
				good := s.lastVersion()
				time.Sleep(12 * time.Second)
				if s.lastVersion().Number != good.Number {
					s.t.Errorf("a model that has not changed has the versions %v", s.versions())
				}
				s.update(l, 3)
				var out string
				s.during(l, saved, func() { out = s.says("To undo that", "rollback", "main", "--to", fmt.Sprint(good.Number), "--yes") })
				dropped := s.lacks(l)
				if len(dropped) < 3 {
					s.t.Fatalf("the rollback has dropped only %v", dropped)
				}
				s.says("is back", "rollback", "main", "--yes", "--to", strings.TrimSpace(out[strings.LastIndexByte(out, ' '):]))
				s.has(l, saved+len(dropped))
			})
		})
	}
}

func TestCommandsKeepVersions(t *testing.T) {
	withModel(t, "classifier", nil, func(s *schedule, l *ledgertest.Ledger) {
		s.says("no version yet", "history", "main")
		s.refuses("there is no version 1", "rollback", "main", "--to", "1", "--yes")
		rpc := func(method string, args ...any) func() {
			return func() { _, err := s.call("main")(method, args...); s.check(err) }
		}
		s.update(l, 1)
		rpc("save", "early")()
		s.archive = filepath.Join(s.root, "backup")
		s.check(s.save(s.ctx, "main", s.archive))
		other := s.file(`{"method": "PA", "converter": {"num_rules": [{"key": "*", "type": "num"}]}}`)
		for _, c := range []struct {
			cause   string
			replace func()
		}{
			{versions.Clear, rpc("clear")},
			{versions.Load, rpc("load", "early")},
			{versions.Load, func() { s.check(s.load(s.ctx)) }},
			{versions.Update, func() { s.says("new configuration", "update", "main", "--config", other, "--yes") }},
		} {
			s.update(l, 2)
			before := len(s.versions())
			c.replace()
			time.Sleep(3 * time.Second)
			added := s.versions()[before:]
			v, want := added[0], map[bool]int{false: 1, true: 2}[c.cause == versions.Load] // a loaded model gets a version, too
			if v.Cause != c.cause || v.Examples != uint64(l.Len()) || len(added) != want || len(s.lacks(l)) == 0 {
				s.t.Fatalf("after %s of %d examples, the versions are %+v", c.cause, l.Len(), s.versions())
			}
			s.refuses("--yes answers", "rollback", "main", "--to", fmt.Sprint(v.Number))
			s.says(fmt.Sprint("version ", v.Number, " of"), "export", "main", "--at", "last", filepath.Join(s.root, "last"))
			s.says("is back", "rollback", "main", "--to", s.shownTime(v), "--yes")
			s.has(l, l.Len())
			if o := s.desired(); o.config != s.engine.Config {
				s.t.Errorf("the configuration is %s", o.config)
			}
			time.Sleep(time.Second) // so that the times of versions differ
		}
		file := filepath.Join(s.root, "first.jubatus")
		s.says("version 1 of", "export", "main", "--at", "1", file)
		if system, err := modelfile.Describe(file); err != nil || system.Config != s.engine.Config {
			s.t.Errorf("the exported file has %+v, %v", system, err)
		}
	})
}

// Without a version of its own, a model could not return to the time before wrong examples.
func TestReplacedModelGetsAVersionAtOnce(t *testing.T) {
	withModel(t, "classifier", nil, func(s *schedule, l *ledgertest.Ledger) {
		s.update(l, saved)
		s.challenge()
		for promotion := 1; promotion <= 2; promotion++ {
			s.update(l, 2)
			s.says("answers for main now", "promote", "main", "--yes")
			time.Sleep(5 * time.Second)

			all := s.versions()
			if last := all[len(all)-1]; last.After != versions.Promote {
				s.t.Fatalf("after promotion %d, the versions are %+v", promotion, all)
			}
		}
	})
}

// rewriteManifest writes the manifest of the classifier "main" without a new epoch, as a master does to raise the floor.
func (s *schedule) rewriteManifest() {
	path := coord.LowWaterMarkPath("classifier", "main")
	node, err := s.admin.Get(s.ctx, path)
	s.check(err)
	_, err = s.admin.Replace(s.ctx, path, node.Data, node.Version)
	s.check(err)
}

// The record has all models, so reading it regularly for each one would cost the square of their number.
func TestIdleModelsDoNotReadTheRecord(t *testing.T) {
	withModel(t, "classifier", []string{"--keep_every", "1m"}, func(s *schedule, l *ledgertest.Ledger) {
		for _, updates := range []int{0, 3} {
			s.update(l, updates)
			time.Sleep(2 * time.Minute)

			before := s.recordReads.Load()
			s.rewriteManifest()
			time.Sleep(3 * time.Minute)
			if reads := s.recordReads.Load() - before; reads > 0 {
				s.t.Errorf("after %d updates, agents read the record %d times", updates, reads)
			}
		}
		if got := len(s.versions()); got != 1 {
			s.t.Errorf("there are %d versions", got)
		}
	})
}

func TestRefusedUpdateKeepsThePolicy(t *testing.T) {
	withModel(t, "classifier", nil, func(s *schedule, l *ledgertest.Ledger) {
		other := s.file(`{"method": "PA", "converter": {"num_rules": [{"key": "*", "type": "num"}]}}`)
		s.refuses("nothing was changed", "update", "main", "--config", other, "--keep_for", "0")
		s.says("no version yet", "history", "main")
		s.says("new configuration", "update", "main", "--config", other, "--keep_for", "0", "--yes")
		s.says("keeps no versions", "history", "main")
	})
}

// stored returns how many machines that run have a version of main.
func (s *schedule) stored(number uint64) (n int) {
	for _, h := range s.hosts {
		if _, has := versions.Find(h.versions.Store.Of("main"), number); has && !s.removed(h.name) {
			n++
		}
	}
	return n
}

// holder returns a machine with a server of main.
func (s *schedule) holder() *simHost {
	r, pair := s.pair()
	return s.hosts[slices.IndexFunc(s.hosts, func(h *simHost) bool { return r.Models[pair.Current].Machines[h.name] > 0 })]
}

func TestVersionsFollowTheModel(t *testing.T) {
	withModel(t, "recommender", []string{"--keep_for", "0"}, func(s *schedule, l *ledgertest.Ledger) {
		s.update(l, saved)
		time.Sleep(2 * time.Minute)
		s.says("keeps no versions", "history", "main")
		s.refuses("update main --keep_for 7d", "rollback", "main", "--to", "1", "--yes")
		s.says("a version every 2s, for 7d", "update", "main", "--keep_every", "2s")
		for len(s.versions()) == 0 {
			time.Sleep(time.Millisecond)
		}
		if v := s.lastVersion(); s.stored(v.Number) != 2 || v.Examples != saved {
			s.t.Fatalf("%+v is listed, and on %d machines", v, s.stored(v.Number))
		}
		s.update(l, 3)

		lost := s.holder()
		lost.stop()
		time.Sleep(time.Second)
		s.check(s.command(s.ctx, "machine", "remove", "--yes", "--gone", lost.ip))
		s.settle()
		s.says("1 server", "scale", "main", "1")
		s.addHost()
		s.check(s.command(s.ctx, "machine", "remove", "--yes", s.holder().ip))
		s.settle()
		if n := s.stored(1); n != 1 {
			s.t.Errorf("%d machines have the version", n)
		}
		s.says("is back", "rollback", "main", "--to", "1", "--yes")
		s.has(l, saved)

		s.says("2 servers", "scale", "main", "2")
		time.Sleep(5 * time.Second)
		s.check(os.WriteFile(s.holder().versions.Store.Path(s.holder().versions.Store.Histories()[0], 1), make([]byte, s.versions()[0].Size), 0o600))
		s.says("is back", "rollback", "main", "--to", "1", "--yes") // with the other machine's copy

		last := s.lastVersion().Number
		s.says("This deletes", "update", "main", "--keep_for", "0", "--dry_run")
		s.says("keeps no versions", "update", "main", "--keep_for", "0")
		time.Sleep(2 * time.Second)
		if s.stored(1) > 0 {
			s.t.Error("--keep_for 0 has left a version")
		}
		s.says("for 1h", "update", "main", "--keep_for", "1h")
		time.Sleep(5 * time.Second)
		if s.lastVersion().Number <= last {
			s.t.Errorf("the number %d is used again", s.lastVersion().Number)
		}
		s.says("deleted", "delete", "main", "--yes")
		for _, h := range s.hosts {
			if left := h.versions.Store.Histories(); len(left) > 0 && !s.removed(h.name) {
				s.t.Errorf("%s still has %v", h.name, left)
			}
		}
	})
}

// A rollback works while a server is registered that has just failed.
func TestRollbackPastDeadServer(t *testing.T) {
	withModel(t, "classifier", []string{"--keep_every", "2s"}, func(s *schedule, l *ledgertest.Ledger) {
		s.update(l, saved)
		time.Sleep(6 * time.Second)
		good := s.lastVersion()
		s.update(l, 3)
		lost, session := s.holder(), s.service.Open()
		server, err := s.admin.List(s.ctx, coord.NodesPath("classifier", "main"), nil)
		s.check(err)
		lost.stop()
		time.Sleep(5 * time.Second)
		own := server[slices.IndexFunc(server, func(c coord.Child) bool { return strings.HasPrefix(c.Name, lost.ip+"_") })]
		machine := fmt.Appendf(nil, `{"agent": "%s:%d", "release": %q}`, lost.ip, lost.port, version.Program)
		for path, data := range map[string][]byte{coord.NodesPath("classifier", "main") + "/" + own.Name: own.Data, coord.Root + "/machines/" + lost.name: machine} {
			_, err := session.Create(s.ctx, path, data, coord.Ephemeral) // as after a crash, until the session expires
			s.check(err)
		}
		defer time.AfterFunc(10*time.Second, func() { session.Close() }).Stop()
		s.says("is back", "rollback", "main", "--to", fmt.Sprint(good.Number), "--yes")
		s.has(l, saved)
	})
}

func TestChoose(t *testing.T) {
	now := time.Date(2026, 3, 5, 15, 0, 0, 0, time.Local)
	var all []versions.Entry
	for i, ago := range []time.Duration{30 * time.Hour, 3 * time.Hour, time.Hour - 300*time.Millisecond} {
		all = append(all, versions.Entry{Version: activity.Version{Number: uint64(4 + i), Time: now.Add(-ago)}})
	}
	for text, want := range map[string]string{
		"5": "5", "last": "6", "14:30": "6", "14:00": "5", "14:00:01": "6", all[2].Version.When(): "6", "2h": "5", "1d": "4", "2026-03-05": "4",
		all[1].Time.UTC().Format(time.RFC3339Nano): "5", "2026-03-05T12:00:00": "5",
		"3": "there is no version 3", "2026-03-01": "the first is 4", "18:00": "in the future", "yesterday": "such as 2h", "-1h": "such as 2h",
	} {
		e, err := listing{entries: all}.choose("to", text, now)
		if got := fmt.Sprint(e.Number); err == nil && got != want || err != nil && (len(want) == 1 || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s selects %s, %v; want %s", text, got, err, want)
		}
	}
}

// A file is a version before any update reaches its model, and "last" never selects what a rollback has discarded.
func TestFileBecomesVersion(t *testing.T) {
	for _, typ := range []string{"classifier", "recommender"} {
		t.Run(typ, func(t *testing.T) {
			withModel(t, typ, nil, func(s *schedule, l *ledgertest.Ledger) {
				file := filepath.Join(s.root, "good.jubatus")
				s.update(l, saved)
				s.says("saved", "export", "main", file)
				s.says("deleted", "delete", "main", "--yes")

				s.says("answers", "create", "main", "--from", file, "--servers", "2")
				s.update(l, 2)
				s.says("is back at version 1 ", "rollback", "main", "--to", "last", "--yes")
				s.has(l, saved)

				s.update(l, 2)
				s.says("--to 4", "rollback", "main", "--to", file, "--yes")
				s.update(l, 2)
				s.says("is back at version 3 ", "rollback", "main", "--to", "last", "--yes")
				s.has(l, saved)

				time.Sleep(10 * time.Second)
				for _, v := range s.versions() {
					if v.Discarded == (v.Number == 3) || s.stored(v.Number) != 2 {
						s.t.Errorf("%d machines have %+v", s.stored(v.Number), v)
					}
				}
				first := s.versions()[0]
				s.says("version 1 of", "export", "main", "--at", s.shownTime(first), file)
				if typ == "classifier" && first.Examples != saved {
					s.t.Errorf("the file's version has %d examples, want %d", first.Examples, saved)
				}
			})
		})
	}
}

// A load that follows another at once is not taken for a late copy of that.
func TestRepeatedLoad(t *testing.T) {
	withModel(t, "classifier", nil, func(s *schedule, l *ledgertest.Ledger) {
		_, err := s.call("main")("save", "empty")
		s.check(err)
		for range 4 {
			s.update(l, 1)
			_, err := s.call("main")("load", "empty")
			s.check(err)
			if lacking := s.lacks(l); len(lacking) != l.Len() {
				s.t.Fatalf("of %d updates, only %v are gone", l.Len(), lacking)
			}
		}
	})
}
