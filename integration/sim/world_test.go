package sim

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/integration/testkit/clocktest"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/disktest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/learner"
	"github.com/jubatus/jubatus-go/learner/cluster/mix"
	"github.com/jubatus/jubatus-go/learner/disk/durable"
	builtin "github.com/jubatus/jubatus-go/learner/engines"
	"github.com/jubatus/jubatus-go/proxy"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/service"
)

const (
	name      = "c"
	proxyPort = 9000
	machines  = 4
)

// world is a cluster with its machines, a proxy and a client. Only the test's goroutine changes it.
type world struct {
	t       *testing.T
	random  *rand.Rand
	engine  engine
	root    string
	disks   *disktest.Volatile
	began   time.Time
	log     history
	oracle  oracle
	network *network
	service *coordtest.Fake
	admin   *coordtest.FakeClient
	client  *process

	checkpointPeriod time.Duration // of the servers that start
	oneCopy          bool          // whether these run with --copies 1

	machines []*machine
	clocks   map[string]*clocktest.Clock // by host; one that is missing has the time of the test
	config   int                         // the index in engine.configs
	folders  int                         // that were made
	spanned  atomic.Bool                 // the last result of spansHosts
	issued   sync.Map                    // the ids that servers have given to what updates have created

	background sync.WaitGroup // everything that ends by itself
	started    func(*machine) // is called after each start of a server; may be nil
	killProxy  func()         // ends the proxy that was started last
}

// machine has one port and one folder of state directories.
type machine struct {
	port     int
	host     string // the name of the computer, which several may share
	folder   string
	snapshot string  // an earlier copy of folder, or empty
	server   *server // nil while none runs
	free     func()  // ends a full or hung disk; nil if there is none
}

func (m *machine) addr() string { return fmt.Sprint("127.0.0.1:", m.port) }

// server is a process of a machine.
type server struct {
	*process
	stop     context.CancelCauseFunc
	stopping bool
	unlisten func()
	ended    chan struct{}
	log      history
	ran      interval  // it ends when the server is killed or has stopped
	cut      *interval // since it cannot reach the coordination service; nil if it can
}

func (s *server) running() bool {
	if s == nil {
		return false
	}
	select {
	case <-s.ended:
		return false
	default:
		return true
	}
}

func newWorld(t *testing.T, seed uint64, e engine) *world {
	w := &world{
		t: t, random: rand.New(rand.NewPCG(seed, 1)), engine: e,
		root: tempDir(t), began: time.Now(), service: coordtest.NewFake(), checkpointPeriod: 4 * time.Second,
		network: &network{
			dial: nettest.Dialer(t), changed: sync.NewCond(new(sync.Mutex)),
			owners: map[string]*process{}, filters: map[route]filter{},
		},
	}
	w.oracle.engine = &w.engine
	w.disks = disktest.Watch(t, w.root)
	w.client, w.admin = &process{network: w.network}, w.service.Open()
	w.configure(w.admin)

	// Seeds also choose the engine in turn, so the hosts need random numbers of their own.
	hosts := "aaaa"
	if seed > 0 {
		hosts = []string{"aaaa", "aabb", "aabc", "abcd"}[rand.New(rand.NewPCG(seed, 2)).IntN(4)]
	}
	for i := range machines {
		w.machines = append(w.machines, &machine{port: proxyPort + 1 + i, host: hosts[i : i+1], folder: w.newFolder()})
	}
	w.startProxy()
	return w
}

