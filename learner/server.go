package learner

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/daemon"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/version"
	"github.com/jubatus/jubatus-go/learner/cluster/latelabel"
	"github.com/jubatus/jubatus-go/learner/cluster/unshared"
	"github.com/jubatus/jubatus-go/learner/disk/durable"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/access"
	"github.com/jubatus/jubatus-go/rpc/limits/footprint"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/web"
	"github.com/jubatus/jubatus-go/rpc/web/overview"
	"github.com/jubatus/jubatus-go/rpc/wire/attemptid"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
	"github.com/jubatus/jubatus-go/rpc/wire/redact"
)

// Server runs one engine with its port, its files and its place in a cluster. It assembles the parts that own its state,
// and cannot be reused.
type Server struct {
	opts      Options
	service   *service.Service
	log       *slog.Logger
	rpcServer *rpc.Server
	overview  *overview.Reporter
	life      *lifecycle.Lifecycle
	started   time.Time

	// handlers has the handler of each method, by name. Each points to a nil handler until buildMethodHandlers sets it.
	handlers map[string]*rpc.Handler

	model       *servedModel
	configs     *configLoader
	files       *modelFiles
	previous    *previousModels
	admission   *admission
	executor    *executor
	sizeLimiter *sizeLimiter
	repair      *repairer
	lateLabels  *latelabel.Service

	// skew detects queries whose data differ from the examples that the model has learned. It is nil if the model
	// records no columns.
	skew *skewWatcher

	// history is nil in a cluster.
	history *versionHistory

	// These fields are nil if the server is standalone.
	cluster  *cluster
	unshared *unshared.Persister
	meter    *loadMeter
}

// New returns a server, to be started with Run or Open.
func New(opts Options, factory engine.Factory) (*Server, error) {
	svc, ok := service.Lookup(opts.Type)
	if !ok {
		return nil, fmt.Errorf("there is no service %q", opts.Type)
	}
	if opts.Log == nil {
		opts.Log = slog.New(slog.DiscardHandler)
	}
	if opts.Now == nil {
		opts.Now = time.Now
	}
	if opts.Sync == "" {
		opts.Sync = durable.Always
	}
	if opts.FileMode == 0 {
		opts.FileMode = files.Private
	}
	opts.Log = opts.Overview.Logger(opts.Log)
	opts.Program = filepath.Base(opts.Program)
	s := &Server{opts: opts, service: svc, log: opts.Log, life: lifecycle.New()}
	s.createParts(factory)
	s.rpcServer = s.newRPCServer()
	s.registerMethods()
	s.registerVersionMethods()
	site := web.Options{
		Settings: opts.HTTP, Service: svc, Engines: Rules, Name: opts.Name,
		Program: opts.Program, Version: version.Program, Addr: opts.Addr, Log: opts.Log,
		Collectors: append(slices.Clone(opts.Collectors), s.metrics()), Processes: s.listClusterProcesses,
	}
	if s.cluster != nil || opts.State != "" {
		site.Ready = s.admission.checkReady
	}
	s.overview = s.newActivityOverview()
	site.Overview = s.overview
	web.Attach(s.rpcServer, site)
	return s, nil
}

// createParts creates the parts that own the server's state. The engine follows once the configuration is known.
func (s *Server) createParts(factory engine.Factory) {
	o := &s.opts
	if o.Connect != nil {
		s.cluster = newCluster(o, s.service)
	}
	s.model = &servedModel{opts: o, service: s.service, factory: factory, log: s.log, cluster: s.cluster}
	s.previous = &previousModels{opts: o, model: s.model}
	s.admission = &admission{service: s.service, life: s.life, model: s.model, cluster: s.cluster}
	s.admission.names = misroutedCallDetector{cluster: activity.Cluster{Type: o.Type, Name: o.Name}, port: o.Port}
	s.repair = &repairer{opts: o, log: s.log, model: s.model, cluster: s.cluster}
	s.repair.secondCopies.partialCopyWritten = make(chan struct{}, 1)

	s.sizeLimiter = &sizeLimiter{
		max: o.MaxModel, temporaryBytes: s.temporaryBytes, isLoading: s.isLoadingModel, mixState: s.cluster.currentMixSummary,
		updateSignal: make(chan struct{}, 1),
	}
	s.executor = &executor{
		service: s.service, model: s.model, cluster: s.cluster, life: s.life, sizeLimiter: s.sizeLimiter, tally: newChangeCounters(),
		// Calls decode and convert their data in twice the memory budget for requests. That is a quarter of all memory.
		scratchLimit: footprint.NewLimit(2 * o.Limits.Memory.Stats().Limit),
	}

	s.files = newModelFiles(s.model, func() {
		s.sizeLimiter.noteModelReplaced()
		s.repair.secondCopies.mayBeMissing.Store(true)
	})
	s.configs = &configLoader{opts: o, log: s.log, cluster: s.cluster, model: s.model, files: s.files}
	if s.cluster != nil {
		s.unshared = s.newLocalOnlyDataPersister()
	}
}

