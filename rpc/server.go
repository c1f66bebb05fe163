package rpc

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/netip"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc/access"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/access/role"
	"github.com/jubatus/jubatus-go/rpc/internal/sock"
	"github.com/jubatus/jubatus-go/rpc/limits/budget"
	"github.com/jubatus/jubatus-go/rpc/limits/overload"
)

// Request is one call as a handler sees it. It and the bytes in it are only
// valid until the handler returns.
type Request struct {
	Method []byte

	// Params is one MessagePack object, normally an array. It is an encoded nil if the message had none.
	Params []byte
	ID     uint32

	// Notify is set if the client expects no reply.
	Notify bool

	// Conn is the serial number of the connection, starting at 1.
	Conn uint64

	// Source identifies the connection on which the client has sent the call. It equals Conn, except that all calls of
	// one HTTP connection have the serial number of that connection.
	Source uint64

	// Remote is the address of the client.
	Remote net.Addr

	// Batch collects the writes of asynchronous calls on this connection.
	Batch *Batch

	// Caller has the role of the connection, and the name in its certificate or token.
	// It is zero if the server has no Options.Access.
	Caller cert.Caller

	conn     *conn
	attached *attachedBody
}

// relayBit is set in the request ids of calls that a proxy or a server forwards. Marking calls in this way needs no
// change of the protocol: servers accept any id, and ordinary clients number their calls from 0 or 1, so they rarely
// reach this bit.
const relayBit = 1 << 31

// Relayed reports whether the call was forwarded by a proxy or a server, that is, by a client with ClientOptions.Relay.
// The answer is only a guess, because it relies on a bit of the request id that any client could set.
func (r *Request) Relayed() bool { return r.ID&relayBit != 0 }

// Commit makes the server call Options.Commit before it sends the reply. It also works on a copy of the request.
func (r *Request) Commit() {
	if r.conn != nil {
		r.conn.callNeedsCommit = true
	}
}

// Handler executes a call: it appends the result, exactly one MessagePack
// object, to out and returns the extended slice. It must neither change nor
// keep what out already held. The context ends when the connection does or
// the server is closed by force.
type Handler func(ctx context.Context, req *Request, out []byte) ([]byte, error)

// AsyncHandler starts a call and returns without waiting for its result, which
// any goroutine then passes to reply, possibly before the handler returns. When
// ctx ends, the result is no longer needed.
type AsyncHandler func(ctx context.Context, req *Request, reply *Reply)

// Options configure a Server. The zero value works.
type Options struct {
	// Threads is the maximum number of calls that execute at the same time; 0 means no limit. Calls that have run for a
	// long time are moved to a separate limit; see Request.Check.
	Threads int
	Limits
	// IdleTimeout closes a connection on which no call has finished for that long, unless a call is executing; 0 means
	// never.
	IdleTimeout time.Duration
	// Stopping is the error reply to requests that arrive during Shutdown and are therefore not executed. It is only
	// sent to clients that pipeline their calls. If it is nil, such requests get no reply.
	Stopping error
	// MaxFrame is the largest size of a message in bytes; 0 means DefaultMaxFrame. Callers that are not nodes of the
	// cluster are also limited to MaxRequest bytes.
	MaxFrame int64
	// RawSyscalls makes the server read and write with raw system calls, of which the Go scheduler is not notified.
	// That is cheaper for a server that does little else, such as a proxy. Servers that spend their time computing
	// answer faster without it.
	RawSyscalls bool
	// Access decides who may call which methods. If it has certificates, the server
	// also accepts TLS on its port. nil means that all callers may call everything.
	Access *access.Policy
	// Logger gets panics, failed accepts and, unless Failed is set, failed
	// calls. nil discards them.
	Logger *slog.Logger
	// Commit makes the changes of calls durable. It is called once before a batch of replies is written, if any of
	// their handlers has called Request.Commit. If it fails, all these replies become errors. It may be slow. Several
	// connections call it at the same time, and handlers run meanwhile.
	Commit func() error
	// Failed is called when a handler has returned an error, before the reply
	// is sent.
	Failed func(req *Request, err error)
}

// Limits bound the resources that the clients of a Server may use.
type Limits struct {
	// Memory limits the buffers for requests and replies; nil means no limit.
	Memory *budget.Budget
	// Connections is the maximum number of connections; 0 means DefaultConnections. At most half of them may come from
	// one IP address.
	Connections int
	// CallTimeout limits the total time that a call spends waiting and running. A running call is only ended if its
	// handler calls Request.Check. 0 means a minute, and a negative duration means no limit.
	CallTimeout time.Duration
}

