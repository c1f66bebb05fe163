package backup

import (
	"context"
	"errors"
	"fmt"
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
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
)

var srvA, srvB, srvC = server("A", 1), server("B", 2), server("C", 3)

func server(id string, port int) manifest.Server {
	return manifest.Server{Identity: coord.Identity{Host: "10.0.0.1", Port: port}, ID: id, Disk: true}
}

// founded returns a manifest with members, and with a ring unless copies is 0.
func founded(copies int, members ...manifest.Server) (m manifest.Manifest) {
	for _, s := range members {
		m = m.Admit(s, members)
	}
	if copies > 0 {
		m = m.Found(copies)
	}
	return m
}

func TestSources(t *testing.T) {
	type servers = manifest.Servers
	legacy := manifest.Manifest{Legacy: true}
	three := founded(2, srvA, srvB, srvC)
	bypassed := three.Bypass("B", three.Placement().Stamp)
	for _, test := range []struct {
		typ             string
		manifest        manifest.Manifest
		running, active servers
		want            string // the sources, or a part of the error
		final           bool
	}{
		{"classifier", founded(0, srvA, srvB, srvC), servers{srvB, srvC}, servers{srvB, srvC}, "[B]", false},
		{"clustering", founded(0, srvA, srvB, srvC), servers{srvB, srvC}, servers{srvB, srvC}, "[B C]", false},
		{"stat", founded(1, srvA, srvB), servers{srvA, srvB}, servers{srvA, srvB}, "[A B]", false},
		{"stat", founded(1, srvA, srvB), servers{srvB}, servers{srvB}, "jubatus cluster forget stat/x A", true},
		{"graph", founded(0, srvA, srvB), servers{srvB}, servers{srvB}, "A, last at 10.0.0.1:1, is away", true},
		{"graph", founded(2, srvA, srvB).Renew(), servers{srvA, srvB}, servers{srvA, srvB}, "moving", false},
		{"graph", three, servers{srvB, srvC}, servers{srvB, srvC}, "[B C]", false},
		{"graph", three.Renew(), servers{srvB, srvC}, servers{srvB, srvC}, "[B C]", false},
		{"graph", three.Resign("A"), servers{srvB, srvC}, servers{srvB, srvC}, "[B C]", false},
		{"graph", three, servers{srvB, srvC}, servers{srvC}, "not active", false},
		{"graph", bypassed, servers{srvB, srvC}, servers{srvB, srvC}, "moving", false},
		{"graph", three, servers{srvC}, servers{srvC}, "A, last at 10.0.0.1:1, is away", true},
		{"graph", legacy, servers{srvB}, servers{srvB}, "10.0.0.1:1 has stopped", true},
		{"classifier", legacy, servers{srvB}, servers{srvB}, "[B]", false},
		{"classifier", legacy, nil, nil, "Start the cluster's servers", true},
		{"classifier", founded(0), nil, nil, "Start the cluster's servers", true},
		{"classifier", founded(0, srvA), servers{srvB}, nil, "Start the cluster's servers", true},
		{"classifier", founded(0, srvA), servers{srvA}, nil, "not active", false},
		{"classifier", founded(0, srvA), servers{srvA, srvB}, servers{srvA, srvB}, "10.0.0.1:2 is not active", false},
	} {
		s := state{Cluster: Cluster{test.typ, "x"}, served: true, manifest: test.manifest, registered: test.running}
		for _, x := range test.active {
			s.actives = append(s.actives, x.Identity)
		}
		from, err := s.sources(servers{srvA, srvB})
		var ids []string
		for _, x := range from {
			ids = append(ids, x.ID)
		}
		if got := fmt.Sprint(ids, err); !strings.Contains(got, test.want) || errors.As(err, new(finalError)) != test.final {
			t.Errorf("%s with %v running: %s, want %q, final: %t", test.typ, test.running, got, test.want, test.final)
		}
	}
}

// site is a coordination service, and the client of servers that have empty models.
type site struct {
	*testing.T
	*Servers
	file    string
	cluster Cluster
	calls   []string
	missed  map[string][]string // the servers that have missed a MIX, by the address of its master
	during  func()              // called once, in the next transfer
}

