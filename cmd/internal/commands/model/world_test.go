package model

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/machine/fleet"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/folders"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/history"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/daemon"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/version"
	"github.com/jubatus/jubatus-go/learner"
	"github.com/jubatus/jubatus-go/learner/cluster/mix"
	"github.com/jubatus/jubatus-go/learner/engines"
	"github.com/jubatus/jubatus-go/proxy"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/visor"
	"github.com/jubatus/jubatus-go/visor/enroll"
)

const proxyAddr = "127.0.0.1:900"

// world has real reconcilers, servers and a gateway, with a simulated clock, network and coordination service.
type world struct {
	t       *testing.T
	root    string
	began   time.Time
	service *coordtest.Fake
	admin   coord.Coordinator
	network fleet.Network
	ctx     context.Context // ends with the test
	running sync.WaitGroup
	hosts   []*simHost // changed only while no machine is leaving
	revoked sync.Map
	closed  atomic.Pointer[simHost] // the machine whose servers exchange no calls with others, or nil

	recordReads atomic.Int64 // how often agents have read the record of wanted models

	mu      sync.Mutex
	history []string
}

func newWorld(t *testing.T) *world {
	ctx, cancel := context.WithCancel(context.Background())
	w := &world{t: t, root: t.TempDir(), service: coordtest.NewFake(), ctx: ctx, began: time.Now()}
	if dir, err := os.MkdirTemp("/dev/shm", "jubatus-sim"); err == nil { // servers sync often
		w.root = dir
		t.Cleanup(func() { os.RemoveAll(dir) })
	}
	dial := nettest.Dialer(t)
	w.network.Dial = func(ctx context.Context, addr string) (net.Conn, error) { // ports differ between machines
		time.Sleep(rand.N(3 * time.Millisecond))
		return dial(ctx, "127.0.0.1"+addr[strings.IndexByte(addr, ':'):])
	}
	w.admin = w.service.Open()
	view, presence := coord.NewView(w.admin, w.logger("proxy")), coord.NewPresence(w.admin, w.logger("proxy"))
	presence.Keep(coord.ProxyPath(activity.Gateway, coord.Identity{Host: "127.0.0.1", Port: 900}), []byte(manifest.ProxyEntry))
	p := proxy.New(proxy.Options{Coordinator: w.admin, View: view, Addr: "127.0.0.1", Port: 900, Threads: 1, Dial: w.network.Dial, Log: w.logger("proxy")})
	l := nettest.Listen(t, 900)
	w.running.Go(func() { p.Serve(l) }) //nolint:errcheck // it ends with Close
	t.Cleanup(func() {
		if t.Failed() {
			t.Log("\n" + strings.Join(w.history, ""))
		}
		cancel()
		p.Close()
		w.running.Wait()
		presence.Close(ctx)
		view.Close()
		w.admin.Close()
	})
	return w
}

func must[T any](v T, _ bool) T { return v }

func (w *world) check(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

// source is a log whose lines go to the history.
type source struct {
	*world
	name string
}

func (s source) Write(line []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.history = append(s.history, fmt.Sprintf("%s %s %.400s\n", time.Now().Format("04:05.000"), s.name, strings.TrimSpace(string(line))))
	return len(line), nil
}

func (w *world) log(name string) io.Writer { return source{w, name} }

func (w *world) logger(name string) *slog.Logger {
	return slog.New(slog.NewTextHandler(w.log(name), &slog.HandlerOptions{ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		return map[bool]slog.Attr{true: a}[a.Key != slog.TimeKey]
	}}))
}

// counted is a coordinator that counts the reads of the record of wanted models.
type counted struct {
	coord.Coordinator
	reads *atomic.Int64
}

func (c counted) Get(ctx context.Context, path string) (coord.Node, error) {
	if path == wanted.Path {
		c.reads.Add(1)
	}
	return c.Coordinator.Get(ctx, path)
}

// slow is a coordinator whose requests take time, so that processes can end between any two.
type slow struct{ coord.Coordinator }

func (s slow) Get(ctx context.Context, path string) (coord.Node, error) {
	time.Sleep(rand.N(5 * time.Millisecond))
	return s.Coordinator.Get(ctx, path)
}

func (s slow) Replace(ctx context.Context, path string, data []byte, version int64) (int64, error) {
	time.Sleep(rand.N(20 * time.Millisecond))
	defer time.Sleep(rand.N(20 * time.Millisecond))
	return s.Coordinator.Replace(ctx, path, data, version)
}

// Release implements wanted.Ensemble.
func (w *world) Release(context.Context, coord.Coordinator, wanted.Departure, []wanted.Machine) (bool, error) {
	return true, nil
}