// Server answers MessagePack-RPC requests.
type Server struct {
	opt Options
	log *slog.Logger

	// threads is nil if the number of concurrent calls is unlimited.
	threads *threadLimits

	// clockStart is the zero point of the server's monotonic clock, which Server.now reads.
	clockStart time.Time

	methods            atomic.Pointer[map[string]*registeredMethod]
	listenersClosed    atomic.Bool
	draining           atomic.Bool
	activeExecuteCalls atomic.Int32 // calls of Execute in progress
	stats              serverCounters
	waker              sock.Waker
	gate               overload.Gate
	probers            probingHosts

	ctx       context.Context // ends when the server is closed by force
	cancel    context.CancelFunc
	stop      chan struct{} // closed when the server begins to shut down
	connAdded chan struct{} // wakes the goroutine that closes connections with invalid credentials

	// http is set by HandleHTTP. While it is nil, connections that speak HTTP are closed.
	http *httpListener

	mu             sync.Mutex
	listeners      map[net.Listener]struct{}
	conns          map[*conn]struct{}
	lastConnSerial uint64
	connCounts     connectionCounts

	// excessLogged has the addresses that were recently logged for exceeding a limit.
	excessLogged access.Recent
	wg           sync.WaitGroup // counts the server's goroutines, and calls of Serve and Execute
}

// registeredMethod is a registered handler.
type registeredMethod struct {
	name  string
	sync  Handler
	async AsyncHandler

	// isProbe is set if HandleProbe has registered the method.
	isProbe bool

	// needsThread is set if the method's calls count against Options.Threads.
	needsThread bool

	// audited is set if its calls are written to the audit file.
	audited bool

	// role is the role that a caller needs.
	role role.Role

	// allowsQueryRole is set if callers with the role query may call the method, too.
	allowsQueryRole bool

	// lastCallSlow is set if the method's last call took longer than slowCallThreshold.
	lastCallSlow atomic.Bool

	// latency has the durations of all calls that have ended.
	latency                     atomicHistogram
	argumentErrors, otherErrors atomic.Uint64
}

// NewServer returns a Server without methods.
func NewServer(opt Options) *Server {
	s := &Server{
		opt:        opt,
		log:        opt.Logger,
		clockStart: time.Now(),
		stop:       make(chan struct{}),
		connAdded:  make(chan struct{}, 1),
		listeners:  make(map[net.Listener]struct{}),
		conns:      make(map[*conn]struct{}),
		connCounts: connectionCounts{countByAddr: make(map[netip.Addr]int)},
	}
	if s.log == nil {
		s.log = slog.New(slog.DiscardHandler)
	}
	if opt.Threads > 0 {
		s.threads = newThreadLimits(opt.Threads, runtime.GOMAXPROCS(0))
	}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.methods.Store(&map[string]*registeredMethod{})
	if s.acceptsTLS() {
		s.Handle(methodAuthenticate, authenticate)
	}
	return s
}

// Handle registers a method. It panics if there is already one with this name.
// Methods may be added while the server runs.
func (s *Server) Handle(name string, h Handler) {
	s.register(&registeredMethod{name: name, sync: h, needsThread: true})
}

// HandleUnbounded registers a method whose calls do not count against Options.Threads. It is meant for methods that
// wait for other nodes. Those nodes may in turn be waiting for a call to this server, so occupying a thread meanwhile
// could cause a deadlock.
func (s *Server) HandleUnbounded(name string, h Handler) {
	s.register(&registeredMethod{name: name, sync: h})
}

// HandleAsync registers an asynchronous method: a connection may have several calls of it in flight. Such a call only
// counts against Options.Threads until h returns, not until its reply is sent.
func (s *Server) HandleAsync(name string, h AsyncHandler) {
	s.register(&registeredMethod{name: name, async: h, needsThread: true})
}

func (s *Server) register(m *registeredMethod) {
	s.mu.Lock()
	defer s.mu.Unlock()
	old := *s.methods.Load()
	if old[m.name] != nil {
		panic(fmt.Sprintf("rpc: method %q registered twice", m.name))
	}
	s.assignRequiredRole(m)
	methods := maps.Clone(old)
	methods[m.name] = m
	s.methods.Store(&methods)
}

// Memory returns Options.Memory.
func (s *Server) Memory() *budget.Budget { return s.opt.Memory }