const graphConfig = `{"method": "graph_wo_index", "parameter": {"damping_factor": 0.9, "landmark_num": 5}}`

// onSite runs a test with a graph cluster, and another that has never had a server.
func onSite(t *testing.T, test func(*site)) {
	synctest.Test(t, func(t *testing.T) {
		tree := coordtest.NewFake().Open()
		defer tree.Close()
		x := &site{T: t, file: filepath.Join(t.TempDir(), "backup.tar"), cluster: Cluster{"graph", "x"}}
		x.Servers = &Servers{coordinator: tree, client: x}
		for _, name := range []string{"x", "unused"} {
			x.must(coord.Prepare(t.Context(), tree, "graph", name))
			x.must(coord.WriteConfig(t.Context(), tree, "graph", name, []byte(graphConfig)))
		}
		x.must(coord.CreateDirs(t.Context(), tree, coord.NodesPath("graph", "x"), coord.ActivesPath("graph", "x"),
			coord.MasterLockPath("graph", "x"), coord.IDGeneratorPath("graph", "x")))
		x.register(srvA)
		x.register(srvB)
		x.change(func(manifest.Manifest, manifest.Servers) manifest.Manifest { return founded(2, srvA, srvB) })
		test(x)
	})
}

func (x *site) must(err error) {
	x.Helper()
	if err != nil {
		x.Fatal(err)
	}
}

func (x *site) register(s manifest.Server) {
	for _, path := range []string{coord.NodePath("graph", "x", s.Identity), coord.ActivePath("graph", "x", s.Identity)} {
		_, err := x.coordinator.Create(x.Context(), path, s.Entry(), coord.Ephemeral)
		x.must(err)
	}
}

func (x *site) change(do func(manifest.Manifest, manifest.Servers) manifest.Manifest) {
	store := manifest.Store{Coordinator: x.coordinator, Type: "graph", Name: "x"}
	_, err := store.Update(x.Context(), func(m manifest.Manifest, s manifest.Servers) (manifest.Manifest, error) { return do(m, s), nil })
	x.must(err)
}

func (x *site) backUp(named ...Cluster) (report string, err error) {
	var out strings.Builder
	err = Save(x.file, database, func(to *Writer) error { return x.Save(x.Context(), to, named, &out) })
	return out.String(), err
}

func (x *site) transfer(call string) {
	x.calls = append(x.calls, call)
	if during := x.during; during != nil {
		x.during = nil
		during()
	}
}

func (x *site) Ping(context.Context, string) error { return nil }
func (x *site) Mix(context.Context, string) error  { return nil }
func (x *site) Close()                             {}

func (x *site) Missed(_ context.Context, addr string) ([]string, error) { return x.missed[addr], nil }

func (x *site) Model(_ context.Context, addr string) ([]byte, error) {
	x.transfer("get " + addr)
	e, err := newEngine("graph", graphConfig, &place{})
	x.must(err)
	return e.Pack(nil), nil
}

func (x *site) Load(_ context.Context, addr string, as changes.ModelVersion, _ io.Reader, _ int64) (changes.ModelVersion, error) {
	x.transfer("load " + addr)
	x.change(func(m manifest.Manifest, registered manifest.Servers) manifest.Manifest {
		if m.Epoch.Marker == as.Name {
			return m
		}
		return m.Begin(manifest.Epoch{Marker: as.Name}, true, registered, time.Now())
	})
	return as, nil
}

func (x *site) expectCalls(verb string, ports ...int) {
	x.Helper()
	var want []string
	for _, port := range ports {
		want = append(want, fmt.Sprint(verb, " 10.0.0.1:", port))
	}
	if !slices.Equal(x.calls, want) {
		x.Errorf("calls %q, want %q", x.calls, want)
	}
	x.calls = nil
}