// Revoke implements wanted.Ensemble. Like a real revocation, it survives a restore.
func (w *world) Revoke(ctx context.Context, c coord.Coordinator, machine string) error {
	w.revoked.Store(machine, true)
	w.hosts[slices.IndexFunc(w.hosts, func(h *simHost) bool { return h.name == machine })].stop()
	return enroll.Revoke(ctx, c, machine)
}

func (w *world) removed(machine string) bool { _, ok := w.revoked.Load(machine); return ok }

// simHost is a machine, and its wanted.Agent.
type simHost struct {
	*world
	name, ip, dir string
	port          int
	stop          context.CancelFunc // ends the machine
	crash         chan struct{}      // restarts its reconciler
	versions      *history.Agent
	probes        wanted.DiskProbes

	mu      sync.Mutex
	servers []*simServer
}

type simServer struct {
	wanted.Server
	port    int
	started time.Time
	stop    context.CancelCauseFunc
}

// addHost starts a machine.
func (w *world) addHost() {
	n := len(w.hosts) + 2
	h := &simHost{world: w, name: fmt.Sprint("m", n), ip: fmt.Sprint("127.0.0.", n), port: 1000 + 20*n, crash: make(chan struct{}, 1)}
	h.dir = filepath.Join(w.root, h.name)
	w.hosts = append(w.hosts, h)
	w.check(h.enroll())
	ctx, stop := context.WithCancel(w.ctx)
	h.stop = stop
	agent := rpc.NewServer(rpc.Options{Logger: w.logger(h.name)})
	fleet.Handle(agent, h.files())
	w.check(os.MkdirAll(h.dir, 0o700))
	h.probes = make(wanted.DiskProbes)
	fleet.HandleProbe(agent, h.probes)
	h.versions = &history.Agent{
		Machine: h.name, Store: versions.Store(filepath.Join(h.dir, "versions")), Sources: h.files(), Network: w.network, Log: w.logger(h.name),
		Probes: h.probes,
	}
	h.versions.Handle(agent)
	agent.Handle(visor.MethodList, func(_ context.Context, _ *rpc.Request, out []byte) ([]byte, error) {
		return mpack.AppendArrayHeader(out, 0), nil
	})
	l := nettest.Listen(w.t, h.port)
	w.running.Go(func() { agent.Serve(l) }) //nolint:errcheck // it ends with Shutdown
	w.running.Go(func() {
		for ctx.Err() == nil {
			h.keep(ctx)
		}
		agent.Shutdown(ctx) //nolint:errcheck // it closes the connections
		h.mu.Lock()
		defer h.mu.Unlock()
		for _, s := range h.servers {
			s.stop(daemon.ErrPause)
		}
	})
}

// enroll lists the machine's certificate, unless that is there.
func (h *simHost) enroll() error {
	const dir = coord.Root + "/access/certificates"
	err := coord.CreateDirs(h.ctx, h.admin, coord.Root, coord.Root+"/access", dir)
	if _, missing := h.admin.Get(h.ctx, dir+"/"+h.name); err == nil && missing != nil {
		_, err = h.admin.Create(h.ctx, dir+"/"+h.name, fmt.Appendf(nil, `{"role":"node","address":%q,"expires":"2100-01-01T00:00:00Z"}`, h.ip), coord.Persistent)
	}
	return err
}

func (h *simHost) files() wanted.Files { return wanted.Files(filepath.Join(h.dir, "sources")) }

func (h *simHost) folder(typ, name string) string { return folders.States(h.dir, typ, name) }

func (h *simHost) models() folders.Models {
	return folders.Models{Saves: filepath.Join(h.dir, "models"), Base: h.dir, Log: h.logger(h.name)}
}

// keep runs a reconciler until it crashes.
func (h *simHost) keep(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	h.running.Go(func() {
		select {
		case <-h.crash:
			cancel()
		case <-ctx.Done():
		}
	})
	c, log := slow{counted{h.service.Open(), &h.recordReads}}, h.logger(h.name)
	defer c.Close()
	view := coord.NewView(c, log)
	defer view.Close()
	(&wanted.Reconciler{
		Machine: wanted.Machine{Name: h.name, Agent: fmt.Sprint(h.ip, ":", h.port), Release: version.Program}, Removed: h.removed, Log: log,
		Erase: h.models().Erase, Saves: h.models(),
		Disks: func(typ, name string) []string { return fleet.Disks(h.folder(typ, name)) },
		Files: h.files(), Ensemble: h.world, History: h.versions, Probes: h.probes,
		Transfer: &fleet.Transfer{Network: fleet.Network{Dial: h.dial}, AdvanceIDs: h.advanceIDs},
	}).Run(ctx, c, view, h)
}