// tempDir returns a directory in memory if there is such a file system: servers sync often.
func tempDir(t *testing.T) string {
	dir, err := os.MkdirTemp("/dev/shm", "jubatus-sim")
	if err != nil {
		return t.TempDir()
	}
	t.Cleanup(func() { check(t, os.RemoveAll(dir)) })
	return dir
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (w *world) configure(c coord.Coordinator) {
	check(w.t, coord.Prepare(w.t.Context(), c, w.engine.typ, name))
	check(w.t, coord.WriteConfig(w.t.Context(), c, w.engine.typ, name, []byte(w.engine.configs[w.config])))
}

func (w *world) store() manifest.Store {
	return manifest.Store{Coordinator: w.admin, Type: w.engine.typ, Name: name}
}

func (w *world) manifest() manifest.Manifest {
	r, err := w.store().Read(w.t.Context())
	check(w.t, err)
	return r.Manifest
}

func (w *world) newFolder() string {
	w.folders++
	folder := filepath.Join(w.root, fmt.Sprintf("disk%03d", w.folders))
	check(w.t, os.MkdirAll(filepath.Join(folder, "servers"), 0o700))
	return folder
}

// copyFolder copies a folder as it is now, while all goroutines wait.
func (w *world) copyFolder(from string) string {
	synctest.Wait()
	to := w.newFolder()
	w.disks.Copy(from, to)
	return to
}

func (w *world) startProxy() { w.killProxy = w.proxyAt(proxyPort) }

func (w *world) proxyAt(port int) (kill func()) { return w.proxyOn("", port) }

// proxyOn starts a proxy that has the faults of a host's network.
func (w *world) proxyOn(host string, port int) (kill func()) {
	p := &process{network: w.network, session: w.service.Open(), host: host}
	log := w.logger("proxy "+host, &w.log)
	view := coord.NewView(p.session, log)
	s, _ := service.Lookup(w.engine.typ)
	x := proxy.New(proxy.Options{Engines: learner.Rules, Service: s, View: view, Coordinator: p.session, Addr: "127.0.0.1", Port: port, Threads: 1, Dial: p.dial, Log: log})
	l := listener{nettest.Listen(w.t, port), p}
	w.background.Go(func() { x.Serve(l) }) //nolint:errcheck // it ends with Close
	return sync.OnceFunc(func() {
		p.disconnect() // before it can finish anything
		l.Close()
		x.Close()
		view.Close()
		p.session.Close()
	})
}

// start starts a server of the cluster in a coordination service.
func (w *world) start(m *machine, in *coordtest.Fake, change ...func(*learner.Options)) *server {
	s := &server{process: &process{network: w.network, session: in.Open(), host: m.host}, ended: make(chan struct{})}
	s.log.observe = func(line string) { w.oracle.followWithdrawals(m.addr(), line) }
	l := nettest.Listen(w.t, m.port)
	s.unlisten = func() { l.Close() }
	w.network.change(func() { w.network.owners[m.addr()] = s.process })
	o := learner.Options{
		Type: w.engine.typ, Program: "server", Addr: "127.0.0.1", Port: m.port, Threads: 2, Name: name, DataDir: m.folder, MaxModel: w.engine.maxModel,
		State: filepath.Join(m.folder, "servers", fmt.Sprint("127.0.0.1_", m.port)), DefaultState: true, CheckpointPeriod: w.checkpointPeriod,
		Coordinator: fmt.Sprintf("%p", in), Connect: s.connect, Listener: listener{l, s.process}, Dial: s.dial, DrainTimeout: 13 * time.Second,
		Settings: mix.Settings{Mixer: mix.LinearMixer, Prompt: true, InterconnectTimeout: 10, LowWaterMarkPeriod: 2 * time.Second},
		Machine:  m.host,
		OneCopy:  w.oneCopy,
		Sync:     durable.Always,
		Log:      w.logger(fmt.Sprint(m.port), &w.log, &s.log),
	}
	if clock := w.clocks[m.host]; clock != nil {
		o.Now = clock.Now
	}
	for _, c := range change {
		c(&o)
	}
	factory, _ := builtin.Lookup(w.engine.typ)
	n, err := learner.New(o, factory)
	check(w.t, err)
	ctx, stop := context.WithCancelCause(context.Background())
	m.server, s.stop = s, stop
	started := time.Now()
	s.ran.begin = started
	if w.started != nil {
		w.started(m)
	}
	w.oracle.endWithdrawal(m.addr())
	w.background.Go(func() {
		defer close(s.ended)
		defer s.unlisten()
		if err := n.Run(ctx); err != nil {
			o.Log.Info("the process has failed: " + err.Error())
		}
		w.noteEnd(s)
		if s.log.has(released) {
			w.oracle.retire(m.addr(), started)
		}
		s.disconnect()
		w.expireLater(s.session)
	})
	return s
}

// noteEnd records the end of a server, unless that has been done.
func (w *world) noteEnd(s *server) {
	w.oracle.locked(func() {
		if s.ran.end.IsZero() {
			s.ran.end = time.Now()
		}
	})
}

// expireLater ends the session of a process that has ended without closing it.
func (w *world) expireLater(session *coordtest.FakeClient) {
	session.Cut()
	w.background.Go(func() {
		time.Sleep(coordtest.FakeTimeout)
		session.Expire()
		session.Close()
	})
}

// kill ends a server at once. It cannot be stopped in the middle, so it loses all connections and
// continues on a copy of the disk that is never used again.
func (w *world) kill(m *machine) {
	s := m.server
	m.folder, m.server = w.copyFolder(m.folder), nil
	s.disconnect() // before anything wakes it up
	s.log.mute()
	w.noteEnd(s)
	w.freeDisk(m)
	w.expireLater(s.session)
	s.unlisten()
	s.stop(nil)
	w.oracle.endCut(s)
}

func (w *world) freeDisk(m *machine) {
	if m.free != nil {
		m.free()
		m.free = nil
	}
}

// call makes one call on a connection of its own.
func (w *world) call(addr, method string, args ...any) ([]byte, error) {
	c := rpc.NewClient(addr, rpc.ClientOptions{Timeout: time.Minute, ConnectTimeout: time.Second, Dial: w.client.dial})
	defer c.Close()
	return c.CallArgs(context.Background(), method, append([]any{name}, args...)...)
}

// at returns a client of a server or the proxy.
func (w *world) at(addr string) client { return client{w, addr} }

// close ends all processes, and prints what has happened if the test has failed.
func (w *world) close() {
	if w.t.Failed() {
		w.t.Log("\n" + w.log.String())
	}
	w.service.Start()
	for _, m := range w.machines {
		w.freeDisk(m)
		if m.server != nil {
			m.server.session.Cut()
			m.server.disconnect()
			m.server.stop(nil)
		}
	}
	w.killProxy()
	w.client.disconnect()
	stuck := time.AfterFunc(time.Hour, func() { panic(w.t.Name() + ": a process does not end") })
	w.background.Wait()
	stuck.Stop()
	w.admin.Close()
}

// history is the schedule with the processes' logs.
type history struct {
	mu    sync.Mutex
	lines []string
	muted bool

	observe func(line string) // may be nil
}

func (h *history) add(line string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.lines = append(h.lines, line)
	if h.observe != nil {
		h.observe(line)
	}
}

func (h *history) mute() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.muted = true
}

