package backup

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/learner/cluster/mix"
)

var errInjected = errors.New("an injected failure")

// script is a client that can stage models. It names each call by a verb and the server's port, such as "load1".
// The verb for the load of a staged model is "switch".
type script struct {
	*site
	staged changes.ModelVersion
	made   []string                // the calls, without pings
	next   map[string]func() error // gives the result of the next call with a name
}

// scripted makes a script the site's client.
func (x *site) scripted() *script {
	s := &script{site: x, next: map[string]func() error{}}
	x.client = s
	return s
}

func (s *script) call(verb, addr string) error {
	name := verb + strings.TrimPrefix(addr, "10.0.0.1:")
	if verb != "ping" {
		s.made = append(s.made, name)
	}

	result, found := s.next[name]
	if !found {
		return nil
	}
	delete(s.next, name)
	return result()
}

// fail makes the next call with a name return an error.
func (s *script) fail(name string, err error) { s.next[name] = func() error { return err } }

// at makes something happen during the next call with a name.
func (s *script) at(name string, event func()) {
	s.next[name] = func() error {
		event()
		return nil
	}
}

func (s *script) expect(calls string) {
	s.Helper()
	if got := strings.Join(s.made, " "); got != calls {
		s.Errorf("the calls are %q, want %q", got, calls)
	}
}

func (s *script) Ping(_ context.Context, addr string) error { return s.call("ping", addr) }

func (s *script) Mix(_ context.Context, addr string) error { return s.call("mix", addr) }

func (s *script) Model(ctx context.Context, addr string) ([]byte, error) {
	if err := s.call("get", addr); err != nil {
		return nil, err
	}
	return s.site.Model(ctx, addr)
}

func (s *script) Stage(_ context.Context, addr string, as changes.ModelVersion, _ io.Reader, _ int64) error {
	s.staged = as
	return s.call("stage", addr)
}

func (s *script) Load(ctx context.Context, addr string, as changes.ModelVersion, file io.Reader, size int64) (changes.ModelVersion, error) {
	verb := "load"
	if size == 0 {
		verb = "switch"
	}
	if err := s.call(verb, addr); err != nil {
		return as, err
	}
	switchesToAnother := size == 0 && as.Name != s.staged.Name
	if as.Name == 0 || switchesToAnother {
		s.Errorf("the model is loaded as %v, and was staged as %v", as, s.staged)
	}
	return s.site.Load(ctx, addr, as, file, size)
}

// saved returns a backup of the site's cluster.
func (x *site) saved() *Archive {
	_, err := x.backUp(x.cluster)
	x.must(err)
	return open(x.T, x.file)
}

// stop ends the sessions of some servers.
func (x *site) stop(servers ...manifest.Server) {
	for _, s := range servers {
		x.deactivate(s)
		x.must(x.coordinator.Delete(x.Context(), coord.NodePath("graph", "x", s.Identity)))
	}
}

func (x *site) deactivate(s manifest.Server) {
	x.must(x.coordinator.Delete(x.Context(), coord.ActivePath("graph", "x", s.Identity)))
}

func (x *site) edit(change func(*manifest.Manifest)) {
	x.change(func(m manifest.Manifest, _ manifest.Servers) manifest.Manifest {
		change(&m)
		return m
	})
}

// errAny stands for an error without a kind.
var errAny = errors.New("any error")

func matches(err, want error) bool { return errors.Is(err, want) || want == errAny && err != nil }