func TestBackupHasOneRing(t *testing.T) {
	onSite(t, func(x *site) {
		moved := server("C", 3)
		x.during = func() { // a server joins at one address, and continues at another
			x.register(moved)
			x.change(func(m manifest.Manifest, registered manifest.Servers) manifest.Manifest {
				m = m.Admit(server("C", 9), registered).Own("C").Admit(moved, registered)
				return m.Collect("A", m.Ring.Version).Collect("B", m.Ring.Version).Collect("C", m.Ring.Version)
			})
		}
		report, err := x.backUp()
		if want := "graph/unused: configuration only, because it has never had a server\ngraph/x: configuration and model of 3 servers\n"; err != nil || report != want {
			t.Fatalf("%q, %v", report, err)
		}
		x.expectCalls("get", 1, 2, 1, 2, 3)
		archive := open(x.T, x.file)
		models, layout := archive.models[x.cluster], archive.layout(x.cluster)
		if len(models) != 3 || layout.Tokens[owner(models[2].server)] != "10.0.0.1:9" {
			t.Errorf("models %v, layout %v", models, layout)
		}
	})
}

// recordReader counts the reads of the record of wanted models.
type recordReader struct {
	coord.Coordinator
	reads int
}

func (r *recordReader) Get(ctx context.Context, path string) (coord.Node, error) {
	if path == wanted.Path {
		r.reads++
	}
	return r.Coordinator.Get(ctx, path)
}

// want records some wanted models of the type graph, by cluster.
func (x *site) want(models map[string]wanted.Model) {
	x.must(wanted.Update(x.Context(), x.coordinator, func(r *wanted.Record) error {
		for name, m := range models {
			m.ID, m.Type = name, "graph"
			r.Models[name] = m
		}
		return nil
	}))
}

func TestBackupReadsTheRecordOnlyOnce(t *testing.T) {
	onSite(t, func(x *site) {
		x.want(map[string]wanted.Model{"x": {}, "unused": {}})
		reader := &recordReader{Coordinator: x.coordinator}
		x.coordinator = reader

		if _, err := x.backUp(); err != nil || reader.reads != 1 {
			t.Errorf("the record was read %d times: %v", reader.reads, err)
		}
	})
}

// The copied model is no longer the current one, whose new cluster has never had a server.
func TestBackupFollowsAPromotion(t *testing.T) {
	onSite(t, func(x *site) {
		x.want(map[string]wanted.Model{"x": {}})
		x.during = func() {
			x.must(coord.Prepare(x.Context(), x.coordinator, "graph", "x@2"))
			x.must(coord.WriteConfig(x.Context(), x.coordinator, "graph", "x@2", []byte(graphConfig)))
			x.want(map[string]wanted.Model{"x": {Challenger: true}, "x@2": {}})
		}

		if report, err := x.backUp(); err != nil || !strings.Contains(report, "graph/x: configuration only") {
			t.Errorf("%q, %v", report, err)
		}
	})
}

func TestFailedBackupKeepsFile(t *testing.T) {
	onSite(t, func(x *site) {
		x.must(os.WriteFile(x.file, []byte("good"), 0o600))
		x.during = func() {
			for _, s := range []manifest.Server{srvA, srvB} {
				x.must(x.coordinator.Delete(x.Context(), coord.NodePath("graph", "x", s.Identity)))
			}
		}
		_, err := x.backUp()
		if text, _ := os.ReadFile(x.file); string(text) != "good" || !strings.Contains(fmt.Sprint(err), "jubatus cluster backup FILE graph/unused") {
			t.Errorf("the file has %.20q, error %v", text, err)
		}
		if report, err := x.backUp(Cluster{"graph", "unused"}); err != nil || !strings.Contains(report, "graph/x: configuration only") {
			t.Errorf("%q, %v", report, err)
		}
	})
}

func TestPartialBackup(t *testing.T) {
	onSite(t, func(x *site) {
		x.Partial = true
		broken := []Cluster{{"graph", "a"}, {"graph", "z"}} // before and after the healthy one
		for _, c := range broken {
			x.must(coord.Prepare(x.Context(), x.coordinator, c.Type, c.Name))
			x.must(coord.WriteConfig(x.Context(), x.coordinator, c.Type, c.Name, []byte(graphConfig)))
			x.must(coord.CreateDirs(x.Context(), x.coordinator, coord.MasterLockPath(c.Type, c.Name)))
		}
		x.must(os.WriteFile(x.file, []byte("complete"), 0o600))

		if _, err := x.backUp(); !strings.Contains(fmt.Sprint(err), "backup.tar.partial, which lacks graph/a graph/z") {
			x.Errorf("with one healthy model: %v", err)
		}
		if _, err := x.backUp(broken...); !strings.Contains(fmt.Sprint(err), "No backup was written") {
			x.Errorf("with no healthy model: %v", err)
		}
		if text, _ := os.ReadFile(x.file); string(text) != "complete" {
			x.Errorf("the complete backup has become %.20q", text)
		}

		archive := open(x.T, x.file+partialSuffix)
		if !slices.Equal(archive.Clusters(), []Cluster{x.cluster}) || !slices.Equal(archive.Missing(), broken) {
			x.Errorf("the archive has %v, and lacks %v", archive.Clusters(), archive.Missing())
		}
		if c, err := archive.Choose("graph", "a"); err == nil {
			x.Errorf("%s is taken for a missing model", c)
		}
		_, err := x.Servers.Load(x.Context(), archive, x.cluster)
		x.must(err)
	})
}

