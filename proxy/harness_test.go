package proxy

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/learner"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// waitLimit limits the wait for events that should happen immediately.
const waitLimit = poll.Limit

// fakeView is a View whose results are set by a test.
type fakeView struct {
	mu      sync.Mutex
	members map[string][]coord.Identity
	rings   map[string]*coord.Ring
	err     error
}

func (v *fakeView) Nodes(_ context.Context, path string) ([]coord.Identity, error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.members[path], v.err
}

func (v *fakeView) Ring(_ context.Context, path string) (*coord.Ring, error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.rings[path], v.err
}

// set makes servers the active ones of a cluster, and its ring.
func (v *fakeView) set(typ, name string, ids ...coord.Identity) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.members == nil {
		v.members, v.rings = map[string][]coord.Identity{}, map[string]*coord.Ring{}
	}
	v.members[coord.ActivesPath(typ, name)] = ids
	v.rings[coord.RingPath(typ, name)] = ringOf(ids...)
}

func ringOf(ids ...coord.Identity) *coord.Ring {
	entries := map[string]coord.Identity{}
	for _, id := range ids {
		for _, hash := range coord.VirtualNodes(id) {
			entries[hash] = id
		}
	}
	return coord.NewRing(entries)
}

// server is a server of a cluster. Every method returns the result of answer.
type server struct {
	observer atomic.Pointer[func(*rpc.Request) (end func())]

	// syncTime is how long a commit takes, for which a call waits if the observer demands it.
	syncTime atomic.Int64
	syncs    atomic.Int32

	t   testing.TB
	id  coord.Identity
	srv *rpc.Server
	end chan error

	mu     sync.Mutex
	answer func(method string, params []byte) ([]byte, error)
	calls  []string // methods and params, in the order of arrival
	accept *listener
}

// listener keeps its connections, to break or freeze them.
type listener struct {
	net.Listener
	mu     sync.Mutex
	conns  []net.Conn
	frozen chan struct{} // closed at the end; nil if it is not frozen
}

// frozenConn is a connection that reads nothing while its listener is frozen.
type frozenConn struct {
	net.Conn
	l *listener
}

func (c *frozenConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.l.mu.Lock()
	frozen := c.l.frozen
	c.l.mu.Unlock()
	if frozen != nil {
		<-frozen
	}
	return n, err
}

// freeze makes the server answer nothing, like a stopped process, whose connections the
// kernel accepts nevertheless. The function that it returns ends that.
func (l *listener) freeze() (thaw func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	frozen := make(chan struct{})
	l.frozen = frozen
	return sync.OnceFunc(func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		close(frozen)
		l.frozen = nil
	})
}

func (l *listener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err == nil {
		l.mu.Lock()
		l.conns = append(l.conns, c)
		l.mu.Unlock()
		c = &frozenConn{c, l}
	}
	return c, err
}

// reset breaks all connections, as a killed process does.
func (l *listener) reset() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, c := range l.conns {
		if tc, ok := c.(*net.TCPConn); ok {
			tc.SetLinger(0)
		}
		c.Close()
	}
	l.conns = nil
}

// newServer starts a server on a free port. All methods of the service
// answer, by default, the server's own identity.
func newServer(t testing.TB, typ string) *server {
	t.Helper()
	s := &server{t: t}
	s.listen(0, typ)
	t.Cleanup(s.kill)
	s.answer = func(string, []byte) ([]byte, error) { return mpack.AppendRaw(nil, s.id.String()), nil }
	return s
}

func (s *server) listen(port int, typ string) {
	s.t.Helper()
	l := nettest.Listen(s.t, port)
	s.accept = &listener{Listener: l}
	s.id = coord.Identity{Host: "127.0.0.1", Port: l.Addr().(*net.TCPAddr).Port}
	srv := rpc.NewServer(rpc.Options{Commit: s.commit, Failed: func(*rpc.Request, error) {}})
	svc, ok := service.Lookup(typ)
	if !ok {
		s.t.Fatalf("no service %s", typ)
	}
	for _, m := range slices.Concat(svc.Methods, service.Common(), []service.Method{{Name: manifest.MissedMethod}}) {
		srv.Handle(m.Name, func(_ context.Context, req *rpc.Request, out []byte) ([]byte, error) {
			if observe := s.observer.Load(); observe != nil {
				defer (*observe)(req)()
			}
			s.mu.Lock()
			s.calls = append(s.calls, string(req.Method)+" "+string(req.Params))
			answer := s.answer
			s.mu.Unlock()
			result, err := answer(string(req.Method), bytes.Clone(req.Params))
			return append(out, result...), err
		})
	}
	s.srv, s.end = srv, make(chan error, 1)
	go func(end chan error, l net.Listener) { end <- srv.Serve(l) }(s.end, s.accept)
}

func (s *server) commit() error {
	s.syncs.Add(1)
	time.Sleep(time.Duration(s.syncTime.Load()))
	return nil
}

// kill stops the server like a killed process: its connections are reset.
func (s *server) kill() {
	if s.srv == nil {
		return
	}
	s.accept.Close()
	s.accept.reset()
	s.srv.Close()
	<-s.end
	s.srv = nil
}

// restart starts a killed server on its port.
func (s *server) restart(typ string) {
	s.t.Helper()
	s.listen(s.id.Port, typ)
}

// observes sets a function that is called at the beginning of each call. Its result is called at the end.
func (s *server) observes(observe func(*rpc.Request) (end func())) { s.observer.Store(&observe) }

// does sets the function that answers calls.
func (s *server) does(answer func(method string, params []byte) ([]byte, error)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.answer = answer
}

// returns makes every method return a fixed object.
func (s *server) returns(object ...byte) {
	s.does(func(string, []byte) ([]byte, error) { return object, nil })
}

// refuses makes every method return an error.
func (s *server) refuses(err error) {
	s.does(func(string, []byte) ([]byte, error) { return nil, err })
}

// called returns the number of calls since the last time.
func (s *server) called() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := len(s.calls)
	s.calls = nil
	return n
}

// setup starts n servers, the cluster "c" of them, and a proxy.
func setup(t testing.TB, typ string, n int, change ...func(*Options)) (*Proxy, *rpc.Client, []*server, *fakeView) {
	t.Helper()
	view := &fakeView{}
	var servers []*server
	var ids []coord.Identity
	for range n {
		s := newServer(t, typ)
		servers = append(servers, s)
		ids = append(ids, s.id)
	}
	view.set(typ, "c", ids...)
	svc, _ := service.Lookup(typ)
	opt := Options{
		Service: svc, View: view, Addr: "127.0.0.1", Threads: 4, PoolExpire: time.Minute, InterconnectTimeout: waitLimit,
		Dial: nettest.Dialer(t), Engines: learner.Rules,
	}
	for _, f := range change {
		f(&opt)
	}
	p := New(opt)
	return p, nettest.Client(t, start(t, p)), servers, view
}

// start runs a proxy until the test ends.
func start(t testing.TB, p *Proxy) (addr string) {
	t.Helper()
	l := nettest.Listen(t, 0)
	ended := make(chan error, 1)
	go func() { ended <- p.Serve(l) }()
	t.Cleanup(func() {
		p.Close()
		if err := <-ended; !errors.Is(err, rpc.ErrServerClosed) {
			t.Errorf("Serve returned %v", err)
		}
	})
	return l.Addr().String()
}

// testLog sends a log to the test's.
func testLog(t testing.TB) *slog.Logger {
	return slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelDebug}))
}