// A load uses staged parts only while they fit the servers, and succeeds only when all servers have loaded and shared theirs.
func TestStagedLoad(t *testing.T) {
	const staged = "stage1 stage2 switch1 switch2"
	replacing := func(m *manifest.Manifest) { m.Replacing = true }

	for name, test := range map[string]struct {
		arrange func(*script)
		calls   string
		want    error
	}{
		"nothing changes":          {func(*script) {}, staged + " mix1", nil},
		"a server has restarted":   {func(s *script) { s.fail("switch2", errInjected) }, staged + " load2 mix1", nil},
		"a server refuses a part":  {func(s *script) { s.fail("stage2", errInjected) }, "stage1 stage2", errInjected},
		"the first MIX fails":      {func(s *script) { s.fail("mix1", errInjected) }, staged + " mix1 mix1", nil},
		"the old model is mixed":   {func(s *script) { s.edit(replacing) }, "stage1 stage2 mix1 switch1 switch2 mix1", nil},
		"no server runs":           {func(s *script) { s.stop(srvA, srvB) }, "", ErrNoServers},
		"a server stops with data": {func(s *script) { s.at("switch2", func() { s.stop(srvA) }) }, staged, errAny},
		"a server stays inactive":  {func(s *script) { s.deactivate(srvB) }, staged, errAny},
		"all servers stop":         {func(s *script) { s.at("switch2", func() { s.stop(srvA, srvB) }) }, staged, ErrNoServers},
		"the only server has nothing to mix": {
			func(s *script) {
				s.stop(srvB)
				s.edit(replacing)
			},
			"stage1 switch1 mix1", nil,
		},
		"a server joins": {
			func(s *script) { s.at("stage2", func() { s.register(srvC) }) },
			"stage1 stage2 load1 load2 load3 mix1", nil,
		},
		"the owners get other places": {
			func(s *script) {
				s.at("stage2", func() { s.edit(func(m *manifest.Manifest) { *m = founded(2, server("A", 9), srvB) }) })
			},
			"stage1 stage2 load1 load2 mix1", nil,
		},
		"a server moves": {
			func(s *script) {
				s.at("stage2", func() {
					s.stop(srvB)
					s.register(server("B", 3))
				})
			},
			"stage1 stage2 load1 load3 mix1", nil,
		},
		"the second server fails": {
			func(s *script) {
				s.fail("switch2", errInjected)
				s.fail("load2", errInjected)
			},
			staged + " load2", errInjected,
		},
		"the first server fails": {
			func(s *script) {
				s.fail("switch1", errInjected)
				s.fail("load1", errInjected)
			},
			"stage1 stage2 switch1 load1", errInjected,
		},
		"there is no manifest": {
			func(s *script) { s.edit(func(m *manifest.Manifest) { m.Legacy = true }) },
			"load1 load2 mix1", nil,
		},
		"a server joins a cluster without a manifest": {
			func(s *script) {
				s.edit(func(m *manifest.Manifest) { m.Legacy = true })
				s.at("load1", func() { s.register(srvC) })
			},
			"load1 load1 load2 load3 mix1", nil,
		},
	} {
		t.Run(name, func(t *testing.T) {
			onSite(t, func(x *site) {
				archive := x.saved()
				s := x.scripted()
				test.arrange(s)

				if _, err := x.Servers.Load(x.Context(), archive, x.cluster); !matches(err, test.want) {
					x.Errorf("got %v, want %v", err, test.want)
				}
				s.expect(test.calls)
			})
		})
	}
}

// A backup copies models only after a MIX in which all servers have taken part.
func TestBackupMixesFirst(t *testing.T) {
	for name, test := range map[string]struct {
		arrange func(*script)
		calls   string
		want    error
	}{
		"nothing changes":           {func(*script) {}, "mix1 get1 get2", nil},
		"the MIX fails":             {func(s *script) { s.fail("mix1", errInjected) }, "mix1 mix1 get1 get2", nil},
		"a server is silent after":  {func(s *script) { s.at("mix1", func() { s.fail("ping2", errInjected) }) }, "mix1 mix1 get1 get2", nil},
		"a server stops in the MIX": {func(s *script) { s.at("mix1", func() { s.stop(srvB) }) }, "mix1 mix1 get1", nil},
		"a copy fails":              {func(s *script) { s.fail("get2", errInjected) }, "mix1 get1 get2 mix1 get1 get2", nil},
		"a server is the original":  {func(s *script) { s.fail("get1", mix.ErrMixer) }, "mix1 get1", mix.ErrMixer},
		"the caller copies them": {
			func(s *script) { s.Copy = s.site.Model },
			"mix1", nil,
		},
	} {
		t.Run(name, func(t *testing.T) {
			onSite(t, func(x *site) {
				s := x.scripted()
				test.arrange(s)

				if _, err := x.backUp(x.cluster); !errors.Is(err, test.want) {
					x.Errorf("got %v, want %v", err, test.want)
				}
				s.expect(test.calls)
			})
		})
	}
}

// Without a roster, a backup fails if a server with a part stops during an attempt, and continues if one joins.
func TestBackupWithoutARoster(t *testing.T) {
	for name, test := range map[string]struct {
		event func(*site)
		saved bool
	}{
		"a server stops": {func(x *site) { x.stop(srvB) }, false},
		"a server joins": {func(x *site) { x.register(srvC) }, true},
	} {
		onSite(t, func(x *site) {
			x.edit(func(m *manifest.Manifest) { m.Legacy = true })
			x.during = func() { test.event(x) }

			if report, err := x.backUp(x.cluster); (err == nil) != test.saved {
				x.Errorf("%s: got %q, %v", name, report, err)
			}
		})
	}
}