// advanceIDs lets the id generators catch up with the clock, which is faster than the clients.
func (w *world) advanceIDs(ctx context.Context, c coord.Coordinator) error {
	configs, err := coord.ListConfigs(ctx, c)
	for _, config := range configs {
		path, missing := coord.IDGeneratorPath(config.Type, config.Name), error(nil) // until a server has started
		for id := int64(0); missing == nil && id < int64(time.Since(w.began)/(20*time.Millisecond)); {
			id, missing = c.Set(ctx, path, nil)
		}
	}
	return err
}

// Servers implements wanted.Agent.
func (h *simHost) Servers(context.Context) (all []wanted.Server, _ error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, s := range h.servers {
		s.Age = time.Since(s.started)
		all = append(all, s.Server)
	}
	return all, nil
}

// Do implements wanted.Agent. A third of the servers that are to leave end before they have.
func (h *simHost) Do(ctx context.Context, step wanted.Step) error {
	// An agent writes its state before it starts a process, and after it has sent a signal.
	if step.Verb == wanted.Start {
		files.Await(h.dir)
	}
	defer files.Await(h.dir)

	config, _ := coord.ReadConfig(ctx, h.admin, step.Type, step.Name) // without one, the server fails
	h.mu.Lock()
	defer h.mu.Unlock()
	own := func(s *simServer) bool { return s.Name == step.Name }
	h.servers = slices.DeleteFunc(h.servers, func(s *simServer) bool { return own(s) && s.Failed && (step.Verb == wanted.Start || s.ID == step.ID) })
	for _, s := range h.servers {
		step.Count -= map[bool]int{true: 1}[own(s)]
		if s.ID == step.ID {
			s.Stopping = true
			s.stop(map[bool]error{true: daemon.ErrPause}[step.Verb == wanted.Pause || rand.N(3) == 0])
		}
	}
	for range step.Count {
		if err := h.start(step.Type, step.Name, strings.Contains(string(config), unstartable)); err != nil {
			return err
		}
	}
	return nil
}

// dial connects the machine to servers.
func (h *simHost) dial(ctx context.Context, addr string) (net.Conn, error) {
	if closed := h.closed.Load(); closed != nil && (h == closed) != (host(addr) == closed.ip) {
		return nil, syscall.ECONNREFUSED
	}
	return h.network.Dial(ctx, addr)
}

// unstartable is a parameter with which no server starts.
const unstartable = "0.13"

// start starts a server. The caller holds the lock.
func (h *simHost) start(typ, name string, fails bool) error {
	port := h.port + map[string]int{"main": 1, "main@2": 7, "copy": 14}[name] // like an agent, which keeps ports for their models
	for slices.ContainsFunc(h.servers, func(s *simServer) bool { return s.port == port }) {
		port++
	}
	ctx, stop := context.WithCancelCause(context.Background())
	id := coord.Identity{Host: h.ip, Port: port}.String()
	s := &simServer{wanted.Server{Type: typ, Name: name, ID: id, Wanted: true, Failed: fails}, port, time.Now(), stop}
	h.servers = append(h.servers, s)
	if fails {
		return nil
	}
	l, session := nettest.Listen(h.t, port), h.service.Open()
	n, err := learner.New(learner.Options{
		Type: typ, Name: name, Program: "server", Addr: h.ip, Port: port, Threads: 2, DataDir: h.models().Dir(typ, name), Listener: l, Dial: h.dial,
		State: filepath.Join(h.folder(typ, name), id), DefaultState: true, DrainTimeout: 13 * time.Second, Log: h.logger(id),
		Machine: h.name, Coordinator: "fake", Connect: func(context.Context) (coord.Coordinator, error) { return session, nil },
		Settings: mix.Settings{Mixer: mix.LinearMixer, Prompt: true, InterconnectTimeout: 10},
		Versions: versions.Options{Store: h.versions.Store, Name: wanted.Base(name), Keep: func(ctx context.Context, r versions.Request) error {
			return history.Client{Coordinator: session, Network: h.network}.KeepCluster(ctx, typ, name, r)
		}},
	}, must(engines.Lookup(typ)))
	if err != nil {
		return err
	}
	h.running.Go(func() {
		fmt.Fprintln(h.log(id), "has ended:", n.Run(ctx))
		l.Close()
		session.Close()
		h.mu.Lock()
		defer h.mu.Unlock()
		h.servers = slices.DeleteFunc(h.servers, func(other *simServer) bool { return other == s })
	})
	return nil
}