// Serve accepts connections and answers them until Shutdown or Close, and
// then returns ErrServerClosed. It closes the listener. When accepting fails,
// as when descriptors run out, it logs the error and tries again.
func (s *Server) Serve(l net.Listener) error {
	s.mu.Lock()
	if s.listenersClosed.Load() {
		s.mu.Unlock()
		l.Close()
		return ErrServerClosed
	}
	s.listeners[l] = struct{}{}
	s.wg.Add(1)
	if s.acceptsTLS() {
		s.wg.Go(s.closeUnauthorizedConns)
	}
	s.mu.Unlock()
	defer func() {
		l.Close()
		s.mu.Lock()
		delete(s.listeners, l)
		s.mu.Unlock()
		s.wg.Done()
	}()

	pauses := wait.Backoff{First: 5 * time.Millisecond, Last: time.Second}
	for {
		nc, err := l.Accept()
		if err == nil {
			pauses.Reset()
			s.startConn(nc, nil)
			continue
		}
		if s.listenersClosed.Load() {
			return ErrServerClosed
		}
		if errors.Is(err, net.ErrClosed) {
			return fmt.Errorf("accept: %w", err)
		}
		pause := pauses.Next()
		s.log.Error("accept failed", "error", err, "retry", pause)
		select {
		case <-time.After(pause):
		case <-s.stop:
			return ErrServerClosed
		}
	}
}

// startConn begins to serve nc, and reports whether it did. It closes nc instead if the server is closed, or far above
// its connection limits. For an in-memory connection, the parameter "as" is the identity of the caller. It is nil for a
// network connection.
func (s *Server) startConn(nc net.Conn, as *cert.Caller) bool {
	local := as != nil
	s.mu.Lock()
	if s.draining.Load() && !local || s.ctx.Err() != nil {
		s.mu.Unlock()
		nc.Close()
		return false
	}
	var excess error
	if !local {
		var ok bool
		if excess, ok = s.countNewConnection(nc.RemoteAddr()); !ok {
			s.mu.Unlock()
			nc.Close()
			return false
		}
	}
	s.lastConnSerial++
	c := newConn(s, nc, s.lastConnSerial, as, excess)
	if !local && s.http != nil {
		c.firstRequestDue.Store(int64(s.now() + firstRequestTimeout))
	}
	s.conns[c] = struct{}{}
	wait.Wake(s.connAdded)
	s.wg.Add(1)
	s.mu.Unlock()
	if !local {
		s.stats.accepted.Add(1)
		s.stats.connections.Add(1)
	}
	go func() {
		defer s.wg.Done()
		if excess != nil {
			s.logLimitExceeded(c.req.Remote, excess)
		}
		c.identifyCaller(as)
		c.timer.restartIdleTimeout(s.now())
		c.serve()
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.conns, c)
		if !local {
			s.stats.connections.Add(-1)
			s.removeConnection(c.req.Remote, excess)
		}
	}()
	return true
}

// Shutdown stops accepting, answers all requests that have been received
// completely, and closes the connections. If ctx ends first, it closes the
// connections by force and returns ctx's error without waiting for handlers
// that ignore their context.
func (s *Server) Shutdown(ctx context.Context) error {
	s.closeListeners()
	for s.expectsFirstRequest() && ctx.Err() == nil {
		time.Sleep(5 * time.Millisecond)
	}
	s.stopReading()
	done := make(chan struct{})
	go func() {
		if s.http != nil {
			s.http.server.Shutdown(ctx) //nolint:errcheck // its error is ctx's
		}
		s.wg.Wait()
		close(done)
	}()
	select {
	case <-done:
		s.cancel()
		return nil
	case <-ctx.Done():
		s.closeConnsByForce()
		return ctx.Err()
	}
}

// Close closes everything by force and waits for the handlers to return. Their
// results are dropped.
func (s *Server) Close() {
	s.closeListeners()
	s.stopReading()
	s.closeConnsByForce()
	s.wg.Wait()
}

// stopReading ends the connections that are waiting for requests.
func (s *Server) stopReading() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.draining.Swap(true) {
		close(s.stop)
	}
	for c := range s.conns {
		if c.http != nil {
			c.http.setShutdownReadDeadline()
		} else {
			c.interruptRead()
		}
	}
}

func (s *Server) closeListeners() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.listenersClosed.Store(true)
	for l := range s.listeners {
		l.Close()
	}
}

// expectsFirstRequest reports whether a new connection may be about to deliver an HTTP request. A stopping http.Server
// would drop that without an answer, and a load balancer cannot retry a request that it has sent.
func (s *Server) expectsFirstRequest() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for c := range s.conns {
		if s.now() < time.Duration(c.firstRequestDue.Load()) {
			return true
		}
	}
	return false
}

func (s *Server) closeConnsByForce() {
	s.cancel()
	if s.http != nil {
		s.http.server.Close() //nolint:errcheck // its listener never fails to close
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for c := range s.conns {
		c.nc.Close()
	}
}

// now returns the time since the server was created.
func (s *Server) now() time.Duration { return time.Since(s.clockStart) }