func TestLoadFollowsLayout(t *testing.T) {
	onSite(t, func(x *site) {
		_, err := x.backUp()
		x.must(err)
		archive := open(x.T, x.file)
		x.must(x.Check(x.Context(), archive, x.cluster))
		x.calls, x.during = nil, func() { x.register(srvC) }
		if n, err := x.Servers.Load(x.Context(), archive, x.cluster); n != 3 || err != nil {
			t.Errorf("%d servers, %v", n, err)
		}
		x.expectCalls("load", 1, 1, 2, 3)

		_, err = x.coordinator.Set(x.Context(), coord.ConfigPath("graph", "x"), []byte(strings.Replace(graphConfig, "5", "6", 1)))
		x.must(err)
		if err := x.Check(x.Context(), archive, x.cluster); !strings.Contains(fmt.Sprint(err), "does not fit") {
			t.Errorf("another configuration: %v", err)
		}
	})
}

func TestIDsPassThoseOfBackup(t *testing.T) {
	onSite(t, func(x *site) {
		var last uint64
		advance := func(ctx context.Context) (err error) {
			last, err = coord.NextID(ctx, x.coordinator, "graph", "x")
			return err
		}
		for range 5 {
			x.must(advance(x.Context()))
		}
		_, err := x.backUp()
		x.must(err)
		x.must(x.coordinator.Delete(x.Context(), coord.IDGeneratorPath("graph", "x")))
		x.must(coord.CreateIDGenerator(x.Context(), x.coordinator, "graph", "x"))
		if err := x.AdvanceIDs(x.Context(), open(x.T, x.file), x.cluster, advance); err != nil || last != 5 {
			t.Errorf("the last id is %d, error %v", last, err)
		}
		behind := open(x.T, x.file)
		behind.described[x.cluster.String()] = description{LastID: 5 - idStep}
		if err := x.AdvanceIDs(x.Context(), behind, x.cluster, advance); err != nil || last != 5 {
			t.Errorf("ids that are a step ahead have advanced to %d, error %v", last, err)
		}
	})
}

func TestBackupHasTheModelsDeclarations(t *testing.T) {
	onSite(t, func(x *site) {
		const own = graphConfig + " "
		x.Config = func(context.Context, string) (string, error) { return own, nil }
		_, err := x.backUp(x.cluster)
		x.must(err)

		a, err := Open(x.file)
		x.must(err)
		defer a.Close()
		if got, err := a.Config(x.cluster); got != own {
			t.Errorf("the configuration is %q: %v", got, err)
		}
	})
}

func TestBackupNamesAServerThatIsCutOff(t *testing.T) {
	a, b := srvA.Identity.Addr(), srvB.Identity.Addr()
	for name, test := range map[string]struct {
		missed map[string][]string
		warns  bool
	}{
		"all have taken part":        {nil, false},
		"the first has led the MIX":  {map[string][]string{a: {b}}, true},
		"the second has led one":     {map[string][]string{b: {a}}, true},
		"a former server has missed": {map[string][]string{a: {"10.9.9.9:1"}}, false},
	} {
		t.Run(name, func(t *testing.T) {
			onSite(t, func(x *site) {
				x.missed = test.missed
				report, err := x.backUp()
				x.must(err)
				if strings.Contains(report, "the server at "+b+" is cut off from "+a) != test.warns {
					x.Errorf("the report is %q", report)
				}
			})
		})
	}
}