// A backup waits for a server that is about to become active, and makes a second attempt however long the first has taken.
func TestRetry(t *testing.T) {
	for name, test := range map[string]struct {
		duration time.Duration // of each attempt
		needed   int
		want     error
	}{
		"quick attempts": {0, 10, nil},
		"a slow one":     {2 * retryLimit, 2, nil},
		"two slow ones":  {2 * retryLimit, 3, errInjected},
	} {
		synctest.Test(t, func(t *testing.T) {
			attempts := 0
			err := retry(t.Context(), func() error {
				time.Sleep(test.duration)
				attempts++
				if attempts < test.needed {
					return errInjected
				}
				return nil
			})
			if !errors.Is(err, test.want) {
				t.Errorf("%s: got %v, want %v", name, err, test.want)
			}
		})
	}
}

// A load that is certain to fail is refused before it changes anything.
func TestCheckRefuses(t *testing.T) {
	for name, arrange := range map[string]func(*script, *Archive){
		"a server is silent":      func(s *script, _ *Archive) { s.fail("ping2", errInjected) },
		"no server runs":          func(s *script, _ *Archive) { s.stop(srvA, srvB) },
		"the model is missing":    func(s *script, a *Archive) { delete(a.models, s.cluster) },
		"a part is damaged":       func(s *script, a *Archive) { a.models[s.cluster][1].SectionReader = section([]byte("jubatus")) },
		"a part has another type": func(s *script, a *Archive) { a.models[s.cluster][1] = modelFileOf("stat", "\x91\x01") },
	} {
		onSite(t, func(x *site) {
			archive := x.saved()
			s := x.scripted()
			arrange(s, archive)

			if err := x.Check(x.Context(), archive, x.cluster); err == nil {
				x.Errorf("%s: the load is accepted", name)
			}
			s.expect("")
		})
	}
}

// addStopped adds a graph cluster whose servers have all stopped.
func (x *site) addStopped(name string) {
	x.must(coord.Prepare(x.Context(), x.coordinator, "graph", name))
	x.must(coord.WriteConfig(x.Context(), x.coordinator, "graph", name, []byte(graphConfig)))
	x.must(coord.CreateDirs(x.Context(), x.coordinator, coord.MasterLockPath("graph", name)))
}

// The only model that a complete backup may lack is that of a challenger which the user has not named.
func TestOnlyAChallengerIsOptional(t *testing.T) {
	trial := map[string]wanted.Model{"x": {}, "x@2": {Challenger: true}}
	for name, test := range map[string]struct {
		stopped string
		models  map[string]wanted.Model
		named   []Cluster
		saved   bool
	}{
		"a challenger":             {stopped: "x@2", models: trial, saved: true},
		"a named challenger":       {stopped: "x@2", models: trial, named: []Cluster{{"graph", "x@challenger"}}},
		"a current model":          {stopped: "y", models: map[string]wanted.Model{"y": {}}},
		"a cluster with that name": {stopped: "y@challenger"},
		"a name that has no model": {stopped: "y", named: []Cluster{{"graph", "x"}, {"graph", "unknown"}}},
	} {
		onSite(t, func(x *site) {
			x.addStopped(test.stopped)
			x.want(test.models)

			_, err := x.backUp(test.named...)
			_, missing := os.Stat(x.file)
			if (err == nil) != test.saved || (missing == nil) != test.saved {
				x.Errorf("%s: the backup returns %v, and its file %v", name, err, missing)
			}
		})
	}
}

// Unless the user allows a partial backup, or if it is canceled, one failed model leaves no file.
func TestFailedBackupLeavesNoPart(t *testing.T) {
	for name, canceled := range map[string]bool{"not allowed": false, "canceled": true} {
		onSite(t, func(x *site) {
			ctx, cancel := context.WithCancel(x.Context())
			defer cancel()
			x.addStopped("z")
			x.Partial = canceled

			report := io.Discard
			if canceled {
				report = writerFunc(func(line []byte) {
					if strings.HasPrefix(string(line), "graph/x:") {
						cancel()
					}
				})
			}
			err := Save(x.file, database, func(to *Writer) error { return x.Save(ctx, to, nil, report) })

			entries, _ := os.ReadDir(filepath.Dir(x.file))
			if err == nil || len(entries) > 0 {
				x.Errorf("%s: the backup returns %v, and leaves %v", name, err, entries)
			}
		})
	}
}

// writerFunc is an io.Writer that never fails.
type writerFunc func([]byte)

func (f writerFunc) Write(b []byte) (int, error) {
	f(b)
	return len(b), nil
}

// A cluster whose manifest shows that it has had servers is not saved as an empty one, even if its lock is missing.
func TestStoppedClusterIsNotEmpty(t *testing.T) {
	onSite(t, func(x *site) {
		x.stop(srvA, srvB)
		x.must(x.coordinator.Delete(x.Context(), coord.MasterLockPath("graph", "x")))

		if report, err := x.backUp(x.cluster); err == nil {
			x.Errorf("the backup succeeds: %s", report)
		}
	})
}

