package learner

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/jubatus/jubatus-go/internal/access"
	"github.com/jubatus/jubatus-go/internal/daemon"
	"github.com/jubatus/jubatus-go/learner/changes"
	"github.com/jubatus/jubatus-go/learner/config"
	"github.com/jubatus/jubatus-go/learner/durable"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/modelfile"
	"github.com/jubatus/jubatus-go/learner/saves"
	"github.com/jubatus/jubatus-go/learner/service"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/web/overview"
)

// Node is a learner node. It cannot be reused.
type Node struct {
	opts     Options
	service  *service.Service
	factory  engine.Factory
	log      *slog.Logger
	server   *rpc.Server
	overview *overview.Node
	cluster  *cluster       // nil: standalone
	durable  *durable.Store // nil: what the node learns is only in memory; set with the engine

	// Set before the port is opened, constant afterwards.
	config     *config.Value
	configText string
	configPath string // as get_status reports it
	engine     engine.Engine
	started    time.Time

	model   sync.RWMutex  // guards the engine, and common
	common  changes.Model // what the model has in common with those of the cluster's other nodes
	calls   sync.Pool     // of *engine.Call
	updates atomic.Uint64 // calls
	learned atomic.Uint64 // examples
	loading sync.Mutex    // one load at a time
	saver   saves.Saver
	saved   event
	loaded  event

	reported atomic.Pointer[report] // the last one

	drain  drain
	growth growth
	// superseding is set while calls for an earlier process with this address may
	// arrive although the node is not active yet.
	superseding atomic.Bool
	// compared is set when a node that returns has compared its data for the first time.
	compared atomic.Bool
}

// Server returns the RPC server with the node's methods.
func (n *Node) Server() *rpc.Server { return n.server }

// Test checks the configuration by creating the engine, as Run would. It writes
// the result to w and returns nil or a *daemon.ExitError.
func (n *Node) Test(ctx context.Context, w io.Writer) error {
	n.logStartup()
	defer n.shutdownCluster()
	err := n.prepare(ctx, true)
	var exit *daemon.ExitError
	if errors.As(err, &exit) {
		return exit
	}
	result := "Configuration OK"
	if err != nil {
		result = "Configuration error:\n" + config.Diagnostic(err)
	}
	if _, failed := fmt.Fprintln(w, result); failed != nil {
		return n.exit(ctx, fmt.Errorf("report the test's result: %w", failed))
	}
	if err != nil {
		return &daemon.ExitError{Code: 1, Message: result, Err: err}
	}
	return nil
}

// Run starts the node and answers calls. It stops gracefully and returns nil
// when ctx is done or the node is removed from its cluster. It returns a
// *daemon.ExitError if the node could not be started, or not before ctx was
// done.
func (n *Node) Run(ctx context.Context) error {
	n.logStartup()
	listener, err := n.open(ctx)
	if err != nil {
		n.shutdownCluster()
		return n.exit(ctx, err)
	}
	n.overview.Start()
	defer n.overview.Close()
	defer n.growth.start()()
	restored := n.restore(ctx)
	served := make(chan error, 1)
	go func() {
		served <- n.server.Serve(listener)
		close(served)
	}()
	if err = <-restored; err == nil {
		err = n.serve(ctx, served)
	}
	n.shutdownCluster()
	n.log.Info("stopping RPC server")
	// Complete pending calls, however long they take.
	n.server.Shutdown(context.WithoutCancel(ctx)) //nolint:errcheck // its context does not end
	<-served
	if n.durable != nil {
		if failed := n.durable.Close(); failed != nil && err == nil {
			return n.exit(context.WithoutCancel(ctx), failed)
		}
	}
	return n.exit(ctx, err)
}

// open prepares the node and opens its port.
func (n *Node) open(ctx context.Context) (net.Listener, error) {
	if err := n.prepare(ctx, false); err != nil {
		return nil, err
	}
	listener, err := n.listen()
	if err != nil || n.cluster == nil {
		return listener, err
	}
	supersedes, err := n.cluster.supersede(ctx)
	if err != nil {
		listener.Close()
		return nil, err
	}
	n.superseding.Store(supersedes)
	return listener, nil
}

// serve registers the node, whose port is open, in its cluster and waits until
// it must stop. A standalone node may have answered calls already.
func (n *Node) serve(ctx context.Context, served <-chan error) error {
	var shutdownRequested <-chan struct{}
	if n.cluster != nil {
		if n.returns() {
			if err := n.prepareReturn(ctx); err != nil {
				return err
			}
		}
		if err := n.cluster.register(ctx); err != nil {
			return err
		}
		n.log.Info("registered group membership")
		if n.returns() {
			if err := n.compare(ctx); err != nil {
				return err
			}
			n.compared.Store(true)
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		shutdownRequested = n.cluster.shutdownRequested
	}
	n.log.Info(n.opts.Program + " RPC server startup")
	if n.cluster != nil {
		if err := n.cluster.mixer.Start(ctx); err != nil {
			return err
		}
		if n.returns() {
			defer n.compareLater(ctx)()
		}
	}
	if n.opts.Serving != nil {
		n.opts.Serving()
	}
	select {
	case <-ctx.Done():
	case <-shutdownRequested:
	case err := <-served:
		// Nothing else closes the listener, so this is an error of the
		// operating system.
		return n.exit(context.WithoutCancel(ctx), fmt.Errorf("RPC server: %w", err))
	}
	return nil
}

// shutdownCluster removes the node from its cluster, if it is in one.
func (n *Node) shutdownCluster() {
	if n.cluster != nil {
		n.cluster.shutdown()
		n.log.Info("leaving from the cluster " + n.opts.Name)
	}
}

// listen opens the port.
func (n *Node) listen() (net.Listener, error) {
	l := n.opts.Listener
	if l == nil {
		var err error
		l, err = daemon.Listen(n.opts.Bind, n.opts.Port)
		if errors.Is(err, syscall.EADDRINUSE) { // the original's servers and proxies differ
			return nil, daemon.Fatal(n.log, fmt.Sprintf("server failed to start: any process using port %d?", n.opts.Port), err)
		}
		if err != nil {
			return nil, daemon.Fatal(n.log, err.Error(), err)
		}
	}
	n.started = n.opts.Now()
	n.log.Info(fmt.Sprintf("start listening at port %d", n.opts.Port))
	return l, nil
}

// newServer returns the RPC server, without methods yet.
func (n *Node) newServer() *rpc.Server {
	policy := &access.Policy{Settings: n.opts.Access, Role: n.service.RoleOf, Log: n.log}
	if n.cluster != nil {
		policy.Members = n.cluster.hosts
	}
	return rpc.NewServer(rpc.Options{
		Access:      policy,
		Threads:     n.opts.Threads,
		Limits:      n.opts.Limits,
		IdleTimeout: n.opts.Timeout,
		Logger:      n.log,
		Commit:      n.commit,
		Failed:      n.failed,
	})
}

// failed logs a failed call with the cause of the error, of which clients
// receive only the text.
func (n *Node) failed(req *rpc.Request, err error) {
	level := slog.LevelWarn
	if mpack.IsCast(err) {
		level = slog.LevelDebug // an error of the client, which receives it
	}
	attrs := []any{"method", string(req.Method), "peer", req.Remote}
	var file *modelfile.Error
	if errors.As(err, &file) && file.Cause != nil {
		attrs = append(attrs, "cause", file.Cause)
	}
	n.log.Log(context.Background(), level, "exception in RPC thread: "+err.Error(), attrs...)
}