func (h *history) has(text string) bool { return h.count(text) > 0 }

// count returns the number of lines with a text.
func (h *history) count(text string) (n int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, line := range h.lines {
		if strings.Contains(line, text) {
			n++
		}
	}
	return n
}

func (h *history) String() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return strings.Join(h.lines, "\n")
}

// note adds a step of the schedule to the history.
func (w *world) note(format string, args ...any) {
	w.log.add(fmt.Sprintf("%8.3f ** ", time.Since(w.began).Seconds()) + fmt.Sprintf(format, args...))
}

func (w *world) logger(source string, to ...*history) *slog.Logger {
	return slog.New(&handler{w.began, source, to})
}

// handler writes a process's log to histories, of which the last can mute it.
type handler struct {
	began  time.Time
	source string
	to     []*history
}

func (h *handler) WithAttrs([]slog.Attr) slog.Handler { return h }
func (h *handler) WithGroup(string) slog.Handler      { return h }

func (h *handler) Enabled(_ context.Context, level slog.Level) bool {
	own := h.to[len(h.to)-1]
	own.mu.Lock()
	defer own.mu.Unlock()
	return level >= slog.LevelInfo && !own.muted
}

func (h *handler) Handle(_ context.Context, r slog.Record) error {
	text, _, _ := strings.Cut(r.Message, "\n")
	for _, to := range h.to {
		to.add(fmt.Sprintf("%8.3f    %s %s %s", r.Time.Sub(h.began).Seconds(), h.source, r.Level, text))
	}
	return nil
}