// RPCServer returns the RPC server with the server's methods.
func (s *Server) RPCServer() *rpc.Server { return s.rpcServer }

// Test checks the configuration by creating the engine, as Run would. It writes
// the result to w and returns nil or a *daemon.ExitError.
func (s *Server) Test(ctx context.Context, w io.Writer) error {
	s.opts.logStartup()
	defer s.shutdownCluster(false)
	err := s.dryRun(ctx)
	if exit, ok := errors.AsType[*daemon.ExitError](err); ok {
		return exit
	}
	result := "Configuration OK"
	if err != nil {
		result = "Configuration error:\n" + config.Diagnostic(err)
	}
	if _, failed := fmt.Fprintln(w, result); failed != nil {
		return s.exitError(ctx, fmt.Errorf("report the test's result: %w", failed))
	}
	if err != nil {
		return &daemon.ExitError{Code: 1, Message: result, Err: err}
	}
	return nil
}

// newRPCServer returns the RPC server, without methods yet.
func (s *Server) newRPCServer() *rpc.Server {
	policy := &access.Policy{Settings: s.opts.Access, Role: s.service.RoleOf, Log: s.log}
	policy.Model = func(method string, _ []byte) (own activity.Cluster) {
		if _, ok := s.service.Method(method); ok || positions.Named(method) || method == attemptid.Discard.Name {
			own = activity.Cluster{Type: s.service.Type, Name: s.admission.names.userFacingName()}
		}
		return own
	}
	policy.Query = func(method string) bool {
		m, ok := s.service.Method(method)
		return ok && m.Query || method == attemptid.Discard.Name
	}
	policy.Redactor = func(method string, _ []byte) access.Redactor {
		if !redact.Needed(method) {
			return nil
		}
		return func(result []byte) ([]byte, error) { return redact.Result(s.service, method, result) }
	}
	if s.cluster != nil {
		policy.Members = s.cluster.memberHosts
	}
	return rpc.NewServer(rpc.Options{
		Access:      policy,
		Threads:     s.opts.Threads,
		Limits:      s.opts.Limits,
		IdleTimeout: s.opts.Timeout,
		Logger:      s.log,
		Commit:      s.commitCalls,
		Failed:      s.logFailedCall,
		Stopping:    s.admission.stoppingError(),
	})
}

// logFailedCall logs a failed call with the cause of its error. Clients receive only the error's text.
func (s *Server) logFailedCall(req *rpc.Request, err error) {
	level := slog.LevelWarn
	if refused := lifecycle.Refusal(""); mpack.IsCast(err) || errors.As(err, &refused) || req.Relayed() && outcome.Has(err, outcome.NoPrediction, outcome.NoChoice) {
		// Log at debug level: the client has made a mistake, or the call was meant for another server. The caller
		// receives the error anyway.
		level = slog.LevelDebug
	}
	attrs := []any{"method", string(req.Method), "peer", req.Remote}
	if file, ok := errors.AsType[*modelfile.Error](err); ok && file.Cause != nil {
		attrs = append(attrs, "cause", file.Cause)
	}
	s.log.Log(context.Background(), level, "exception in RPC thread: "+err.Error(), attrs...)
}