// unreadable is a Coordinator that cannot read one node.
type unreadable struct {
	coord.Coordinator
	path string
}

func (c unreadable) Get(ctx context.Context, path string) (coord.Node, error) {
	if path == c.path {
		return coord.Node{}, errInjected
	}
	return c.Coordinator.Get(ctx, path)
}

// A node that cannot be read is not taken for a missing one.
func TestBackupNeedsAllNodes(t *testing.T) {
	for _, path := range []string{wanted.Path, coord.ConfigPath("graph", "x"), coord.IDGeneratorPath("graph", "x")} {
		onSite(t, func(x *site) {
			x.coordinator = unreadable{x.coordinator, path}
			if _, err := x.backUp(x.cluster); !errors.Is(err, errInjected) {
				x.Errorf("without %s: got %v", path, err)
			}
		})
	}
}

// After a promotion, a backup has the current model under its name, and the earlier one as the challenger.
func TestBackupAfterAPromotion(t *testing.T) {
	onSite(t, func(x *site) {
		x.must(coord.Prepare(x.Context(), x.coordinator, "graph", "x@2"))
		x.must(coord.WriteConfig(x.Context(), x.coordinator, "graph", "x@2", []byte(graphConfig)))
		x.want(map[string]wanted.Model{"x": {Challenger: true}, "x@2": {}})
		_, err := x.backUp()
		x.must(err)

		if got, want := open(x.T, x.file).Clusters(), []Cluster{{"graph", "x@challenger"}}; !slices.Equal(got, want) {
			x.Errorf("the backup has the models %v, want %v", got, want)
		}
	})
}

// Only a backup of ZooKeeper records deployments, and only those of the clusters that are to move.
func TestDeploymentsOfABackup(t *testing.T) {
	for location, want := range map[string]int{"": 0, "10.0.0.1:2181": 1} {
		onSite(t, func(x *site) {
			x.ZooKeeper = location
			all, err := x.saved().Deployments()
			if err != nil || len(all) != want || all[x.cluster].Servers != 2*want {
				x.Errorf("with ZooKeeper at %q: got %+v, %v", location, all, err)
			}
		})
	}
}

// An export leaves exactly one model file, or none if it fails.
func TestExport(t *testing.T) {
	onSite(t, func(x *site) {
		dir := filepath.Dir(x.file)
		x.scripted().fail("get2", mix.ErrMixer)
		err := x.Export(x.Context(), x.cluster, x.file, io.Discard)
		if entries, _ := os.ReadDir(dir); !errors.Is(err, mix.ErrMixer) || len(entries) > 0 {
			x.Errorf("a failed export returns %v, and leaves %v", err, entries)
		}

		x.must(x.Export(x.Context(), x.cluster, x.file, io.Discard))
		if entries, _ := os.ReadDir(dir); len(entries) != 1 {
			x.Errorf("an export leaves %v", entries)
		}

		exported := open(x.T, x.file)
		x.must(x.Check(x.Context(), exported, x.cluster))
		if _, err := exported.ExtractDatabase(); err == nil {
			x.Error("a model file has a database")
		}
	})
}

// Ids advance for a file that does not record them, never for a type without ids, and not without a limit.
func TestWhenIDsAdvance(t *testing.T) {
	graph := Cluster{"graph", "x"}
	for name, test := range map[string]struct {
		cluster   Cluster
		described map[string]description
		advances  int
		fails     bool
	}{
		"a type without ids": {cluster: Cluster{"classifier", "x"}},
		"a model file":       {cluster: graph, advances: 1},
		"ids far ahead":      {cluster: graph, described: map[string]description{"graph/x": {LastID: 1 << 40}}, advances: maxAdvances, fails: true},
	} {
		onSite(t, func(x *site) {
			x.coordinator = advancedIDs{x.coordinator}
			advances := 0
			err := x.AdvanceIDs(x.Context(), &Archive{described: test.described}, test.cluster, func(context.Context) error {
				advances++
				return nil
			})
			if advances != test.advances || (err != nil) != test.fails {
				x.Errorf("%s: %d advances: %v", name, advances, err)
			}
		})
	}
}

// advancedIDs is a Coordinator whose id generators have all advanced by one step.
type advancedIDs struct{ coord.Coordinator }

func (c advancedIDs) Get(ctx context.Context, path string) (coord.Node, error) {
	if coord.IsIDGenerator(path) {
		return coord.Node{Version: idStep}, nil
	}
	return c.Coordinator.Get(ctx, path)
}
